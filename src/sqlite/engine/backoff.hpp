#pragma once

#include "runtime/time.hpp"

#include <skein/clock.hpp>
#include <skein/error.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <utility>

namespace skein::sqlite::engine {

/// Retries a lock that another process holds, on a timer instead of blocking the thread. The pauses
/// are short and random, because growing ones lose against programs that retry constantly.
class lock_wait {
public:
    lock_wait(std::unique_ptr<alarm> timer, const runtime::clock_reading& now,
              std::function<void()> retry);

    /// Tries again after a random pause.
    void pause();
    /// Tries again after `length`, so that other processes can take the lock.
    void pause(std::chrono::microseconds length);

    /// Ends the pause and cancels any pending yield. Used when the database closes.
    void reset_backoff() noexcept;

    [[nodiscard]] bool is_pausing() const noexcept { return is_pausing_; }

    /// One wait for the lock, from the first failed attempt on.
    struct wait {
        runtime::steady_time since;
        std::size_t timed_out = 0; ///< operations that gave up
    };

    /// Records that another process held the lock. After our next batch, we yield it once.
    void on_contention(runtime::steady_time now, std::size_t timed_out) noexcept
    {
        met_contention_ = true;
        contended_at_ = now;
        wait_ = wait_.value_or(wait{now});
        wait_->timed_out += timed_out;
    }
    /// Whether the lock was refused since the last `end_wait`.
    [[nodiscard]] bool is_waiting() const noexcept { return wait_.has_value(); }
    wait end_wait() noexcept { return std::exchange(wait_, std::nullopt).value_or(wait{}); }

    /// Records that a batch has held the lock.
    void on_success(runtime::steady_time begin, runtime::steady_time end) noexcept;
    /// Whether to pause before the next batch, so that other processes get the lock. Clears the
    /// flag.
    [[nodiscard]] bool should_yield() noexcept { return std::exchange(should_yield_, false); }

private:
    std::unique_ptr<alarm> timer_;
    std::function<void()> retry_;
    std::minstd_rand random_;
    std::optional<wait> wait_;
    runtime::steady_time contended_at_ = runtime::steady_time::min();
    std::chrono::nanoseconds turn_length_{}; ///< how long batches have run since the last yield
    bool is_pausing_ = false;
    bool met_contention_ = false;
    bool should_yield_ = false;
};

/// Fails the operations that do not wait for the lock or have waited for `timeout`, and records
/// when the others began to wait. Returns how many failed.
template <class Queue>
std::size_t fail_overdue(Queue& ops, runtime::steady_time now, std::chrono::nanoseconds timeout,
                         const error& busy)
{
    for (const auto& op : ops) {
        const bool is_late = op->locked_since && now - *op->locked_since >= timeout;
        if (is_late || !op->waits_for_lock()) {
            op->complete(std::make_exception_ptr(busy));
        } else if (!op->locked_since) {
            op->locked_since = now;
        }
    }
    return erase_if(ops, [](const auto& op) { return op->is_complete(); });
}

/// Counts consecutive failed batches. From the second on, waiters cause no new batch until a pause
/// has passed, which doubles with each failure. Other operations are still tried at once, and
/// report their failure.
class failure_streak {
public:
    /// Returns the new length.
    int add(runtime::steady_time now) noexcept
    {
        if (++length_ > 1) {
            pause_end_ = now + pause_;
            pause_ = std::min(2 * pause_, max_pause);
        }
        return length_;
    }

    /// Call it after a successful batch.
    void end() noexcept { *this = {}; }

    [[nodiscard]] bool is_pausing(runtime::steady_time now) const noexcept
    {
        return length_ > 1 && now < pause_end_;
    }
    [[nodiscard]] runtime::steady_time pause_end() const noexcept { return pause_end_; }

private:
    static constexpr std::chrono::milliseconds max_pause{1000};

    int length_ = 0;
    std::chrono::milliseconds pause_{10};
    runtime::steady_time pause_end_;
};

} // namespace skein::sqlite::engine
