#include "api/log/relay_run.hpp"

#include "api/lock/exclusive_run.hpp"
#include "api/log/consumer_place.hpp"
#include "runtime/await_run.hpp"
#include "runtime/awaiting.hpp"
#include "runtime/one_line.hpp"

#include <skein/consumer.hpp>
#include <skein/error.hpp>

#include <asio/post.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <exception>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::api {

namespace {

// The offset is saved after this many events, or after this long if the sink is slow. A crash
// repeats the events since the last save.
constexpr std::size_t longest_page = 100;
constexpr std::chrono::seconds longest_unsaved{1};

bool is_lagged(const std::exception_ptr& failure)
{
    try {
        std::rethrow_exception(failure);
    } catch (const lagged&) {
        return true;
    } catch (...) {
        return false;
    }
}

/// One call of `stream::relay`. A stop interrupts neither the sink while it has an event, nor the
/// saving of the offset.
class relay_run final : public exclusive_run {
public:
    relay_run(const asio::any_io_executor& executor, std::shared_ptr<const relay_state> state,
              relay_sink sink)
        : exclusive_run(executor, {state->lock,
                                   "relay '" + state->name + "' of '" + state->topic->name() + "'",
                                   state->first_pause, state->longest_pause}),
          state_(std::move(state)), sink_(std::move(sink))
    {
    }

private:
    using self_handle = std::shared_ptr<relay_run>;

    asio::awaitable<void> work(run_handle self) override
    {
        return serve(std::static_pointer_cast<relay_run>(std::move(self)));
    }

    void end_work() noexcept override { reader_.reset(); }
    void end() noexcept override { sink_ = nullptr; }

    [[nodiscard]] bool is_final(const std::exception_ptr& failure) const override
    {
        return exclusive_run::is_final(failure) || is_lagged(failure);
    }

    /// Starts at the saved offset, since another process may have worked meanwhile.
    static asio::awaitable<void> serve(self_handle self)
    {
        const relay_state& state = *self->state_;
        co_await save(self);
        self->reader_ = co_await consumer_place::make(state.topic, state.name, {});
        while (self->holds_lock()) {
            self->page_ = co_await self->reader_->next_many(longest_page);
            self->unsaved_since_ = state.topic->engine()->steady_now();
            for (stream_event& each : self->page_) {
                self->event_ = std::move(each);
                self->id_ = state.topic->name() + ':' + std::to_string(self->event_.offset);
                co_await deliver(self);
            }
            co_await save(self);
        }
    }

    /// Offers the event until the sink takes it or the lock is lost. Saves the offset before a
    /// pause or the end, which may take long.
    static asio::awaitable<void> deliver(self_handle self)
    {
        bool is_taken = false;
        while (!is_taken && self->holds_lock()) {
            self->require_going_on();
            const std::exception_ptr failure = co_await try_delivery(self);
            is_taken = failure == nullptr;
            if (!is_taken || self->is_stopping() || self->has_long_been_unsaved()) {
                co_await save(self);
            }
            self->require_going_on();
            if (!is_taken) {
                co_await rest(self, "event " + std::to_string(self->event_.offset) +
                                        " was not taken: " + runtime::one_line_of(failure));
            }
        }
    }

    static asio::awaitable<std::exception_ptr> try_delivery(self_handle self)
    {
        const shield delivering(*self);
        std::exception_ptr failure;
        try {
            const std::string_view id = self->id_;
            co_await self->sink_(id, self->event_);
            self->delivered_ = self->event_.offset;
        } catch (...) {
            failure = std::current_exception();
        }
        // A sink may never suspend; this lets it notice a stop.
        co_await asio::post(asio::use_awaitable);
        co_return failure;
    }

    [[nodiscard]] bool has_long_been_unsaved() const
    {
        return state_->topic->engine()->steady_now() - unsaved_since_ >= longest_unsaved;
    }

    /// Saves the offset if necessary.
    static asio::awaitable<void> save(self_handle self)
    {
        if (!self->delivered_) {
            co_return;
        }
        const shield delivering(*self);
        const port::topic& topic = *self->state_->topic;
        co_await runtime::await_request(topic.engine(),
                                        topic.save_offset(self->state_->name, self->delivered_));
        self->delivered_.reset();
        self->unsaved_since_ = topic.engine()->steady_now();
        self->note_success();
        self->require_going_on(); // a stop may have been deferred
    }

    const std::shared_ptr<const relay_state> state_;
    relay_sink sink_;
    std::optional<consumer> reader_;
    std::vector<stream_event> page_;
    stream_event event_;
    std::string id_;                        ///< of that event
    std::optional<std::int64_t> delivered_; ///< the last offset that the sink took, if not saved
    runtime::steady_time unsaved_since_;    ///< the last save, or the start of the page
};

} // namespace

asio::awaitable<void> run_relay(std::shared_ptr<const relay_state> state, relay_sink sink,
                                std::stop_token stop)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    std::shared_ptr<exclusive_run> run =
        std::make_shared<relay_run>(executor, std::move(state), std::move(sink));
    co_await runtime::await_run(std::move(run), std::move(stop));
}

} // namespace skein::api
