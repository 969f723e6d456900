#include "backend/lock.hpp"

#include "core/format.hpp"
#include "core/saturating.hpp"
#include "runtime/errors.hpp"

#include <algorithm>
#include <random>

namespace skein::backend {

namespace {

using std::chrono::nanoseconds;

constexpr nanoseconds pause_after_failure = std::chrono::seconds{1};

// How often the clocks are checked, since no alarm rings when the wall clock jumps past the end of
// a lock.
constexpr nanoseconds lock_check_interval = std::chrono::seconds{1};

std::string make_token()
{
    std::random_device random;
    return core::format("{:08x}{:08x}", random(), random());
}

} // namespace

held_lock::held_lock(std::shared_ptr<const named_lock> lock)
    : lock_(std::move(lock)), owner_(lock_->settings().owner + '#' + make_token())
{
}

runtime::steady_time held_lock::held_until() const noexcept
{
    return runtime::steady_time(runtime::steady_time::duration(held_until_));
}

/// Uses whichever clock is closer to its deadline.
nanoseconds held_lock::time_left() const noexcept
{
    const clock::wall_time::duration by_the_wall(
        core::saturating_subtract(wall_until_, engine()->wall_now().time_since_epoch().count()));
    // A wall clock that counts microseconds has a wider range than nanoseconds.
    constexpr auto longest = std::chrono::floor<clock::wall_time::duration>(nanoseconds::max());
    return std::min<nanoseconds>(held_until() - engine()->steady_now(),
                                 std::clamp(by_the_wall, -longest, longest));
}

bool held_lock::is_held() const noexcept
{
    // A forked child has a copy of this object, but its parent holds the lock.
    return stage_ == stage::held && !engine()->is_forked_child() &&
           time_left() > nanoseconds::zero();
}

std::shared_ptr<runtime::operation> held_lock::wait_for_loss()
{
    return make_timer(engine()->read_clocks(), nanoseconds::max());
}

/// Returns a timer that completes when the lock is no longer held, or when `limit` has passed since
/// `start` on either clock.
std::shared_ptr<runtime::operation> held_lock::make_timer(const runtime::clock_reading& start,
                                                          nanoseconds limit)
{
    engine()->require_not_forked();
    auto timer = runtime::engine::make_timer([self = shared_from_this(), limit, start] {
        return self->is_held()
                   ? std::min({self->time_left(), limit - self->engine()->time_since(start),
                               lock_check_interval})
                   : nanoseconds::zero();
    });
    const std::lock_guard guard(mutex_);
    std::erase_if(loss_waits_, [](const auto& wait) { return wait.expired(); });
    loss_waits_.push_back(timer);
    return timer;
}

bool held_lock::end() noexcept
{
    const bool was_over = stage_.exchange(stage::over) == stage::over;
    if (!was_over && !engine()->is_forked_child()) {
        const std::lock_guard guard(mutex_);
        for (const std::weak_ptr<runtime::operation>& wait : loss_waits_) {
            engine()->recheck(wait);
        }
    }
    hold.end();
    return !was_over;
}

bool held_lock::hold_until(lock_time until) noexcept
{
    held_until_ = until.held_until.time_since_epoch().count();
    wall_until_ = until.wall_until.time_since_epoch().count();
    leased_until_ = until.leased_until;
    stage before = stage::pending;
    if (stage_.compare_exchange_strong(before, stage::held)) {
        engine()->post([self = shared_from_this(), now = engine()->read_clocks()] {
            self->renew_later(now, false);
        });
    }
    return before != stage::over;
}

/// Runs on the strand, as does `renew_now`. Renewing after a third of the TTL leaves time for two
/// more tries.
void held_lock::renew_later(const runtime::clock_reading& start, bool has_failed)
{
    const auto longest = std::chrono::duration_cast<std::chrono::seconds>(longest_hold);
    const nanoseconds third =
        nanoseconds(std::min(std::chrono::seconds{lock_->settings().ttl}, longest)) / 3;
    const auto timer = make_timer(start, has_failed ? std::min(third, pause_after_failure) : third);
    engine()->when_done(*timer,
                        [self = shared_from_this(), has_failed](const std::exception_ptr& closed) {
                            if (!closed) {
                                self->renew_now(has_failed);
                            }
                        });
    engine()->submit(timer);
}

void held_lock::renew_now(bool has_failed)
{
    if (!is_held()) {
        end(); // the loss is final, even if the clock steps back later
        return;
    }
    const std::shared_ptr<runtime::operation> renewal = renew().op;
    engine()->when_done(
        *renewal, [self = shared_from_this(), has_failed,
                   start = engine()->read_clocks()](const std::exception_ptr& failure) {
            if (!failure) {
                self->renew_later(start, false);
            } else if (!runtime::is_final(failure)) {
                if (!has_failed) {
                    self->engine()->log(
                        log_level::warning,
                        runtime::in_one_line("the lock '" + self->name() +
                                             "' was not renewed: " + runtime::text_of(failure)));
                }
                self->renew_later(self->engine()->read_clocks(), true);
            }
        });
    engine()->submit(renewal);
}

} // namespace skein::backend
