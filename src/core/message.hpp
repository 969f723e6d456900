#pragma once

#include "core/saturating.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::core {

/// Identifies one claim of one message. Every claim writes a new `locked_by`, so an earlier fence
/// matches nothing.
struct message_fence {
    std::int64_t seq = 0;
    std::string group_id;
    std::string locked_by;
};

/// The `locked_by` of a parked message, as the shared format spells it.
inline constexpr std::string_view parked_marker = "__parked__";

/// Stand in a fence for the `locked_by` of a group's first message, when that is skipped: unless it
/// is in flight, or in any case.
inline constexpr std::string_view idle_marker = "__idle__";
inline constexpr std::string_view any_marker = "__any__";

// PostgreSQL repeats the following constants in functions/transport. Times are seconds.

/// A new group goes last if a free group has had its last turn longer ago than this.
inline constexpr double max_wait_for_turn = 1;
/// How many groups whose lease or delay has ended a publish examines for that.
inline constexpr std::int64_t max_examined_lapses = 100;

inline constexpr double default_unique_period = 86400;
/// How many expired keys a publish removes for each key that it has.
inline constexpr std::int64_t pruned_keys_per_key = 4;

inline constexpr std::size_t max_message_batch_bytes = std::size_t{1} << 20U;

/// How long an error is kept beyond the pause or the lease that follows it.
inline constexpr double message_error_margin = 3600;
inline constexpr std::string_view lapsed_message_error = "its worker died, or lost its lease";

struct published_message {
    std::int64_t seq = 0;
    bool is_new = false;
};

/// The headers and attempt count of a message, which are stored outside its row.
struct message_metadata {
    std::optional<std::string> headers; ///< a JSON object of strings
    /// The attempts that have begun. It stays 0 during the first one, so that most messages need no
    /// write for it; a claim returns the true number.
    std::int64_t attempts = 0;
};

struct claimed_message {
    message_fence fence;
    std::string payload;
    double expires_at = 0;
    bool had_lapsed = false; ///< whether the claim took over a lapsed lease
    message_metadata metadata;
    std::optional<std::string> routing_key = std::nullopt; ///< of its group; a list omits it
    std::optional<double> published_at = std::nullopt;
};

/// Returns the number of the attempt that a claim begins, from the stored `attempts`.
[[nodiscard]] constexpr std::int64_t next_message_attempt(std::int64_t attempts,
                                                          bool had_lapsed) noexcept
{
    return saturating_add(std::max<std::int64_t>(attempts, had_lapsed ? 1 : 0), 1);
}

/// Whether a message may have crashed a worker, and `attempt` is its last one. `max_attempts` is 0
/// if there is no limit.
[[nodiscard]] constexpr bool is_suspect_message(std::int64_t attempt, std::int64_t max_attempts,
                                                bool had_lapsed) noexcept
{
    return had_lapsed && max_attempts != 0 && attempt == max_attempts;
}

/// Which groups a claim accepts.
struct claim_filter {
    /// Accept no group below this priority; 0 to 4.
    int min_priority = 0;
    /// Absent: any group. Present: groups with one of these keys; an empty list matches nothing.
    std::optional<std::vector<std::string>> routing_keys;
    /// With routing keys: also accept groups without one.
    bool or_without_key = false;
};

/// Throws `core::invalid_argument`, naming the argument and what is accepted.
void require_priority(std::string_view argument, std::int64_t priority);

/// Whether a text can be a transport's table prefix, and is therefore safe as a part of SQL.
[[nodiscard]] bool is_prefix(std::string_view text);

/// Returns a transport's table prefix in lower case, since SQLite ignores case. Throws
/// `core::invalid_argument` unless it is a short identifier.
[[nodiscard]] std::string checked_prefix(std::string_view text);

/// A failed message, converted for its destination. `message_destination` documents the headers.
struct moved_message {
    std::string payload;
    std::string headers; ///< a JSON object of strings
};

/// Converts a failed message to a message of another group, with the error in its headers.
[[nodiscard]] moved_message as_message(const claimed_message& failed, std::string_view error);

/// Converts a failed message to a job whose payload is JSON that every program can decode. The
/// error is left out, because a dead letter has a column for it.
[[nodiscard]] moved_message as_job(const claimed_message& failed);

} // namespace skein::core
