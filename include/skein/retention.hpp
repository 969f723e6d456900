#pragma once

#include <skein/clock.hpp>

#include <cstddef>
#include <optional>

namespace skein::inline v0_3 {

/// What is kept when old rows are removed. A limit that is absent removes none.
struct retention {
    /// Removes what is older than this: zero or more, rounded up to whole seconds.
    std::optional<duration> older_than = {};

    /// Keeps this many, the latest ones, and removes the rest. Zero: keeps none.
    std::optional<std::size_t> keep = {};
};

/// What is kept when old events are removed from a topic. An event is removed if it meets any of
/// the conditions.
struct event_retention {
    /// As in `retention`.
    std::optional<duration> older_than = {};
    std::optional<std::size_t> keep = {};

    /// Removes the events that every consumer of the topic has passed, by the saved offsets.
    /// Removes none while there is no consumer, since one may still come.
    bool passed_by_all = false;

    /// Not a condition, but a cap: removes at most this many events of a topic, the oldest ones.
    /// With the result of `stream::count_prunable`, it keeps the events that have come to meet a
    /// condition since. The events are then read first, as for that count.
    std::optional<std::size_t> at_most = {};
};

} // namespace skein::inline v0_3
