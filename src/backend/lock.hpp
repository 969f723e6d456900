#pragma once

#include "runtime/engine.hpp"
#include "runtime/engine_hold.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <skein/clock.hpp>
#include <skein/named_lock.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::backend {

/// The checked arguments of `database::lock`.
struct lock_settings {
    std::string name;
    std::string owner;    ///< the prefix of each holder's name
    std::int64_t ttl = 0; ///< seconds
};

/// The object behind a `named_lock` handle.
class named_lock : public std::enable_shared_from_this<named_lock> {
public:
    named_lock(const named_lock&) = delete;
    named_lock& operator=(const named_lock&) = delete;
    virtual ~named_lock() = default;

    [[nodiscard]] const std::shared_ptr<runtime::engine>& engine() const noexcept
    {
        return engine_;
    }
    [[nodiscard]] const lock_settings& settings() const noexcept { return settings_; }
    [[nodiscard]] const std::string& name() const noexcept { return settings_.name; }

    /// Waits for the lock and takes it. The result is empty on timeout. Inside a transaction it
    /// does not wait, and the guard holds the lock only once the transaction commits.
    [[nodiscard]] virtual runtime::request<std::optional<lock_guard>>
    acquire(runtime::timeout timeout) const = 0;

    /// Reads the current holder, if any.
    [[nodiscard]] virtual runtime::request<std::optional<lock_holder>> holder() const = 0;

protected:
    named_lock(std::shared_ptr<runtime::engine> engine, lock_settings settings)
        : engine_(std::move(engine)), settings_(std::move(settings))
    {
    }

private:
    const std::shared_ptr<runtime::engine> engine_;
    const lock_settings settings_;
};

/// Caps the time for which a lock is held, so that it can be counted in nanoseconds.
inline constexpr std::chrono::nanoseconds longest_hold = std::chrono::hours{24 * 365 * 100};

/// When a held lock expires. The holder gives it up as soon as either local clock reaches its
/// deadline.
struct lock_time {
    std::int64_t leased_until = 0; ///< epoch seconds, by the database's clock
    // The local deadlines. They are no later than `leased_until`, unless a clock jumps.
    runtime::steady_time held_until;
    clock::wall_time wall_until; ///< needed because the steady clock stops during a suspend
};

/// The state behind a `lock_guard`. It renews the lock in the background; an engine provides
/// `renew` and `release`. Thread-safe.
///
///     pending ──hold_until()──▶ held ──end()──▶ over
///
/// It is pending until the transaction that takes the lock commits, and `end` may skip `held`.
class held_lock : public std::enable_shared_from_this<held_lock> {
public:
    held_lock(const held_lock&) = delete;
    held_lock& operator=(const held_lock&) = delete;
    virtual ~held_lock() = default;

    [[nodiscard]] static lock_guard make_guard(std::shared_ptr<held_lock> held)
    {
        return lock_guard(std::move(held));
    }

    [[nodiscard]] const std::shared_ptr<runtime::engine>& engine() const noexcept
    {
        return lock_->engine();
    }
    [[nodiscard]] const std::string& name() const noexcept { return lock_->name(); }
    [[nodiscard]] std::optional<std::int64_t> fence() const noexcept { return fence_; }
    [[nodiscard]] std::int64_t leased_until() const noexcept { return leased_until_; }
    [[nodiscard]] runtime::steady_time held_until() const noexcept;
    [[nodiscard]] bool is_held() const noexcept;

    /// Marks the lock as lost or about to be released. Returns false if it was already over.
    bool end() noexcept;

    // Both results are false if this holder has lost the lock.

    [[nodiscard]] virtual runtime::request<bool> renew() = 0;
    [[nodiscard]] virtual runtime::request<bool> release() = 0;

    /// Returns an operation that completes when the lock is no longer held.
    [[nodiscard]] std::shared_ptr<runtime::operation> wait_for_loss();

    /// Lets the guard release the lock after the database has been closed.
    runtime::engine_hold hold;

protected:
    explicit held_lock(std::shared_ptr<const named_lock> lock);

    // For the engine's derived class.

    [[nodiscard]] const named_lock& lock() const noexcept { return *lock_; }

    /// The holder's unique name in the database.
    [[nodiscard]] const std::string& owner() const noexcept { return owner_; }

    /// Must be called before the first `hold_until`.
    void set_fence(std::optional<std::int64_t> fence) noexcept { fence_ = fence; }

    /// The engine calls this on its strand after each commit that takes or renews the lock. The
    /// first call starts the renewals. Returns false if the lock was given up in the meantime.
    bool hold_until(lock_time until) noexcept;

    [[nodiscard]] bool may_be_held() const noexcept
    {
        return stage_ == stage::pending || is_held();
    }

private:
    enum class stage { pending, held, over };

    [[nodiscard]] std::chrono::nanoseconds time_left() const noexcept;
    [[nodiscard]] std::shared_ptr<runtime::operation>
    make_timer(const runtime::clock_reading& start, std::chrono::nanoseconds limit);
    void renew_later(const runtime::clock_reading& start, bool has_failed);
    void renew_now(bool has_failed);

    const std::shared_ptr<const named_lock> lock_;
    const std::string owner_;
    std::optional<std::int64_t> fence_; ///< constant once the lock is held
    std::atomic<stage> stage_ = stage::pending;
    std::atomic<std::int64_t> leased_until_ = 0;
    std::atomic<runtime::steady_time::rep> held_until_ = 0;
    std::atomic<clock::wall_time::rep> wall_until_ = 0;
    std::mutex mutex_;
    std::vector<std::weak_ptr<runtime::operation>> loss_waits_; ///< guarded by `mutex_`
};

} // namespace skein::backend
