#include "support/operation.hpp"

#include "support/asio.hpp"

#include <skein/error.hpp>

namespace skein::support {

namespace {

// Tests cancel at an exact step, which takes some care with the `co_spawn` of Boost 1.81. It defers
// a cancellation that comes through `bind_cancellation_slot`. It also throws out of the context if
// a coroutine is cancelled and ends without having been suspended.

/// Passes cancellations on to a coroutine, and holds them back until it has begun.
class cancellation_gate {
public:
    [[nodiscard]] asio::cancellation_slot slot() noexcept { return signal_.slot(); }

    void operator()(asio::cancellation_type type)
    {
        if (is_open_) {
            signal_.emit(type);
        } else {
            held_back_ |= type;
        }
    }

    void open()
    {
        is_open_ = true;
        signal_.emit(held_back_);
    }

private:
    asio::cancellation_signal signal_;
    asio::cancellation_type held_back_ = asio::cancellation_type::none;
    bool is_open_ = false;
};

struct completion_handler {
    using cancellation_slot_type = asio::cancellation_slot;

    [[nodiscard]] cancellation_slot_type get_cancellation_slot() const noexcept { return slot; }

    void operator()(std::exception_ptr failure) const
    {
        outcome->failure = std::move(failure);
        outcome->is_done = true;
    }

    cancellation_slot_type slot;
    std::shared_ptr<completion> outcome;
};

/// The gate lives in the `completion`, which the coroutine's handler owns.
asio::awaitable<void> run_cancellable(asio::awaitable<void> work, cancellation_gate& gate)
{
    co_await asio::this_coro::reset_cancellation_state(asio::enable_total_cancellation());
    gate.open();
    std::exception_ptr failure;
    try {
        co_await std::move(work);
    } catch (...) {
        failure = std::current_exception();
    }
    co_await asio::this_coro::throw_if_cancelled(false);
    if (failure) {
        std::rethrow_exception(failure);
    }
}

} // namespace

void spawn(asio::io_context& context, asio::awaitable<void> work, std::shared_ptr<completion> told)
{
    auto& gate = told->cancellation.slot().emplace<cancellation_gate>();
    asio::co_spawn(context, run_cancellable(std::move(work), gate),
                   completion_handler{gate.slot(), std::move(told)});
}

void begin_alone(asio::awaitable<void> work)
{
    const auto outcome = std::make_shared<completion>();
    asio::io_context context;
    spawn(context, std::move(work), outcome);
    context.poll();
    if (outcome->failure) {
        std::rethrow_exception(outcome->failure);
    }
}

std::error_code code_of(const std::exception_ptr& failure)
{
    if (!failure) {
        return {};
    }
    try {
        std::rethrow_exception(failure);
    } catch (const std::exception& thrown) {
        if (const auto* const from_asio = dynamic_cast<const asio_system_error*>(&thrown)) {
            return from_asio->code();
        }
        if (const auto* const from_skein = dynamic_cast<const error*>(&thrown)) {
            return from_skein->code();
        }
        throw;
    }
}

} // namespace skein::support
