#pragma once

#include <skein/asio.hpp>

#include <utility>

namespace skein::inline v1_0 {

/// What `job::ack` and the other decisions return. The call has already handed the outcome to the
/// database, so `job.ack();` is a complete statement. Await the result only to learn whether the
/// decision took effect, or to wait for its commit. An error that nobody awaits is logged.
///
/// It is an `asio::awaitable`, which `co_await`, `until`, `asio::co_spawn`, `||` and `&&` accept.
/// A lambda that returns it to `asio::co_spawn` must name `asio::awaitable<Result>` as its return
/// type.
template <class Result>
class decision : public asio::awaitable<Result> {
public:
    /// Wraps the wait for a decision that has been made.
    explicit decision(asio::awaitable<Result> wait) noexcept
        : asio::awaitable<Result>(std::move(wait))
    {
    }
};

} // namespace skein::inline v1_0
