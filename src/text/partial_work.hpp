#pragma once

#include "text/format.hpp"

#include <skein/asio.hpp>
#include <skein/error.hpp>

#include <cstddef>
#include <string>
#include <utility>

// Says what was done when work of several transactions fails half way.

namespace skein::text {

/// Awaits one transaction of a longer task. If it fails, its error also counts the `done` earlier
/// items.
template <class Result>
[[nodiscard]] asio::awaitable<Result> after_items(std::size_t done, asio::awaitable<Result> step)
{
    try {
        co_return co_await std::move(step);
    } catch (const error& failure) {
        throw failure.with_completed(done + failure.completed());
    }
}

/// Returns a sentence to append to the text of an error; empty if nothing was done.
[[nodiscard]] inline std::string completed_work(const error& failure)
{
    if (failure.completed() == 0) {
        return {};
    }
    return std::string(". The work is partly done: ") +
           (failure.code() == errc::outcome_unknown ? "at least " : "") +
           counted(failure.completed(), "item") + " had already been changed or removed";
}

/// Returns the text of an error for somebody who cannot change the program that got it.
[[nodiscard]] inline std::string reason_for_operator(const error& failure)
{
    return failure.code() == errc::busy && failure.sqlstate().empty()
               ? "the file is locked: another program has been writing to it for a long time"
               : failure.what();
}

} // namespace skein::text
