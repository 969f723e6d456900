#include "core/job_due.hpp"

#include "core/saturating.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

namespace skein::core {

exact_length length_of_seconds(double seconds) noexcept
{
    using limits = std::numeric_limits<std::int64_t>;
    if (std::abs(seconds) >= 0x1p63) {
        return seconds > 0 ? limits::max() : limits::min();
    }
    const double whole = std::floor(seconds);
    const exact_length length =
        time_after(static_cast<std::int64_t>(whole),
                   exact_length::from_microseconds(std::llround((seconds - whole) * 1e6)));
    return seconds > 0 ? std::max(length, exact_length(0, 1)) : length;
}

exact_time time_after(exact_time start, exact_length length) noexcept
{
    const auto fraction = exact_time::from_microseconds(start.microsecond + length.microsecond);
    const std::int64_t second =
        saturating_add(saturating_add(start.second, length.second), fraction.second);
    const bool can_round_up = second != std::numeric_limits<std::int64_t>::max();
    return {second, can_round_up ? fraction.microsecond : 0};
}

exact_length length_between(exact_time start, exact_time end) noexcept
{
    return exact_length::from_microseconds(end.microseconds() - start.microseconds());
}

job_due due_at_moment(exact_time moment, exact_time now) noexcept
{
    if (moment <= now) {
        return {.run_at = moment.second};
    }
    return {.run_at = moment.rounded_up(), .scheduled_for = moment};
}

job_due due_after_delay(exact_length delay, exact_time now) noexcept
{
    if (delay <= exact_length()) {
        return {.run_at = saturating_add(now.second, delay.rounded_up())};
    }
    const exact_time end = time_after(now, delay);
    return {.run_at = end.rounded_up(), .scheduled_for = end};
}

job_due no_later_than(const job_due& due, exact_time latest, exact_time now) noexcept
{
    return due.scheduled_for.value_or(due.run_at) <= latest ? due : due_at_moment(latest, now);
}

} // namespace skein::core
