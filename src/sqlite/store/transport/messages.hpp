#pragma once

#include "core/message.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

// Reads and finishes the messages of a transport. Every session must be that of the transport's
// schema. Times are epoch seconds. Changes need a write transaction, and a savepoint if they take
// several statements. A stale fence changes nothing.

namespace skein::sqlite::store {

/// The message as it was claimed; `nullopt` if the fence is stale.
[[nodiscard]] std::optional<core::claimed_message> find_message(session& db,
                                                                const core::message_fence& fence);

/// The messages of a group that follow `after_seq`, without their leases, until they fill a page.
[[nodiscard]] std::vector<core::claimed_message>
list_messages(session& db, std::string_view group_id, std::int64_t after_seq, std::int64_t limit);

/// The messages that follow a claimed one in its batch; see `transport::claim_batch`.
[[nodiscard]] std::vector<core::claimed_message>
list_followers(session& db, const core::claimed_message& first, std::size_t batch_size);

/// Removes the newest `limit` messages from `first` to `last` that are not in flight, and returns
/// how many there were.
std::int64_t purge_messages(session& db, std::string_view group_id, std::int64_t first,
                            std::int64_t last, std::int64_t limit, double now);

/// Removes the messages. Returns whether each fence was valid.
std::vector<bool> ack_messages(session& db, std::span<const core::message_fence* const> fences);
bool ack_message(session& db, const core::message_fence& fence);

/// Removes a claimed message, and those of `followers` that are still behind it in its group.
bool ack_batch(session& db, const core::message_fence& fence,
               std::span<const std::int64_t> followers);

/// Why a message is given back, and for how many seconds it is parked.
struct message_failure {
    double delay = 0;
    std::string_view error = {}; ///< may be empty
};

/// Like `release_message`, but the attempt counts, and its error is stored.
bool nack_message(session& db, const core::message_fence& fence, const message_failure& failure,
                  double now);

/// Does what `ack_batch` does, and then nacks `failed_seq` if that is the group's next message.
bool nack_in_batch(session& db, const core::message_fence& fence,
                   std::span<const std::int64_t> followers, std::int64_t failed_seq,
                   const message_failure& failure, double now);

/// Stores that the message has begun this many attempts, and why one has failed, unless `error` is
/// empty. The error is kept for some time beyond `pause_end`.
void record_attempts(session& db, std::int64_t seq, std::int64_t attempts, std::string_view error,
                     double pause_end);

/// Undoes the attempt that the claim counted, for a message that no handler has received.
void forget_message_attempt(session& db, const core::message_fence& fence);

/// Gives the message back. A positive `delay` parks it, which blocks its group for that many
/// seconds; otherwise it can be claimed at once. The group keeps its place in the rotation.
bool release_message(session& db, const core::message_fence& fence, double delay, double now);

/// Frees the group's oldest message if it is parked at `now`. Returns whether it was.
bool unpark_group(session& db, std::string_view group_id, double now);

/// Moves the end of the lease, even of a lapsed one that nobody has taken since.
bool extend_message(session& db, const core::message_fence& fence, double end);

} // namespace skein::sqlite::store
