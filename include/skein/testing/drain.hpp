#pragma once

#include <skein/asio.hpp>
#include <skein/detail/defer_errors.hpp>
#include <skein/detail/handler.hpp>
#include <skein/export.hpp>
#include <skein/queue.hpp>
#include <skein/queue_choice.hpp>
#include <skein/transport.hpp>
#include <skein/worker_options.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace skein::testing::inline v1_0 {

/// Outcomes of the jobs that `drain` has run. A job that was tried twice counts twice.
struct drain_counts {
    std::size_t finished = 0;  ///< the handler returned
    std::size_t retried = 0;   ///< to be tried again
    std::size_t dead = 0;      ///< became dead letters; messages moved or parked as failed
    std::size_t snoozed = 0;   ///< postponed, `unavailable`, or of an unknown kind
    std::size_t held = 0;      ///< `throttled` had no permit
    std::size_t suspended = 0; ///< the handler began a wait that is not over
    std::size_t settled = 0;   ///< finished by the handler itself, or moved away
    std::size_t lost = 0;      ///< the lease was lost before the handler ended

    friend bool operator==(const drain_counts&, const drain_counts&) = default;
};

/// An attempt that has failed during a `drain`.
struct failed_attempt {
    std::string source = {};  ///< the job's queue, or the message's group
    std::int64_t id = 0;      ///< the job's id, or the message's `seq`
    std::int64_t attempt = 0; ///< counted from 1
    bool is_dead = false;     ///< whether it is counted as `dead`; otherwise as `retried`
    std::string error = {};   ///< what the handler has thrown, or why it was cancelled

    friend bool operator==(const failed_attempt&, const failed_attempt&) = default;
};

/// What `drain` has done. Comparing it with a `drain_counts` compares only the counts.
struct drain_report : drain_counts {
    /// One entry for each outcome in `retried` and `dead`, in order. A job that its handler fails
    /// by itself, with `job::fail`, is `settled` and not among them.
    std::vector<failed_attempt> failures;

    friend bool operator==(const drain_report&, const drain_report&) = default;
};

} // namespace skein::testing::inline v1_0

namespace skein::detail {

/// A drain for a test also fires schedules and keeps errors. A drain for real work does neither: it
/// may run for long, and beside a scheduler. It also waits for due work that a rate or another
/// worker keeps back.
enum class drain_purpose { test, work };

// What `drain` calls.
[[nodiscard]] SKEIN_EXPORT asio::awaitable<testing::drain_report>
drain_jobs(const queue_choice& from, handler_function<job> handler, const worker_options& options,
           drain_purpose purpose = drain_purpose::test);
[[nodiscard]] SKEIN_EXPORT asio::awaitable<testing::drain_report>
drain_messages(const transport& from, handler_function<message> handler,
               const message_worker_options& options, drain_purpose purpose = drain_purpose::test);

} // namespace skein::detail

namespace skein::testing::inline v1_0 {

/// Runs everything that is due now, one at a time, as `skein::run` would, until nothing is due.
/// That includes the jobs that the handler enqueues meanwhile. Use it to test handlers.
///
///     const skein::testing::drain_report report = co_await drain(emails, send);
///     EXPECT_EQ(report.finished, 3);
///     EXPECT_EQ(report.failures.at(0).error, "no such mailbox");
///
/// A drain of queues first fires the due schedules of their database, as `scheduler::run` would, so
/// that their jobs run, too. That includes the schedules of other queues, whose jobs then wait.
/// Schedules that fall due during the drain are left for the next drain. On PostgreSQL, that also
/// applies to a schedule that another transaction has locked, such as that of a running scheduler.
///
/// Failed jobs are due again after their pause: advance the clock (see `manual_clock`) and drain
/// again. A handler that always snoozes its job without a delay is called forever. Once a handler
/// has thrown `unavailable`, the drain claims nothing more.
///
/// A `throttled` job without a permit does not run, and is `held`. `rate_limit::take` advances
/// a `manual_clock` to the time of its permit, so jobs that fall due meanwhile run, too. Nothing
/// else moves that clock: a time limit does not pass, and a handler that waits for time, as in
/// `results::wait_many_within(2s, ids)`, keeps the drain from ending. The waits of `job` do not
/// block the drain: they suspend the job, so advance the clock or send the signal, and drain again.
///
/// `from`: a `queue`, a choice of several, or a `transport`.
/// `options`: as for `run`, but `concurrency` is 1 unless it is given.
/// Returns: the outcomes, and the errors of the attempts that failed.
/// Throws: the same errors as `run`, and every database failure.
/// Cancellation: the same as for `run`; returns the outcomes until then.
template <class Handler>
[[nodiscard]] asio::awaitable<drain_report> drain(const queue_choice& from, Handler&& handler,
                                                  const worker_options& options = {})
{
    return detail::defer_errors([&] {
        return detail::drain_jobs(from, detail::make_handler<job>(std::forward<Handler>(handler)),
                                  options);
    });
}
template <class Handler>
[[nodiscard]] asio::awaitable<drain_report> drain(const transport& from, Handler&& handler,
                                                  const message_worker_options& options = {})
{
    return detail::defer_errors([&] {
        return detail::drain_messages(
            from, detail::make_handler<message>(std::forward<Handler>(handler)), options);
    });
}

} // namespace skein::testing::inline v1_0
