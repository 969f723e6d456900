#pragma once

#include "runtime/engine.hpp"
#include "runtime/operation.hpp"

#include <cstdint>

namespace skein::postgres {

/// Cancels a job in whichever queue it is.
[[nodiscard]] runtime::request<bool> cancel_job(runtime::engine& engine, std::int64_t id);

} // namespace skein::postgres
