#pragma once

#include <skein/clock.hpp>
#include <skein/payload.hpp>

#include <cstdint>
#include <optional>
#include <string>

namespace skein::inline v1_0 {

/// A stored message, as in `transport::peek`, `transport::messages` and a `message_batch`.
struct message_info {
    std::int64_t seq = 0; ///< its position in the order of all messages
    std::string payload;
    skein::headers headers;
    /// The first 1024 bytes of the error of its last failed attempt: that of a nack, a drop or a
    /// lapsed lease. It is kept for an hour beyond the pause or the lease that follows.
    std::optional<std::string> last_error;
    /// When the message was published, redriven or moved to this group. Older programs do not
    /// record that.
    std::optional<clock::wall_time> published_at = {};
};

/// What `transport::publish` has done.
struct published_message {
    /// The message's position in the order of all messages. For a duplicate, it is that of the
    /// message which has taken the unique key, and which may be gone.
    std::int64_t seq = 0;
    bool is_new = false; ///< false for a duplicate, for which nothing was written
};

} // namespace skein::inline v1_0
