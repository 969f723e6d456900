#pragma once

#include "core/message.hpp"
#include "sqlite/c_api/session.hpp"

#include <optional>
#include <span>
#include <string_view>
#include <vector>

// Publishes and finishes the messages of a transport. Every session must be that of the transport's
// schema. Times are epoch seconds. Changes need a write transaction, and a savepoint if they take
// several statements. A stale fence changes nothing.

namespace skein::sqlite::store {

struct new_message {
    std::string_view group_id;
    std::string_view payload;
    // The next three fields apply only if the message creates the group's row.
    int priority = 0;
    std::optional<std::string_view> routing_key = std::nullopt;
    /// Whether the group's turn comes after all existing ones. Otherwise it comes first, as the
    /// format specifies, even for a group that drains and is filled again and again.
    bool takes_last_turn = false;
    /// A JSON object of strings.
    std::optional<std::string_view> headers = std::nullopt;
};

/// The `last_claimed_at` of a group that takes the last turn while no group has been claimed.
inline constexpr double least_stamp = 1e-9;

/// Appends the messages in their order.
void publish_messages(session& db, std::span<const new_message> messages, double now);

inline void publish_message(session& db, const new_message& message, double now)
{
    publish_messages(db, {&message, 1}, now);
}

/// The message as it was claimed; `nullopt` if the fence is stale.
[[nodiscard]] std::optional<core::claimed_message> find_message(session& db,
                                                                const core::message_fence& fence);

/// The messages of a group that follow `after_seq`, without their leases, until they fill a page.
[[nodiscard]] std::vector<core::claimed_message>
list_messages(session& db, std::string_view group_id, std::int64_t after_seq, std::int64_t limit);

/// Removes the newest `limit` messages from `first` to `last` that are not in flight, and returns
/// how many there were.
std::int64_t purge_messages(session& db, std::string_view group_id, std::int64_t first,
                            std::int64_t last, std::int64_t limit, double now);

/// Removes the messages. Returns whether each fence was valid.
std::vector<bool> ack_messages(session& db, std::span<const core::message_fence* const> fences);
bool ack_message(session& db, const core::message_fence& fence);

/// Undoes the attempt that the claim counted, for a message that no handler has received.
void forget_message_attempt(session& db, const core::message_fence& fence);

/// Gives the message back. A positive `delay` parks it, which blocks its group for that many
/// seconds; otherwise it can be claimed at once. The group keeps its place in the rotation.
bool nack_message(session& db, const core::message_fence& fence, double delay, double now);

/// Frees the group's oldest message if it is parked at `now`. Returns whether it was.
bool unpark_group(session& db, std::string_view group_id, double now);

/// Moves the end of the lease, even of a lapsed one that nobody has taken since.
bool extend_message(session& db, const core::message_fence& fence, double end);

} // namespace skein::sqlite::store
