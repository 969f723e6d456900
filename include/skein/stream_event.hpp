#pragma once

#include <skein/clock.hpp>
#include <skein/payload.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace skein::inline v1_0 {

/// An event read from a stream.
struct stream_event {
    /// The offset, which is higher than that of every earlier event of the topic. On SQLite,
    /// offsets also rise across topics. The offsets of one topic have gaps.
    std::int64_t offset = 0;

    /// What the event is about, if the publisher gave a key. skein does not otherwise use it.
    std::optional<std::string> key;

    /// The payload as it was published, byte for byte.
    std::string payload;

    /// When the event was published, by the wall clock, in whole seconds.
    clock::wall_time created_at;

    /// The headers it was published with; empty if none.
    skein::headers headers = {};

    /// Decodes the payload; see `decode_payload`. `std::string` is the stored text itself.
    ///
    /// Throws: what the codec throws.
    template <class Value>
    [[nodiscard]] Value value() const
    {
        return decode_payload<Value>(payload);
    }
};

/// Options of a new event.
struct event_options {
    /// Short strings that travel with the payload, see `skein::headers`.
    skein::headers headers = {};

    /// Any string of up to 1,000 bytes that says what the event is about; absent: no key. Readers
    /// get it and can select by it; skein does not otherwise use it.
    std::optional<std::string> key = {};
};

/// One of the events of `stream::publish_many`. It owns its payload and its options.
class new_event {
public:
    /// Encodes a value or copies JSON text. The payload and the options are checked when the event
    /// is published.
    ///
    /// Throws: what the codec throws.
    // NOLINTNEXTLINE(google-explicit-constructor)
    new_event(const new_payload& payload, event_options options = {})
        : payload_(payload.text()), options_(std::move(options))
    {
    }

    /// Returns the payload as it will be stored.
    [[nodiscard]] const std::string& payload() const noexcept { return payload_; }

    /// Returns the options.
    [[nodiscard]] const event_options& options() const noexcept { return options_; }

private:
    std::string payload_;
    event_options options_;
};

} // namespace skein::inline v1_0
