#pragma once

#include <asio/awaitable.hpp>
#include <asio/redirect_error.hpp>
#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <chrono>
#include <stop_token>

/// Waits until the time has passed or a stop is requested. The stop must be requested on the
/// thread that runs this coroutine.
inline asio::awaitable<void> pause_for(std::chrono::milliseconds length, std::stop_token stop)
{
    const auto executor = co_await asio::this_coro::executor;
    asio::steady_timer timer(executor, length);
    const std::stop_callback wake(stop, [&timer] { timer.cancel(); });
    if (!stop.stop_requested()) {
        asio::error_code cancelled;
        co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, cancelled));
    }
}
