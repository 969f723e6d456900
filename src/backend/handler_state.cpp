#include "backend/handler_state.hpp"

#include "runtime/errors.hpp"

#include <exception>

namespace skein::backend {

std::stop_token handler_state::stop_token()
{
    const std::lock_guard lock(mutex_);
    if (!stop_.stop_possible()) {
        stop_ = std::stop_source();
        if (is_stop_requested_) {
            stop_.request_stop();
        }
    }
    return stop_.get_token();
}

void handler_state::request_stop()
{
    std::unique_lock lock(mutex_);
    is_stop_requested_ = true;
    std::stop_source source = stop_;
    lock.unlock(); // the request runs the user's stop callbacks
    source.request_stop();
}

bool handler_state::is_cancelled() const
{
    const std::lock_guard lock(mutex_);
    return is_stop_requested_;
}

bool handler_state::has_token() const
{
    const std::lock_guard lock(mutex_);
    return stop_.stop_possible();
}

void handler_state::require_uninterrupted() const
{
    const std::lock_guard lock(mutex_);
    if (is_coroutine_cancelled_ || (is_stop_requested_ && stop_.stop_possible())) {
        std::rethrow_exception(runtime::cancelled_failure());
    }
}

void handler_state::begin_wait(runtime::steady_time now)
{
    const std::lock_guard lock(mutex_);
    if (open_waits_++ == 0) {
        wait_began_ = now;
    }
}

void handler_state::end_wait(runtime::steady_time now)
{
    const std::lock_guard lock(mutex_);
    if (--open_waits_ == 0) {
        waited_ += now - wait_began_;
    }
}

runtime::steady_time::duration handler_state::time_waited(runtime::steady_time now) const
{
    const std::lock_guard lock(mutex_);
    return open_waits_ == 0 ? waited_ : waited_ + (now - wait_began_);
}

} // namespace skein::backend
