#pragma once

#include "core/exact_time.hpp"

#include <skein/clock.hpp>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>

namespace skein::runtime {

/// What `clock::steady_now` returns.
using steady_time = std::chrono::steady_clock::time_point;

/// The time by both clocks. They diverge during a suspend, and when the wall clock is set.
struct clock_reading {
    steady_time steady;
    clock::wall_time wall;
};

/// How long a caller is willing to wait.
struct timeout {
    /// Without a limit, the caller waits forever. With zero or less, it does not wait at all.
    std::optional<steady_time::duration> limit;

    [[nodiscard]] bool is_immediate() const noexcept { return limit && *limit <= limit->zero(); }
};

/// The pause after this many attempts have found the database locked or out of reach. It is short,
/// because each attempt has usually waited for seconds by itself.
[[nodiscard]] inline steady_time::duration pause_after_obstacles(int attempts) noexcept
{
    return std::chrono::milliseconds{50} * std::min(attempts, 20);
}

/// Returns `end - start`, even where a plain difference would overflow.
[[nodiscard]] inline duration time_between(clock::wall_time start, clock::wall_time end) noexcept
{
    const auto start_second = std::chrono::time_point_cast<std::chrono::seconds>(start);
    const auto end_second = std::chrono::time_point_cast<std::chrono::seconds>(end);
    const duration rough = end_second - start_second;
    if (std::chrono::abs(rough) < std::chrono::years{100}) {
        return end - start;
    }
    return rough + ((end - end_second) - (start - start_second));
}

// The queue's tables store whole seconds since the epoch.

[[nodiscard]] inline std::int64_t to_seconds(clock::wall_time time) noexcept
{
    return std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()).count();
}

[[nodiscard]] inline std::int64_t to_seconds_or_later(clock::wall_time time) noexcept
{
    return std::chrono::ceil<std::chrono::seconds>(time.time_since_epoch()).count();
}

/// Rounded up, and limited to what the tables can store. `length` must not be NaN.
[[nodiscard]] inline std::int64_t whole_seconds(duration length) noexcept
{
    using limits = std::numeric_limits<std::int64_t>;
    const double seconds = std::ceil(length.count());
    if (seconds >= 0x1p63) {
        return limits::max();
    }
    return seconds < -0x1p63 ? limits::min() : static_cast<std::int64_t>(seconds);
}

/// The number of whole seconds from the current second until `now + length`. Rounds up, so that
/// nothing happens early. `length` must not be NaN.
[[nodiscard]] inline std::int64_t seconds_until(clock::wall_time now, duration length) noexcept
{
    if (length <= duration::zero()) {
        return whole_seconds(length);
    }
    constexpr std::chrono::nanoseconds rounding_error{500}; // a server's time is a double
    const duration fraction = now - std::chrono::floor<std::chrono::seconds>(now);
    return std::max<std::int64_t>(whole_seconds(length + fraction - rounding_error), 1);
}

/// The inverse of `to_seconds`. Clamps to the range of a time point.
[[nodiscard]] inline clock::wall_time from_seconds(std::int64_t seconds) noexcept
{
    using limits = clock::wall_time;
    if (seconds > to_seconds(limits::max())) {
        return limits::max();
    }
    if (seconds < to_seconds_or_later(limits::min())) {
        return limits::min();
    }
    return clock::wall_time(std::chrono::seconds{seconds});
}

// Rate limits are stored in whole microseconds since the epoch.

[[nodiscard]] inline std::int64_t to_microseconds(clock::wall_time time) noexcept
{
    return std::chrono::floor<std::chrono::microseconds>(time.time_since_epoch()).count();
}

/// The inverse of `to_microseconds`. Clamps to the range of a time point.
[[nodiscard]] inline clock::wall_time from_microseconds(std::int64_t microseconds) noexcept
{
    using limits = clock::wall_time;
    if (microseconds > to_microseconds(limits::max())) {
        return limits::max();
    }
    if (microseconds <= to_microseconds(limits::min())) {
        return limits::min();
    }
    return clock::wall_time(std::chrono::microseconds{microseconds});
}

[[nodiscard]] inline core::exact_time to_exact_time(clock::wall_time time) noexcept
{
    return core::exact_time::from_microseconds(to_microseconds(time));
}

/// Converts an exact time to a time point, and clamps it to that range.
[[nodiscard]] inline clock::wall_time from_exact_time(core::exact_time time) noexcept
{
    return from_microseconds(time.microseconds());
}

/// Converts a positive duration, rounding up. Clamps to the largest value.
[[nodiscard]] inline std::int64_t to_microseconds(duration length) noexcept
{
    const double microseconds = std::ceil(length.count() * 1e6);
    return microseconds < 0x1p63 ? static_cast<std::int64_t>(microseconds)
                                 : std::numeric_limits<std::int64_t>::max();
}

/// Wall-clock time as the transport's tables store it: seconds since the epoch, with fractions.
[[nodiscard]] inline double to_epoch(clock::wall_time time) noexcept
{
    return duration(time.time_since_epoch()).count();
}

/// The inverse of `to_epoch`. Clamps to the range of a time point.
[[nodiscard]] inline clock::wall_time from_epoch(double seconds) noexcept
{
    if (seconds >= duration(clock::wall_time::max().time_since_epoch()).count()) {
        return clock::wall_time::max();
    }
    if (!(seconds > duration(clock::wall_time::min().time_since_epoch()).count())) {
        return clock::wall_time::min();
    }
    return clock::wall_time(
        std::chrono::duration_cast<clock::wall_time::duration>(duration(seconds)));
}

} // namespace skein::runtime
