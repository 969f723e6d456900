#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// The stored history of work. A report adds only to the rows of the present minute. Later reports
// merge old rows into those of the next tier, so each attempt is in exactly one tier. Times are
// seconds. PostgreSQL repeats the constants in functions/common/history.sql.

namespace skein::core {

struct history_tier {
    std::int64_t width = 0; ///< of an interval
    std::int64_t span = 0;  ///< how long rows stay in the tier, at least
};

/// In the order of `history_span`.
inline constexpr std::array<history_tier, 3> history_tiers{
    {{60, 3600}, {900, 86400}, {21600, std::int64_t{30} * 86400}}};

/// Kinds come from payloads, so there may be any number of them, of any length.
inline constexpr std::size_t max_history_kinds = 50; ///< of a source in an interval
inline constexpr std::size_t max_history_kind_bytes = 100;

/// The most pending jobs of a queue that a report counts.
inline constexpr std::int64_t max_counted_backlog = 10'000;

[[nodiscard]] constexpr std::int64_t interval_start(std::int64_t time, std::int64_t width) noexcept
{
    return time - time % width;
}

/// What a row is about. `scope` is one of these, and the sum of all queues has an empty name.
namespace history_scope {
inline constexpr const char* all_queues = "all";
inline constexpr const char* queue = "queue";
inline constexpr const char* transport = "transport";
} // namespace history_scope

struct history_source {
    std::string scope;
    std::string name;
};

struct history_entry {
    history_source source;
    std::string kind;     ///< percent-encoded; empty for the total of the source
    std::string counters; ///< as in `stored_totals`
};

struct history_row {
    std::int64_t starts_at = 0;
    history_entry entry;
    std::optional<std::int64_t> backlog = {};
    bool is_capped = false;
};

/// Asks for the rows of `tier` and of all finer tiers that start in its span, up to now.
struct history_request {
    history_tier tier;
    std::vector<history_source> sources;
    bool includes_kinds = false;
};

struct history_rows {
    std::int64_t now = 0; ///< by the database's clock
    std::vector<history_row> rows = {};
};

} // namespace skein::core
