#pragma once

#include <optional>
#include <set>
#include <string>

namespace skein::simulation {

struct report {
    /// The first broken invariant, with the history that leads to it. Absent if all have held.
    std::optional<std::string> failure;
    std::string history; ///< of the whole run
    std::set<std::string> reached_cases;
};

/// Whether the seed has many workflows, which meet every feature that has a rule for them.
[[nodiscard]] constexpr bool is_busy_with_workflows(unsigned seed)
{
    return seed % 6 == 2;
}

/// Runs the service that a seed chooses, on the tested engine: a minute with faults, and then
/// until all work is done.
[[nodiscard]] report simulate(unsigned seed);

} // namespace skein::simulation
