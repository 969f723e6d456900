#include "api/arguments/batches.hpp"
#include "api/arguments/common.hpp"
#include "api/arguments/deadlines.hpp"
#include "api/consumer.hpp"
#include "api/exclusive_run.hpp"
#include "api/relay_delivery.hpp"
#include "api/relay_sink.hpp"
#include "backend/lock.hpp"
#include "backend/stream.hpp"
#include "core/format.hpp"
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
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::api {

namespace {

using single_sink =
    std::function<asio::awaitable<void>(const std::string_view&, const stream_event&)>;

/// The sink and the event belong to the `sink_call` that awaits this.
asio::awaitable<void> call_single_sink(const single_sink* sink, const relayed_event* only)
{
    const std::string_view id = only->id;
    co_await (*sink)(id, only->event);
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
    return core::format("relay {}:{} of {}", name.size(), name, topic);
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
