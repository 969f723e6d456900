#include "simulation/liveness.hpp"

#include "simulation/explanations.hpp"
#include "support/test_storage.hpp"

#include <skein/dead_letters.hpp>

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

namespace skein::simulation {

void liveness::watch_slots()
{
    const instant now = stage_.surroundings.now();
    for (worker& runner : workers_) {
        const bool is_held_back =
            runner.outage && (runner.running != 0 || runner.outage->pauses_until >= now);
        const bool can_claim = !is_held_back && runner.running < runner.concurrency &&
                               runner.host->state() == condition::healthy &&
                               runner.host->backs_off_until < now &&
                               !runner.stopper.stop_requested();
        runner.full_at = can_claim ? runner.full_at : now;
    }
}

/// Returns the oldest and the newest live jobs that no handler is running, and the workflows that
/// are due to resume.
std::vector<const item_record*> liveness::sample_waiting_jobs() const
{
    constexpr std::size_t from_each_end = 4;
    std::vector<const item_record*> jobs;
    const auto add_from = [&](auto&& all_jobs, std::size_t until_size) {
        for (const auto& [id, job] : all_jobs) {
            if (jobs.size() == until_size || std::ranges::count(jobs, job) != 0) {
                break;
            }
            if (!job->has_safe_lease() || !stage_.book.is_running(name_of_job(id))) {
                jobs.push_back(job);
            }
        }
    };
    add_from(stage_.book.live_jobs(), from_each_end);
    add_from(stage_.book.live_jobs() | std::views::reverse, 2 * from_each_end);
    if (stage_.plan.has_workflows) {
        for (const auto& [id, job] : stage_.book.live_jobs()) {
            if (job->has_begun && !job->is_held && job->delay.is_over(stage_.surroundings) &&
                std::ranges::count(jobs, job) == 0) {
                jobs.push_back(job);
            }
        }
    }
    return jobs;
}

/// Returns since when a worker that would run the job has had a free slot.
std::optional<instant> liveness::slot_free_since(const item_record& job) const
{
    const instant now = stage_.surroundings.now();
    instant earliest = now;
    for (const worker& runner : workers_) {
        if (runner.full_at < earliest && runner.queue == job.order.queue &&
            (runner.knows_novel_jobs || !job.order.is_novel)) {
            // A suspect that waits for its process keeps the slot of its key from other jobs.
            const bool may_await_suspect =
                job.may_be_suspect() || !stage_.book.rules.is_alone_in_key(job);
            const instant busy_at = may_await_suspect ? runner.host->had_suspect_at : long_ago;
            earliest = std::min(earliest, std::max(runner.full_at, busy_at));
        }
    }
    return earliest == now ? std::nullopt : std::optional(earliest);
}

bool liveness::is_claimable(const item_record& job) const
{
    const world& clocks = stage_.surroundings;
    const limits& rules = stage_.book.rules;
    if (job.may_have_expired(clocks) || rules.may_keep_back(job) ||
        stage_.book.flows.may_await_jobs(job) ||
        (job.order.queue == throttled_queue && rules.is_throttle_busy(stage_.plan.rate))) {
        return false;
    }
    if (job.has_safe_lease()) { // a worker has prefetched it
        return job.claims.back().holder->backs_off_until < clocks.now();
    }
    const auto explained = explained_as_claimable_.find(job.id);
    return (!job.is_held && (job.delay.is_over(clocks) || job.delay.is_overdue(clocks))) ||
           (explained != explained_as_claimable_.end() && explained->second == job.claims.size() &&
            (job.is_held || job.delay.began_at <= clocks.stepped_at()));
}

instant liveness::patience_with(const item_record& job) const
{
    const world& clocks = stage_.surroundings;
    if (job.order.queue == throttled_queue) {
        // A job that its key holds back has its turn in the waiting list, but uses no permit.
        const instant turn = instant{1'000} / stage_.plan.rate.permits;
        return patience + turn * stage_.book.rules.count_keyed_jobs(throttled_queue);
    }
    const bool is_calm = !clocks.is_disk_full() && !job.is_held && job.delay.is_over(clocks) &&
                         clocks.stepped_at() + patience < clocks.now() &&
                         !stage_.book.rules.has_rate(job.order);
    return is_calm ? short_patience : patience;
}

/// On a server, only one claim of a process at a time may take a crash suspect. The claim of
/// another worker skips the suspect, which keeps the slot of its key, and looks again a second
/// later.
bool liveness::may_await_suspect_pass(const item_record& job) const
{
    const auto is_suspect_ahead = [&](const item_record* other) {
        return other->may_be_suspect() &&
               (other == &job || (!job.order.key.empty() && other->order.key == job.order.key));
    };
    return support::tested_engine() == engine_kind::postgres &&
           std::ranges::any_of(stage_.book.live_jobs() | std::views::values, is_suspect_ahead);
}

const item_record* liveness::find_late_job()
{
    const instant now = stage_.surroundings.now();
    std::map<std::int64_t, wait> earlier = std::exchange(waits_, {});
    const item_record* late_job = nullptr;
    for (const item_record* const job : sample_waiting_jobs()) {
        const std::optional<instant> free_since = slot_free_since(*job);
        if (!free_since || !is_claimable(*job)) {
            continue;
        }
        wait& current = waits_[job->id] = {job->claims.size(), patience_with(*job), now};
        const wait& before = earlier[job->id];
        if (before.claims == current.claims && before.patience == current.patience) {
            current.since = before.since;
        }
        const instant waited = now - std::max(current.since, *free_since);
        if (waited >= current.patience && (waited >= patience || !may_await_suspect_pass(*job))) {
            late_job = job;
        }
    }
    return late_job;
}

asio::awaitable<void> liveness::inspect(database db)
{
    world& chance = stage_.surroundings;
    const std::vector<std::int64_t>& all_ids = stage_.book.job_ids;
    const std::vector<const item_record*> waiting = sample_waiting_jobs();
    std::vector<std::int64_t> ids{waiting.empty() || chance.one_in(3)
                                      ? all_ids[chance.below(all_ids.size())]
                                      : waiting[chance.below(waiting.size())]->id};
    for (const item_record* const job : waiting) {
        const bool is_uncertain = job->is_held ? !job->has_safe_lease()
                                               : !job->delay.is_over(chance) &&
                                                     job->delay.began_at <= chance.stepped_at();
        if (is_uncertain && slot_free_since(*job)) {
            ids.push_back(job->id);
        }
    }
    explained_as_claimable_.clear();
    for (const std::int64_t id : ids) {
        const instant asked_at = chance.now();
        const job_explanation explanation = co_await db.explain_job(id);
        if (chance.now() != asked_at) {
            co_return; // beside a locked file, the answer may be out of date when it comes
        }
        check_explanation(stage_, workers_, id, explanation);
        if (std::ranges::count(explanation.reasons, reason_kind::queued, &job_reason::kind) != 0) {
            explained_as_claimable_[id] = stage_.book.job(id).claims.size();
        }
    }
}

asio::awaitable<void> liveness::look_for_work(database db)
{
    std::size_t left = 0;
    for (const std::string& name : all_queues) {
        const queue source = db.queue(name);
        const queue_counts counts = co_await source.counts();
        left += counts.live();
    }
    const transport groups = db.transport();
    const list_page<transport_group> with_messages = co_await groups.groups();
    has_work_ = left != 0 || !with_messages.empty() ||
                stage_.book.relayed_offset != stage_.book.published_offset;
}

asio::awaitable<void> liveness::check_nothing_is_lost(database db)
{
    ledger& book = stage_.book;
    for (const std::int64_t id : book.job_ids) {
        const item_record& job = book.job(id);
        std::optional<job_info> dead_letter;
        if (job.is_dead) {
            dead_letter = co_await db.find_job(id);
            // Without an event, looking up the thousands of a burst would count as spinning.
            stage_.surroundings.note(name_of_job(id), "is looked up among the dead letters");
        }
        if (!job.is_acknowledged && !job.is_cancelled && !dead_letter) {
            stage_.surroundings.fail(name_of_job(id) + " is lost", {name_of_job(id)});
        }
    }
    const dead_letters letters = db.queue(dead_message_queue).dead_letters();
    const dead_letter_filter everything{.all = true};
    const std::size_t dead_messages = co_await letters.count(everything);
    const auto handled_messages = std::ranges::count_if(book.items(), [](const auto& named) {
        return named.first.starts_with("message") && named.second.has_succeeded;
    });
    if (dead_messages + book.redriven_messages + static_cast<std::size_t>(handled_messages) <
        book.published_messages) {
        stage_.surroundings.fail("a message is lost", {});
    }
}

} // namespace skein::simulation
