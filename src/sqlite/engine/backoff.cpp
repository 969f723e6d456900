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

void lock_wait::reset_backoff() noexcept
{
    timer_->clear();
    is_pausing_ = false;
    met_contention_ = false;
    should_yield_ = false;
}

} // namespace skein::sqlite::engine
