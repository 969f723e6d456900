#pragma once

#include <skein/asio.hpp>
#include <skein/blocking.hpp>
#include <skein/detail/defer_errors.hpp>
#include <skein/detail/handler.hpp>
#include <skein/export.hpp>
#include <skein/queue.hpp>
#include <skein/queue_choice.hpp>
#include <skein/retry.hpp>
#include <skein/transport.hpp>
#include <skein/worker_options.hpp>

#include <concepts>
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

namespace skein::inline v1_0 {

/// Runs a worker that processes the jobs of a queue until it is stopped. The worker claims jobs,
/// calls the handler for several of them at once, extends their leases, and records each outcome.
///
///     const auto send = [&](email mail) -> asio::awaitable<void> { co_await server.send(mail); };
///     co_await skein::run(emails, send, {.concurrency = 20, .time_limit = 30s},
///                         stopper.get_token()); // of a std::stop_source
///
/// If the handler returns, the job is done, and a returned value is kept as the job's result. If
/// the handler throws, the job is retried after a backoff, or becomes a dead letter after its last
/// attempt. Throw `permanent_failure` to skip the retries, `snooze` to postpone the job, or
/// `unavailable` to pause the worker while its destination is offline. A handler that returns after
/// it was cancelled, or after its stop token has fired, counts as if it had thrown
/// `operation_aborted`.
///
/// The page examples/reference/run.md has the full rules for handlers, outcomes, leases,
/// cancellation, stopping, crashes and database failures.
///
/// `from`: a `queue`, or a `queue_choice` of several queues in order of preference. For queues of
/// several databases, use one `run` for each database.
/// `handler`: a coroutine that takes `(T payload)`, `(skein::job& job)` or
/// `(skein::job& job, T payload)`, optionally followed by a `std::stop_token`. It is copied or
/// moved. For a member function, pass `std::bind_front(&mailer::send, this)`. See also `handlers`,
/// `around`, `blocking`, `batched` and `throttled`.
/// `stop`: without one, only a cancellation stops `run`. After a stop request, running handlers
/// have until `worker_options::soft_deadline` to finish.
/// Returns: nothing, after a stop.
/// Throws: `errc::invalid_argument`, which names the invalid option, and `errc::forked`. After a
/// final error, the worker first ends its handlers as after a stop, and then throws that error:
/// `errc::closed`, `errc::file_replaced`, `errc::schema_too_new`, or `errc::damaged`.
/// Cancellation: any type of cancellation acts as a stop request.
/// Threads: safe from any thread; resumes on the caller's executor. If that executor has several
/// threads, handlers run in parallel.
template <class Handler>
[[nodiscard]] asio::awaitable<void> run(const queue_choice& from, Handler&& handler,
                                        const worker_options& options = {},
                                        std::stop_token stop = {})
{
    return detail::defer_errors([&] {
        return detail::run_jobs(from, detail::make_handler<job>(std::forward<Handler>(handler)),
                                options, std::move(stop));
    });
}

/// Runs a worker that processes the messages of a transport until it is stopped. Leases,
/// cancellation and stopping work as they do for jobs; see examples/reference/run.md. The handler
/// takes `message&` instead of `job&` and returns nothing. Messages of one group are handled one at
/// a time, in order; different groups in parallel. `message_worker_options` also select groups by
/// priority and routing key, limit the attempts, and name the destination of messages that have
/// failed permanently:
///
///     co_await skein::run(orders, handle,
///                         {.failures = {.destination = skein::to_dead_letters{"orders"},
///                                       .max_attempts = 5}});
///
/// When the handler fails, its message is given back for a pause that `backoff` determines. After
/// its last attempt, after a `permanent_failure`, or if its payload cannot be decoded, the message
/// moves to the destination, and its group continues.
///
/// Without a destination nothing is moved. A message that has failed permanently is then given back
/// with the pause `backoff.max`, and a warning is logged: its group waits for it, and other groups
/// continue. The same happens to a message that fails permanently in the destination group itself.
/// To retry it sooner, see `transport::unpark`.
template <class Handler>
[[nodiscard]] asio::awaitable<void> run(const transport& from, Handler&& handler,
                                        const message_worker_options& options = {},
                                        std::stop_token stop = {})
{
    return detail::defer_errors([&] {
        return detail::run_messages(from,
                                    detail::make_handler<message>(std::forward<Handler>(handler)),
                                    options, std::move(stop));
    });
}

/// Short for `run(from, handler, {}, stop)`, for jobs and for messages.
template <class Handler, std::same_as<std::stop_token> Token> // so that `{}` means options
[[nodiscard]] asio::awaitable<void> run(const queue_choice& from, Handler&& handler, Token stop)
{
    return skein::run(from, std::forward<Handler>(handler), {}, std::move(stop));
}
template <class Handler, std::same_as<std::stop_token> Token>
[[nodiscard]] asio::awaitable<void> run(const transport& from, Handler&& handler, Token stop)
{
    return skein::run(from, std::forward<Handler>(handler), {}, std::move(stop));
}

} // namespace skein::inline v1_0
