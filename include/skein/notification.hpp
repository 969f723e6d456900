#pragma once

#include <skein/clock.hpp>
#include <skein/headers.hpp>
#include <skein/payload.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace skein::inline v0_3 {

/// A notification, as a listener receives it.
struct notification {
    /// Its id: higher than that of every earlier notification on the channel; in a file, on any
    /// channel. The ids of one channel have gaps.
    std::int64_t id = 0;

    /// The payload as it was given, byte for byte.
    std::string payload;

    /// When it was made, by the wall clock, in whole seconds.
    clock::wall_time created_at;

    /// The headers it was made with; empty if none.
    skein::headers headers = {};

    /// Decodes the payload, see `decode_payload`. `std::string` is the stored text itself.
    ///
    /// Throws: what the codec throws.
    template <class Value>
    [[nodiscard]] Value value() const
    {
        return decode_payload<Value>(payload);
    }
};

/// Options of a new notification.
struct notification_options {
    /// Short texts that travel with the payload, see `headers`; null: none. The call copies them.
    const skein::headers* headers = nullptr;
};

} // namespace skein::inline v0_3
