#pragma once

#include "runtime/asio.hpp"

#include <stop_token>

// Tells the waits of skein that the `task_group` of their coroutine has been stopped.
//
// An Asio cancellation would also interrupt the job that the coroutine is working on. So the token
// travels in the executor, which is the only other thing that a coroutine passes on to those that
// it awaits or spawns.

namespace skein::runtime {

/// Returns an executor that behaves like `inner`, and carries the token.
[[nodiscard]] asio::any_io_executor with_stop_token(asio::any_io_executor inner,
                                                    std::stop_token stop);

/// Returns the token that an executor carries, also beneath strands; an empty token if it has none.
[[nodiscard]] std::stop_token stop_token_of(const asio::any_io_executor& executor) noexcept;

/// Returns an executor that carries no token, for handlers, which have deadlines of their own.
[[nodiscard]] asio::any_io_executor without_stop_token(const asio::any_io_executor& executor);

} // namespace skein::runtime
