#pragma once

#include "core/exact_time.hpp"

#include <cstdint>
#include <optional>

namespace skein::core {

/// A length of time, in the same form as a time: whole seconds, rounded down, and a fraction.
using exact_length = exact_time;

/// Rounds to the nearest microsecond, but a positive number never to zero. Clamps to the range of
/// the result. `seconds` must not be NaN.
[[nodiscard]] exact_length length_of_seconds(double seconds) noexcept;

[[nodiscard]] constexpr double seconds_of_length(exact_length length) noexcept
{
    return static_cast<double>(length.second) + static_cast<double>(length.microsecond) / 1e6;
}

/// Adds without overflow.
[[nodiscard]] exact_time time_after(exact_time start, exact_length length) noexcept;

/// The length from `start` to `end`.
[[nodiscard]] exact_length length_between(exact_time start, exact_time end) noexcept;

/// When a job is due, as it is stored.
struct job_due {
    /// The whole second that other programs see. It is rounded up while the job is scheduled, so
    /// that they are never early, and rounded down once the job is due.
    std::int64_t run_at = 0;
    /// The exact time. Absent once the job is due, whatever the clock says afterwards.
    std::optional<exact_time> scheduled_for = std::nullopt;
};

[[nodiscard]] job_due due_at_moment(exact_time moment, exact_time now) noexcept;

/// Without a positive delay the job is due at once, and a negative one moves it ahead by whole
/// seconds.
[[nodiscard]] job_due due_after_delay(exact_length delay, exact_time now) noexcept;

/// `delay` takes precedence. Without either, the job is due at once.
[[nodiscard]] inline job_due due_of(const std::optional<exact_time>& moment,
                                    const std::optional<exact_length>& delay,
                                    exact_time now) noexcept
{
    if (delay) {
        return due_after_delay(*delay, now);
    }
    return moment ? due_at_moment(*moment, now) : job_due{.run_at = now.second};
}

/// Caps a due time at `latest`.
[[nodiscard]] job_due no_later_than(const job_due& due, exact_time latest, exact_time now) noexcept;

} // namespace skein::core
