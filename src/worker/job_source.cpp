#include "worker/job_source.hpp"

#include "api/arguments/common.hpp"
#include "api/arguments/jobs.hpp"
#include "backend/outcomes.hpp"
#include "backend/step_log.hpp"
#include "core/json.hpp"
#include "runtime/await.hpp"
#include "runtime/time.hpp"
#include "worker/kind_policy.hpp"
#include "worker/throttle.hpp"

#include <array>
#include <set>
#include <string>
#include <utility>

namespace skein::worker {

namespace {

const std::shared_ptr<backend::job_lease>& lease_of(const task& held)
{
    return static_cast<const job_task&>(held).held();
}

task_end end_of(verdict::kind type, retry_outcome outcome) noexcept
{
    if (outcome == retry_outcome::stale) {
        return task_end::lost;
    }
    return outcome == retry_outcome::dead ? task_end::dead : worker::end_of(type);
}

handled::way way_of(backend::job_action::kind action) noexcept
{
    switch (action) {
    case backend::job_action::kind::snooze:
        return handled::way::snoozed;
    case backend::job_action::kind::release:
        return handled::way::released;
    case backend::job_action::kind::fail:
        return handled::way::failed_for_good;
    default:
        return handled::way::failed;
    }
}

/// Returns whether the queue has a job in this state that a claim will get, given time. A limit of
/// 0 pauses the jobs of its key, and of the claimed jobs only those count whose lease has lapsed.
asio::awaitable<bool> has_job_in(const backend::queue* queue, live_state state)
{
    constexpr std::size_t page_size = 1000;
    const auto now = std::chrono::floor<std::chrono::seconds>(queue->engine()->wall_now());
    std::set<std::string> paused_keys;
    std::optional<backend::job_cursor> after;
    do {
        const auto listing =
            queue->list({.state = state}, after, paused_keys.empty() ? 1 : page_size);
        const list_page<job_info> page = co_await runtime::await_request(queue->engine(), listing);
        for (const job_info& job : page) {
            if (state == live_state::processing && job.leased_until.value_or(now) >= now) {
                co_return false; // the lapsed ones come first
            }
            if (!job.concurrency_key) {
                co_return true;
            }
            if (paused_keys.insert(*job.concurrency_key).second) {
                const auto lookup = queue->find_key_settings(*job.concurrency_key);
                const key_settings key = co_await runtime::await_request(queue->engine(), lookup);
                if (key.concurrency != 0) {
                    co_return true;
                }
            }
        }
        after = backend::job_cursor::from(page.next);
    } while (after);
    co_return false;
}

} // namespace

std::shared_ptr<const core::suspended_wait> job_task::overrule(handled& outcome) const
{
    const backend::job_action* const ending = held()->ending();
    if (ending == nullptr) {
        return nullptr;
    }
    const std::exception_ptr& reason = held()->steps->ending_reason();
    if (runtime::is_caught_as<unavailable>(reason)) {
        outcome = detail::handled_failure(reason);
        return nullptr;
    }
    const bool is_race = ending->wait && outcome.how == handled::way::suspended_in_race;
    outcome = handled();
    if (is_race) {
        outcome.how = handled::way::failed_for_good;
        outcome.reason = "the handler combines a wait with || or &&, whose other branch cannot "
                         "outlive the process; pass a time limit to wait_for or wait_all instead";
        return nullptr;
    }
    outcome.how =
        held()->steps->is_out_of_order ? handled::way::out_of_order : way_of(ending->what);
    outcome.reason = ending->error;
    outcome.delay = ending->delay;
    return ending->wait;
}

job_source::job_source(std::shared_ptr<const backend::claim_source> source, run_settings settings,
                       handler_function<job> handler)
    : source_(std::move(source)), settings_(std::move(settings)), handler_(std::move(handler))
{
    require_lease(shortest_lease());
    arguments::require_room(*engine(), {}, {{"worker", settings_.worker}});
}

duration job_source::shortest_lease() const
{
    if (settings_.visibility) {
        return std::chrono::seconds{runtime::whole_seconds(*settings_.visibility)};
    }
    std::chrono::seconds shortest = std::chrono::seconds::max();
    for (const backend::queue* const queue : source_->queues()) {
        shortest = std::min(shortest, std::chrono::seconds{queue->settings().lease_length(true)});
    }
    return shortest;
}

bool job_source::has_growing_lease(const task& claimed) const
{
    return !settings_.visibility && !lease_of(claimed)->queue->settings().visibility;
}

worker_info job_source::describe() const
{
    worker_info worker;
    worker.kinds = handler_.kinds.names;
    for (const backend::queue* const queue : source_->queues()) {
        worker.queues.push_back(queue->name());
    }
    return worker;
}

task_claim job_source::make_claim(const claim_size& size, claim_kind kind)
{
    claim_options options;
    options.worker = settings_.worker;
    options.visibility = settings_.visibility;
    backend::job_claim_request request = arguments::checked_claim(*engine(), size.tasks, options);
    if (kind == claim_kind::prefetch) {
        request.prefetch = {size.bytes, settings_.spare_attempts()};
    }
    request.has_heartbeats = true;
    request.keeps_suspects_apart = true;
    const auto claim = source_->claim(std::move(request), timeout_of(kind));
    return {claim.op, [this, claim] {
                return make_tasks(*claim.result,
                                  [this](job& claimed) { return make_task(std::move(claimed)); });
            }};
}

std::shared_ptr<task> job_source::make_task(job claimed) const
{
    auto held = std::make_shared<job_task>(std::move(claimed), settings_.spare_attempts());
    held->declared_kind = kind_for(handler_.kinds, held->held()->payload);
    return held;
}

asio::awaitable<handled> job_source::handle(task& claimed)
{
    return handler_.call(static_cast<job_task&>(claimed).handle());
}

asio::awaitable<bool> job_source::has_backlog() const
{
    // A held job may become pending between the two reads, so the held ones come first. A job
    // whose lease has lapsed may need a permit, too.
    static constexpr std::array due_states{live_state::held, live_state::pending,
                                           live_state::processing};
    const std::vector<const backend::queue*> queues = source_->queues();
    for (const backend::queue* const queue : queues) {
        const auto lookup = queue->is_paused();
        const bool is_paused = co_await runtime::await_request(engine(), lookup);
        if (is_paused) {
            continue;
        }
        for (const live_state state : due_states) {
            if (co_await has_job_in(queue, state)) {
                co_return true;
            }
        }
    }
    co_return false;
}

std::int64_t job_source::count_refusal(const task& refused)
{
    return lease_of(refused)->fence.attempts.value_or(1);
}

backend::job_action job_source::action_for(const verdict& decision) const
{
    using kind = backend::job_action::kind;
    backend::job_action action;
    action.error = decision.reason;
    switch (decision.type) {
    case verdict::kind::done:
        action.what = kind::ack;
        action.result = decision.result;
        action.result_ttl = settings_.result_ttl;
        break;
    case verdict::kind::retry:
        action.what = kind::retry;
        action.backoff = {decision.retry_policy, decision.random};
        break;
    case verdict::kind::dead_letter:
        action.what = kind::fail;
        break;
    case verdict::kind::snooze:
        action.what = kind::snooze;
        action.delay = capped_delay(decision.delay);
        action.permit_wait = decision.permit_wait;
        action.wait = decision.wait;
        break;
    case verdict::kind::give_back:
        action.what = kind::release;
        break;
    }
    return action;
}

finish_request job_source::finish(const std::vector<ended_task>& ended,
                                  backend::lock_wait waiting) const
{
    backend::job_updates jobs;
    std::vector<verdict::kind> kinds;
    jobs.reserve(ended.size());
    kinds.reserve(ended.size());
    for (const ended_task& entry : ended) {
        const std::shared_ptr<backend::job_lease>& lease = lease_of(*entry.claimed);
        jobs.emplace_back(lease, entry.decision.is_handlers_own ? *lease->unwritten_decision
                                                                : action_for(entry.decision));
        kinds.push_back(entry.decision.type);
    }
    const backend::queue& queue = *jobs.front().lease->queue;
    const auto request = queue.finish(std::move(jobs), waiting);
    return {request.op, [request, kinds = std::move(kinds)] {
                std::vector<task_end> ends;
                for (std::size_t index = 0; index != kinds.size(); ++index) {
                    ends.push_back(end_of(kinds[index], (*request.result)[index]));
                }
                return ends;
            }};
}

std::vector<throttled_queue> job_source::throttled_queues() const
{
    std::vector<throttled_queue> pairs;
    for (const rate_limit& limit : handler_.limits) {
        for (const backend::queue* const queue : source_->queues()) {
            pairs.push_back({queue, list_rate_of(limit)});
        }
    }
    return pairs;
}

void job_source::check_result(const std::string& result) const
{
    arguments::require_room(*engine(), result);
    arguments::checked([&] { core::require_json(result); });
}

void job_source::on_recorded(const task& ended, const verdict& decision, task_end end)
{
    const auto& job = static_cast<const job_task&>(ended);
    if (end == task_end::retried || end == task_end::dead) {
        backend::warn_of_failed_job(*job.held(), end == task_end::dead, decision.reason);
    }
}

} // namespace skein::worker
