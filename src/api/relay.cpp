#include "api/arguments/batches.hpp"
#include "api/arguments/common.hpp"
#include "api/arguments/deadlines.hpp"
#include "api/consumer.hpp"
#include "api/exclusive_run.hpp"
#include "api/relay_delivery.hpp"
#include "backend/handler_state.hpp"
#include "backend/lock.hpp"
#include "backend/stream.hpp"
#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/caller.hpp"
#include "runtime/engine.hpp"
#include "runtime/errors.hpp"

#include <skein/clock.hpp>
#include <skein/consumer.hpp>
#include <skein/error.hpp>
#include <skein/named_lock.hpp>
#include <skein/retry.hpp>
#include <skein/stream.hpp>
#include <skein/stream_event.hpp>

#include <chrono>
#include <cstdint>
#include <exception>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::api {

namespace {

/// The checked arguments of `stream::relay`.
struct relay_state {
    std::shared_ptr<const backend::topic> topic;
    std::shared_ptr<const backend::named_lock> lock; ///< only its holder relays
    std::string name;                                ///< of the consumer whose offset is saved
    runtime::steady_time::duration initial_pause;
    runtime::steady_time::duration max_pause;
    arguments::deadlines deadlines;
    std::optional<arguments::batch_limits> batches; ///< absent if the sink takes single events
};

/// Views are passed by reference, so that a sink may take them by reference and then suspend.
using relay_sink = std::function<asio::awaitable<void>(const std::span<const relayed_event>&)>;
using single_sink =
    std::function<asio::awaitable<void>(const std::string_view&, const stream_event&)>;

/// The sink and the event belong to the `sink_call` that awaits this.
asio::awaitable<void> call_single_sink(const single_sink* sink, const relayed_event* only)
{
    const std::string_view id = only->id;
    co_await (*sink)(id, only->event);
}

/// One call of a relay's sink, for `runtime::await_run`. It owns everything that the sink refers
/// to, so that a stop can leave behind a sink that ignores its cancellation. Used on the relay's
/// strand.
class sink_call : public std::enable_shared_from_this<sink_call> {
public:
    /// The sink is cancelled once `holds_lock` returns false. That is called only until the caller
    /// has been resumed.
    sink_call(runtime::strand strand, std::shared_ptr<const relay_state> relay,
              std::shared_ptr<relay_sink> sink, relay_delivery part,
              std::function<bool()> holds_lock);

    /// Calls the sink. Resumes `caller` when the sink has ended, or at the hard deadline of a stop.
    void start(std::unique_ptr<runtime::caller> caller);

    /// The first call starts the deadlines of a stop. A second call cancels the sink immediately.
    void cancel();

    [[nodiscard]] bool is_running() const noexcept { return is_running_; }

    /// Holds the relay's lock until the sink has ended, so that no other relay starts beside it.
    void keep_lock(lock_guard guard) noexcept { guard_ = std::move(guard); }

private:
    using step = void (sink_call::*)();

    static asio::awaitable<void> call(std::shared_ptr<sink_call> self);
    [[nodiscard]] std::unique_ptr<alarm> after(std::chrono::nanoseconds delay, step then);
    void exceed_time_limit();
    void check_lock();
    void interrupt();
    void cancel_sink();
    void warn_of_hang();
    void leave_behind();
    void finish(std::exception_ptr failure);

    const runtime::strand strand_;
    const std::shared_ptr<const relay_state> relay_;
    const std::shared_ptr<relay_sink> sink_;
    const relay_delivery delivery_;
    const std::function<bool()> holds_lock_;
    std::unique_ptr<runtime::caller> caller_; ///< null once it has been resumed
    asio::cancellation_signal signal_;
    backend::handler_state handler_;
    std::unique_ptr<alarm> time_limit_;
    std::unique_ptr<alarm> lock_check_;
    std::unique_ptr<alarm> soft_deadline_;
    std::unique_ptr<alarm> hard_deadline_;
    std::unique_ptr<alarm> hang_warning_;
    lock_guard guard_;
    bool is_running_ = true;
    bool is_stopping_ = false;
    bool has_exceeded_limit_ = false;
};

std::exception_ptr sink_failure(const char* text)
{
    return std::make_exception_ptr(std::runtime_error(text));
}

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

// The offset is saved after this many events, or after this long if the sink is slow. A crash
// repeats the events since the last save.
constexpr std::size_t max_unsaved_events = 100;
constexpr std::chrono::seconds max_unsaved_time{1};

/// One call of `stream::relay`. A stop interrupts the sink only at its deadline, and never the
/// saving of the offset.
class relay_run final : public exclusive_run {
public:
    relay_run(const asio::any_io_executor& executor, std::shared_ptr<const relay_state> state,
              relay_sink sink)
        : exclusive_run(executor, {state->lock,
                                   "relay '" + state->name + "' of '" + state->topic->name() + "'",
                                   state->initial_pause, state->max_pause}),
          state_(std::move(state)), sink_(std::make_shared<relay_sink>(std::move(sink)))
    {
    }

private:
    using self_handle = std::shared_ptr<relay_run>;

