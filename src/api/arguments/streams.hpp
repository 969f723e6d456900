#pragma once

#include "backend/stream.hpp"
#include "runtime/engine.hpp"

#include <skein/channel.hpp>
#include <skein/stream.hpp>
#include <skein/stream_event.hpp>

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

namespace skein::arguments {

// Checks and copies the arguments of stream and channel operations. Every function throws
// `errc::invalid_argument`.

/// Also throws `errc::invalid_payload` and `errc::payload_too_large`. `length_limit` is the size
/// limit of a row, in bytes.
[[nodiscard]] backend::new_events checked_events(std::string_view topic, std::string_view payload,
                                                 const event_options& options,
                                                 std::size_t length_limit);
[[nodiscard]] backend::new_events checked_events(std::string_view topic, range_of<new_event> range,
                                                 std::size_t length_limit);

/// Checks and copies a notification. Also throws `errc::invalid_payload` and
/// `errc::payload_too_large`.
[[nodiscard]] backend::new_event checked_notification(std::string_view channel,
                                                      std::string_view payload,
                                                      const notification_options& options,
                                                      std::size_t length_limit);

[[nodiscard]] backend::event_filter checked_filter(const runtime::engine& database,
                                                   const event_filter& filter);

[[nodiscard]] backend::consumer_origin checked_origin(const consumer_options& options);

/// Also throws if no limit is given.
[[nodiscard]] backend::event_limits checked_event_limits(const event_retention& limits);

} // namespace skein::arguments
