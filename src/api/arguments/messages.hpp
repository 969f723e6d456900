#pragma once

#include "backend/transport.hpp"

#include <skein/clock.hpp>
#include <skein/message.hpp>
#include <skein/transport.hpp>

#include <cstddef>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

namespace skein::arguments {

// Checks and copies the arguments of transport operations. Every function throws
// `errc::invalid_argument`.

/// Returns the length of a lease in seconds.
[[nodiscard]] double checked_lease(duration visibility);

/// Also throws `errc::payload_too_large`. `length_limit` is the size limit of a row, in bytes.
[[nodiscard]] backend::new_messages checked_messages(std::string_view group,
                                                     std::string_view payload,
                                                     const publish_options& options,
                                                     bool fair_turns, std::size_t length_limit);
[[nodiscard]] backend::new_messages checked_messages(range_of<new_message> range, bool fair_turns,
                                                     std::size_t length_limit);

[[nodiscard]] backend::message_claim_request checked_claim(const backend::transport& transport,
                                                           std::size_t max_count,
                                                           const message_claim_options& options);

[[nodiscard]] std::shared_ptr<const backend::failure_destination>
checked_destination(const backend::transport& transport, const message_destination& destination);

} // namespace skein::arguments

/// Builds each kind of `message_action` from checked arguments.
namespace skein::arguments::message_actions {

[[nodiscard]] backend::message_action ack();
[[nodiscard]] backend::message_action nack(duration delay, std::string_view error);
[[nodiscard]] backend::message_action snooze(duration delay);
[[nodiscard]] backend::message_action extend(duration visibility);
/// `group` is the message's own group, which cannot be its destination.
[[nodiscard]] backend::message_action fail(const backend::transport& transport,
                                           std::string_view group, std::string_view error,
                                           const message_destination& destination);

} // namespace skein::arguments::message_actions
