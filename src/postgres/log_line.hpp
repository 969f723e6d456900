#pragma once

#include "postgres/server_engine.hpp"
#include "postgres/step.hpp"

#include <memory>
#include <string>
#include <utility>

namespace skein::postgres {

/// A line for the log, which is written on the strand.
class log_line final : public step {
public:
    log_line(log_level level, std::string text)
        : step(nullptr), level_(level), text_(std::move(text))
    {
    }

    void arrive(server_engine& here, std::shared_ptr<step> /*self*/) override
    {
        here.log(level_, text_);
    }

private:
    const log_level level_;
    const std::string text_;
};

} // namespace skein::postgres
