#pragma once

#include "core/message.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

// Moves messages that have failed permanently, so that their groups can continue. If the fence is
// stale, nothing changes and the result is `nullopt`. Needs a write transaction with a savepoint.
// `storable_error_text` truncates `error`.

namespace skein::sqlite::store {

/// Where a failed message is moved.
struct failure_group {
    std::string_view group_id;                                  ///< not the message's own
    std::optional<std::string_view> routing_key = std::nullopt; ///< if the message creates it
};

/// The queue that gets the dead letter of a failed message.
struct failure_queue {
    std::string_view name;
    std::string_view origin; ///< the prefix of the message's transport, in lower case
};

/// Makes the message a dead letter of the queue, with its headers and attempts. The main schema
/// must be current too. `now` is in epoch seconds. Returns the id of the dead letter.
std::optional<std::int64_t> dead_letter_message(session& db, const core::message_fence& fence,
                                                const failure_queue& queue, std::string_view error,
                                                std::int64_t now);

/// Appends the message to another group of the same transport. Returns the moved message.
std::optional<core::moved_message> move_message(session& db, const core::message_fence& fence,
                                                const failure_group& target, std::string_view error,
                                                double now);

/// Skips a message, for a fence with `core::idle_marker` or `core::any_marker`. If that stands for
/// the message's lock, calls `move` with a fence that holds, and returns true.
bool skip_message(session& db, const core::message_fence& fence, double now,
                  const std::function<void(const core::message_fence&)>& move);

} // namespace skein::sqlite::store
