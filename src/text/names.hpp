#pragma once

#include <skein/job_info.hpp>
#include <skein/log.hpp>
#include <skein/results.hpp>

#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

namespace skein::text {

[[nodiscard]] inline std::string_view name_of(job_state state)
{
    constexpr std::array<std::string_view, 9> names{"pending",   "scheduled", "processing",
                                                    "finished",  "dead",      "other",
                                                    "cancelled", "gone",      "unknown"};
    return names.at(static_cast<std::size_t>(state));
}

[[nodiscard]] inline std::string_view name_of(const job_end& end)
{
    return end.state == job_state::finished ? "done" : name_of(end.state);
}

/// As the level of a finding is printed.
[[nodiscard]] inline std::string_view name_of(log_level how_bad)
{
    constexpr std::array<std::string_view, 3> names{"note", "warning", "error"};
    return names.at(static_cast<std::size_t>(how_bad));
}

/// The states that `queue::list` can be asked for.
inline constexpr std::array listed_states{job_state::pending, job_state::scheduled,
                                          job_state::processing, job_state::finished};

/// Finds one of them by its name.
[[nodiscard]] inline std::optional<job_state> find_listed_state(std::string_view name)
{
    for (const job_state each : listed_states) {
        if (name_of(each) == name) {
            return each;
        }
    }
    return std::nullopt;
}

} // namespace skein::text
