#pragma once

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

/// Why a message has failed.
struct message_error {
    std::int64_t seq = 0;
    std::string text;
    std::int64_t retention = 0; ///< how long it is kept
};

/// What a worker writes in one transaction.
struct worker_report {
    std::string id;
    std::optional<std::string> description; ///< absent if the worker has stopped
    std::int64_t uptime = 0;
    std::vector<stored_totals> increments; ///< ordered by name; each counter is added to its total
    std::string transport;                 ///< of `errors`
    std::vector<message_error> errors;
};

struct registry_rows {
    std::int64_t now = 0; ///< by the database's clock
    std::vector<stored_worker> workers = {};
    std::vector<stored_totals> totals = {};
};

} // namespace skein::core
