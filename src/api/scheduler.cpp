#include "backend/scheduler.hpp"
#include "api/arguments/common.hpp"
#include "api/arguments/schedules.hpp"
#include "core/cron_occurrence.hpp"
#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/engine.hpp"
#include "runtime/errors.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <skein/scheduler.hpp>

#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

namespace skein::api {

namespace {

/// One call of `scheduler::run`, for `runtime::await_run`. It submits one tick after another.
class scheduler_run : public std::enable_shared_from_this<scheduler_run> {
public:
    scheduler_run(const asio::any_io_executor& executor,
                  std::shared_ptr<const backend::scheduler> state)
        : strand_(executor), state_(std::move(state))
    {
    }

    // Thread-safe.

    void start(std::unique_ptr<runtime::caller> caller)
    {
        asio::post(strand_, [self = shared_from_this(), caller = std::move(caller)]() mutable {
            self->caller_ = std::move(caller);
            self->tick(std::nullopt);
        });
    }

    void cancel()
    {
        asio::post(strand_, [self = shared_from_this()] {
            self->is_stopping_ = true;
            if (self->tick_) {
                self->state_->engine()->cancel(self->tick_->op);
            }
        });
    }

private:
    void tick(const std::optional<backend::tick_backoff>& last)
    {
        if (is_stopping_) {
            caller_->resume(nullptr);
            return;
        }
        tick_ = state_->tick(last, /*waits=*/true);
        runtime::perform(*state_->engine(), strand_, tick_->op,
                         [self = shared_from_this()](std::exception_ptr failure) {
                             self->on_tick(std::move(failure));
                         });
    }

    void on_tick(std::exception_ptr failure)
    {
        const auto ended = std::exchange(tick_, std::nullopt);
        if (failure && !is_stopping_ && runtime::is_final_or_corrupt(failure)) {
            caller_->resume(std::move(failure));
        } else {
            tick(*ended->result);
        }
    }

    const runtime::strand strand_;
    const std::shared_ptr<const backend::scheduler> state_;
    std::unique_ptr<runtime::caller> caller_;
    /// The current tick.
    std::optional<runtime::request<std::optional<backend::tick_backoff>>> tick_;
    bool is_stopping_ = false;
};

/// Ticks until stopped; see `scheduler::run`.
asio::awaitable<void> run_scheduler(std::shared_ptr<const backend::scheduler> state,
                                    std::stop_token stop)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    auto run = std::make_shared<scheduler_run>(executor, std::move(state));
    co_await runtime::await_run(std::move(run), std::move(stop));
}

} // namespace

} // namespace skein::api

namespace skein::inline v1_0 {

namespace {

/// Also translates the argument errors that only the operation can detect.
template <class Result>
Result run_in(runtime::open_transaction& tx, const backend::scheduler& state,
              const runtime::request<Result>& request)
{
    return arguments::checked([&] { return runtime::run_in(tx, *state.engine(), request); });
}

runtime::request<bool> update_request(const backend::scheduler& state, std::string_view name,
                                      const schedule_change& change)
{
    backend::schedule_change checked = arguments::checked_change(*state.engine(), name, change);
    return state.update(std::string(name), std::move(checked));
}

std::string owned_name(const backend::scheduler& state, std::string_view name)
{
    return arguments::owned_text(*state.engine(), "name", name);
}

} // namespace

scheduler::scheduler(std::shared_ptr<const backend::scheduler> state) noexcept
    : database_handle(*state->engine()), state_(std::move(state))
{
}

asio::awaitable<void> scheduler::add(std::string_view name, std::string_view queue,
                                     std::string_view expression, const new_payload& payload,
                                     schedule_options options) const
{
    return runtime::await_verb(state_->engine(), [&] {
        detail::apply_defaults(payload.kind(), options);
        std::string encoded;
        return state_->add(arguments::checked_schedule(*state_->engine(), name, queue, expression,
                                                       payload.text(encoded), options));
    });
}

void scheduler::add(transaction& tx, std::string_view name, std::string_view queue,
                    std::string_view expression, const new_payload& payload,
                    schedule_options options) const
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        detail::apply_defaults(payload.kind(), options);
        std::string encoded;
        run_in(open, *state_,
               state_->add(arguments::checked_schedule(*state_->engine(), name, queue, expression,
                                                       payload.text(encoded), options)));
    });
}