    asio::awaitable<void> work(run_handle self) override
    {
        return serve(std::static_pointer_cast<relay_run>(std::move(self)));
    }

    void on_shielded_stop() override
    {
        if (call_) {
            call_->cancel();
        }
    }

    void end_work() noexcept override
    {
        reader_.reset();
        if (const std::shared_ptr<sink_call> call = left_behind_.lock()) {
            call->keep_lock(take_lock());
        }
    }

    void end() noexcept override { sink_ = nullptr; }

    [[nodiscard]] bool is_final(const std::exception_ptr& failure) const override
    {
        return exclusive_run::is_final(failure) || runtime::is_caught_as<lagged>(failure);
    }

    /// Starts from the saved offset, and does so again after each failure of the sink: another
    /// process may have relayed meanwhile, or an operator may have skipped the event.
    static asio::awaitable<void> serve(self_handle self)
    {
        const relay_state& state = *self->state_;
        co_await save(self);
        while (self->holds_lock()) {
            self->reader_ = co_await consumer_state::make(state.topic, state.name, {});
            try {
                for (bool is_delivered = true; is_delivered && self->holds_lock();) {
                    is_delivered = co_await deliver_page(self);
                }
            } catch (const lagged& gap) {
                if (self->holds_lock()) { // otherwise another relay may have delivered the events
                    throw self->with_advice(gap);
                }
            }
        }
    }

    [[nodiscard]] lagged with_advice(const lagged& gap) const
    {
        return {state_->topic->name(), gap.first(), gap.last(),
                "to let the relay go on without them, save the offset " +
                    std::to_string(gap.last()) + " for the consumer '" + state_->name +
                    "', or forget that consumer"};
    }

    /// Waits for at least one event. For a sink that takes batches, a page is one batch, or several
    /// if its events exceed the bytes of one.
    static asio::awaitable<relay_page> read_page(self_handle self)
    {
        const relay_state& state = *self->state_;
        const runtime::engine& engine = *state.topic->engine();
        const std::size_t max_size = state.batches ? state.batches->max_size : max_unsaved_events;
        const auto page = std::make_shared<std::vector<relayed_event>>();
        std::vector<stream_event> events = co_await self->reader_->next_many(max_size);
        const runtime::steady_time began = engine.steady_now();
        while (!events.empty()) {
            for (stream_event& event : events) {
                std::string id = state.topic->name() + ':' + std::to_string(event.offset);
                page->push_back({std::move(id), std::move(event)});
            }
            if (!state.batches || page->size() == max_size ||
                size_of_batch(*page, state.batches->max_bytes) != page->size()) {
                break;
            }
            const duration time_left = state.batches->max_wait - (engine.steady_now() - began);
            events = co_await self->reader_->next_many_within(time_left, max_size - page->size());
        }
        co_return page;
    }

    /// Returns false, after backing off, if the sink has failed. Saves the offset before backing
    /// off or stopping, since either may take long.
    static asio::awaitable<bool> deliver_page(self_handle self)
    {
        const relay_page page = co_await read_page(self);
        self->unsaved_since_ = self->state_->topic->engine()->steady_now();
        std::optional<arguments::batch_limits> batches = self->state_->batches;
        std::size_t next = 0;
        while (next != page->size() && self->holds_lock()) {
            self->throw_if_stopping();
            const std::size_t count =
                batches ? size_of_batch(std::span(*page).subspan(next), batches->max_bytes) : 1;
            const relay_delivery part(page, next, count);
            const std::exception_ptr failure = co_await deliver(self, part);
            if (failure && runtime::is_caught_as<permanent_failure>(failure)) {
                batches.reset(); // to find the events of the batch that are to blame
                continue;
            }
            next += count;
            if (failure || self->is_stopping() || self->is_save_overdue()) {
                co_await save(self);
            }
            self->throw_if_stopping();
            if (failure) {
                const std::string reason =
                    part.name() + " was not delivered: " + runtime::one_line_of(failure);
                co_await back_off(self, reason);
                co_return false;
            }
        }
        co_await save(self);
        co_return true;
    }

    /// Returns the sink's failure, or null if the events were delivered or a single one is skipped.
    static asio::awaitable<std::exception_ptr> deliver(self_handle self, relay_delivery part)
    {
        const std::int64_t offset = part.last_offset();
        const shield delivering(*self);
        std::exception_ptr failure;
        self->call_ =
            std::make_shared<sink_call>(self->strand(), self->state_, self->sink_, part,
                                        [relay = self.get()] { return relay->holds_lock(); });
        try {
            co_await runtime::await_run(self->call_);
        } catch (...) {
            failure = std::current_exception();
        }
        if (self->call_->is_running()) {
            self->left_behind_ = self->call_;
        }
        self->call_.reset();
        if (failure && part.events.size() == 1 &&
            runtime::is_caught_as<permanent_failure>(failure)) {
            self->log_skipped(offset, std::exchange(failure, nullptr));
        }
        if (!failure) {
            self->delivered_ = offset;
        }
        co_return failure;
    }

