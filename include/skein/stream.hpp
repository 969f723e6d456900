#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/consumer.hpp>
#include <skein/database_handle.hpp>
#include <skein/detail/defer_errors.hpp>
#include <skein/detail/shared_function.hpp>
#include <skein/export.hpp>
#include <skein/list_page.hpp>
#include <skein/maintenance.hpp>
#include <skein/payload.hpp>
#include <skein/range_of.hpp>
#include <skein/retry.hpp>
#include <skein/stream_event.hpp>
#include <skein/transaction.hpp>
#include <skein/worker_options.hpp>

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::backend {
class topic;
}

namespace skein::inline v1_0 {

/// One of the events that a relay hands to a sink for batches; see `stream::relay`.
struct relayed_event {
    std::string id;     ///< `<topic>:<offset>`, the same in each delivery
    stream_event event; ///< as it was published
};

/// How a relay works; `stream::relay` runs one.
///
/// A relay delivers the events of a topic to a sink outside the database, in order: one at a time,
/// or in batches. This is the transactional outbox pattern: what you write in one transaction with
/// your own rows reaches a broker or another service once it is committed, and only then.
///
///     auto send = [&](std::string_view id,
///                     const skein::stream_event& event) -> asio::awaitable<void> {
///         co_await broker.send(id, event.payload);
///     };
///     co_await db.stream("outbox").relay("broker", send);
///
/// Delivery is at least once. The relay saves its offset like a `consumer` with the same name. It
/// saves after each page of up to 100 events, and after any event that completes a second or more
/// after the last save. If its process dies, or the database is closed before the relay is stopped,
/// the events since the last save are delivered again, at most 100, with the same ids. A stop, or a
/// pause after a failure, repeats nothing: the relay saves first.
///
/// Of all relays with the same name and topic, in any process, one works and the others wait for
/// its end. The working relay holds a named lock. If its process is suspended or loses the database
/// for longer than `lock_ttl`, another relay replaces it. The old relay cancels its sink within
/// half a second after the lock has run out, and that event may be delivered twice.
///
/// An event that the sink keeps refusing holds up all later ones. There are two ways to skip it.
/// The sink throws `permanent_failure`: the relay logs the offset, and continues. Or an operator
/// saves the event's offset with `consumer::save` under the relay's name: the relay reads the saved
/// offset again after each failure. The event stays in the stream.
///
/// A relay with a new name begins with the oldest stored event. Nothing removes events
/// automatically: `stream::prune` with `passed_by_all` removes what has been delivered.
///
/// `stream::backlog` with the relay's name counts the events that are not delivered yet, or
/// delivered but not saved, whichever process runs the relay.
struct relay_options {
    /// The pauses after failures in a row. `backoff::initial` must be more than zero. Only one
    /// relay works at a time, so there is no jitter: each pause lasts as long as its upper bound.
    /// If you set only one of the two members, the other has the default of `skein::backoff`.
    skein::backoff backoff = {.initial = std::chrono::milliseconds{100},
                              .max = std::chrono::seconds{30}};

    /// How long other relays of the same name wait when the process of the working relay dies. More
    /// than zero.
    duration lock_ttl = std::chrono::seconds{30};

    /// How long one call of the sink may take before it is cancelled and counts as failed; more
    /// than zero. Absent: no limit. If the sink ignores its cancellation, the relay logs a warning,
    /// and keeps its lock and waits until the call has ended.
    std::optional<duration> time_limit = {};

    /// The deadlines of a graceful shutdown, counted from the stop request, as in `worker_options`.
    /// The sink is cancelled at `soft_deadline`, and the relay returns without it at
    /// `hard_deadline`. A sink that is left behind keeps the relay's lock until it ends. Its event
    /// is then delivered again by the next relay.
    duration soft_deadline = std::chrono::seconds{20};
    duration hard_deadline = std::chrono::seconds{25};
};

/// Selects the events of a topic that meet every given condition.
struct event_filter {
    /// Matches exactly this key; see `event_options`.
    std::optional<std::string> key = {};

