#pragma once

#include <skein/clock.hpp>
#include <skein/stream_event.hpp>

#include <chrono>
#include <optional>
#include <string>

namespace skein::inline v0_3 {

/// One of the events that a relay hands to a sink for batches; see `stream::relay`.
struct relayed_event {
    std::string id;     ///< `<topic>:<offset>`, the same in each delivery
    stream_event event; ///< as it was published
};

/// How a relay works; `stream::relay` runs one.
///
/// A relay delivers the events of a topic to a sink outside the file, in order: one at a time, or
/// in batches. With it, what you write in one transaction with your own rows reaches a broker or
/// another service once it is committed, and only then.
///
///     auto send = [&](std::string_view id,
///                     const skein::stream_event& event) -> asio::awaitable<void> {
///         co_await broker.send(id, event.payload);
///     };
///     co_await db.stream("outbox").relay("broker", send);
///
/// Delivery is at least once. The relay saves its offset as the `consumer` of its name: after a
/// page of up to 100 events, and within a page after an event that ends a second or more after the
/// last save. If its process dies, or the database is closed before the relay is stopped, the
/// events since then are delivered again, at most 100, with the same ids. A stop, or a pause after
/// a failure, repeats nothing: the relay saves first.
///
/// Of all relays with the same name and topic, in any process, one works and the others wait for
/// its end. The working one holds a named lock. If its process is suspended or loses the
/// database for longer than `lock_ttl`, another replaces it. The first one cancels its sink within
/// half a second after the lock has run out, and that event may be delivered twice.
///
/// An event that the sink keeps refusing holds up all later ones. There are two ways to skip it.
/// The sink throws `permanent_failure`: the relay logs the offset, and goes on. Or an operator
/// saves its offset with `consumer::save` under the relay's name: the relay reads the saved offset
/// again after each failure. The event stays in the stream.
///
/// A new name begins with the first event that is there. Nothing removes events automatically:
/// `stream::prune` with `passed_by_all` removes what has been delivered.
///
/// `stream::backlog` with the relay's name counts the events that are not delivered yet, or
/// delivered but not saved, whichever process runs the relay.
struct relay_options {
    /// The pause after a first failure; it doubles with each further failure in a row. More than
    /// zero.
    duration initial_pause = std::chrono::milliseconds{100};

    /// The longest pause; not less than `initial_pause`.
    duration max_pause = std::chrono::seconds{30};

    /// How long other relays of the same name wait when the process of the working one dies. More
    /// than zero.
    duration lock_ttl = std::chrono::seconds{30};

    /// How long one call of the sink may take before it is cancelled and counts as failed; more
    /// than zero. Absent: no limit. If the sink ignores its cancellation, the relay logs a warning,
    /// and keeps its lock and waits until the call has ended.
    std::optional<duration> time_limit = {};

    /// How long after a stop request the sink may go on before it is cancelled, and before it is
    /// left behind; as in `worker_options`. A sink that is left behind keeps the relay's lock until
    /// it ends. Its event is then delivered again by the next relay.
    duration soft_deadline = std::chrono::seconds{20};
    duration hard_deadline = std::chrono::seconds{25};
};

} // namespace skein::inline v0_3
