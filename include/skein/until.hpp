#pragma once

#include <skein/asio.hpp>
#include <skein/detail/result_slot.hpp>
#include <skein/export.hpp>

#include <memory>
#include <optional>
#include <stop_token>
#include <utility>

namespace skein::inline v1_0 {

/// Awaits an operation without a result, but only until a stop is requested.
///
///     const bool has_rung = co_await skein::until(stop, timer.async_wait(asio::use_awaitable));
///
/// The other overload of `until` has the rules.
///
/// Returns: true if the operation has returned, and false if the stop has prevented or ended it.
[[nodiscard]] SKEIN_EXPORT asio::awaitable<bool> until(std::stop_token stop,
                                                       asio::awaitable<void> operation);

/// Awaits an operation, but only until a stop is requested.
///
///     while (auto job = co_await skein::until(stop, orders.claim())) { … }
///
/// A stop cancels this one operation, and not the coroutine that awaits it. `until` then waits for
/// the operation to end, so nothing is left running. If the stop was requested earlier, the
/// operation is not started.
///
/// An operation that has already taken effect returns its result despite the stop, and a cancelled
/// claim gives its job back without using an attempt. A decision is final once it is called, so
/// `until(stop, job.ack())` ends the waiting, and never the ack.
///
/// `operation`: a call of skein, an operation of Asio with `asio::use_awaitable`, or a coroutine of
/// your own. It gets a terminal cancellation, which ends a coroutine at its current or next
/// `co_await`.
/// Returns: the operation's result; nothing if the stop has prevented or ended the operation. A
/// result that is itself a `bool` or a `std::optional` is wrapped like any other.
/// Throws: what the operation throws, except for the `operation_aborted` of the stop.
/// Cancellation: cancels the operation as a stop does, but `operation_aborted` is thrown.
/// Threads: any thread may request the stop. The operation runs on a strand, on which it is also
/// cancelled, so the caller may have any executor.
template <class Result>
[[nodiscard]] asio::awaitable<std::optional<Result>> until(std::stop_token stop,
                                                           asio::awaitable<Result> operation)
{
    const auto slot = std::make_shared<std::optional<Result>>();
    co_await until(std::move(stop), detail::keep_result(std::move(operation), slot));
    co_return std::move(*slot);
}

} // namespace skein::inline v1_0
