#pragma once

#include <cstdint>

// skein trusts the clock, and never rewrites a stored time by itself. It only compares timestamps
// with these two bounds. Times are epoch seconds.

namespace skein::core {

/// 2026-01-01 00:00:00 UTC. This code did not exist then, so a clock that shows an earlier time
/// has not been set. The time of the build would be closer, but builds must be reproducible.
/// Both engines repeat the value in their `constants.sql`.
inline constexpr std::int64_t earliest_true_time = 1'767'225'600;

/// Whether `stored` was read before the clock was set. Such a time says nothing about the age of a
/// row, so nothing may expire or be deleted because of it. While the clock itself is before
/// `earliest_true_time`, as a manual clock may be, all times count as true.
[[nodiscard]] constexpr bool is_untrue_time(std::int64_t stored, std::int64_t now) noexcept
{
    return stored < earliest_true_time && now >= earliest_true_time;
}

/// How far the clocks of a database's clients may differ, in seconds. A row that was written
/// further in the future shows that the clock has been set back. Both engines repeat the value in
/// their `constants.sql`.
inline constexpr std::int64_t max_clock_skew = 300;

} // namespace skein::core
