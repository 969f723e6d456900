#pragma once

#include "backend/transport.hpp"
#include "postgres/operations/transport/transport.hpp"
#include "postgres/sql/transport.hpp"

// What publishing through a database and through an outbox have in common.

namespace skein::postgres {

/// Throws `errc::payload_too_large` if a payload fits into a field only without its escapes. Only
/// messages need this check: all other payloads are JSON.
void require_room_for_escapes(const backend::new_messages& messages);

/// Adds new messages to the arguments of `sql::transport::publish`.
inline void add_messages(sql::transport::publish_parameters& arguments,
                         const backend::new_messages& messages)
{
    for (const backend::new_message& message : messages) {
        arguments.groups.add(message.group);
        arguments.payloads.add(message.payload);
        arguments.priorities.add(message.priority);
        arguments.routing_keys.add_optional(optional_view(message.routing_key));
        arguments.take_last_turn.add(message.takes_last_turn);
        arguments.headers.add_optional(optional_view(message.headers));
    }
}

} // namespace skein::postgres
