#pragma once

#include <skein/required.hpp>
#include <skein/text_ref.hpp>

#include <optional>
#include <variant>

namespace skein::inline v0_3 {

/// Makes a failed message a dead letter of a queue. The error becomes the letter's `last_error`.
/// `dead_letters::redrive` returns the message to its group.
///
/// The payloads of dead letters are JSON, like those of jobs. A payload that is JSON
/// stays as it is, byte for byte. Any other text becomes a JSON string, with the header
/// `skein-encoding: text`. Bytes that are not UTF-8 become a JSON string of their base64, with
/// `skein-encoding: base64`.
struct to_dead_letters {
    /// The name of a queue in the same database.
    required<text_ref> queue;

    /// Whether a redrive makes the letter a job of that queue instead, for the queue's own workers.
    bool redrives_as_job = false;
};

/// Moves a failed message to another group of the same transport. It becomes the last message
/// there, with a new number; the header `skein-error` holds the error.
struct to_group {
    required<text_ref> group;

    /// The routing key of the group if this message creates it, so that workers can select or avoid
    /// it. The group's priority is then 0.
    std::optional<text_ref> routing_key = {};
};

/// Where a message goes that has failed for good.
///
///     co_await message.fail("no such address", skein::to_dead_letters{"mail"});
///
/// The message keeps its headers and gets two more that say where it comes from: `skein-group` and
/// `skein-seq`, the first group that it was in and its number there.
using message_destination = std::variant<to_dead_letters, to_group>;

} // namespace skein::inline v0_3