    /// Matches events that were published at this time or later.
    std::optional<clamped_time> created_since = {};
};

/// A topic of durable events, for fan-out to any number of readers. Reading does not consume them:
/// each event stays in the database, for current and later readers, until it is pruned.
///
/// All topics share one sequence of offsets. In a topic, a later commit has a higher offset,
/// whichever process makes it, so reading forward from an offset misses nothing. Committed offsets
/// are never reused, even when the events are gone.
///
/// This class is a reference-counted handle, which is cheap to copy and safe to use from any thread
/// and executor. Get one from `database::stream`. A moved-from handle may only be assigned to or
/// destroyed.
///
/// All operations copy their arguments. For errors, executors and cancellation, they follow the
/// same rules as the operations of `queue`.
class SKEIN_EXPORT stream : public database_handle {
public:
    /// Returns the topic's name; valid as long as the handle.
    [[nodiscard]] std::string_view topic() const noexcept;

    /// Appends an event:
    ///
    ///     co_await orders.publish(placed, {.key = "customer-7"});
    ///
    /// `payload`: a value, or JSON text of any kind, as for `queue::enqueue`.
    /// Returns: the event's offset, once committed (see `database_options::durability`).
    /// Throws: `errc::invalid_payload`, `errc::payload_too_large`, and `errc::invalid_argument` for
    /// invalid headers.
    [[nodiscard]] asio::awaitable<std::int64_t> publish(const new_payload& payload,
                                                        const event_options& options = {}) const;

    /// Appends an event if and when the transaction commits.
    ///
    /// Returns: its offset. If the transaction is rolled back, the next event gets that offset on
    /// SQLite, and no event gets it on PostgreSQL.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    std::int64_t publish(transaction& tx, const new_payload& payload,
                         const event_options& options = {}) const;

    /// Appends events, in this order and in one commit: all of them or none.
    ///
    /// `events`: a range of values or strings of JSON, or of `new_event` if they need options.
    /// Returns: their offsets, in the same order.
    /// Cost: other operations, and other processes that want to write, wait until all of the events
    /// are written.
    [[nodiscard]] asio::awaitable<std::vector<std::int64_t>>
    publish_many(range_of<new_event> events) const;
    std::vector<std::int64_t> publish_many(transaction& tx, range_of<new_event> events) const;

    /// Reads the first events after an offset, in order. It only reads, and creates no tables. To
    /// keep reading, use `consumer`. A filter selects some of them, such as the events of one
    /// customer:
    ///
    ///     std::optional<std::int64_t> next = 0;
    ///     while (next) {
    ///         const auto page = co_await orders.read_since(*next, 100, {.key = "customer-7"});
    ///         …
    ///         next = page.next;
    ///     }
    ///
    /// `offset`: any number; zero reads from the first event on.
    /// `max_count`: 1 to 1000. A page of large payloads has fewer events; see `list_page`.
    /// Returns: the events, none if there are none yet. `next` is the offset to continue after; it
    /// is absent if the topic ended before the page did.
    /// Throws: `errc::invalid_argument` if `max_count` is out of range.
    /// Cost: keys have no index. With a filter, it checks every event of the topic after the offset
    /// until the page is full or 1,000 events were left out: see `list_page`. Other operations
    /// continue meanwhile; see `database`.
    [[nodiscard]] asio::awaitable<list_page<stream_event, std::int64_t>>
    read_since(std::int64_t offset, std::size_t max_count = 100,
               const event_filter& filter = {}) const;

    /// Reads the first events after an offset inside a transaction, including the events that the
    /// transaction has published. On SQLite, other operations wait meanwhile.
    ///
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    [[nodiscard]] list_page<stream_event, std::int64_t>
    read_since(transaction& tx, std::int64_t offset, std::size_t max_count = 100,
               const event_filter& filter = {}) const;

