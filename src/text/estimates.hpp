#pragma once

#include "text/format.hpp"
#include "text/states.hpp"

#include <skein/consumer.hpp>
#include <skein/job_info.hpp>

#include <cstdint>
#include <string>
#include <vector>

// Formats counts that may be estimates or lower bounds.

namespace skein::text {

inline constexpr const char* estimate_legend = "~ marks a count that is estimated from a sample.";

/// Returns "1,234", or "~1,234" for an estimate.
[[nodiscard]] inline std::string marked(std::uint64_t count, bool is_estimated)
{
    return (is_estimated ? "~" : "") + grouped(count);
}

/// Returns "1,234", or "1,234+" for a lower bound.
[[nodiscard]] inline std::string or_more(std::uint64_t count, bool is_lower_bound)
{
    return grouped(count) + (is_lower_bound ? "+" : "");
}

/// Return the words that precede an estimate or a lower bound in a sentence.
[[nodiscard]] inline std::string about(bool is_estimated)
{
    return is_estimated ? "about " : "";
}
[[nodiscard]] inline std::string at_least(bool is_lower_bound)
{
    return is_lower_bound ? "at least " : "";
}

/// Whether counting has stopped; see `stream_backlog::events`.
[[nodiscard]] inline bool is_capped(const stream_backlog& backlog) noexcept
{
    return backlog.events >= 100'000;
}

/// Returns the names of the states whose counts are estimates.
[[nodiscard]] inline std::vector<std::string> estimated_names(const estimated_counts& estimated)
{
    std::vector<std::string> names;
    for (const counted_state& entry : counted_states) {
        if (estimated.*entry.is_estimated) {
            names.push_back(to_string(entry.state));
        }
    }
    return names;
}

} // namespace skein::text
