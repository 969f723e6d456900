#pragma once

#include <skein/clock.hpp>
#include <skein/scheduler.hpp>

#include <algorithm>
#include <cstddef>
#include <vector>

namespace skein::text {

/// Returns the occurrences that a schedule has left, at most `count`, beginning with its next one.
/// Throws `errc::invalid_argument` if only another program understands its expression.
[[nodiscard]] inline std::vector<clock::wall_time> remaining_occurrences(const schedule& entry,
                                                                         std::size_t count)
{
    count = entry.runs_left ? std::min(count, static_cast<std::size_t>(*entry.runs_left)) : count;
    if (!entry.next_at || entry.is_paused || count == 0) {
        return {};
    }
    std::vector<clock::wall_time> times =
        scheduler::occurrences(entry.expression, count - 1, *entry.next_at);
    times.insert(times.begin(), *entry.next_at);
    std::erase_if(times, [&](auto time) { return entry.ends_at && time > *entry.ends_at; });
    return times;
}

} // namespace skein::text
