#pragma once

#include <exception>

/// Completion handler for a coroutine that nobody awaits: rethrows its failure out of
/// `io_context::run()`. `asio::detached` would swallow it.
inline void rethrow(std::exception_ptr failure)
{
    if (failure) {
        std::rethrow_exception(failure);
    }
}
