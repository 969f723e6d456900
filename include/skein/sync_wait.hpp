#pragma once

#include <skein/asio.hpp>
#include <skein/detail/result_slot.hpp>
#include <skein/export.hpp>

#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

namespace skein::detail {

/// Throws what `work` throws.
SKEIN_EXPORT void run_to_end(asio::awaitable<void> work);

} // namespace skein::detail

namespace skein::inline v1_0 {

/// Runs `work` to its end on the calling thread, for synchronous code or programs without an
/// `io_context`:
///
///     const skein::database db("app.db");
///     skein::sync_wait(db.queue("emails").enqueue("{}"));
///
/// The thread is blocked meanwhile, so the database needs its own thread, as `database(path)` has:
/// a database on the executor of the calling thread never answers. Inside a coroutine, use
/// `co_await`.
///
/// `work`: anything else that it started on this thread, and did not await, is destroyed when it
/// ends.
/// Returns: what `work` returns.
/// Throws: what `work` throws; `errc::invalid_argument` on the thread of a database, where
/// callbacks of transactions, logs and observers run: the database would wait for itself.
template <class Result>
Result sync_wait(asio::awaitable<Result> work)
{
    if constexpr (std::is_void_v<Result>) {
        detail::run_to_end(std::move(work));
    } else {
        const auto slot = std::make_shared<std::optional<Result>>();
        detail::run_to_end(detail::keep_result(std::move(work), slot));
        return std::move(**slot);
    }
}

} // namespace skein::inline v1_0
