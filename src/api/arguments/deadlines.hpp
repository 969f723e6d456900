#pragma once

#include <skein/clock.hpp>

#include <chrono>
#include <optional>

namespace skein::arguments {

inline constexpr std::chrono::nanoseconds no_limit = std::chrono::nanoseconds::max();

/// Longer deadlines count as `no_limit`, which keeps all others within the range of nanoseconds.
inline constexpr duration longest_run = std::chrono::hours{24 * 365 * 100};

/// How long a handler or a relay's sink may run.
struct deadlines {
    std::chrono::nanoseconds time_limit = no_limit; ///< from its start until it is cancelled
    std::chrono::nanoseconds soft = no_limit;       ///< from a stop until it is cancelled
    std::chrono::nanoseconds hard = no_limit;       ///< from a stop until it is left behind

    /// How long a cancelled handler may take to end before it counts as hung, outside of a stop.
    [[nodiscard]] std::chrono::nanoseconds grace() const noexcept
    {
        return hard == no_limit ? no_limit : hard - soft;
    }
};

/// Throws `errc::invalid_argument`, naming the option.
[[nodiscard]] deadlines checked_deadlines(std::optional<duration> time_limit,
                                          duration soft_deadline, duration hard_deadline);

} // namespace skein::arguments
