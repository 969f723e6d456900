#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/database_handle.hpp>
#include <skein/decision.hpp>
#include <skein/detail/defer_errors.hpp>
#include <skein/detail/result_slot.hpp>
#include <skein/export.hpp>
#include <skein/fence.hpp>
#include <skein/transaction.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace skein::backend {
class held_lock;
class named_lock;
} // namespace skein::backend

namespace skein::inline v1_0 {

/// Holds a named lock: renews it in the background after each third of its `ttl`, and releases it
/// when destroyed.
///
/// A holder can lose its lock: if its process or its database's thread is suspended for too long,
/// if the database cannot be written, or if the wall clock jumps. The lock counts as lost,
/// permanently, from the moment when another holder could take it, by either the wall clock or the
/// steady clock, even if nobody has taken it. Work that continues after that must not assume that
/// it runs alone:
/// - `run` cancels work that runs under the lock;
/// - `renew(tx)` lets a transaction commit only if this guard still holds the lock;
/// - `fence()` has a number that a resource outside the database can compare.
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

    /// Releases the lock in the background and throws nothing; if the release fails, that is
    /// logged, and the lock expires after its `ttl`.
    ~lock_guard();

    /// Returns the name of the lock; valid as long as the guard.
    [[nodiscard]] std::string_view name() const noexcept;

    /// Returns the fence, whose number rises with each new holder of the lock, whichever program
    /// takes it. Pass it along with what you do under the lock, so that a resource can refuse
    /// earlier holders.
    ///
    /// Returns: the fence; it is always present on SQLite and PostgreSQL.
    [[nodiscard]] std::optional<lock_fence> fence() const noexcept;

    /// Returns when the lock ends unless it is renewed, by the wall clock.
    [[nodiscard]] clock::wall_time leased_until() const noexcept;

    /// Returns whether the lock is still held, as far as this process knows. Checks the clocks, not
    /// the database.
    [[nodiscard]] bool is_held() const noexcept;

    /// Renews the lock now, for its `ttl` counted from now. Normally not needed.
    ///
    /// Returns: false when the lock was lost or released.
    /// Cancellation: possible until its group commit begins.
    [[nodiscard]] asio::awaitable<bool> renew();

    /// Renews the lock when the transaction commits. Nobody else can take it before the transaction
    /// ends.
    ///
    /// Throws: `errc::lease_lost` if the lock was lost or released. The transaction then cannot
    /// commit, even if the callback catches that error. `errc::invalid_argument` for a transaction
    /// of another database.
    void renew(transaction& tx);

    /// Releases the lock, so that the next waiter can take it.
    ///
    /// Returns: false if the lock was already lost or released. Another holder's lock is never
    /// released.
    /// Throws: the same errors as `job::ack`; the guard still holds the lock then.
    /// Cancellation: ends the wait, but the call is a final decision, like `job::ack`.
    decision<bool> release();

    /// Releases the lock when the transaction commits.
    ///
    /// Throws: the same errors as `renew` in a transaction.
    void release(transaction& tx);

    /// Runs `work` under the lock, and cancels it (terminally) if the lock is lost.
    ///
    ///     skein::lock_guard guard = co_await db.lock("reindex").acquire();
    ///     co_await guard.run(reindex());
    ///
    /// `work`: runs on a strand over the caller's executor.
    /// Returns: what `work` returns, if the lock was held all the time.
    /// Throws: what `work` throws; `errc::lock_lost` when the lock was lost or released before
    /// `work` ended, even if `work` completed normally; `errc::closed` and the other final errors
    /// of `database` when the lock's state can no longer be known, after cancelling `work`.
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

/// The holder of a lock.
struct lock_holder {
    std::string owner; ///< for a `lock_guard`: the lock's `owner`, `#`, and a token
    clock::wall_time leased_until;
    std::optional<lock_fence> fence; ///< see `lock_guard::fence`
};

/// A distributed lock with a name. It has one holder at a time, among all programs that use the
/// database.
///
///     const skein::named_lock lock = db.lock("reindex", 10s);
///     skein::lock_guard guard = co_await lock.acquire();
///
/// Use it for work that only one process should do at a time. It is a lease, not a mutex: a holder
/// that is suspended for too long loses it; see `lock_guard`.
///
/// Locks need not be created, and only held ones take space in the database. Waiters of one
/// database object get the lock in order of arrival; between processes, the first to ask gets it.
///
/// This class is a reference-counted handle, which is cheap to copy and safe to use from any thread
/// and executor. Get one from `database::lock`. A moved-from handle may only be assigned to or
/// destroyed.
///
/// All operations copy their arguments. For errors, executors and cancellation, they follow the
/// same rules as the operations of `queue`. If the caller is gone when the lock is taken, the lock
/// is released.
class SKEIN_EXPORT named_lock : public database_handle {
public:
    /// Returns the lock's name; valid as long as any handle of this lock.
    [[nodiscard]] std::string_view name() const noexcept;

    /// Takes the lock; waits for it indefinitely.
    ///
    /// Returns: a guard that holds the lock.
    [[nodiscard]] asio::awaitable<lock_guard> acquire() const;

    /// Takes the lock; waits for at most `limit`.
    ///
    /// `limit`: zero or negative does not wait; `skein::forever` waits indefinitely.
    /// Returns: nothing when the limit passes.
    [[nodiscard]] asio::awaitable<std::optional<lock_guard>> acquire_within(duration limit) const;

    /// Takes the lock if it is free now.
    ///
    /// Returns: nothing if the lock is already held.
    [[nodiscard]] asio::awaitable<std::optional<lock_guard>> try_acquire() const;

    /// Takes the lock if it is free and the transaction commits. Until the commit, the guard
    /// reports that it does not hold it.
    ///
    /// Returns: nothing if the lock is already held.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    [[nodiscard]] std::optional<lock_guard> try_acquire(transaction& tx) const;

    /// Returns the current holder of the lock. It only reads, and creates no tables.
    ///
    /// Returns: nothing when nobody holds it, or the holder's lease has lapsed.
    [[nodiscard]] asio::awaitable<std::optional<lock_holder>> holder() const;

    /// Handles are equal when they have the same name and database object; `ttl` and `owner` may
    /// differ.
    [[nodiscard]] bool operator==(const named_lock& other) const noexcept;

private:
    friend class database;

    explicit named_lock(std::shared_ptr<const backend::named_lock> state) noexcept;

    std::shared_ptr<const backend::named_lock> state_;
};

} // namespace skein::inline v1_0