asio::awaitable<bool> scheduler::change(std::string_view name, const schedule_change& changes) const
{
    return runtime::await_verb(state_->engine(),
                               [&] { return update_request(*state_, name, changes); });
}

bool scheduler::change(transaction& tx, std::string_view name, const schedule_change& changes) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return run_in(open, *state_, update_request(*state_, name, changes));
    });
}

asio::awaitable<bool> scheduler::remove(std::string_view name) const
{
    return runtime::await_verb(state_->engine(),
                               [&] { return state_->remove(owned_name(*state_, name)); });
}

bool scheduler::remove(transaction& tx, std::string_view name) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return run_in(open, *state_, state_->remove(owned_name(*state_, name)));
    });
}

asio::awaitable<bool> scheduler::pause(std::string_view name) const
{
    return runtime::await_verb(state_->engine(),
                               [&] { return state_->pause(owned_name(*state_, name)); });
}

bool scheduler::pause(transaction& tx, std::string_view name) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return run_in(open, *state_, state_->pause(owned_name(*state_, name)));
    });
}

asio::awaitable<bool> scheduler::resume(std::string_view name) const
{
    return runtime::await_verb(state_->engine(),
                               [&] { return state_->resume(owned_name(*state_, name)); });
}

bool scheduler::resume(transaction& tx, std::string_view name) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return run_in(open, *state_, state_->resume(owned_name(*state_, name)));
    });
}

asio::awaitable<std::optional<enqueued_job>> scheduler::run_now(std::string_view name) const
{
    return runtime::await_verb(state_->engine(),
                               [&] { return state_->run_now(owned_name(*state_, name)); });
}

std::optional<enqueued_job> scheduler::run_now(transaction& tx, std::string_view name) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return run_in(open, *state_, state_->run_now(owned_name(*state_, name)));
    });
}

asio::awaitable<std::vector<schedule>> scheduler::list() const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->list(); });
}

asio::awaitable<list_page<schedule>> scheduler::list(const schedule_filter& filter,
                                                     const list_options& options) const
{
    return runtime::await_verb(state_->engine(), [&] {
        const std::int64_t limit = arguments::checked_limit(options.limit);
        std::optional<std::string> after =
            arguments::owned_condition(*state_->engine(), "after", options.after);
        return state_->list(arguments::checked_filter(*state_->engine(), filter), limit,
                            std::move(after));
    });
}

asio::awaitable<std::optional<schedule>> scheduler::find(std::string_view name) const
{
    return runtime::await_verb(state_->engine(),
                               [&] { return state_->find(owned_name(*state_, name)); });
}

asio::awaitable<std::optional<clock::wall_time>> scheduler::next_due() const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->next_due(); });
}

asio::awaitable<void> scheduler::run(std::stop_token stop) const
{
    return runtime::await_verb(state_->engine(), [&] {
        state_->engine()->require_not_forked();
        state_->engine()->require_writable("a scheduler");
        return api::run_scheduler(state_, std::move(stop));
    });
}

bool scheduler::operator==(const scheduler& other) const noexcept
{
    return state_->engine() == other.state_->engine();
}

std::vector<clock::wall_time> scheduler::occurrences(std::string_view expression, std::size_t count,
                                                     clamped_time after)
{
    return arguments::checked([&] {
        const core::cron_expression cron =
            core::parse_cron(expression, core::cron_grammar::extended);
        const core::time_zone zone = core::find_time_zone(cron.zone);
        std::vector<clock::wall_time> times;
        std::optional<std::int64_t> occurrence = runtime::to_seconds(after);
        while (times.size() < count &&
               (occurrence = core::next_occurrence(cron, zone, *occurrence)) &&
               *occurrence <= runtime::to_seconds(clock::wall_time::max())) {
            times.push_back(runtime::from_seconds(*occurrence));
        }
        return times;
    });
}

} // namespace skein::inline v1_0
