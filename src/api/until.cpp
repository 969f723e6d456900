#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/task_strand.hpp"

#include <skein/error.hpp>
#include <skein/until.hpp>

#include <atomic>
#include <exception>
#include <memory>
#include <utility>

namespace skein::api {

namespace {

/// Runs the operation of `until` as a coroutine with a cancellation signal of its own, so that the
/// caller's coroutine is not cancelled. The coroutine and the signal share one strand.
class cancellable_operation : public std::enable_shared_from_this<cancellable_operation> {
public:
    cancellable_operation(const asio::any_io_executor& executor, asio::awaitable<void> operation)
        : has_own_strand_(!runtime::is_task_strand(executor)),
          strand_(has_own_strand_ ? runtime::make_task_strand(executor) : executor),
          operation_(std::move(operation))
    {
    }

    /// Runs the operation, and passes on the caller's cancellation. Call it once.
    [[nodiscard]] asio::awaitable<void> run()
    {
        const auto initiate = [](auto handler, const std::shared_ptr<cancellable_operation>& self) {
            auto slot = asio::get_associated_cancellation_slot(handler);
            const bool is_cancellable = slot.is_connected();
            if (is_cancellable) {
                slot.assign([weak = std::weak_ptr(self)](asio::cancellation_type /*any*/) {
                    if (const auto running = weak.lock()) {
                        running->cancel_for_caller();
                    }
                });
            }
            asio::dispatch(self->strand_,
                           [self, is_cancellable, handler = std::move(handler)]() mutable {
                               self->begin(self->executor_for(is_cancellable), std::move(handler));
                           });
        };
        return asio::async_initiate<const asio::use_awaitable_t<>, void(std::exception_ptr)>(
            initiate, asio::use_awaitable, shared_from_this());
    }

    /// Safe from any thread, also before `run`.
    void cancel()
    {
        asio::post(strand_, [self = shared_from_this()] { self->emit(); });
    }

private:
    /// The operation must see this before anything else happens to it. Otherwise the loser of a
    /// `||` could still take an event, and have it discarded.
    void cancel_for_caller()
    {
        is_emission_due_ = true;
        asio::dispatch(strand_, [self = shared_from_this()] { self->emit_if_due(); });
    }

    /// On a strand that the caller does not share, the operation's completion may be queued ahead
    /// of the cancellation. So each function there looks for one first.
    [[nodiscard]] asio::any_io_executor executor_for(bool is_cancellable)
    {
        if (!is_cancellable || !has_own_strand_) {
            return strand_;
        }
        return runtime::with_prologue(strand_, [weak = weak_from_this()] {
            if (const auto running = weak.lock()) {
                running->emit_if_due();
            }
        });
    }

    void emit_if_due()
    {
        if (is_emission_due_.exchange(false)) {
            emit();
        }
    }

    void emit()
    {
        is_cancelled_ = true;
        signal_.emit(asio::cancellation_type::terminal);
    }

    template <class Handler>
    void begin(const asio::any_io_executor& executor, Handler handler)
    {
        auto end = [self = shared_from_this(),
                    handler = std::move(handler)](std::exception_ptr failure) mutable {
            self->resume(std::move(handler), std::move(failure));
        };
        asio::co_spawn(executor, std::move(operation_),
                       asio::bind_cancellation_slot(signal_.slot(), std::move(end)));
        if (is_cancelled_) {
            emit();
        }
    }

    /// A result reaches the caller in the same turn. Otherwise the other side of a `||` could win
    /// in between, and the result would be lost. A failure waits for its turn, so that the
    /// operation's coroutine has released the exception before another thread uses it.
    template <class Handler>
    void resume(Handler handler, std::exception_ptr failure)
    {
        const bool has_failed = failure != nullptr;
        const auto executor = asio::get_associated_executor(handler);
        auto resumption = asio::bind_executor(
            executor, [handler = std::move(handler), failure = std::move(failure)]() mutable {
                handler(std::move(failure));
            });
        if (has_failed) {
            asio::post(strand_, std::move(resumption));
        } else {
            asio::dispatch(std::move(resumption));
        }
    }

    const bool has_own_strand_;
    const asio::any_io_executor strand_;
    asio::awaitable<void> operation_;
    asio::cancellation_signal signal_;
    bool is_cancelled_ = false;
    std::atomic<bool> is_emission_due_ = false;
};

} // namespace

} // namespace skein::api

namespace skein::inline v1_0 {

asio::awaitable<bool> until(std::stop_token stop, asio::awaitable<void> operation)
{
    if (stop.stop_requested()) {
        co_return false;
    }
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    const asio::cancellation_state outside = co_await asio::this_coro::cancellation_state;
    const auto running =
        std::make_shared<api::cancellable_operation>(executor, std::move(operation));
    const std::stop_callback on_stop(stop, runtime::make_canceller(executor, running));
    try {
        co_await running->run();
    } catch (const std::exception& failure) {
        if (is_cancellation(failure) && stop.stop_requested() &&
            outside.cancelled() == asio::cancellation_type::none) {
            co_return false;
        }
        throw;
    }
    co_return true;
}

} // namespace skein::inline v1_0
