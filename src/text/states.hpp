#pragma once

#include <skein/job_info.hpp>

#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

// The one list of job states, from which the command, the metrics and the dashboard take their
// columns, members, labels and filters.

namespace skein::text {

/// A state that a queue counts. `to_string(state)` is its name.
struct counted_state {
    job_state state = job_state::other;
    std::optional<live_state> live; ///< absent for jobs that have ended
    std::size_t queue_counts::* count = nullptr;
    bool estimated_counts::* is_estimated = nullptr;
};

inline constexpr std::array<counted_state, 7> counted_states{{
    {job_state::pending, live_state::pending, &queue_counts::pending, &estimated_counts::pending},
    {job_state::scheduled, live_state::scheduled, &queue_counts::scheduled,
     &estimated_counts::scheduled},
    {job_state::held, live_state::held, &queue_counts::held, &estimated_counts::held},
    {job_state::suspended, live_state::suspended, &queue_counts::suspended,
     &estimated_counts::suspended},
    {job_state::processing, live_state::processing, &queue_counts::processing,
     &estimated_counts::processing},
    {job_state::finished, std::nullopt, &queue_counts::finished, &estimated_counts::finished},
    {job_state::dead, std::nullopt, &queue_counts::dead, &estimated_counts::dead},
}};

/// Returns the state that has this name, or null.
[[nodiscard]] inline const counted_state* find_state(std::string_view name)
{
    for (const counted_state& entry : counted_states) {
        if (to_string(entry.state) == name) {
            return &entry;
        }
    }
    return nullptr;
}

} // namespace skein::text
