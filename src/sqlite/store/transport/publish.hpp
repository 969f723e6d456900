#pragma once

#include "core/message.hpp"
#include "sqlite/c_api/session.hpp"

#include <optional>
#include <span>
#include <string_view>
#include <vector>

// Publishes the messages of a transport. The session must be that of the transport's schema, in a
// write transaction with a savepoint. Times are epoch seconds.

namespace skein::sqlite::store {

struct new_message {
    std::string_view group_id;
    std::string_view payload;
    // The next three fields apply only if the message creates the group's row.
    int priority = 0;
    std::optional<std::string_view> routing_key = std::nullopt;
    /// Whether the group's turn comes after all existing ones. Otherwise it comes first, unless
    /// another group is starving; see `core::max_wait_for_turn`.
    bool takes_last_turn = false;
    /// A JSON object of strings.
    std::optional<std::string_view> headers = std::nullopt;
    std::optional<std::string_view> unique_key = std::nullopt;
    double unique_period = core::default_unique_period; ///< seconds
};

/// The `last_claimed_at` of a group that takes the last turn while no group has been claimed.
inline constexpr double least_stamp = 1e-9;

/// Appends the messages in their order, except those whose unique key is taken.
std::vector<core::published_message>
publish_messages(session& db, std::span<const new_message> messages, double now);

inline core::published_message publish_message(session& db, const new_message& message, double now)
{
    return publish_messages(db, {&message, 1}, now).front();
}

} // namespace skein::sqlite::store
