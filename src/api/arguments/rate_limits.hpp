#pragma once

#include "backend/rate_limit.hpp"
#include "runtime/engine.hpp"

#include <skein/queue_settings.hpp>
#include <skein/rate_limit.hpp>

#include <string_view>

namespace skein::arguments {

/// Checks and copies the arguments of a rate limit. Throws `errc::invalid_argument`.
[[nodiscard]] backend::rate_limit_settings checked_rate_limit(std::string_view name,
                                                              const rate_limit_options& options);

/// Throw `errc::invalid_argument` for a limit or a rate that is not positive.
void require_settings(const queue_settings& settings);
void require_settings(const key_settings& settings);

} // namespace skein::arguments
