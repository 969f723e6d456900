#pragma once

#include "backend/rate_limit.hpp"
#include "runtime/engine.hpp"

#include <skein/rate_limit.hpp>

#include <string_view>

namespace skein::arguments {

/// Checks and copies the arguments of a rate limit. Throws `errc::invalid_argument`.
[[nodiscard]] backend::rate_limit_settings checked_rate_limit(std::string_view name,
                                                              const rate_limit_options& options);

} // namespace skein::arguments
