#pragma once

#include <optional>
#include <string>

namespace skein::simulation {

struct report {
    /// The first broken invariant, with the history that leads to it. Absent if all have held.
    std::optional<std::string> failure;
    std::string history; ///< of the whole run
};

/// Runs the service that a seed chooses, on the tested engine: a minute with faults, and then
/// until all work is done.
[[nodiscard]] report simulate(unsigned seed);

} // namespace skein::simulation