    /// Returns the offset of the oldest event that has not been pruned. It only reads, and creates
    /// no tables.
    ///
    /// Returns: zero when there is none.
    [[nodiscard]] asio::awaitable<std::int64_t> first_offset() const;

    /// Returns the offset of the last event, even if that event was removed. Pass it to
    /// `read_since` to read what is published later. It only reads, and creates no tables.
    ///
    /// Returns: zero when there never was an event. In a file that only other programs have
    /// written, it is the offset of the last event that is still stored.
    [[nodiscard]] asio::awaitable<std::int64_t> last_offset() const;

    /// Makes a consumer. If it has no saved offset for this topic, the offset that it starts after
    /// is saved: from then on, pruning with `passed_by_all` keeps the events that this consumer has
    /// not passed.
    ///
    /// `name`: up to 1,000 bytes.
    /// Returns: the consumer. If it has a saved offset, this only reads, unless the tables must
    /// be created or upgraded.
    [[nodiscard]] asio::awaitable<skein::consumer> consumer(std::string_view name,
                                                            consumer_options options = {}) const;

    /// Runs a relay, which hands the events to a sink outside the database: see `relay_options`. It
    /// waits for events, awaits `sink(id, event)` for each, and saves the offset, until it is
    /// stopped.
    ///
    /// If the sink throws, the error is logged, and the same event is delivered again after a
    /// pause, before any other. A sink that returns after the relay has cancelled it counts as if
    /// it had thrown. Failures to read or write the database, such as `errc::busy`, are retried the
    /// same way, but events that the sink has accepted are not delivered again.
    ///
    /// `name`: about 1,000 bytes at most, together with the topic; the name of the consumer whose
    /// offset it saves.
    /// `sink`: a coroutine that delivers one event. It is copied or moved, and called on a strand
    /// over the caller's executor. It takes `std::string_view id` and `const stream_event& event`;
    /// both are valid until it ends. The id is `<topic>:<offset>`: unique in the database, and the
    /// same each time that any process delivers the event. The receiver can use it to detect
    /// duplicates.
    /// `stop`: requests a stop, from any thread. Cancelling the relay does the same; both work as
    /// for `skein::run`. See the deadlines in `relay_options`.
    /// Returns: nothing, after a stop, once the sink has ended or was left behind, and the offset
    /// is saved.
    /// Throws: `errc::invalid_argument` for invalid options; the final errors of `database`, such
    /// as `errc::closed`; `lagged` when events were removed before they were delivered. To continue
    /// after them, acknowledge the loss with `consumer::save` under the relay's name or with
    /// `forget_consumer`.
    template <class Sink>
    [[nodiscard]] asio::awaitable<void> relay(std::string_view name, Sink&& sink,
                                              relay_options options = {},
                                              std::stop_token stop = {}) const
    {
        static_assert(
            std::is_invocable_r_v<asio::awaitable<void>, std::decay_t<Sink>&,
                                  const std::string_view&, const stream_event&>,
            "a sink is a coroutine: it takes std::string_view and const skein::stream_event&, "
            "and returns asio::awaitable<void>");
        return detail::defer_errors([&] {
            return relay_into(name, detail::shared_function(std::forward<Sink>(sink)), options,
                              std::move(stop));
        });
    }

    /// Runs a relay whose sink takes many events at once; see <skein/batch.hpp>:
    ///
    ///     co_await outbox.relay("broker", skein::batched(send, {.max_size = 50, .max_wait = 1s}));
    ///
    /// The offset is saved after each batch, so a crash repeats at most one batch. A stop does not
    /// deliver a batch that is still filling. If the sink throws, the next batch begins with the
    /// same event, and is filled again. If it throws `permanent_failure` for several events, each
    /// of them is delivered again alone, so that only the bad ones are skipped.
    ///
    /// `sink`: made by `batched` from a coroutine that takes `std::span<const relayed_event>`. The
    /// span is in order, never empty, and valid until the coroutine ends.
    template <class Sink>
        requires detail::is_batched<std::decay_t<Sink>>
    [[nodiscard]] asio::awaitable<void> relay(std::string_view name, Sink&& sink,
                                              relay_options options = {},
                                              std::stop_token stop = {}) const
    {
        return detail::defer_errors([&] {
            std::decay_t<Sink> owned(std::forward<Sink>(sink));
            const batch_options batches = owned.options();
            auto send = std::move(owned).into_sink();
            static_assert(std::is_constructible_v<batch_sink, decltype(send)>,
                          "a sink for batches is a coroutine: it takes std::span<const "
                          "skein::relayed_event>, and returns asio::awaitable<void>");
            return relay_into(name, std::move(send), batches, options, std::move(stop));
        });
    }

