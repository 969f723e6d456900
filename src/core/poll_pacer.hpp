#pragma once

#include <chrono>

namespace skein::core {

/// Decides when to poll a SQLite file for commits, if the system gives a hint for each write. The
/// watchers of the library and of the extension both use it.
///
/// A hint arrives before its commit is visible. So after a hint, the file is polled every 100 µs
/// until the commit appears. A commit that appears together with the hint may be an earlier one, so
/// polling then continues, with pauses that double. Hints can be lost, so an idle file is still
/// polled every 100 ms.
class poll_pacer {
public:
    using time_point = std::chrono::steady_clock::time_point;

    static constexpr std::chrono::microseconds shortest_pause{100};
    static constexpr std::chrono::microseconds idle_pause = std::chrono::milliseconds{100};

    /// Call it after a poll that followed a hint.
    void on_hint(bool has_commit, time_point now) noexcept
    {
        enter(has_commit ? phase::backing_off : phase::expecting);
        expecting_until_ = now + max_expecting_time;
    }

    /// Call it after a poll without a hint.
    void on_poll(bool has_commit, time_point now) noexcept
    {
        if (phase_ == phase::expecting && (has_commit || now >= expecting_until_)) {
            enter(phase::idle);
        } else if (phase_ == phase::backing_off) {
            pause_ *= 2;
            if (pause_ >= idle_pause) {
                enter(phase::idle);
            }
        }
    }

    /// Call it after discarding hints, since the commit of one of them may still appear.
    void back_off() noexcept { enter(phase::backing_off); }

    /// Returns the time until the next poll, unless a hint arrives earlier.
    [[nodiscard]] std::chrono::microseconds pause() const noexcept { return pause_; }

private:
    enum class phase {
        idle,        ///< waits for a hint, and polls rarely
        expecting,   ///< a commit is under way: polls often, for a limited time
        backing_off, ///< another commit may follow: polls less and less often
    };

    /// An fsync separates the hint from the commit, and rarely takes as long as this.
    static constexpr std::chrono::milliseconds max_expecting_time{100};

    void enter(phase next) noexcept
    {
        phase_ = next;
        pause_ = next == phase::idle ? idle_pause : shortest_pause;
    }

    phase phase_ = phase::idle;
    std::chrono::microseconds pause_ = idle_pause;
    time_point expecting_until_{};
};

} // namespace skein::core
