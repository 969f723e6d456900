#include "backend/queue.hpp"
#include "api/arguments/common.hpp"
#include "api/arguments/jobs.hpp"
#include "api/arguments/rate_limits.hpp"
#include "api/back_pressure.hpp"
#include "api/bulk.hpp"
#include "api/leases.hpp"
#include "backend/local_state.hpp"
#include "runtime/await.hpp"
#include "runtime/operation.hpp"

#include <skein/error.hpp>
#include <skein/queue.hpp>

#include <string>
#include <utility>

namespace skein::inline v1_0 {

namespace {

using queue_handle = std::shared_ptr<const backend::queue>;

asio::awaitable<std::optional<job>>
to_handle(asio::awaitable<std::shared_ptr<backend::job_lease>> read)
{
    std::shared_ptr<backend::job_lease> lease = co_await std::move(read);
    if (lease == nullptr) {
        co_return std::nullopt;
    }
    lease->is_attempt_started = true; // the caller that detached it may have started
    lease->adopt_stored_end(lease->engine().read_clocks(),
                            runtime::from_seconds(lease->leased_until));
    backend::loop_workers& loops = backend::local_state::of(lease->engine()).loops;
    lease->take_slot(loops.of(*lease->queue, lease->fence.worker_id));
    co_return backend::job_lease::make_job(std::move(lease));
}

/// Throws `errc::invalid_argument` for an empty handle or a job of another database.
backend::job_updates acks_of(const backend::queue& queue, std::span<const job> jobs)
{
    backend::job_updates updates;
    updates.reserve(jobs.size());
    for (const job& job : jobs) {
        const std::shared_ptr<backend::job_lease>& lease = backend::job_lease::of(job);
        if (lease == nullptr || lease->queue->engine() != queue.engine()) {
            throw error(errc::invalid_argument,
                        "jobs: element " + std::to_string(updates.size()) +
                            (lease == nullptr ? " is empty" : " belongs to another database") +
                            "; pass only jobs that were claimed from this database");
        }
        updates.push_back({lease, lease->allowed_action(arguments::job_actions::ack())});
        updates.back().action.is_holders_decision = true;
    }
    return updates;
}

/// Runs after the commit, so it must not throw; see `runtime::or_terminate`.
std::vector<bool> were_applied(const std::vector<retry_outcome>& finished) noexcept
{
    std::vector<bool> applied;
    applied.reserve(finished.size());
    for (const retry_outcome outcome : finished) {
        applied.push_back(outcome != retry_outcome::stale);
    }
    return applied;
}

asio::awaitable<bool> is_nonzero(asio::awaitable<std::size_t> counting)
{
    const std::size_t count = co_await std::move(counting);
    co_return count != 0;
}

asio::awaitable<bool> store_settings(queue_handle queue, queue_settings settings)
{
    const runtime::request<bool> write = queue->replace_settings(settings);
    const bool has_changed = co_await runtime::await_request(queue->engine(), write);
    if (backend::capacity_of(settings).is_set()) {
        auto count = api::run_bulk(queue->engine(), queue->count_earlier_jobs());
        co_await std::move(count);
    }
    co_return has_changed;
}

/// Refuses an empty change, whose only effect would be to take lapsed jobs away from their workers.
core::job_change checked_change_of_many(const backend::queue& queue, const job_change& changes)
{
    core::job_change change = arguments::checked_change(queue, changes);
    if (!change.edits_job() && !changes.due && !change.queue) {
        throw error(errc::invalid_argument,
                    changes.queue ? "queue: the jobs are in that queue already"
                                  : "change: changes nothing; set at least one of payload, "
                                    "priority, due, starts_over, starts_over_from and queue");
    }
    return change;
}

} // namespace

queue::queue(queue_handle state) noexcept
    : database_handle(*state->engine()), state_(std::move(state))
{
}

std::string_view queue::name() const noexcept
{
    return state_->name();
}

asio::awaitable<enqueued_job> queue::enqueue(const new_payload& payload,
                                             enqueue_options options) const
{
    return runtime::await_verb(state_->engine(), [&] {
        detail::apply_defaults(payload.kind(), options);
        std::string encoded;
        const std::string_view text = payload.text(encoded);
        return api::await_enqueue<runtime::only_one>(
            *state_, arguments::checked_jobs(*state_, text, options));
    });
}

enqueued_job queue::enqueue(transaction& tx, const new_payload& payload,
                            enqueue_options options) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        detail::apply_defaults(payload.kind(), options);
        std::string encoded;
        const std::string_view text = payload.text(encoded);
        return runtime::run_in(open, *state_->engine(),
                               state_->enqueue(arguments::checked_jobs(*state_, text, options)))
            .front();
    });
}

asio::awaitable<std::vector<enqueued_job>> queue::enqueue_many(range_of<new_job> jobs) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return api::await_enqueue<runtime::whole_result>(*state_,
                                                         arguments::checked_jobs(*state_, jobs));
    });
}

std::vector<enqueued_job> queue::enqueue_many(transaction& tx, range_of<new_job> jobs) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return runtime::run_in(open, *state_->engine(),
                               state_->enqueue(arguments::checked_jobs(*state_, jobs)));
    });
}

decision<std::vector<bool>> queue::ack_many(std::span<const job> jobs) const
{
    return runtime::decision_verb(state_->engine(), [&] {
        return runtime::decide(std::make_shared<api::job_decision>(state_, acks_of(*state_, jobs)),
                               were_applied);
    });
}

