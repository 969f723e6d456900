#include "api/arguments/common.hpp"
#include "api/arguments/jobs.hpp"
#include "api/leases.hpp"
#include "api/workflow/step_call.hpp"
#include "backend/queue.hpp"
#include "core/envelope.hpp"
#include "core/error.hpp"
#include "core/json.hpp"
#include "core/occurrence.hpp"
#include "runtime/await.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <skein/detail/handler.hpp>
#include <skein/error.hpp>
#include <skein/job.hpp>

#include <cmath>
#include <string>
#include <utility>
#include <vector>

namespace skein::inline v1_0 {

namespace {

namespace job_actions = arguments::job_actions;

using job_lease_handle = std::shared_ptr<backend::job_lease>;

runtime::request<std::vector<retry_outcome>> finish_request(const job_lease_handle& lease,
                                                            backend::job_action&& action)
{
    backend::job_updates updates;
    lease->note_touch();
    updates.emplace_back(lease, lease->allowed_action(std::move(action)));
    updates.back().action.is_holders_decision = true;
    return lease->queue->finish(std::move(updates));
}

bool was_applied(const std::vector<retry_outcome>& outcomes) noexcept
{
    return outcomes.front() != retry_outcome::stale;
}

retry_outcome finish_in(runtime::open_transaction& tx, const job_lease_handle& lease,
                        backend::job_action&& action)
{
    const retry_outcome outcome =
        runtime::run_in(tx, *lease->queue->engine(), finish_request(lease, std::move(action)))
            .front();
    api::require_lease(*lease, outcome != retry_outcome::stale);
    return outcome;
}

/// Throws `errc::invalid_payload`, `errc::payload_too_large` and `permanent_failure`.
runtime::request<bool> save_request(const job_lease_handle& lease, std::string_view state)
{
    lease->note_touch();
    if (lease->steps) {
        api::refuse_mix_with_checkpoint(*lease);
    }
    arguments::require_room(*lease->queue->engine(), state);
    arguments::checked([&] { core::require_json(state); });
    lease->uses_checkpoint = true;
    return lease->queue->save_checkpoint(lease, std::string(state));
}

/// Implements `ack`, `retry`, `fail`, `release` and `snooze`.
template <class Convert, class MakeAction>
auto settle(const job_lease_handle& lease, Convert convert, MakeAction make_action)
{
    lease->note_touch();
    return runtime::decision_verb(lease->queue->engine(), [&] {
        backend::job_updates updates;
        updates.emplace_back(lease, lease->allowed_action(make_action()));
        return runtime::decide(
            std::make_shared<api::job_decision>(lease->queue, std::move(updates)), convert);
    });
}

backend::job_lease& touched(const job_lease_handle& lease) noexcept
{
    lease->note_touch();
    return *lease;
}

} // namespace

job::job() noexcept = default;

job::job(job_lease_handle lease) noexcept : lease_(std::move(lease))
{
    lease_->hold.begin(lease_->engine());
}

job::job(job&& other) noexcept : lease_(std::move(other.lease_))
{
    api::take_over(lease_);
}

job& job::operator=(job&& other) noexcept
{
    if (this != &other) {
        drop();
        lease_ = std::move(other.lease_);
        api::take_over(lease_);
    }
    return *this;
}

job::~job()
{
    drop();
}

void job::drop() noexcept
{
    if (lease_ != nullptr) {
        api::drop(lease_);
    }
}

std::int64_t job::id() const noexcept
{
    return touched(lease_).fence.id;
}

std::string_view job::queue() const noexcept
{
    return touched(lease_).queue->name();
}

std::string_view job::payload_text() const noexcept
{
    return touched(lease_).payload;
}

std::string job::kind() const
{
    return core::kind_of(touched(lease_).payload);
}

const headers& job::headers() const noexcept
{
    return touched(lease_).headers;
}

std::optional<clock::wall_time> job::occurrence() const
{
    const auto header = headers().find(std::string(core::occurrence_header));
    if (header == headers().end()) {
        return std::nullopt;
    }
    return core::read_occurrence(header->second).transform([](std::int64_t second) {
        return runtime::from_seconds(second);
    });
}

std::optional<std::string_view> job::checkpoint_text() const noexcept
{
    lease_->uses_checkpoint = true;
    return touched(lease_).checkpoint;
}

std::optional<std::string_view> job::unique_key() const noexcept
{
    return touched(lease_).unique_key;
}

std::optional<std::string_view> job::concurrency_key() const noexcept
{
    return touched(lease_).concurrency_key;
}

std::int64_t job::attempt() const noexcept
{
    return touched(lease_).attempt;
}

std::int64_t job::max_attempts() const noexcept
{
    return touched(lease_).max_attempts;
}

clock::wall_time job::claimed_at() const noexcept
{
    return runtime::from_seconds(touched(lease_).claimed_at);
}

clock::wall_time job::leased_until() const noexcept
{
    return runtime::from_seconds(touched(lease_).leased_until);
}

bool job::stop_requested() const noexcept
{
    return touched(lease_).is_stop_requested;
}

void job::set_progress(double fraction, std::string_view text)
{
    if (std::isnan(fraction) || fraction < 0 || fraction > 1) {
        throw error(errc::invalid_argument,
                    "fraction: " + std::to_string(fraction) + " is not accepted; expected 0 to 1");
    }
    touched(lease_).progress.set(
        job_progress(fraction, core::storable_error_text(text, core::max_attempt_error_bytes)));
}

decision<bool> job::ack()
{
    return settle(lease_, was_applied, [&] { return job_actions::ack(); });
}

decision<retry_outcome> job::retry(std::optional<duration> delay, std::string_view error)
{
    return settle(lease_, runtime::only_one(), [&] { return job_actions::retry(delay, error); });
}

decision<bool> job::fail(std::string_view error)
{
    return settle(lease_, was_applied, [&] { return job_actions::fail(error); });
}

asio::awaitable<bool> job::extend(duration visibility)
{
    return runtime::await_verb(lease_->queue->engine(), was_applied, [&] {
        return finish_request(lease_, job_actions::extend(visibility));
    });
}

decision<bool> job::release()
{
    return settle(lease_, was_applied, [&] { return job_actions::release(); });
}

decision<bool> job::snooze(duration delay)
{
    return settle(lease_, was_applied, [&] { return job_actions::snooze(delay); });
}

asio::awaitable<bool> job::save_checkpoint(const new_payload& state)
{
    return runtime::await_verb(lease_->queue->engine(), [&] {
        std::string encoded;
        return save_request(lease_, state.text(encoded));
    });
}

void job::ack(transaction& tx)
{
    runtime::verb_in(
        tx, [&](runtime::open_transaction& open) { finish_in(open, lease_, job_actions::ack()); });
}

retry_outcome job::retry(transaction& tx, std::optional<duration> delay, std::string_view error)
{
    return runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        return finish_in(open, lease_, job_actions::retry(delay, error));
    });
}

