#pragma once

#include <skein/asio.hpp>
#include <skein/blocking.hpp>
#include <skein/detail/defer_errors.hpp>
#include <skein/detail/handler.hpp>
#include <skein/export.hpp>
#include <skein/handler_outcome.hpp>
#include <skein/moved.hpp>
#include <skein/queue.hpp>
#include <skein/queue_choice.hpp>
#include <skein/transport.hpp>
#include <skein/worker_options.hpp>

#include <stop_token>
#include <utility>

namespace skein::detail {

// What `run` calls.
[[nodiscard]] SKEIN_EXPORT asio::awaitable<void> run_jobs(const queue_choice& from,
                                                          handler_function<job> handler,
                                                          const worker_options& options,
                                                          std::stop_token stop);
[[nodiscard]] SKEIN_EXPORT asio::awaitable<void> run_messages(const transport& from,
                                                              handler_function<message> handler,
                                                              const message_worker_options& options,
                                                              std::stop_token stop);

} // namespace skein::detail

namespace skein::inline v0_3 {

/// Processes the jobs of a queue until it is stopped: claims them, calls the handler for each,
/// several at once, and records the outcome.
///
///     const auto send = [&](email mail) -> asio::awaitable<void> { co_await server.send(mail); };
///     co_await skein::run(emails, send, {.concurrency = 20, .time_limit = 30s},
///                         stopper.get_token()); // of a std::stop_source
///
/// **The handler** is a coroutine that takes the payload, the job, or both in this order:
/// `(T payload)`, `(skein::job& job)`, `(skein::job& job, T payload)`. `T` is `std::string_view`
/// (valid until the coroutine ends) or `std::string` for the raw payload, or a type with a
/// `payload_codec` (see <skein/json.hpp>). If `T` declares a `job_kind`, its time limit and backoff
/// replace those of the options, and a job of another kind is given back, as in `handlers`.
///
/// `run` copies the handler and keeps the copy until its last call has
/// ended; pass one that cannot be copied with `moved`. Use `handlers` for a handler per kind of
/// job, and `around` to wrap one in middleware. A plain function, which may block or compute for
/// long, becomes a handler through `blocking`. For many jobs in one call, see `batched`.
///
/// Each call runs on its own strand over the executor of `run`. On an `io_context` with several
/// threads, calls run in parallel, and what they share needs a lock; if `run` is spawned on a
/// strand, they take turns.
///
/// **The outcome of the job** depends on how the handler ends:
/// - it returns: the job is done. The returned value is kept as the job's result (see `results`),
///   in the same commit: a value as its `payload_codec` encodes it, and a `std::string` as it is.
///   That must be JSON text, as for `enqueue`; return any other text as `nlohmann::json`. If the
///   result cannot be kept (it is not JSON, is too long, or the disk is full), a warning is logged,
///   and the job is done without a result;
/// - it throws `permanent_failure`: the job becomes a dead letter with that text. So does a job
///   whose payload cannot be decoded;
/// - it throws `snooze`: the job is postponed, and the attempt does not count;
/// - it throws anything else: the job is retried after `worker_options::backoff` or, if that was
///   the last attempt, becomes a dead letter with the text;
/// - it was cancelled because a stop of the job was requested (see `queue::request_stop`), and
///   throws: the job becomes a dead letter that says so;
/// - it has settled the job itself (with `job.ack(tx)` in its own transaction, for example) or
///   moved it away: nothing more. A job that was moved away or detached gets no further heartbeat,
///   so its new holder should `extend` it at once.
///
/// Each failed attempt, and each dead letter of a job that has not merely expired, is logged as a
/// warning, with the beginning of the text.
///
/// If the outcome cannot be written, `run` retries after growing pauses for as long as the database
/// is locked or out of reach. If the database refuses the outcome, for example because the disk is
/// full, `run` gives up when the lease has run out. During a stop it gives up in either case, when
/// the lease has run out or at `hard_deadline`. The job is then claimed and run once more.
///
/// **If the process dies**, each job that it had claimed has used an attempt. A job that has lost a
/// lease and has one attempt left is a *crash suspect*. All calls of `run` on one `database` object
/// together hold only one suspect at a time, and go on with other jobs meanwhile. So a job that
/// crashes its workers never meets its former neighbours in their last attempt, and its dead letter
/// says that its worker died. That has these limits:
///
/// - A job that is in its last attempt for other reasons when its process dies is a dead letter.
///   Allow at least two attempts.
/// - Other suspects wait for as long as the handler of one runs, unless another process takes them.
///   So a suspect must not wait for another. A `drain` leaves them if another run holds one.
/// - Claims by hand or in SQL take every job. A program that claims with its own statement does not
///   record the lapse either.
/// - A message is a suspect only if `message_failure_options::max_attempts` is set, and the lease
///   before its last attempt has lapsed.
///
/// **Leases** are extended together, three times per lease length, for as long as the handler runs,
/// also after a stop. This happens on the database's executor: if that has its own thread, a
/// handler that blocks the caller's thread does not lose its lease. If a lease is lost all the same
/// (another worker has claimed the job, or it was cancelled), the handler is cancelled and its
/// outcome no longer affects the job. If handlers block the thread until the lease of a job that
/// has not begun has run out, that job is given back. A handler may make its lease longer with
/// `extend`, but not shorter than the worker's. A heartbeat that is made while that call is under
/// way may undo the longer lease.
///
/// **If a lease cannot be extended** before it runs out by the worker's own clock, the handler is
/// cancelled, because another worker may now claim the job. Unless one has done so, the job is
/// given back once the database answers, and the attempt does not count. Handlers go on while a
/// file is merely locked, and while their own open transaction has changed the job, since nobody
/// can claim then. After a suspend or a step of the clock, the heartbeat gets a second before that
/// cancellation.
///
/// **A handler is cancelled** terminally, on its own executor: what it awaits ends with
/// `operation_aborted`. This happens when its lease is lost or has run out, a stop of the job was
/// requested, its time limit has passed, or a stop of `run` no longer waits. If the handler returns
/// all the same, the job is done. A handler that ignores its cancellation keeps its slot and its
/// lease until it ends, so that nothing else takes its place in its key or its group. After a time
/// limit or the end of its lease, it gets the time from `soft_deadline` to `hard_deadline`, 5 s by
/// default. Then a warning is logged, and `database::check` names it as hung.
///
/// **A stop token** tells the same to work that awaits nothing. Any handler may take a
/// `std::stop_token` as its last parameter: `(T payload, std::stop_token stop)`. The token fires
/// whenever the handler is cancelled, so after a stop of `run` it fires at `soft_deadline`. Its
/// callbacks run on the executor of `run`, and must not block. A coroutine that computes on the
/// only thread of that executor keeps its token from firing: use `blocking` for such work.
///
/// **Heartbeats** extend the leases from the database's strand, even while handlers block. While
/// it holds jobs, the worker also checks once a second whether they were cancelled or asked to
/// stop. If the clock jumps past the end of a lease, as after a suspend, the database object
/// extends that lease before it claims or expires anything.
///
/// **Stop** it through `stop`: any thread may call `request_stop()` of the source, at any time.
/// From then on no handler begins, and jobs that have not begun are given back. Handlers go on
/// until `soft_deadline` and are then cancelled; their jobs are given back, and the attempt does
/// not count. Then `run` returns, and holds nothing. An idle worker returns at once.
///
/// Handlers that still run at `hard_deadline` are left behind, and `run` returns without them. They
/// keep their leases, and their outcomes are written when they end. If the database is closed or
/// the process exits before that, their leases lapse, as after a crash.
///
/// Cancelling `run`, with any type of cancellation, is the same request. A second request of either
/// kind cancels the handlers at once. Asio has rules for cancelling: emit the signal on the
/// executor of `run`, which must be a strand when the `io_context` has several threads, so that
/// handlers take turns. The coroutine that awaited `run` is itself cancelled, so its next
/// `co_await` throws. `run` resets that coroutine's cancellation filter to let all types through.
///
/// **Database failures** do not end `run`: they are logged as warnings (see
/// `database_options::log`), and the operation is retried after pauses that grow to 30 s.
///
/// `from`: a `queue`, or a choice of several; a job of a later queue is claimed only when none of
/// the earlier ones has one due. For queues of several databases, use one `run` for each database.
/// `stop`: without one, only a cancellation stops `run`.
/// Returns: nothing, after a stop.
/// Throws: `errc::invalid_argument`, naming the option, and `errc::forked`; `errc::closed`,
/// `errc::file_replaced`, `errc::schema_too_new` and `errc::storage_failure` for a corrupt file,
/// which are final, once the handlers have ended as after a stop.
/// Threads: safe from any thread; resumes on the caller's executor.
template <class Handler>
[[nodiscard]] asio::awaitable<void> run(const queue_choice& from, Handler&& handler,
                                        worker_options options = {}, std::stop_token stop = {})
{
    return detail::defer_errors([&] {
        return detail::run_jobs(from, detail::make_handler<job>(std::forward<Handler>(handler)),
                                options, std::move(stop));
    });
}

/// Does the same for the messages of a transport. The handler takes `message&` instead of `job&`
/// and returns nothing. Messages of one group are handled one at a time, in order; different groups
/// in parallel.
/// `message_worker_options` also select groups by priority and routing key, limit the attempts, and
/// name the destination of messages that have failed for good:
///
///     const skein::to_dead_letters dead{"orders"};
///     co_await skein::run(orders, handle, {.failures = {.destination = dead, .max_attempts = 5}});
///
/// When the handler fails, its message is given back with the pause of the `backoff`.
/// After its last attempt, after a `permanent_failure`, or if its payload cannot be decoded, the
/// message moves to the destination, and its group goes on.
///
/// Without a destination nothing is moved, and only this `run` counts the failures. A message that
/// has failed for good is then given back with the pause `backoff.max`, and a warning is logged:
/// its group waits for it, and others go on. The same happens to a message that fails for good in
/// the destination group itself. To retry it sooner, see `transport::unpark`.
template <class Handler>
[[nodiscard]] asio::awaitable<void> run(const transport& from, Handler&& handler,
                                        message_worker_options options = {},
                                        std::stop_token stop = {})
{
    return detail::defer_errors([&] {
        return detail::run_messages(from,
                                    detail::make_handler<message>(std::forward<Handler>(handler)),
                                    options, std::move(stop));
    });
}

} // namespace skein::inline v0_3