    /// Short for `relay(name, sink, {}, stop)`.
    template <class Sink, std::same_as<std::stop_token> Token> // so that `{}` means options
    [[nodiscard]] asio::awaitable<void> relay(std::string_view name, Sink&& sink, Token stop) const
    {
        return relay(name, std::forward<Sink>(sink), {}, std::move(stop));
    }

    /// Returns all consumers of this topic in the database, whichever process made them. It only
    /// reads, and creates no tables.
    ///
    /// Returns: their saved offsets by name. The event at that offset and all before it are done.
    [[nodiscard]] asio::awaitable<std::map<std::string, std::int64_t>> consumers() const;

    /// Counts the events after a consumer's saved offset. For a name without a saved offset, it
    /// counts all stored events. It only reads, and creates no tables.
    [[nodiscard]] asio::awaitable<stream_backlog> backlog(std::string_view consumer) const;

    /// Removes a consumer's saved offset: pruning no longer waits for the consumer, and it starts
    /// as new when it returns. If it is still reading, its next save fails in a transaction, and
    /// otherwise registers it again.
    ///
    /// Returns: whether an offset was saved under this name.
    [[nodiscard]] asio::awaitable<bool> forget_consumer(std::string_view name) const;

    /// Removes events from the front of the topic. Consumers that have not read them yet get
    /// `lagged`.
    ///
    /// `limits`: an event is removed if it meets any of these conditions; give at least one. Age
    /// counts from when an event was published. Removal by age stops at the first event that is too
    /// young, even if older events follow it. An event that a wrong clock has dated before 2026 or
    /// in the future is removed together with a later event. `keep` counts the events of this
    /// topic.
    /// Returns: how many were removed.
    /// Throws: `errc::invalid_argument` for a negative age, and when no condition is given.
    /// Cancellation, errors: it can be cancelled, or fail, between two slices. Finished slices stay
    /// committed, but their count is not returned.
    /// Cost: works in slices of at most 500 events. Each slice is committed separately, so other
    /// operations do not wait long.
    [[nodiscard]] asio::awaitable<std::size_t> prune(event_retention limits) const;

    /// Counts the events that `prune` would remove now. It only reads.
    ///
    /// Throws: the same errors as `prune`.
    /// Cost: reads those events or, with `event_retention::keep`, all events of the topic.
    [[nodiscard]] asio::awaitable<std::size_t> count_prunable(event_retention limits) const;

    /// Handles are equal when they refer to the same topic of the same database object.
    [[nodiscard]] bool operator==(const stream& other) const noexcept;

private:
    friend class database;

    using batch_sink = std::function<asio::awaitable<void>(const std::span<const relayed_event>&)>;

    explicit stream(std::shared_ptr<const backend::topic> state) noexcept;

    [[nodiscard]] asio::awaitable<void> relay_into(
        std::string_view name,
        std::function<asio::awaitable<void>(const std::string_view&, const stream_event&)> sink,
        relay_options options, std::stop_token stop) const;
    [[nodiscard]] asio::awaitable<void> relay_into(std::string_view name, batch_sink sink,
                                                   std::optional<batch_options> batches,
                                                   relay_options options,
                                                   std::stop_token stop) const;

    std::shared_ptr<const backend::topic> state_;
};

} // namespace skein::inline v1_0