void job::fail(transaction& tx, std::string_view error)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        finish_in(open, lease_, job_actions::fail(error));
    });
}

void job::extend(transaction& tx, duration visibility)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        finish_in(open, lease_, job_actions::extend(visibility));
    });
}

void job::release(transaction& tx)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        finish_in(open, lease_, job_actions::release());
    });
}

void job::snooze(transaction& tx, duration delay)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        finish_in(open, lease_, job_actions::snooze(delay));
    });
}

void job::save_checkpoint(transaction& tx, const new_payload& state)
{
    runtime::verb_in(tx, [&](runtime::open_transaction& open) {
        std::string encoded;
        const bool is_saved = runtime::run_in(open, *lease_->queue->engine(),
                                              save_request(lease_, state.text(encoded)));
        api::require_lease(*lease_, is_saved);
    });
}

job_fence job::fence() const
{
    return {id(), lease_->fence.worker_id, *lease_->fence.attempts};
}

job_fence job::detach()
{
    job_fence detached = fence();
    lease_->advance_to(backend::lease_stage::left);
    drop();
    lease_.reset();
    return detached;
}

} // namespace skein::inline v1_0

void skein::detail::expect_result(const job& held) noexcept
{
    if (const auto& lease = backend::job_lease::of(held)) {
        lease->handler.returns_result = true;
    }
}