void queue::ack_many(transaction& tx, std::span<const job> jobs) const
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        api::require_leases<backend::job_lease>(
            jobs, were_applied(runtime::run_in(open, *state_->engine(),
                                               state_->finish(acks_of(*state_, jobs)))));
    });
}

asio::awaitable<std::optional<job>> queue::attach(const job_fence& fence) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return to_handle(runtime::await_request(
            state_->engine(), state_->attach({fence.id(), fence.worker(), fence.claim_number()})));
    });
}

asio::awaitable<std::optional<job_info>> queue::find(std::int64_t id) const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->find(id); });
}

asio::awaitable<list_page<job_info>> queue::list(const job_filter& filter,
                                                 const list_options& options) const
{
    return runtime::await_verb(state_->engine(), [&] {
        const std::int64_t limit = arguments::checked_limit(options.limit);
        const std::optional<backend::job_cursor> after = backend::job_cursor::from(options.after);
        return state_->list(arguments::checked_filter(*state_, filter), after, limit);
    });
}

asio::awaitable<list_page<job_info>> queue::list_finished(const list_options& options) const
{
    return runtime::await_verb(state_->engine(), [&] {
        const std::int64_t limit = arguments::checked_limit(options.limit);
        const std::optional<backend::job_cursor> after = backend::job_cursor::from(options.after);
        return state_->list_finished(after, limit);
    });
}

asio::awaitable<queue_counts> queue::counts() const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->counts(); });
}

asio::awaitable<std::vector<key_count>> queue::key_counts(std::size_t limit) const
{
    return runtime::await_verb(state_->engine(),
                               [&] { return state_->key_counts(arguments::checked_limit(limit)); });
}

asio::awaitable<std::optional<clock::wall_time>> queue::next_due() const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->next_due(); });
}

asio::awaitable<bool> queue::cancel(std::int64_t id) const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->cancel(id); });
}

bool queue::cancel(transaction& tx, std::int64_t id) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return runtime::run_in(open, *state_->engine(), state_->cancel(id));
    });
}

asio::awaitable<std::size_t> queue::cancel_many(const job_filter& filter,
                                                const progress_callback& on_progress) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return api::run_bulk(state_->engine(),
                             state_->cancel_many(arguments::checked_selection(*state_, filter)),
                             on_progress);
    });
}

asio::awaitable<bool> queue::change(std::int64_t id, const job_change& changes) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return state_->change(id, arguments::checked_change(*state_, changes));
    });
}

bool queue::change(transaction& tx, std::int64_t id, const job_change& changes) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return runtime::run_in(open, *state_->engine(),
                               state_->change(id, arguments::checked_change(*state_, changes)));
    });
}

asio::awaitable<std::size_t> queue::change_many(const job_filter& filter, const job_change& changes,
                                                const progress_callback& on_progress) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return api::run_bulk(state_->engine(),
                             state_->change_many(arguments::checked_selection(*state_, filter),
                                                 checked_change_of_many(*state_, changes)),
                             on_progress);
    });
}

asio::awaitable<bool> queue::request_stop(std::int64_t id) const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->request_stop(id); });
}

bool queue::request_stop(transaction& tx, std::int64_t id) const
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return runtime::run_in(open, *state_->engine(), state_->request_stop(id));
    });
}

asio::awaitable<bool> queue::pause() const
{
    return runtime::await_verb(state_->engine(), [&] {
        return is_nonzero(api::run_bulk(state_->engine(), state_->set_paused(true)));
    });
}

asio::awaitable<bool> queue::resume() const
{
    return runtime::await_verb(state_->engine(), [&] {
        return is_nonzero(api::run_bulk(state_->engine(), state_->set_paused(false)));
    });
}

asio::awaitable<bool> queue::is_paused() const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->is_paused(); });
}

asio::awaitable<bool> queue::replace_settings(queue_settings settings) const
{
    return runtime::await_verb(state_->engine(), [&] {
        arguments::require_settings(settings);
        return store_settings(state_, settings);
    });
}

asio::awaitable<bool> queue::replace_settings(std::string_view key, key_settings settings) const
{
    return runtime::await_verb(state_->engine(), [&] {
        arguments::require_settings(settings);
        return state_->replace_key_settings(arguments::owned_name("key", key), settings);
    });
}

asio::awaitable<queue_settings> queue::settings() const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->find_settings(); });
}

asio::awaitable<queue_excess> queue::count_excess(queue_settings settings) const
{
    return runtime::await_verb(state_->engine(), [&] {
        arguments::require_settings(settings);
        return state_->count_excess(backend::capacity_of(settings));
    });
}

asio::awaitable<queue_usage> queue::usage() const
{
    return runtime::await_verb(state_->engine(), [&] { return state_->usage(); });
}

asio::awaitable<key_settings> queue::settings(std::string_view key) const
{
    return runtime::await_verb(state_->engine(), [&] {
        return state_->find_key_settings(arguments::owned_name("key", key));
    });
}

asio::awaitable<list_page<configured_key>> queue::configured_keys(const list_options& options) const
{
    return runtime::await_verb(state_->engine(), [&] {
        const std::int64_t limit = arguments::checked_limit(options.limit);
        return state_->configured_keys(
            arguments::owned_condition(*state_->engine(), "after", options.after), limit);
    });
}

asio::awaitable<std::size_t> queue::sweep_expired() const
{
    return runtime::await_verb(state_->engine(),
                               [&] { return api::run_bulk(state_->engine(), state_->sweep()); });
}

skein::dead_letters queue::dead_letters() const
{
    return skein::dead_letters(state_);
}

bool queue::operator==(const queue& other) const noexcept
{
    return state_->is_same_as(*other.state_);
}

} // namespace skein::inline v1_0
