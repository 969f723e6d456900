#include "sqlite/engine/wait_alarm.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace skein::sqlite::engine {

namespace {

// The wall clock may be set during a sleep, so it is read at least this often.
constexpr std::chrono::seconds max_sleep{60};

// Clocks drift; a larger change of their offset means that the wall clock was set.
constexpr duration min_clock_step = std::chrono::milliseconds{100};

// While something falls due later, a step of the wall clock may make it due at any moment.
constexpr std::chrono::seconds clock_check_interval{1};

/// How long to sleep until `due`, at most `max_sleep`. A plain difference could overflow.
std::chrono::nanoseconds sleep_until(clock::wall_time due, clock::wall_time now)
{
    constexpr clock::wall_time last = clock::wall_time::max();
    const clock::wall_time latest = now < last - max_sleep ? now + max_sleep : last;
    return std::clamp(due, now, latest) - now;
}

} // namespace

wait_alarm::wait_alarm(wait_list& waiters, store::file_tables& tables,
                       const runtime::fork_detector& forks, skein::clock& clock,
                       std::unique_ptr<skein::alarm> alarm, std::function<void()> on_alarm)
    : waiters_(waiters), tables_(tables), forks_(forks), clock_(clock),
      on_alarm_(std::move(on_alarm)), alarm_(std::move(alarm)), clock_offset_(clock_offset())
{
}

void wait_alarm::set(runtime::steady_time latest)
{
    const clock::wall_time wall = clock_.wall_now();
    const runtime::steady_time steady = clock_.steady_now();
    runtime::steady_time at = std::min(latest, steady + max_sleep);
    // During a pause, work that is already due must wait too, or the alarm would ring continuously.
    const bool is_pausing = latest != runtime::steady_time::max();
    if (const auto due = waiters_.next_due(tables_, wall); due && (*due > wall || !is_pausing)) {
        at = std::min({at, steady + sleep_until(*due, wall), steady + clock_check_interval});
    }
    if (const auto limit = waiters_.next_deadline()) {
        at = std::min(at, *limit);
    }
    if (!rings_at_ || at < *rings_at_) {
        alarm_->set(at - steady, [this] { ring(); });
        rings_at_ = at;
        // The alarm counts from when it is set. A manual clock may have passed `at` just before
        // that, and then never advance again.
        if (clock_.steady_now() >= at) {
            alarm_->set({}, [this] { ring(); });
        }
    }
}

void wait_alarm::clear()
{
    alarm_->clear();
    rings_at_.reset();
}

/// A forked child that runs its parent's context also reaches this function.
void wait_alarm::ring()
{
    if (forks_.is_child()) {
        return;
    }
    rings_at_.reset();
    pass_time();
    on_alarm_();
}

void wait_alarm::pass_time()
{
    waiters_.expire(clock_.steady_now());
    waiters_.set_due_dirty(clock_.wall_now());
    notice_clock_step();
}

/// Polls are scheduled by the wall clock. If it is set back, the awaited event may happen long
/// before the scheduled time.
void wait_alarm::notice_clock_step()
{
    const duration offset = clock_offset();
    if (std::chrono::abs(offset - clock_offset_) > min_clock_step) {
        // Update this before the queues poll, so that another step meanwhile is noticed next time.
        clock_offset_ = offset;
        waiters_.set_dated_dirty();
    }
}

duration wait_alarm::clock_offset() const noexcept
{
    return duration(clock_.wall_now().time_since_epoch()) -
           duration(clock_.steady_now().time_since_epoch());
}

} // namespace skein::sqlite::engine
