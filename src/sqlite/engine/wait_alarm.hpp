#pragma once

#include "runtime/fork_detector.hpp"
#include "sqlite/engine/wait_queue.hpp"

#include <skein/clock.hpp>

#include <functional>
#include <memory>
#include <optional>

namespace skein::sqlite::engine {

/// The single alarm for all deadlines and due times of the wait queues. It may ring early, but
/// never late. Keeps references to its arguments. Used on the strand only.
class wait_alarm {
public:
    /// `on_alarm` is called after each ring, once `pass_time` has run.
    wait_alarm(wait_list& waiters, store::file_tables& tables, const runtime::fork_detector& forks,
               skein::clock& clock, std::unique_ptr<skein::alarm> alarm,
               std::function<void()> on_alarm);

    /// Rings at `latest` or earlier.
    void set(runtime::steady_time latest = runtime::steady_time::max());
    void clear();

    /// Completes the waiters whose deadline has passed, and makes the due queues dirty.
    void pass_time();

private:
    void ring();
    void notice_clock_step();
    [[nodiscard]] skein::duration clock_offset() const noexcept;

    wait_list& waiters_;
    store::file_tables& tables_;
    const runtime::fork_detector& forks_;
    skein::clock& clock_;
    std::function<void()> on_alarm_;
    std::unique_ptr<skein::alarm> alarm_;
    std::optional<runtime::steady_time> rings_at_;
    /// The offset between the wall clock and the steady clock when the queues scheduled their
    /// polls.
    skein::duration clock_offset_;
};

} // namespace skein::sqlite::engine