    void log_skipped(std::int64_t offset, const std::exception_ptr& failure) const
    {
        state_->topic->engine()->log_soon(
            log_level::warning,
            runtime::in_one_line(subject() + ": event " + std::to_string(offset) +
                                 " is skipped: " + runtime::one_line_of(failure)));
    }

    [[nodiscard]] bool is_save_overdue() const
    {
        return state_->topic->engine()->steady_now() - unsaved_since_ >= max_unsaved_time;
    }

    /// Saves the offset if necessary.
    static asio::awaitable<void> save(self_handle self)
    {
        if (!self->delivered_) {
            co_return;
        }
        const shield delivering(*self);
        const backend::topic& topic = *self->state_->topic;
        const auto write = topic.save_offset(self->state_->name, self->delivered_);
        write.op->allow_while_closing(); // the relay's lock keeps the connection
        co_await runtime::await_request(topic.engine(), write);
        self->delivered_.reset();
        self->unsaved_since_ = topic.engine()->steady_now();
        self->reset_backoff();
        self->throw_if_stopping(); // a stop may have been deferred
    }

    const std::shared_ptr<const relay_state> state_;
    std::shared_ptr<relay_sink> sink_;     ///< shared with a call that is left behind
    std::shared_ptr<sink_call> call_;      ///< the call in progress
    std::weak_ptr<sink_call> left_behind_; ///< a call that has outlasted a stop
    std::optional<consumer> reader_;
    std::optional<std::int64_t> delivered_; ///< the last delivered offset, until it is saved
    runtime::steady_time unsaved_since_;    ///< the last save, or the start of the page
};

/// Hands events to the sink until stopped; see `stream::relay`.
asio::awaitable<void> run_relay(std::shared_ptr<const relay_state> state, relay_sink sink,
                                std::stop_token stop)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    std::shared_ptr<exclusive_run> run =
        std::make_shared<relay_run>(executor, std::move(state), std::move(sink));
    co_await runtime::await_run(std::move(run), std::move(stop));
}

} // namespace

} // namespace skein::api

namespace skein::inline v1_0 {

namespace {

/// Returns a name that is unique for each pair of consumer and topic.
std::string relay_lock_name(std::string_view name, std::string_view topic)
{
    return "relay " + std::to_string(name.size()) + ':' + std::string(name) + " of " +
           std::string(topic);
}

runtime::steady_time::duration checked_pause(duration pause, duration shortest,
                                             const char* argument)
{
    if (!(pause > duration::zero() && pause >= shortest)) {
        throw error(errc::invalid_argument,
                    std::string(argument) + ": " + runtime::seconds_text(pause) +
                        " is not accepted; both pauses must be more than zero, and backoff.max "
                        "must be at least backoff.initial");
    }
    // Half of the representable range, since the pauses are doubled.
    constexpr runtime::steady_time::duration longest{
        std::numeric_limits<runtime::steady_time::rep>::max() / 2};
    return arguments::checked_timeout(pause).limit.value_or(longest);
}

} // namespace

asio::awaitable<void> stream::relay_into(std::string_view name, api::single_sink sink,
                                         relay_options options, std::stop_token stop) const
{
    auto send_one = [sink = std::move(sink)](std::span<const relayed_event> events) {
        return api::call_single_sink(&sink, &events.front());
    };
    return relay_into(name, std::move(send_one), std::nullopt, options, std::move(stop));
}

asio::awaitable<void> stream::relay_into(std::string_view name, batch_sink sink,
                                         std::optional<batch_options> batches,
                                         relay_options options, std::stop_token stop) const
{
    return runtime::await_verb(state_->engine(), [&] {
        const auto first =
            checked_pause(options.backoff.initial, duration::zero(), "backoff.initial");
        const auto longest =
            checked_pause(options.backoff.max, options.backoff.initial, "backoff.max");
        const arguments::deadlines deadlines = arguments::checked_deadlines(
            options.time_limit, options.soft_deadline, options.hard_deadline);
        const auto limits =
            batches ? std::optional(arguments::checked_batch_limits(*batches)) : std::nullopt;
        std::string owned_name = arguments::owned_name("name", name);
        auto lock = state_->make_lock(arguments::checked_lock(
            *state_->engine(), relay_lock_name(owned_name, topic()), options.lock_ttl, {}));
        state_->engine()->require_writable("a relay");
        auto state = std::make_shared<const api::relay_state>(api::relay_state{
            state_, std::move(lock), std::move(owned_name), first, longest, deadlines, limits});
        return api::run_relay(std::move(state), std::move(sink), std::move(stop));
    });
}

} // namespace skein::inline v1_0
