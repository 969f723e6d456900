// `database::explain_job`: reads the facts about a job, and puts them into words.

#include "api/inspection/known_kinds.hpp"
#include "api/inspection/outages.hpp"
#include "api/inspection/redrive_advice.hpp"
#include "api/inspection/wait_reasons.hpp"
#include "api/inspection/wording.hpp"
#include "backend/driver.hpp"
#include "backend/events.hpp"
#include "backend/worker_registry.hpp"
#include "core/attempts.hpp"
#include "core/error.hpp"
#include "core/format.hpp"
#include "core/saturating.hpp"
#include "core/true_time.hpp"
#include "runtime/await.hpp"
#include "text/estimates.hpp"
#include "text/excerpt.hpp"
#include "text/workflows.hpp"

#include <skein/database.hpp>
#include <skein/job_info.hpp>

#include <algorithm>
#include <utility>

namespace skein::api {

namespace {

/// The facts that decide whether an unclaimed job can run.
struct job_surroundings {
    clock::wall_time now;
    std::vector<worker_info> workers;
    text::worker_capacity capacity;
    bool is_paused = false;
    core::job_standing standing;
    std::vector<job_info> key_holders;
    bool is_key_paused = false;
    queue_settings settings;
    std::size_t running_jobs = 0;
    workflow_info workflow;
};

std::string excerpt_of(const std::string& error)
{
    constexpr std::size_t max_bytes = 300;
    return in_quotes(core::storable_error_text(text::error_excerpt(error, max_bytes)));
}

std::string attempt_of(const job_info& job)
{
    return core::format("attempt {} of {}", job.attempts, job.max_attempts);
}

std::string lapses_of(std::int64_t lapses)
{
    return "it has lost " + counted(static_cast<std::size_t>(lapses), "lease");
}

job_reason reason_for_end(job_outcome outcome)
{
    switch (outcome) {
    case job_outcome::finished:
        return {reason_kind::ended, "it has finished"};
    case job_outcome::dead:
        return {reason_kind::ended,
                "it died, and its dead letter was removed or returned to its group"};
    case job_outcome::cancelled:
        return {reason_kind::ended, "it was cancelled"};
    case job_outcome::dropped:
        return {reason_kind::ended, "it was dropped, because its queue was full"};
    case job_outcome::gone:
        return {reason_kind::ended, "it has ended, and the database no longer knows how"};
    case job_outcome::unknown:
        break;
    }
    return {reason_kind::unknown, "there has never been such a job"};
}

/// Returns the worker that holds the job if that worker is known to be dead, and otherwise null.
const worker_info* find_dead_holder(const job_info& job, const std::vector<worker_info>& workers)
{
    // Live workers come first, so a dead one is found only if no live one has its name.
    const auto worker = std::ranges::find(workers, job.worker.value_or(""), &worker_info::name);
    return worker != workers.end() && !worker->is_alive ? &*worker : nullptr;
}

bool has_hung_handler(const job_info& job, const std::vector<worker_info>& workers)
{
    const std::string name = backend::name_of_job(job.queue, job.id);
    return std::ranges::any_of(workers, [&](const worker_info& worker) {
        return worker.is_alive && worker.name == job.worker &&
               std::ranges::contains(worker.hung_handlers, name);
    });
}

job_reason reason_for_lease(const job_info& job, const std::vector<worker_info>& workers,
                            clock::wall_time now)
{
    const std::string holder = in_quotes(job.worker.value_or(""));
    const worker_info* const dead_holder = find_dead_holder(job, workers);
    if (dead_holder != nullptr && job.leased_until) {
        return {reason_kind::running,
                "it is leased to the worker " + holder + ", which last reported " +
                    text::distance(dead_holder->last_heartbeat, now),
                "wait for the lease, which ends " + text::distance(*job.leased_until, now)};
    }
    const std::string since =
        job.claimed_at ? ", claimed " + text::distance(*job.claimed_at, now) : "";
    const std::string what = "it is running on the worker " + holder + ": " + attempt_of(job) +
                             since +
                             (job.lapses == 0 ? "" : "; " + lapses_of(job.lapses) + " before");
    if (has_hung_handler(job, workers)) {
        return {reason_kind::running, what + "; its handler has not ended after its cancellation",
                hung_handler_advice};
    }
    return {reason_kind::running, what};
}

/// Returns nothing for a job that waits for a claim.
std::optional<job_reason> reason_for_state(const job_info& job, const workflow_info& workflow,
                                           const std::vector<worker_info>& workers,
                                           clock::wall_time now)
{
    if (job.state == job_state::finished) {
        return reason_for_end(job_outcome::finished);
    }
    if (job.state == job_state::dead) {
        return job_reason{reason_kind::dead,
                          "it is a dead letter after " + attempt_of(job) +
                              (job.last_error ? ": " + excerpt_of(*job.last_error) : ""),
                          job.origin ? "fix the cause, then redrive it into its group"
                                     : "fix the cause, then redrive it"};
    }
    if (job.state == job_state::other) {
        return job_reason{reason_kind::unknown,
                          "it is in a state that skein does not know, so no claim takes it"};
    }
    if (job.state == job_state::processing && job.leased_until.value_or(now) >= now) {
        return reason_for_lease(job, workers, now);
    }
    // An expiry time from a clock that was not set yet does not count.
    const bool has_expired =
        workflow.steps.empty() && job.expires_at && *job.expires_at <= now &&
        !core::is_untrue_time(runtime::to_seconds(*job.expires_at), runtime::to_seconds(now));
    if (has_expired || job.attempts >= job.max_attempts) {
        return job_reason{reason_kind::expired,
                          has_expired ? "it has expired"
                                      : "its last attempt has ended without an outcome",
                          "the next claim on its queue makes it a dead letter; redrive it then"};
    }
    return std::nullopt;
}

job_reason reason_for_delay(const job_info& job, const job_surroundings& facts)
{
    if (job.wait && job.wait->kind == step_kind::signal && job.wait->is_over) {
        return {reason_kind::awaits_signal, "the signal " + in_quotes(job.wait->name) + " has come",
                "the next claim on its queue resumes it"};
    }
    const step_info* const step = text::find_current_wait(facts.workflow);
    if (step != nullptr && step->kind != step_kind::jobs) {
        return reason_for_timed_wait(*step, facts.now);
    }
    if (step != nullptr && step->deadline > facts.now) {
        return reason_for_dependencies(job, facts.workflow, facts.now);
    }
    const std::string wait = format_duration(runtime::time_between(facts.now, job.run_at));
    std::string what = "it is not due for another " + wait;
    if (!job.errors.empty() && job.errors.back().attempt == job.attempts) {
        what += ", and " + attempt_of(job) + " has failed: " + excerpt_of(job.errors.back().text);
    } else if (facts.standing.has_been_claimed) {
        // The cause is not stored, and an earlier claim would only meet the same obstacle.
        return {reason_kind::given_back, what + ", after a worker has given it back",
                "wait; if this repeats, either its handler snoozes it, or its step needs room in "
                "a full queue or on the disk, which a check reports"};
    }
    return {reason_kind::not_due, what, "wait, or make it due now"};
}

void mention_unset_clock(job_reason& reason, const job_info& job, clock::wall_time now)
{
    const clock::wall_time stored_at = std::min(job.created_at, job.run_at);
    if (core::is_untrue_time(runtime::to_seconds(now), runtime::to_seconds(stored_at))) {
        reason.what += ", by a clock that has not been set";
        reason.advice = "set the clock";
    }
}

/// A redrive does not bring back the jobs that have died with this one.
void mention_dependents(job_reason& reason, const workflow_info& workflow)
{
    if ((reason.kind == reason_kind::dead || reason.kind == reason_kind::expired) &&
        !workflow.dependents.empty()) {
        reason.what += "; the jobs that depend on it, such as job " +
                       std::to_string(workflow.dependents.front()) +
                       ", may need a redrive of their own";
    }
}

/// Returns, for example: job 3 on "a" (its lease ends in 30 s).
std::string describe_key_holder(const job_info& holder, const job_surroundings& facts)
{
    const std::string name = "job " + std::to_string(holder.id);
    if (!holder.worker) {
        return name + " (pending)";
    }
    std::string state;
    if (find_dead_holder(holder, facts.workers) != nullptr) {
        state = "that worker is dead, and ";
    } else if (has_hung_handler(holder, facts.workers)) {
        state = "its handler hangs, and ";
    }
    const clock::wall_time lease_end = holder.leased_until.value_or(facts.now);
    state += lease_end < facts.now ? "its lease has lapsed"
                                   : "its lease ends " + text::distance(lease_end, facts.now);
    return name + " on " + in_quotes(*holder.worker) + " (" + state + ')';
}

job_reason reason_for_key(const std::string& key, const job_surroundings& facts)
{
    job_reason reason{
        reason_kind::key_full,
        "its concurrency key " + in_quotes(key) + " is full, with a limit of " +
            std::to_string(facts.standing.key_slots),
        "wait for the jobs that hold the key, stop them, or configure a higher limit for the key",
        {},
        key};
    for (const job_info& holder : facts.key_holders) {
        reason.what += reason.blocking_jobs.empty() ? ": it is held by " : ", ";
        reason.what += describe_key_holder(holder, facts);
        reason.blocking_jobs.push_back(holder.id);
    }
    return reason;
}

/// Adds the stored settings that delay a job which is ready. The concurrency limit does not delay a
/// job whose lease has lapsed, because that job still has its slot.
void add_queue_settings(const job_info& job, const job_surroundings& facts,
                        std::vector<job_reason>& reasons)
{
    const std::string queue = "its queue " + in_quotes(job.queue);
    const std::optional<std::int64_t> limit = facts.settings.concurrency;
    if (limit && std::cmp_greater_equal(facts.running_jobs, *limit) &&
        job.state != job_state::processing) {
        reasons.push_back({reason_kind::queue_at_limit,
                           queue + " runs " + counted(facts.running_jobs, "job") +
                               ", with a limit of " + std::to_string(*limit),
                           "wait, or configure a higher limit"});
    }
    if (facts.settings.rate) {
        reasons.push_back({reason_kind::rate_limited,
                           queue + " has a rate of " + text::rate_in_words(*facts.settings.rate),
                           "wait, or configure a higher rate"});
    }
}

job_reason reason_for_position(const job_surroundings& facts)
{
    const auto ahead = static_cast<std::size_t>(facts.standing.jobs_ahead);
    const bool is_partial = facts.standing.may_have_more_ahead;
    std::string what = text::at_least(is_partial) + counted(ahead, "job") +
                       (ahead == 1 ? " is" : " are") + " ahead of it";
    if (ahead == 0) {
        what =
            is_partial ? "it is among many jobs that have fallen due" : "it is next in its queue";
    }
    if (facts.capacity.workers == 0) {
        return {reason_kind::queued, what, ahead == 0 ? "" : "raise its priority"};
    }
    what += " (" + format_capacity(facts.capacity) + ')';
    const bool has_limits = facts.settings.concurrency || facts.settings.rate;
    if (has_limits && facts.capacity.busy_slots < facts.capacity.slots) {
        return {reason_kind::queued, what, ahead == 0 ? "" : "wait, or raise its priority"};
    }
    return {reason_kind::queued, what,
            ahead == 0 ? "wait for a free slot, or add workers"
                       : "wait, raise its priority, or add workers"};
}

/// Returns a reason if an unclaimed job is a crash suspect, so that its next claim has to pass the
/// `backend::suspect_gate`.
std::optional<job_reason> reason_for_suspicion(const job_info& job)
{
    const std::int64_t lapses =
        core::saturating_add(job.lapses, job.state == job_state::processing ? 1 : 0);
    if (!core::is_crash_suspect(core::saturating_add(job.attempts, 1), job.max_attempts, lapses)) {
        return std::nullopt;
    }
    return job_reason{reason_kind::crash_suspect,
                      lapses_of(lapses) +
                          " and has one attempt left, and each process lets "
                          "one such job run for up to a minute before it starts the next",
                      "wait for the other jobs of that crash, or start more processes"};
}

/// A job that has fallen due counts as pending, but only the next claim finds that its key is full.
bool will_key_hold(const job_info& job, const core::job_standing& standing)
{
    return job.state == job_state::pending && standing.concurrency_key &&
           standing.claimed_of_key >= standing.key_slots;
}

/// A wait for jobs without a deadline is the only wait that is not stored as a delay.
bool awaits_jobs_indefinitely(const job_info& job)
{
    return job.wait && job.wait->kind == step_kind::jobs && !job.wait->deadline;
}

/// Adds what keeps a job back apart from its queue and its due time.
void add_holds(const job_info& job, const job_surroundings& facts, bool will_be_held,
               std::vector<job_reason>& reasons)
{
    if (facts.is_key_paused) {
        const std::string& key = *facts.standing.concurrency_key;
        reasons.push_back({reason_kind::key_paused,
                           "its concurrency key " + in_quotes(key) + " is paused by a limit of 0",
                           "lift that limit when the jobs of the key may run again",
                           {},
                           key});
    }
    for (const job_hold& hold : job.holds) {
        if (hold.reason == hold_reason::concurrency_key && !facts.is_key_paused) {
            reasons.push_back(reason_for_key(hold.name, facts));
        } else if (hold.reason == hold_reason::rate_limit) {
            reasons.push_back({reason_kind::rate_limited,
                               "it waits for a permit of the rate limit " + in_quotes(hold.name),
                               "wait, or start workers with a higher rate"});
        }
    }
    if (awaits_jobs_indefinitely(job)) {
        reasons.push_back(reason_for_dependencies(job, facts.workflow, facts.now));
    }
    if (will_be_held && !facts.is_key_paused) {
        reasons.push_back(reason_for_key(*facts.standing.concurrency_key, facts));
    }
}

std::vector<job_reason> reasons_for_wait(const job_info& job, const job_surroundings& facts)
{
    const std::string queue = "its queue " + in_quotes(job.queue);
    const bool is_due = !facts.standing.is_delayed || job.run_at <= facts.now;
    const bool will_be_held = is_due && will_key_hold(job, facts.standing);
    std::vector<job_reason> reasons;
    if (job.state == job_state::processing) {
        reasons.push_back({reason_kind::lease_lapsed,
                           "the worker " + in_quotes(job.worker.value_or("")) +
                               " has let its lease lapse in " + attempt_of(job),
                           "find out whether that worker has crashed or hangs"});
    }
    if (std::optional<job_reason> suspicion = reason_for_suspicion(job)) {
        reasons.push_back(*std::move(suspicion));
    }
    if (const auto& rates = facts.standing.former_key_rates) {
        reasons.push_back(
            {reason_kind::paused, paused_by_upgrade(queue, *rates), former_key_rates_advice});
    } else if (facts.is_paused) {
        reasons.push_back({reason_kind::paused, queue + " is paused", "resume the queue"});
    }
    if (std::optional<job_reason> disorder = reason_for_order(facts.workflow)) {
        reasons.push_back(*std::move(disorder));
    } else if (!is_due) {
        reasons.push_back(reason_for_delay(job, facts));
        mention_unset_clock(reasons.back(), job, facts.now);
    }
    add_holds(job, facts, will_be_held, reasons);
    if (!facts.standing.disk_shortage.empty()) {
        reasons.push_back({reason_kind::disk_full,
                           "the disk is full, so " + facts.standing.disk_shortage,
                           "make room on the disk, or cancel jobs or purge dead letters"});
    }
    if (facts.capacity.workers == 0) {
        reasons.push_back({reason_kind::no_worker, "no live worker is registered for " + queue,
                           "start a worker, unless a program claims from it without registering"});
    }
    if (!job.kind.empty() && known_kinds::of_queue(facts.workers, job.queue).excludes(job.kind)) {
        reasons.push_back({reason_kind::unknown_kind,
                           "no live worker of " + queue + " knows its kind " + excerpt_of(job.kind),
                           unknown_kind_advice});
    }
    const auto outage = find_outage(facts.workers, finding_subject::queue, job.queue);
    if (outage) {
        reasons.push_back({reason_kind::unavailable, *outage, outage_advice});
    }
    if (is_due && !facts.is_paused && job.holds.empty() && !awaits_jobs_indefinitely(job) &&
        !will_be_held) {
        add_queue_settings(job, facts, reasons);
        reasons.push_back(reason_for_position(facts));
        if (outage) {
            reasons.back().advice.clear(); // more workers would not help
        }
    }
    return reasons;
}

/// A slot of a key belongs to a job that is processing, or pending and about to be claimed.
asio::awaitable<std::vector<job_info>> read_key_holders(std::shared_ptr<const backend::queue> queue,
                                                        core::job_standing standing)
{
    std::vector<job_info> holders;
    for (const std::int64_t id : standing.key_holders) {
        const auto request = queue->find(id);
        std::optional<job_info> holder = co_await runtime::await_request(queue->engine(), request);
        if (holder) {
            holders.push_back(*std::move(holder));
        }
    }
    co_return holders;
}

/// Leaves out the time, the workers and the workflow. `job` must outlive the coroutine.
asio::awaitable<job_surroundings> read_surroundings(std::shared_ptr<const backend::driver> driver,
                                                    const job_info* job)
{
    const auto queue = driver->make_queue(job->queue, {});
    const auto is_paused = queue->is_paused();
    const auto standing = queue->standing(job->id);
    job_surroundings facts;
    facts.is_paused = co_await runtime::await_request(driver->engine(), is_paused);
    facts.standing = co_await runtime::await_request(driver->engine(), standing);
    if (facts.standing.concurrency_key) {
        facts.key_holders = co_await read_key_holders(queue, facts.standing);
        const auto find_key = queue->find_key_settings(*facts.standing.concurrency_key);
        const key_settings stored = co_await runtime::await_request(driver->engine(), find_key);
        facts.is_key_paused = stored.concurrency == 0;
    }
    const auto find_settings = queue->find_settings();
    facts.settings = co_await runtime::await_request(driver->engine(), find_settings);
    facts.running_jobs = static_cast<std::size_t>(facts.standing.claimed_of_queue);
    co_return facts;
}

/// `job` and `reason` must outlive the coroutine.
asio::awaitable<void> mention_stop_request(std::shared_ptr<const backend::driver> driver,
                                           const job_info* job, job_reason* reason)
{
    const auto queue = driver->make_queue(job->queue, {});
    const auto request = queue->standing(job->id);
    const core::job_standing standing = co_await runtime::await_request(driver->engine(), request);
    if (standing.is_stop_requested) {
        reason->what += "; it has been asked to stop";
    }
}

asio::awaitable<job_explanation> explain(std::shared_ptr<const backend::driver> driver,
                                         std::int64_t id)
{
    job_explanation explanation;
    const auto find = driver->find_job(id);
    explanation.job = co_await runtime::await_request(driver->engine(), find);
    if (!explanation.job) {
        const auto results = driver->make_results();
        const auto find_end = results->find_end(id);
        const auto end = co_await runtime::await_request(driver->engine(), find_end);
        explanation.reasons.push_back(reason_for_end(end ? end->outcome : job_outcome::unknown));
        co_return explanation;
    }
    const job_info& job = *explanation.job;
    const auto registry = driver->make_registry();
    const core::registry_rows rows = co_await registry->read();
    const std::vector<worker_info> workers = backend::decode_workers(rows);
    const clock::wall_time now = runtime::from_seconds(rows.now);
    workflow_info workflow;
    if (const auto workflows = driver->make_workflows()) {
        const auto find_workflow = workflows->find(id);
        workflow = co_await runtime::await_request(driver->engine(), find_workflow);
    }
    if (std::optional<job_reason> reason = reason_for_state(job, workflow, workers, now)) {
        if (reason->kind == reason_kind::dead) {
            co_await advise_on_redrive(driver, &job, &workflow, &*reason);
        } else if (reason->kind == reason_kind::running) {
            co_await mention_stop_request(driver, &job, &*reason);
        }
        mention_dependents(*reason, workflow);
        explanation.reasons.push_back(*std::move(reason));
        co_return explanation;
    }
    job_surroundings facts = co_await read_surroundings(driver, &job);
    facts.now = now;
    facts.workflow = std::move(workflow);
    facts.workers = workers;
    facts.capacity = text::queue_capacity(workers, job.queue);
    explanation.reasons = reasons_for_wait(job, facts);
    co_return explanation;
}

} // namespace

} // namespace skein::api

namespace skein::inline v1_0 {

asio::awaitable<job_explanation> database::explain_job(std::int64_t id) const
{
    return runtime::await_verb(owner_->driver()->engine(),
                               [&] { return api::explain(owner_->driver(), id); });
}

} // namespace skein::inline v1_0
