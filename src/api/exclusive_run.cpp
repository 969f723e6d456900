#include "api/exclusive_run.hpp"

#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/errors.hpp"

#include <algorithm>
#include <chrono>
#include <new>
#include <optional>
#include <utility>

namespace skein::api {

exclusive_run::exclusive_run(const asio::any_io_executor& executor, exclusive_run_settings settings)
    : strand_(executor), settings_(std::move(settings)), pause_(settings_.initial_pause)
{
}

void exclusive_run::start(std::unique_ptr<runtime::caller> caller)
{
    caller_ = std::move(caller);
    asio::post(strand_, [self = shared_from_this()] { self->begin(); });
}

void exclusive_run::cancel()
{
    asio::post(strand_, [self = shared_from_this()] {
        self->is_stopping_ = true;
        if (self->is_shielded_) {
            self->on_shielded_stop();
        } else {
            self->signal_.emit(asio::cancellation_type::terminal);
        }
    });
}

void exclusive_run::begin()
{
    const auto end = [self = shared_from_this()](std::exception_ptr failure) {
        self->finish(std::move(failure));
    };
    asio::co_spawn(strand_, run(shared_from_this()),
                   asio::bind_cancellation_slot(signal_.slot(), asio::bind_executor(strand_, end)));
}

/// Resumes the caller in a posted handler. The coroutine also refers to the exception, and must be
/// gone before the caller uses it on another thread.
void exclusive_run::finish(std::exception_ptr failure)
{
    if (is_stopping_) {
        failure = nullptr; // the coroutine was cancelled on request
    }
    asio::post(strand_, [self = shared_from_this(), failure = std::move(failure)]() mutable {
        self->end();
        self->caller_->resume(std::move(failure));
    });
}

bool exclusive_run::is_final(const std::exception_ptr& failure) const
{
    return runtime::is_final_or_corrupt(failure);
}

void exclusive_run::throw_if_stopping() const
{
    if (is_stopping_) {
        std::rethrow_exception(runtime::cancelled_failure());
    }
}

asio::awaitable<void> exclusive_run::run(run_handle self)
{
    while (true) {
        std::exception_ptr failure;
        try {
            co_await run_once(self);
        } catch (...) {
            failure = std::current_exception();
        }
        self->end_work();
        self->guard_ = lock_guard(); // lets another instance take over during the pause
        self->throw_if_stopping();
        if (failure && self->is_final(failure)) {
            std::rethrow_exception(failure);
        }
        if (failure) {
            co_await back_off(self, runtime::one_line_of(failure));
        }
    }
}

asio::awaitable<void> exclusive_run::run_once(run_handle self)
{
    self->throw_if_stopping();
    const backend::named_lock& lock = *self->settings_.lock;
    const auto wait = lock.acquire({});
    std::optional<lock_guard> taken = co_await runtime::await_request(lock.engine(), wait);
    self->guard_ = *std::move(taken);
    co_await self->work(self);
}

asio::awaitable<void> exclusive_run::back_off(run_handle self, std::string reason)
{
    const exclusive_run_settings& settings = self->settings_;
    const auto length = self->pause_;
    self->pause_ = std::min(length * 2, settings.max_pause);
    const std::shared_ptr<runtime::engine>& engine = settings.lock->engine();
    const auto pause = engine->make_pause(
        {length}, runtime::in_one_line(settings.subject + ": " + reason + "; the next try is in " +
                                       runtime::seconds_text(length)));
    co_await runtime::await_operation(engine, pause);
}

} // namespace skein::api
