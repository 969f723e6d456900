#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/decision.hpp>
#include <skein/export.hpp>
#include <skein/stream_event.hpp>
#include <skein/transaction.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

namespace skein::api {
class consumer_state;
}

namespace skein::inline v1_0 {

/// How far a consumer or a relay is behind its topic, by its saved offset.
struct stream_backlog {
    /// The number of events after that offset. Counting stops at 100,000, to limit the cost of a
    /// long backlog.
    std::size_t events = 0;

    /// How long ago the oldest event of the backlog was published, in whole seconds; zero when
    /// there is no backlog.
    std::chrono::seconds age{0};

    friend bool operator==(const stream_backlog&, const stream_backlog&) = default;
};

/// Where a consumer starts.
enum class consumer_start {
    saved_or_first, ///< after its saved offset; without one, at the oldest stored event
    saved_or_end,   ///< after its saved offset; without one, after the newest event
    first,          ///< at the oldest stored event, even if an offset is saved
    end,            ///< after the newest event, even if an offset is saved
};

/// Starts a consumer after an offset, even if another one is saved.
struct after_offset {
    std::int64_t offset = 0; ///< any number, even if no event has that offset
};

/// How a consumer reads.
struct consumer_options {
    /// `consumer_start::end` or `after_offset{7}`, for example. Where a consumer starts does not
    /// change an existing saved offset.
    std::variant<consumer_start, after_offset> start = consumer_start::saved_or_first;

    /// Automatic saving: the consumer saves its offset in its own commit, each time before it reads
    /// more events from the database. All events that it has returned then count as processed. A
    /// call of `next` that a stop or a cancellation ends saves them, too. So if the work on an
    /// event fails or is interrupted, do not call `next` again.
    ///
    /// Otherwise the caller saves, with `save`. If it saves in the transaction that also writes the
    /// event's effect to the same database, each event takes effect exactly once.
    bool auto_save = false;
};

/// A named reader of a topic. It returns events one by one in commit order, and its progress
/// outlives the program: the database stores its offset under the name and the topic.
///
///     skein::consumer billing = co_await orders.consumer("billing");
///     while (const auto event = co_await skein::until(stop, billing.next())) {
///         auto apply = [&](skein::transaction& tx) {
///             billing.save(tx, event->offset);
///             tx.execute("INSERT INTO bills VALUES ($1)", event->payload);
///         };
///         co_await db.transaction(apply);
///     }
///
/// **After any failure but `lagged`, make a new consumer.** A consumer never goes back, so it
/// cannot save in a transaction once an event has failed. A new one starts after the saved offset.
/// examples/guide/08_streams.md has a loop that recovers in this way.
///
/// Delivery is at least once: after the consumer is dropped, or its process dies, events after the
/// saved offset are returned again. The saved offset never goes down; `stream::forget_consumer`
/// removes it.
///
/// If several consumers share a name, in any processes, each gets every event, but only one can
/// apply it in a transaction. Outside transactions, the highest offset that any of them saves
/// counts for the name.
///
/// Nothing removes events automatically. If `stream::prune`, or another program, removed events
/// that the consumer would have read, its next call throws `lagged` once, and the call after that
/// continues with the remaining events. The same applies to the first call of a consumer that
/// starts after a saved or given offset. A new consumer that starts at the first event does not get
/// `lagged` for events removed before.
///
/// Waiting costs no query. When events arrive, consumers that wait at the same position of a topic
/// share one query.
///
/// This class is move-only, and a moved-from object may only be assigned to or destroyed. It is
/// thread-safe, but only one call of the `next` family may run at a time: a second one throws
/// `errc::invalid_argument` when awaited. A running call continues if the consumer is dropped.
class SKEIN_EXPORT consumer {
public:
    /// Makes an empty consumer, which may only be assigned to or destroyed. `asio::co_spawn` passes
    /// one to its callback together with a failure.
    consumer() noexcept = default;
    consumer(const consumer&) = delete;
    consumer& operator=(const consumer&) = delete;
    consumer(consumer&& other) noexcept;
    consumer& operator=(consumer&& other) noexcept;
    ~consumer();

    /// Returns the topic, and the consumer's name; valid as long as the consumer.
    [[nodiscard]] std::string_view topic() const noexcept;
    [[nodiscard]] std::string_view name() const noexcept;

