#pragma once

#include <string>
#include <vector>

// The places in which SQLite cannot protect a file.

namespace skein::sqlite::store {

struct location_risk {
    std::string problem;
    std::string advice;
    bool is_refused = false; ///< whether commits would be lost in ordinary use
};

[[nodiscard]] std::vector<location_risk> location_risks(const std::string& file);

/// Says why nothing may be written to a file, which need not exist yet. Empty if its location is
/// safe, or if the environment accepts the risk.
[[nodiscard]] std::string refusal_of_location(const std::string& file);

} // namespace skein::sqlite::store
