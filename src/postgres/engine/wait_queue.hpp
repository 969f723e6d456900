#pragma once

#include "postgres/engine/op.hpp"
#include "postgres/engine/prepared_queues.hpp"
#include "postgres/wire/rows.hpp"

#include <skein/clock.hpp>

#include <cstdint>
#include <deque>
#include <exception>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace skein::postgres {

/// All waiters of a database.
///
/// Waiters with the same key form a wait queue, in the order of their arrival. One call polls the
/// server for the first waiters of a queue, and a queue has one poll under way at a time:
///
///               a waiter arrives, a source              take_due
///     +------+  is notified, or an alarm  +-------+ --------------> +---------+
///     | idle | -------------------------> | dirty |                 | polling |
///     +------+                            +-------+ <-------------- +---------+
///         ^                                   all were served, or a      |
///         |                                   source was notified since  |
///         +--------------------------------------------------------------+
///                             the server had too little
class wait_list {
public:
    using waiters = std::vector<std::shared_ptr<waiter>>;
    using time_point = runtime::steady_time;

    /// `database`: its name, for errors. `sink` must outlive this. `max_backoff`: see `on_notice`.
    wait_list(std::string database, runtime::event_sink& sink, time_point now,
              time_point::duration max_backoff);

    void add(std::shared_ptr<waiter> arrived, time_point now);

    /// Completes a cancelled waiter, unless it has been taken for a poll.
    void cancel(const std::shared_ptr<waiter>& cancelled);

    /// Fails all waiters. Those of a poll that is under way fail if it has nothing for them.
    void close();

    /// Takes the first waiters of each dirty queue, to be polled. The longest waiting come first.
    [[nodiscard]] std::vector<waiters> take_due(time_point now);

    /// Like `take_due`, but takes only one queue, whose poll is plain. Empty if there is none.
    [[nodiscard]] waiters take_plain(const runtime::clock_reading& now);

    /// Ends a poll that has had no effect. Its queue is dirty again.
    void give_back(const waiters& polled);

    /// Ends a poll, and distributes its result. Waiters that got nothing return to the front of
    /// their queue, unless their deadline has passed.
    void settle(const waiters& polled, result_splitter splitter, time_point now);

    /// If `polled` are many and the result serves all of them, takes the next waiters of their
    /// queue. The server can then work on those while `distribute` takes the place of `settle`.
    [[nodiscard]] waiters take_next(const waiters& polled, const shared_result& result);
    void distribute(const waiters& polled, result_splitter splitter, time_point now);

    /// Ends a poll that has no result. If the server may have received it (`was_sent`), the waiters
    /// keep waiting; what it has claimed for them returns when its lease lapses. After a silence of
    /// the server, those fail whose deadline has passed.
    void fail(const waiters& polled, const std::exception_ptr& failure, bool was_sent,
              time_point now);

    /// Ends a poll whose waiters are all complete. `last` is one of them.
    void drop_poll(const waiter& last);

    /// Marks the queues dirty that wait for a source; see `waiter::sources`.
    void notify_waiters(const std::string& source);
    void notify_all_waiters();

    /// Marks the queues dirty whose source another process has changed. All processes hear of that
    /// change. A queue whose polls find nothing then, because others are faster, waits longer each
    /// time before the next one.
    void on_notice(const std::string& source);

    /// Reports a committed operation to the observer.
    void announce(const op& committed);

    /// A queue is forgotten whenever its waiters are woken, or would be if it had any.
    [[nodiscard]] prepared_queues& prepared() noexcept { return prepared_; }

    [[nodiscard]] bool has_waiters() const noexcept;

    /// Whether nobody waited or polled at the last `take_due`, or has arrived since.
    [[nodiscard]] bool is_empty() const noexcept { return queues_.empty(); }

    /// When `on_alarm` must be called, at the latest.
    [[nodiscard]] time_point next_alarm() const;

    /// Completes the waiters whose deadline has passed, and marks the queues dirty whose next poll
    /// is due.
    void on_alarm(time_point now);

private:
    struct wait_queue {
        std::vector<std::string> sources;
        std::deque<std::shared_ptr<waiter>> waiting;
        bool is_dirty = false; ///< a poll may find something
        bool is_polling = false;
        /// The last waiter that had arrived when the last poll began. Later ones must not time out
        /// yet, because every waiter is entitled to one poll.
        std::uint64_t polled_through = 0;
        /// When time alone may bring something, such as the end of a delay.
        time_point next_poll = time_point::max();

        // See `on_notice`.
        bool has_notice = false;
        bool polls_for_notice = false;
        time_point::duration backoff{};
        time_point backoff_ends;

        [[nodiscard]] bool is_due(time_point now) const noexcept
        {
            return (is_dirty || (has_notice && backoff_ends <= now)) && !is_polling &&
                   !waiting.empty();
        }
    };

    [[nodiscard]] waiters take_first(wait_queue& queue) const;
    void update_backoff(wait_queue& queue, bool has_found_any, time_point now) const;
    void remove(const std::shared_ptr<waiter>& leaving, std::exception_ptr failure);
    void complete_expired(wait_queue& queue, time_point now, duration pause) const;
    [[nodiscard]] wait_queue& queue_of(const waiters& polled);
    static void put_back(wait_queue& queue, const waiters& unserved);

    const std::string database_;
    runtime::event_sink& sink_;
    const time_point::duration max_backoff_;
    std::map<std::string, wait_queue> queues_; ///< by `waiter::wait_key`
    prepared_queues prepared_;
    std::uint64_t last_arrival_number_ = 0;
    std::multimap<time_point, std::weak_ptr<waiter>> deadlines_;
    time_point next_fallback_poll_;
    bool is_closed_ = false;
};

} // namespace skein::postgres