    /// Returns the offset of the last event that this consumer has returned. Before the first
    /// event, it returns the offset after which the consumer started.
    [[nodiscard]] std::int64_t offset() const noexcept;

    /// Returns the next event, and waits for it indefinitely.
    ///
    /// The consumer reads up to 100 events at once, and returns them from memory. While it is
    /// behind, its reads grow to about 2,000 events. With automatic saving, the reads do not grow,
    /// and the consumer commits the offset of the last returned event before each read. After a
    /// crash, the events that were returned since that commit are delivered again.
    /// Throws: `lagged` when events were removed before they were read. With automatic saving also
    /// an error that prevents the save and is not transient; the next call tries again.
    /// Cancellation: possible at any time, with `asio::error::operation_aborted`. Nothing is lost:
    /// an event that was not returned comes next, and is not saved.
    [[nodiscard]] asio::awaitable<stream_event> next();

    /// Returns the next event if one is available, without waiting.
    ///
    /// Returns: nothing when there is none. Automatic saving then also saves the events returned
    /// before.
    [[nodiscard]] asio::awaitable<std::optional<stream_event>> try_next();

    /// Returns the next event; waits for at most `limit`.
    ///
    /// `limit`: zero or negative does not wait; `skein::forever` waits indefinitely. With automatic
    /// saving, the time starts once the offset of the previously returned events is saved.
    /// Returns: nothing when the limit passes.
    [[nodiscard]] asio::awaitable<std::optional<stream_event>> next_within(duration limit);

    /// Returns the next events as soon as at least one is available. `next_many` waits
    /// indefinitely, and `next_many_within` waits for at most `limit`.
    ///
    /// `limit`: as for `next_within`; zero returns only events that are available now.
    /// `max_count`: 1 to 1000. The call may return fewer events than are available. Events that are
    /// left over from an earlier read are returned by themselves, and a read ends once its payloads
    /// reach 1 MiB.
    /// Returns: the events in order. The vector is empty only if no event has arrived within the
    /// limit.
    /// Throws: `errc::invalid_argument` if `max_count` is out of range.
    [[nodiscard]] asio::awaitable<std::vector<stream_event>> next_many(std::size_t max_count);
    [[nodiscard]] asio::awaitable<std::vector<stream_event>>
    next_many_within(duration limit, std::size_t max_count);

    /// Saves that all events up to an offset are done, which also skips an event on purpose. A
    /// consumer that resumes under its name starts after that offset, and pruning with
    /// `passed_by_all` may remove the events up to it. May be called at any time, even while
    /// another call waits.
    ///
    /// `offset`: any number, usually that of an event whose effect is committed. If it is higher
    /// than the last returned event, a consumer that resumes skips the events in between, while
    /// this consumer keeps its position. Absent: the last event returned before this call.
    /// Returns: whether the saved offset has moved. It is false if any process has already saved
    /// this offset or a higher one. It is also false if no offset is given and no event has been
    /// returned.
    /// Cancellation: ends the wait, but the call is a final decision, like `job::ack`. It also
    /// works after the database has been closed, until the consumer next tries to read from it.
    decision<bool> save(std::optional<std::int64_t> offset = {});

    /// Saves the offset if and when the transaction commits: together with the effect of the
    /// events, or not at all.
    ///
    /// `offset`: as for the awaited `save`.
    /// Throws: `errc::lease_lost` in two cases. The transaction then cannot commit, even if the
    /// callback catches that error, and you need a new consumer:
    /// - The saved offset is not the one that this consumer has last read or written, because
    ///   another consumer has applied events, or the name was forgotten. After a start below the
    ///   saved offset, call `stream::forget_consumer` to apply those events again.
    /// - An earlier call of `next` has returned events that this consumer has not saved. So also
    ///   save the events that you ignore. A skip within one `next_many` is not detected.
    ///
    /// It throws `errc::invalid_argument` for a transaction of another database.
    void save(transaction& tx, std::optional<std::int64_t> offset = {});

private:
    friend class api::consumer_state;

    explicit consumer(std::shared_ptr<api::consumer_state> state) noexcept;

    std::shared_ptr<api::consumer_state> state_;
};

} // namespace skein::inline v1_0
