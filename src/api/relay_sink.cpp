#include "api/relay_sink.hpp"

#include <stdexcept>

namespace skein::api {

namespace {

std::exception_ptr sink_failure(const char* text)
{
    return std::make_exception_ptr(std::runtime_error(text));
}

} // namespace

sink_call::sink_call(runtime::strand strand, std::shared_ptr<const relay_state> relay,
                     std::shared_ptr<relay_sink> sink, relay_delivery part,
                     std::function<bool()> holds_lock)
    : strand_(std::move(strand)), relay_(std::move(relay)), sink_(std::move(sink)),
      delivery_(std::move(part)), holds_lock_(std::move(holds_lock))
{
}

void sink_call::start(std::unique_ptr<runtime::caller> caller)
{
    caller_ = std::move(caller);
    time_limit_ = after(relay_->deadlines.time_limit, &sink_call::exceed_time_limit);
    check_lock();
    // Posted, so that the coroutine has released the exception and the sink by then.
    const auto end = [self = shared_from_this()](std::exception_ptr failure) {
        asio::post(self->strand_, [self, failure = std::move(failure)]() mutable {
            self->is_running_ = false;
            self->finish(std::move(failure));
        });
    };
    asio::co_spawn(strand_, call(shared_from_this()),
                   asio::bind_cancellation_slot(signal_.slot(), asio::bind_executor(strand_, end)));
}

asio::awaitable<void> sink_call::call(std::shared_ptr<sink_call> self)
{
    co_await (*self->sink_)(self->delivery_.events);
    self->handler_.require_uninterrupted();
}

void sink_call::cancel()
{
    if (!caller_) {
        return;
    }
    if (std::exchange(is_stopping_, true)) {
        interrupt();
    } else {
        soft_deadline_ = after(relay_->deadlines.soft, &sink_call::interrupt);
    }
}

std::unique_ptr<alarm> sink_call::after(std::chrono::nanoseconds delay, step then)
{
    std::unique_ptr<alarm> timer;
    if (delay != arguments::no_limit) {
        timer = relay_->topic->engine()->make_alarm(strand_);
        timer->set(delay, [weak = weak_from_this(), then] {
            if (const auto self = weak.lock()) {
                ((*self).*then)();
            }
        });
    }
    return timer;
}

void sink_call::exceed_time_limit()
{
    has_exceeded_limit_ = true;
    hang_warning_ = after(relay_->deadlines.grace(), &sink_call::warn_of_hang);
    cancel_sink();
}

void sink_call::check_lock()
{
    if (holds_lock_()) {
        lock_check_ = after(std::chrono::milliseconds{500}, &sink_call::check_lock);
    } else {
        cancel_sink();
    }
}

void sink_call::interrupt()
{
    if (!hard_deadline_) {
        hard_deadline_ = after(relay_->deadlines.grace(), &sink_call::leave_behind);
    }
    cancel_sink();
}

void sink_call::cancel_sink()
{
    handler_.note_cancelled_coroutine();
    signal_.emit(asio::cancellation_type::terminal);
}

void sink_call::warn_of_hang()
{
    relay_->topic->engine()->log_soon(
        log_level::warning,
        "the sink of " + delivery_.name() +
            " has not ended after its cancellation; it keeps the relay's lock until it does");
}

void sink_call::leave_behind()
{
    warn_of_hang();
    finish(sink_failure("the sink was left behind"));
}

void sink_call::finish(std::exception_ptr failure)
{
    if (!caller_) {
        return; // it was left behind
    }
    if (failure && has_exceeded_limit_) {
        failure = sink_failure("the time limit has passed");
    }
    const std::unique_ptr<runtime::caller> caller = std::move(caller_);
    time_limit_.reset();
    lock_check_.reset();
    soft_deadline_.reset();
    hard_deadline_.reset();
    hang_warning_.reset();
    caller->resume(std::move(failure));
}

} // namespace skein::api
