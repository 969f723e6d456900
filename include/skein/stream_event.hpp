#pragma once

#include <skein/clock.hpp>
#include <skein/headers.hpp>
#include <skein/payload.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skein::inline v0_2 {

/// An event read from a stream.
struct stream_event {
    /// Its offset: higher than that of every event of the topic that was committed before; in a
    /// file, of every event of any topic. The offsets of one topic have gaps.
    std::int64_t offset = 0;

    /// What the event is about, if the publisher gave a key. skein does not otherwise use it.
    std::optional<std::string> key;

    /// The payload as it was published, byte for byte.
    std::string payload;

    /// When it was published, by the wall clock, in whole seconds.
    clock::wall_time created_at;

    /// The headers it was published with; empty if none.
    skein::headers headers = {};

    /// Decodes the payload with `payload_codec<Value>` (see <skein/json.hpp>).
    ///
    /// Throws: what the codec throws.
    template <class Value>
    [[nodiscard]] Value value() const
    {
        return payload_codec<Value>::decode(payload);
    }
};

/// Options of a new event or notification.
struct event_options {
    /// Short texts that travel with the payload, see `headers`; null: none. The call copies them.
    const skein::headers* headers = nullptr;

    /// Any text that says what the event is about; absent: no key. Readers get it and can select by
    /// it; skein does not otherwise use it. A notification has no key: `notify` refuses one.
    std::optional<std::string_view> key = {};
};

/// One of the events of `stream::publish_many`.
struct new_event {
    /// JSON text of any kind, as for `queue::enqueue`.
    std::string_view payload;

    /// Its headers and its key.
    event_options options = {};
};

} // namespace skein::inline v0_2
