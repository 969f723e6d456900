#pragma once

#include "command/failure.hpp"

#include <skein/error.hpp>

#include <asio/awaitable.hpp>
#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <chrono>
#include <string>

namespace skein::command {

/// Whether the same operation may succeed later: a server cannot be reached, or a file is locked.
[[nodiscard]] inline bool is_passing(const error& thrown)
{
    return thrown.code() == errc::unavailable || thrown.code() == errc::outcome_unknown ||
           thrown.code() == errc::busy;
}

/// Awaits `start()`, and again after a pause for as long as it fails in a way that passes. For
/// commands that run until they are stopped. It warns once for each outage.
///
/// `start`: returns an awaitable that may be repeated. g++ 12 requires a named function, or a
/// lambda that captures only references.
template <class Start>
auto despite_outages(Start start) -> decltype(start())
{
    for (bool has_warned = false;; has_warned = true) {
        try {
            co_return co_await start();
        } catch (const error& thrown) {
            if (!is_passing(thrown)) {
                throw;
            }
            if (!has_warned) {
                print_error("warning: " + std::string(thrown.what()) + "; trying again");
            }
        }
        asio::steady_timer pause(co_await asio::this_coro::executor, std::chrono::seconds{1});
        co_await pause.async_wait(asio::use_awaitable);
    }
}

} // namespace skein::command
