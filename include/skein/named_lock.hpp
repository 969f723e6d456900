#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/database_handle.hpp>
#include <skein/export.hpp>
#include <skein/fence.hpp>
#include <skein/lock_guard.hpp>
#include <skein/transaction.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skein::backend {
class named_lock;
}

namespace skein::inline v0_3 {

/// The holder of a lock.
struct lock_holder {
    std::string owner; ///< for a `lock_guard`: the lock's `owner`, `#`, and a token
    clock::wall_time leased_until;
    std::optional<lock_fence> fence; ///< see `lock_guard::fence`
};

/// A named lock that one holder at a time can have, among all programs that use the file.
///
///     const skein::named_lock lock = db.lock("reindex", 10s);
///     skein::lock_guard guard = co_await lock.acquire();
///
/// Use it for work that only one process should do at a time. It is a lease, not a mutex: a holder
/// that is suspended for too long loses it, see `lock_guard`.
///
/// Locks need not be created, and only held ones take space in the file. Waiters of one database
/// object get the lock in order of arrival; between processes, the first to ask gets it.
///
/// A handle: cheap to copy, reference-counted, safe from any thread and executor. Made by
/// `database::lock`; a moved-from one may only be assigned to or destroyed.
///
/// All operations own their arguments, throw, resume and can be cancelled like those of `queue`. If
/// the caller is gone when the lock is taken, the lock is released.
class SKEIN_EXPORT named_lock : public database_handle {
public:
    /// Returns the lock's name; valid as long as any handle of this lock.
    [[nodiscard]] std::string_view name() const noexcept;

    /// Takes the lock; waits for it without limit.
    ///
    /// Returns: a guard that holds the lock.
    [[nodiscard]] asio::awaitable<lock_guard> acquire() const;

    /// Takes the lock; waits for at most `limit`.
    ///
    /// `limit`: zero or negative does not wait; the longest duration waits without limit.
    /// Returns: nothing when the limit passes.
    [[nodiscard]] asio::awaitable<std::optional<lock_guard>> acquire_within(duration limit) const;

    /// Takes the lock if it is free now.
    ///
    /// Returns: nothing when it is held.
    [[nodiscard]] asio::awaitable<std::optional<lock_guard>> try_acquire() const;

    /// Takes the lock if it is free and the transaction commits. Until the commit, the guard
    /// reports that it does not hold it.
    ///
    /// Returns: nothing when it is held.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    [[nodiscard]] std::optional<lock_guard> try_acquire(transaction& tx) const;

    /// Returns the current holder of the lock. Only reads; creates no tables.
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

} // namespace skein::inline v0_3
