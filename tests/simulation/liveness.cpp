#include "simulation/liveness.hpp"

#include <skein/dead_letters.hpp>

#include <algorithm>
#include <ranges>
#include <vector>

namespace skein::simulation {

namespace {

using namespace std::chrono_literals;

/// A worker waits for a crash suspect, and for the handlers before it; see README.md.
constexpr instant longest_quarantine = 90s;

/// Returns the oldest and the newest jobs that have neither ended nor are running.
std::vector<std::int64_t> sample_waiting_jobs(ledger& book)
{
    constexpr std::size_t from_each_end = 3;
    std::vector<std::int64_t> ids;
    const auto add_from = [&](auto&& all_ids, std::size_t until_size) {
        for (auto id = all_ids.begin(); id != all_ids.end() && ids.size() < until_size; ++id) {
            if (!book.job(*id).has_ended() && !book.is_running(name_of_job(*id))) {
                ids.push_back(*id);
            }
        }
    };
    add_from(book.job_ids, from_each_end);
    add_from(book.job_ids | std::views::reverse, 2 * from_each_end);
    return ids;
}

} // namespace

void liveness::watch_slots()
{
    const instant now = stage_.surroundings.now();
    for (worker& runner : workers_) {
        const bool can_claim =
            runner.running < runner.concurrency && runner.host->state() == condition::healthy &&
            runner.host->backs_off_until < now && !runner.stopper.stop_requested() &&
            stage_.book.suspect_claimed_at + longest_quarantine < now;
        runner.full_at = can_claim ? runner.full_at : now;
    }
}

bool liveness::has_idle_worker(const std::string& queue) const
{
    return std::ranges::any_of(workers_, [&](const worker& runner) {
        return runner.queue == queue && stage_.surroundings.now() - runner.full_at >= patience;
    });
}

/// That is a job which could be claimed, or one which a healthy worker holds without running it.
bool liveness::waits_without_reason(const job_explanation& explanation) const
{
    if (!explanation.job) {
        return false;
    }
    const item_record& item = stage_.book.job(explanation.job->id);
    const bool is_hoarded = !item.claims.empty() && !item.claims.back().has_outcome &&
                            !item.had_impaired_holder() &&
                            item.claims.back().holder->backs_off_until < stage_.surroundings.now();
    return std::ranges::any_of(explanation.reasons, [&](const job_reason& reason) {
        return reason.kind == reason_kind::queued ||
               (reason.kind == reason_kind::running && is_hoarded);
    });
}

asio::awaitable<void> liveness::inspect(database db)
{
    std::map<std::int64_t, wait> earlier = std::exchange(waits_, {});
    late_job_.reset();
    if (!has_idle_worker(plain_queue) && !has_idle_worker(throttled_queue)) {
        co_return;
    }
    const std::vector<std::int64_t> ids = sample_waiting_jobs(stage_.book);
    for (const std::int64_t id : ids) {
        const job_explanation explanation = co_await db.explain_job(id);
        if (!waits_without_reason(explanation) || !has_idle_worker(explanation.job->queue)) {
            continue;
        }
        const instant now = stage_.surroundings.now();
        const std::int64_t attempts = explanation.job->attempts;
        const bool goes_on = earlier.contains(id) && earlier[id].attempts == attempts;
        waits_[id] = goes_on ? earlier[id] : wait{attempts, now};
        if (now - waits_[id].since >= patience) {
            late_job_ = explanation;
        }
    }
}

asio::awaitable<void> liveness::look_for_work(database db)
{
    std::size_t left = 0;
    for (const std::string& name : all_queues) {
        const queue source = db.queue(name);
        const queue_counts counts = co_await source.counts();
        left += counts.pending + counts.scheduled + counts.processing;
    }
    const transport groups = db.transport();
    const list_page<transport_group> with_messages = co_await groups.groups();
    has_work_ = left != 0 || !with_messages.empty() ||
                stage_.book.relayed_offset != stage_.book.published_offset;
}

asio::awaitable<void> liveness::check_nothing_is_lost(database db)
{
    ledger& book = stage_.book;
    // An end that no observer was told of is that of a process which died at that moment.
    for (const std::int64_t id : book.job_ids) {
        if (!book.job(id).has_ended() && !book.job(id).has_succeeded) {
            const std::optional<job_info> dead_letter = co_await db.find_job(id);
            if (!dead_letter) {
                stage_.surroundings.fail(name_of_job(id) + " is lost", {name_of_job(id)});
            }
        }
    }
    const dead_letters letters = db.queue("dead messages").dead_letters();
    const dead_letter_filter everything{.all = true};
    const std::size_t dead_messages = co_await letters.count(everything);
    const auto handled_messages = std::ranges::count_if(book.items(), [](const auto& named) {
        return named.first.starts_with("message") && named.second.has_succeeded;
    });
    if (dead_messages + static_cast<std::size_t>(handled_messages) < book.published_messages) {
        stage_.surroundings.fail("a message is lost", {});
    }
}

} // namespace skein::simulation
