#pragma once

// Asio ends the program, or forgets a coroutine, if it has no memory to start or to resume one.
// These functions wait for that memory. Their coroutines run on a `runtime::strand`.

#include "runtime/memory.hpp"
#include "runtime/strand.hpp"

#include <asio/any_io_executor.hpp>
#include <asio/async_result.hpp>
#include <asio/awaitable.hpp>
#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/error_code.hpp>
#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <utility>

namespace skein::postgres {

/// For `await_event`.
struct start_waiting {
    template <class Handler, class Begin>
    void operator()(Handler handler, const Begin& begin) const
    {
        const auto kept = runtime::once_there_is_memory(
            [&] { return std::make_shared<Handler>(std::move(handler)); });
        runtime::once_there_is_memory([&] {
            begin([kept](const asio::error_code& /*cancelled*/) {
                runtime::go_on_at(kept->get_executor(), [kept] { (*kept)(); });
            });
        });
    }
};

/// Waits for a timer or a socket of `runtime::waiting_place`, or until that wait is cancelled.
/// `begin(handler)` calls its `async_wait`.
template <class Begin>
[[nodiscard]] asio::awaitable<void> await_event(Begin begin)
{
    return asio::async_initiate<const asio::use_awaitable_t<>, void()>(
        start_waiting{}, asio::use_awaitable, std::move(begin));
}

/// Waits by the machine's clock, whichever clock the database has.
[[nodiscard]] inline asio::awaitable<void> rest_for(std::chrono::nanoseconds pause)
{
    const asio::any_io_executor here = co_await asio::this_coro::executor;
    asio::steady_timer timer(runtime::waiting_place(here), pause);
    const auto begin = [&timer](auto then) { timer.async_wait(std::move(then)); };
    co_await await_event(begin);
}

/// For `spawn`. After a coroutine that has never suspended, `co_spawn` allocates.
inline asio::awaitable<void> run_and_suspend(std::function<asio::awaitable<void>()>* make)
{
    asio::awaitable<void> work = runtime::once_there_is_memory([make] { return (*make)(); });
    try {
        co_await std::move(work);
    } catch (...) { // NOLINT(bugprone-empty-catch): nobody waits for it
    }
    const auto at_once = [](auto then) { then(asio::error_code()); };
    asio::awaitable<void> turn =
        runtime::once_there_is_memory([&] { return await_event(at_once); });
    co_await std::move(turn);
}

/// Starts the coroutine that `make` returns, and ignores how it ends. `make` lives until then. Call
/// it on `strand`.
template <class Make>
void spawn(const asio::any_io_executor& strand, const Make& make)
{
    runtime::once_there_is_memory([&] {
        auto begin = [kept = std::function<asio::awaitable<void>()>(make)]() mutable {
            return runtime::once_there_is_memory([&] { return run_and_suspend(&kept); });
        };
        asio::co_spawn(strand, std::move(begin), asio::detached);
    });
}

} // namespace skein::postgres
