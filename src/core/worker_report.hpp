#pragma once

#include "core/history.hpp"

#include <array>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// The rows of the worker registry. Their JSON is defined in backend/worker_registry.cpp. Times are
// seconds.

namespace skein::core {

/// How long a worker and the totals of a queue are kept after their last report.
inline constexpr std::int64_t worker_retention = 3600;
inline constexpr std::int64_t totals_retention = std::int64_t{30} * 86400;

/// The upper bounds of the buckets in which durations are counted, in seconds. PostgreSQL repeats
/// them in `skein_report`.
inline constexpr std::array<double, 11> duration_bounds{0.005, 0.025, 0.1, 0.5, 1,   5,
                                                        15,    60,    300, 900, 3600};

/// The end of a counter's name for the bucket at `index`, which may be the one above all bounds. A
/// bucket is named after its bound, so that its meaning does not depend on the other buckets.
[[nodiscard]] inline std::string bucket_name(std::size_t index)
{
    return index < duration_bounds.size()
               ? std::to_string(std::lround(duration_bounds.at(index) * 1000)) + "ms"
               : "longer";
}

struct stored_worker {
    std::string description; ///< a JSON object
    std::int64_t started_at = 0;
    std::int64_t reported_at = 0;
};

struct stored_totals {
    bool is_transport = false;
    std::string name;
    std::string counters; ///< a JSON object of numbers
};

/// What a worker writes in one transaction.
struct worker_report {
    std::string id;
    std::optional<std::string> description; ///< absent if the worker has stopped
    std::int64_t uptime = 0;
    std::vector<stored_totals> increments; ///< ordered by name; each counter is added to its total
    bool is_of_transport = false;
    /// Ordered by name and kind; empty if the worker is idle. The total of a queue also has its
    /// backlog counted, once a minute, and may have no counters.
    std::vector<history_entry> history;
    std::int64_t backlog_limit = max_counted_backlog;
};

struct registry_rows {
    std::int64_t now = 0; ///< by the database's clock
    std::vector<stored_worker> workers = {};
    std::vector<stored_totals> totals = {};
};

} // namespace skein::core
