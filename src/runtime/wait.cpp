#include "runtime/wait.hpp"

#include "runtime/errors.hpp"

#include <algorithm>

namespace skein::runtime {

wait_attempts::wait_attempts(std::shared_ptr<engine> database, timeout limit)
    : engine_(std::move(database)), limit_(limit),
      began_at_(limit.limit && !limit.is_immediate() ? engine_->steady_now() : steady_time()),
      time_left_(limit)
{
}

asio::awaitable<bool> wait_attempts::pause_after(std::exception_ptr failure)
{
    if (limit_.is_immediate() || !is_transient(failure)) {
        std::rethrow_exception(failure);
    }
    if (update_time_left()) {
        const steady_time::duration length = pause_after_obstacles(++failures_);
        const std::shared_ptr<operation> pause =
            engine_->make_pause({std::min(length, time_left_.limit.value_or(length))},
                                "a waiting call is trying again: " + one_line_of(failure));
        co_await await_operation(engine_, pause);
    }
    const bool has_time = update_time_left();
    if (!has_time && !is_busy(failure)) {
        std::rethrow_exception(failure); // an outage must not look like an empty queue
    }
    co_return has_time;
}

bool wait_attempts::update_time_left() noexcept
{
    if (limit_.limit) {
        time_left_.limit = *limit_.limit - (engine_->steady_now() - began_at_);
    }
    return !time_left_.is_immediate();
}

} // namespace skein::runtime
