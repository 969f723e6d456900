#include "worker/message_source.hpp"

#include "api/arguments/common.hpp"
#include "api/arguments/messages.hpp"
#include "backend/outcomes.hpp"
#include "core/error.hpp"
#include "runtime/await.hpp"
#include "runtime/errors.hpp"
#include "worker/kind_policy.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <string>
#include <utility>

namespace skein::worker {

namespace {

const message_task& message_of(const task& held)
{
    return static_cast<const message_task&>(held);
}

std::int64_t checked_max_attempts(const message_failure_options& options)
{
    if (!options.max_attempts) {
        return 0;
    }
    if (*options.max_attempts < 1) {
        throw error(errc::invalid_argument,
                    "max_attempts: " + std::to_string(*options.max_attempts) +
                        " is not accepted; expected 1 or more");
    }
    if (!options.destination) {
        throw error(errc::invalid_argument,
                    "max_attempts: there is no destination for messages that run out of attempts; "
                    "choose to_dead_letters or to_group");
    }
    return *options.max_attempts;
}

backend::message_claim_request checked_claim(const backend::transport& source,
                                             const run_settings& settings,
                                             const message_worker_options& options)
{
    message_claim_options claim;
    claim.worker = settings.worker;
    claim.visibility = settings.visibility;
    claim.min_priority = options.min_priority;
    claim.routing = options.routing;
    return arguments::checked_claim(source, 1, claim);
}

/// Replaces the handler for a message whose worker died or lost the lease in the last attempt.
asio::awaitable<handled> handle_exhausted()
{
    handled outcome;
    outcome.how = handled::way::failed_for_good;
    outcome.reason = core::lapsed_error;
    co_return outcome;
}

/// Whether a group has a message that a claim with this filter gets without waiting for a delay.
bool has_due_message(const transport_group& group, const core::claim_filter& filter)
{
    const bool is_routed_here =
        !filter.routing_keys ||
        (group.routing_key ? std::ranges::count(*filter.routing_keys, *group.routing_key) != 0
                           : filter.or_without_key);
    const std::size_t in_flight = group.state == group_state::in_flight ? 1 : 0;
    return is_routed_here && group.state != group_state::parked && group.messages > in_flight;
}

} // namespace

bool message_task::should_move(const verdict& decision) const noexcept
{
    const bool was_last = max_attempts_ != 0 && attempt_ >= max_attempts_;
    return can_be_moved() && !decision.is_handlers_own &&
           (decision.type == verdict::kind::dead_letter ||
            (decision.type == verdict::kind::retry && was_last));
}

backend::message_action message_task::action_for(const verdict& decision) const
{
    using kind = backend::message_action::kind;
    if (decision.is_handlers_own) {
        return *held()->unwritten_decision;
    }
    backend::message_action action;
    if (should_move(decision)) {
        action.what = kind::fail;
        action.error = decision.reason;
        action.destination = destination_;
        action.is_unattempted = is_exhausted();
        return action;
    }
    switch (decision.type) {
    case verdict::kind::done:
        action.what = kind::ack;
        break;
    case verdict::kind::retry:
        action.what = kind::nack;
        action.seconds = decision.pause_after(attempt_).count();
        action.error = decision.reason;
        break;
    case verdict::kind::dead_letter:
        action.what = kind::nack;
        action.seconds = decision.delay.count();
        action.error = decision.reason;
        break;
    case verdict::kind::snooze:
        // A handler may snooze for any time, even NaN.
        action.what = kind::snooze;
        action.seconds = decision.delay > duration::zero() ? decision.delay.count() : 0;
        break;
    case verdict::kind::give_back:
        // A lease that ends in the past shows the next worker that this is a crash suspect.
        action.what = is_crash_suspect() ? kind::extend : kind::snooze;
        action.seconds = is_crash_suspect() ? -1 : 0;
        action.is_unattempted = true;
        break;
    }
    return action;
}

message_source::message_source(std::shared_ptr<const backend::transport> source,
                               run_settings settings, const message_worker_options& options,
                               handler_function<message> handler)
    : source_(std::move(source)), handler_(std::move(handler)),
      max_attempts_(checked_max_attempts(options.failures)),
      destination_(options.failures.destination
                       ? arguments::checked_destination(*source_, *options.failures.destination)
                       : nullptr),
      request_(checked_claim(*source_, settings, options))
{
    require_lease(shortest_lease());
}

task_claim message_source::make_claim(const claim_size& size, claim_kind kind)
{
    backend::message_claim_request request = request_;
    request.max_count = size.tasks;
    request.max_attempts = max_attempts_;
    request.renews_handles = false; // the worker has a heartbeat of its own
    const auto claim = source_->claim(std::move(request), timeout_of(kind));
    return {claim.op, [this, claim] {
                return make_tasks(*claim.result, [this](message& claimed) {
                    return make_task(std::move(claimed));
                });
            }};
}

std::shared_ptr<task> message_source::make_task(message claimed) const
{
    const backend::message_lease& lease = *backend::message_lease::of(claimed);
    const std::int64_t attempt = lease.attempt;
    const bool can_move = destination_ && destination_->accepts(lease.fence.group_id);
    auto held =
        std::make_shared<message_task>(std::move(claimed), attempt, can_move ? max_attempts_ : 0,
                                       can_move ? destination_ : nullptr);
    held->declared_kind = kind_for(handler_.kinds, held->held()->payload);
    return held;
}

asio::awaitable<handled> message_source::handle(task& claimed)
{
    auto& held = static_cast<message_task&>(claimed);
    return held.is_exhausted() ? handle_exhausted() : handler_.call(held.handle());
}

asio::awaitable<bool> message_source::has_backlog() const
{
    const auto is_due = [this](const transport_group& group) {
        return has_due_message(group, request_.filter);
    };
    backend::group_query query;
    query.limit = backend::slice_size;
    query.min_priority = request_.filter.min_priority;
    do {
        const auto listing = source_->groups(query);
        const list_page<transport_group> page = co_await runtime::await_request(engine(), listing);
        if (std::ranges::any_of(page, is_due)) {
            co_return true;
        }
        query.after = page.next;
    } while (query.after);
    co_return false;
}

std::int64_t message_source::count_refusal(const task& refused)
{
    const std::int64_t seq = message_of(refused).seq();
    refusals_.increment(seq);
    return refusals_.of(seq);
}

finish_request message_source::finish(const std::vector<ended_task>& ended,
                                      backend::lock_wait waiting) const
{
    backend::message_updates messages;
    std::vector<task_end> ends; ///< assuming that each fence is valid
    messages.reserve(ended.size());
    ends.reserve(ended.size());
    for (const ended_task& entry : ended) {
        const message_task& held = message_of(*entry.claimed);
        messages.emplace_back(held.held(), held.action_for(entry.decision));
        ends.push_back(held.should_move(entry.decision) ? task_end::dead
                                                        : end_of(entry.decision.type));
    }
    const auto request = source_->finish(std::move(messages), waiting);
    return {request.op, [request, expected = std::move(ends)] {
                std::vector<task_end> results = expected;
                for (std::size_t index = 0; index != results.size(); ++index) {
                    if (!(*request.result)[index]) {
                        results[index] = task_end::lost;
                    }
                }
                return results;
            }};
}

void message_source::on_recorded(const task& ended, const verdict& decision, task_end end)
{
    const message_task& held = message_of(ended);
    if (end == task_end::retried) {
        backend::warn_of_failed_message(*engine(), held.name(), held.attempt(), decision.reason);
    } else if (end == task_end::dead && held.can_be_moved()) {
        backend::warn_of_moved_message(*engine(), held.name(), decision.reason);
    } else if (end == task_end::dead) {
        backend::warn_with_reason(*engine(),
                                  held.name() +
                                      " has failed permanently; it and its group wait for " +
                                      runtime::seconds_text(decision.delay),
                                  decision.reason);
    }
}

} // namespace skein::worker
