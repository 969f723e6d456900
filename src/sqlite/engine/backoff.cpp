#include "sqlite/engine/backoff.hpp"

#include "runtime/jitter.hpp"

namespace skein::sqlite::engine {

lock_wait::lock_wait(std::unique_ptr<alarm> timer, const runtime::clock_reading& now,
                     std::function<void()> retry)
    : timer_(std::move(timer)), retry_(std::move(retry)),
      random_(runtime::make_jitter<std::minstd_rand>(now))
{
}

void lock_wait::pause()
{
    std::uniform_int_distribution<int> microseconds(100, 1000);
    pause(std::chrono::microseconds(microseconds(random_)));
}

void lock_wait::pause(std::chrono::microseconds length)
{
    timer_->set(length, [this] {
        is_pausing_ = false;
        retry_();
    });
    is_pausing_ = true;
}

/// A writer whose batches follow each other without a gap never finds the lock taken, so it cannot
/// tell that others are waiting. For a while after it has met one, it therefore yields regularly.
void lock_wait::on_success(runtime::steady_time begin, runtime::steady_time end) noexcept
{
    constexpr std::chrono::milliseconds sharing_period{100};
    constexpr std::chrono::milliseconds max_turn_length{2};
    turn_length_ += end - begin;
    should_yield_ = std::exchange(met_contention_, false) ||
                    (end < contended_at_ + sharing_period && turn_length_ >= max_turn_length);
    if (should_yield_) {
        turn_length_ = {};
    }
}

void lock_wait::reset_backoff() noexcept
{
    timer_->clear();
    is_pausing_ = false;
    met_contention_ = false;
    contended_at_ = runtime::steady_time::min();
    should_yield_ = false;
}

} // namespace skein::sqlite::engine
