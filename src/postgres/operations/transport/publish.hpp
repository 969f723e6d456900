#pragma once

#include "backend/transport.hpp"
#include "postgres/operations/transport/transport.hpp"
#include "postgres/sql/transport.hpp"

#include <algorithm>
#include <concepts>
#include <vector>

// What publishing through a database and through an outbox have in common.

namespace skein::postgres {

/// Throws `errc::payload_too_large` if a payload fits into a field only without its escapes. Only
/// messages need this check: all other payloads are JSON.
void require_room_for_escapes(const backend::new_messages& messages);

/// Whether the messages need `sql::transport::publish_once`.
[[nodiscard]] inline bool has_unique_key(const backend::new_messages& messages) noexcept
{
    return std::ranges::any_of(messages, [](const backend::new_message& message) {
        return message.unique_key.has_value();
    });
}

/// Adds new messages to the arguments of `sql::transport::publish` or `publish_once`.
template <class Parameters>
void add_messages(Parameters& arguments, const backend::new_messages& messages)
{
    for (const backend::new_message& message : messages) {
        arguments.groups.add(message.group);
        arguments.payloads.add(message.payload);
        arguments.priorities.add(message.priority);
        arguments.routing_keys.add_optional(optional_view(message.routing_key));
        arguments.take_last_turn.add(message.takes_last_turn);
        arguments.headers.add_optional(optional_view(message.headers));
        if constexpr (std::same_as<Parameters, sql::transport::publish_once_parameters>) {
            arguments.unique_keys.add_optional(optional_view(message.unique_key));
            arguments.periods.add(message.unique_period);
        }
    }
}

/// Reads the result of either statement.
[[nodiscard]] std::vector<published_message> read_published(rows result);

} // namespace skein::postgres
