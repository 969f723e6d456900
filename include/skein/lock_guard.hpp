#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/detail/defer_errors.hpp>
#include <skein/detail/result_slot.hpp>
#include <skein/export.hpp>
#include <skein/fence.hpp>
#include <skein/transaction.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>

namespace skein::backend {
class held_lock;
}

namespace skein::inline v0_3 {

/// Holds a named lock: renews it in the background after each third of its time, and releases it
/// when destroyed.
///
/// A holder can lose its lock: if its process or its database's thread is suspended for too long,
/// if the file cannot be written, or if the wall clock jumps. The lock counts as lost, permanently,
/// from the moment when another could take it, by the wall clock or the steady one, whether or not
/// another has. Work that continues after that must not assume that it runs alone:
/// - `run` cancels work that runs under the lock;
/// - `renew(tx)` returns exactly, inside a transaction, whether this guard still holds the lock;
/// - `fence()` has a number that a resource outside the file can compare.
///
/// Move-only. An empty or moved-from guard may only be assigned to, destroyed, or asked
/// `is_held()`. Safe from any thread.
class SKEIN_EXPORT lock_guard {
public:
    /// Makes an empty guard, which holds nothing.
    lock_guard() noexcept;
    lock_guard(lock_guard&& other) noexcept;
    lock_guard& operator=(lock_guard&& other) noexcept;
    lock_guard(const lock_guard&) = delete;
    lock_guard& operator=(const lock_guard&) = delete;

    /// Releases the lock in the background and reports no error; if the release fails, the lock
    /// ends when its time is over.
    ~lock_guard();

    /// Returns the name of the lock; valid as long as the guard.
    [[nodiscard]] std::string_view name() const noexcept;

    /// Returns the fence, whose number rises with each new holder of the lock, whichever program
    /// takes it. Pass it along with what you do under the lock, so that a resource can refuse
    /// earlier holders.
    ///
    /// Returns: the fence; every guard of skein's own engines has one.
    [[nodiscard]] std::optional<lock_fence> fence() const noexcept;

    /// Returns when the lock ends unless it is renewed, by the wall clock.
    [[nodiscard]] clock::wall_time leased_until() const noexcept;

    /// Returns whether the lock is still held, as far as this process knows. Checks the clocks, not
    /// the file.
    [[nodiscard]] bool is_held() const noexcept;

    /// Renews the lock now, for its `ttl` counted from now. Normally not needed.
    ///
    /// Returns: false when the lock was lost or released.
    /// Cancellation: until its batch begins.
    [[nodiscard]] asio::awaitable<bool> renew();

    /// Renews the lock when the transaction commits. Nobody else can take it before the transaction
    /// ends. If this returns false, throw, so that nothing is written without the lock.
    ///
    /// Returns: whether this guard still holds the lock.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    [[nodiscard]] bool renew(transaction& tx);

    /// Releases the lock, so that the next waiter can take it.
    ///
    /// Returns: false when it was lost or released before. Another holder's lock is never released.
    /// Errors, cancellation: the guard holds the lock as before.
    [[nodiscard]] asio::awaitable<bool> release();

    /// Releases the lock when the transaction commits.
    ///
    /// Returns: as above.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    [[nodiscard]] bool release(transaction& tx);

    /// Runs `work` under the lock, and cancels it (terminally) if the lock is lost.
    ///
    ///     skein::lock_guard guard = co_await db.lock("reindex").acquire();
    ///     co_await guard.run(reindex());
    ///
    /// `work`: runs on a strand over the caller's executor.
    /// Returns: what `work` returns, if the lock was held all the time.
    /// Throws: what `work` throws; `errc::lock_lost` when the lock was lost or released before
    /// `work` ended, whether or not because it was cancelled; `errc::closed` and the other final
    /// errors of `database` when the lock's state can no longer be known, after cancelling `work`.
    /// Cancellation: cancels `work`, and ends when `work` has ended.
    template <class Result>
    [[nodiscard]] asio::awaitable<Result> run(asio::awaitable<Result> work)
    {
        return detail::defer_errors([&] {
            if constexpr (std::is_void_v<Result>) {
                return run_work(std::move(work));
            } else {
                auto slot = std::make_shared<std::optional<Result>>();
                return detail::take_result(run_work(detail::keep_result(std::move(work), slot)),
                                           slot);
            }
        });
    }

private:
    friend class backend::held_lock;

    explicit lock_guard(std::shared_ptr<backend::held_lock> held) noexcept;

    void drop() noexcept;
    [[nodiscard]] asio::awaitable<void> run_work(asio::awaitable<void> work);

    std::shared_ptr<backend::held_lock> held_;
};

} // namespace skein::inline v0_3
