#include "simulation/explanations.hpp"

#include <algorithm>
#include <string>

namespace skein::simulation {

namespace {

using namespace std::chrono_literals;

/// A worker reports 2 s after its start, and then every 60 s. A step of the clock may make it look
/// dead until its next report.
bool is_surely_registered(const worker& runner, const world& clocks)
{
    return clocks.now() >= runner.started_at + 3s && clocks.now() > clocks.stepped_at() + 61s &&
           !runner.stopper.stop_requested() && runner.host->backs_off_until < runner.started_at &&
           !runner.host->was_impaired_since(runner.started_at) &&
           !clocks.was_disk_full_since(runner.started_at);
}

bool has_registered_worker(const stage& parts, const std::list<worker>& workers,
                           const std::string& queue, bool needs_novel_jobs)
{
    return std::ranges::any_of(workers, [&](const worker& runner) {
        return runner.queue == queue && (runner.knows_novel_jobs || !needs_novel_jobs) &&
               is_surely_registered(runner, parts.surroundings);
    });
}

/// A lease may look lapsed while a locked file or a step of the clock keeps its holder late.
bool may_have_lapsed(const item_record& job, const world& clocks)
{
    return job.is_held &&
           (!job.has_safe_lease() || job.claims.back().holder->backs_off_until >= clocks.now() ||
            clocks.stepped_at() + 2s >= clocks.now());
}

/// The lease of a dead holder gets one grace period, however often the file is locked. The longest
/// lock may precede that period. While the clock is behind, the lease may last.
bool must_have_lapsed(const item_record& job, const world& clocks)
{
    const item_record::claim& latest = job.claims.back();
    const std::optional<instant> death = latest.holder->killed_at();
    if (!death) {
        return false;
    }
    return clocks.now() >
           std::max({*death, clocks.stepped_at(), clocks.behind_at()}) + latest.longest_lease + 20s;
}

bool may_be_claimable(const stage& parts, const item_record& job)
{
    const world& clocks = parts.surroundings;
    const limits& rules = parts.book.rules;
    const bool may_be_due = job.delay.may_be_over(clocks) || workflow_ledger::may_be_woken(job);
    return may_be_due && !parts.book.flows.must_await_jobs(job) && !rules.is_paused(job.order) &&
           (job.is_held || !rules.is_key_full(job.order));
}

bool is_true(const stage& parts, const std::list<worker>& workers, const item_record& job,
             const job_reason& reason)
{
    const world& clocks = parts.surroundings;
    const limits& rules = parts.book.rules;
    const bool may_wait = !job.has_ended() && (!job.is_held || may_have_lapsed(job, clocks));
    switch (reason.kind) {
    case reason_kind::running:
        return job.is_held && !must_have_lapsed(job, clocks);
    case reason_kind::not_due:
    case reason_kind::given_back:
        return may_wait && !job.delay.is_over(clocks) && !job.delay.is_overdue(clocks);
    case reason_kind::sleeping:
    case reason_kind::awaits_signal:
    case reason_kind::awaits_jobs:
        return may_wait && parts.book.flows.is_true(job, reason);
    case reason_kind::rate_limited:
        return may_wait && (job.order.queue == throttled_queue || rules.has_rate(job.order));
    case reason_kind::paused:
        return may_wait && rules.is_paused(job.order);
    case reason_kind::key_full:
        return may_wait && rules.may_key_hold(job);
    case reason_kind::queue_at_limit:
        return may_wait && rules.may_queue_be_full(job.order);
    case reason_kind::no_worker:
        return may_wait && !has_registered_worker(parts, workers, job.order.queue, false);
    case reason_kind::unknown_kind:
        return may_wait && job.order.is_novel &&
               !has_registered_worker(parts, workers, job.order.queue, true);
    case reason_kind::queued:
        return may_wait && may_be_claimable(parts, job);
    case reason_kind::lease_lapsed:
        return may_have_lapsed(job, clocks);
    case reason_kind::crash_suspect:
        return may_wait && job.may_be_suspect();
    case reason_kind::expired:
        return may_wait &&
               (job.may_have_expired(clocks) || job.next_attempt() > job.order.max_attempts);
    case reason_kind::dead:
        return job.is_dead;
    case reason_kind::ended:
        return job.is_acknowledged || job.is_cancelled;
    case reason_kind::unavailable: // the report of a worker outlives it
        return may_wait && std::ranges::any_of(workers, [&](const worker& runner) {
                   return runner.queue == job.order.queue && runner.has_had_outage;
               });
    case reason_kind::disk_full:
        return may_wait && clocks.is_disk_full();
    case reason_kind::key_paused:   // no limit is 0
    case reason_kind::out_of_order: // no deploy changes a step
    case reason_kind::unknown:
        break;
    }
    return false;
}

/// Whether a reason accounts for a state. Since each reason is checked, so is the state.
bool explains(reason_kind kind, job_state state)
{
    using enum reason_kind;
    switch (state) {
    case job_state::scheduled:
        return kind == not_due || kind == given_back || kind == expired;
    case job_state::held:
        return kind == paused || kind == key_full || kind == rate_limited || kind == expired;
    case job_state::suspended:
        return kind == sleeping || kind == awaits_signal || kind == awaits_jobs || kind == expired;
    default:
        return true;
    }
}

} // namespace

void check_explanation(const stage& parts, const std::list<worker>& workers, std::int64_t id,
                       const job_explanation& explanation)
{
    const std::optional<job_info>& job = explanation.job;
    const auto explains_state = [&](const job_reason& reason) {
        return explains(reason.kind, job->state);
    };
    if (job && !(job->wait && job->wait->is_over) &&
        std::ranges::none_of(explanation.reasons, explains_state)) {
        const std::string name = name_of_job(id);
        parts.surroundings.fail("no reason says why " + name + " is " + to_string(job->state),
                                {name});
    }
    for (const job_reason& reason : explanation.reasons) {
        if (!is_true(parts, workers, parts.book.job(id), reason)) {
            const std::string name = name_of_job(id);
            parts.surroundings.note(name, reason.what);
            parts.surroundings.fail(
                "the reason " + to_string(reason.kind) + " is false for " + name, {name});
        }
    }
}

} // namespace skein::simulation
