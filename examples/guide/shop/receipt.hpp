#pragma once

#include <skein/json.hpp>

#include <cstdint>
#include <string>

struct receipt {
    std::int64_t order = 0;
    std::string to;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(receipt, order, to)
