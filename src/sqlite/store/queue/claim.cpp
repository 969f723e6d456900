#include "sqlite/store/queue/claim.hpp"

#include "core/saturating.hpp"
#include "sqlite/sql/queue/claim.hpp"
#include "sqlite/sql/queue/finish.hpp"
#include "sqlite/sql/queue/next_due.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace skein::sqlite::store {

namespace claim_sql = sql::queue::claim;
namespace next_due_sql = sql::queue::next_due;

namespace {

using optional_time = std::optional<std::int64_t>;

/// How many jobs of a paused queue one claim holds, so that it does not keep the write lock long.
constexpr std::int64_t max_held_per_claim = 500;

/// How many jobs that cannot run `next_claim_at` skips in each index.
constexpr int max_skipped_jobs = 64;

optional_time earlier(optional_time a, optional_time b)
{
    return a && b ? std::min(*a, *b) : a ? a : b;
}

optional_time not_before(std::int64_t now, optional_time time)
{
    return time ? optional_time(std::max(*time, now)) : std::nullopt;
}

/// The time of the first runnable job of a scan, or of the job at which the scan gives up.
optional_time first_runnable(sqlite::execution row)
{
    using column = next_due_sql::scan_leases_columns;
    for (int skipped = 0; row.step(); ++skipped) {
        if (skipped == max_skipped_jobs || row.integer(column::is_runnable) != 0) {
            return row.integer(column::time);
        }
    }
    return std::nullopt;
}

} // namespace

job_claimer::job_claimer(sqlite::connection connection, std::string_view lapse_error)
    : sweeper_(connection, lapse_error), held_(connection), pauses_(connection),
      metadata_(connection), has_work_(connection, claim_sql::has_work),
      has_pending_job_(connection, claim_sql::has_pending_job),
      select_pending_(connection, claim_sql::select_pending),
      select_pending_or_lapsed_(connection, claim_sql::select_pending_or_lapsed),
      select_bounded_(connection, claim_sql::select_bounded), lease_(connection, claim_sql::lease),
      find_lease_end_(connection, sql::queue::finish::find_lease_end)
{
}

bool job_claimer::has_work(std::string_view queue, std::int64_t now)
{
    return has_work_.start(queue, now).step();
}

std::vector<core::claimed_job> job_claimer::claim(const job_claim& claim, std::int64_t limit,
                                                  std::int64_t now)
{
    return select_and_lease(full_select(sweep(claim.queue, now)), claim, limit, now).jobs;
}

job_claimer::claim_result job_claimer::claim_some(const job_claim& claim, std::int64_t limit,
                                                  std::int64_t now)
{
    const sweep_result swept = sweep(claim.queue, now);
    sqlite::statement& select = swept.may_have_more_dead ? select_bounded_ : full_select(swept);
    claim_result result = select_and_lease(select, claim, limit, now);
    if (result.has_stopped) {
        return result;
    }

    // Even a dead job that the sweep has left matters: removing it may free a concurrency key.
    result.is_finished = std::cmp_equal(result.jobs.size(), limit) ||
                         (!swept.may_have_more_dead && !swept.may_have_more_due);
    if (result.jobs.empty() && result.is_finished &&
        has_pending_job_.start(claim.queue, now).step()) {
        continue_pause(claim.queue);
        result.is_finished = false;
    }
    return result;
}

sweep_result job_claimer::sweep(std::string_view queue, std::int64_t now)
{
    const sweep_result result = sweeper_.sweep_before_claim(queue, now);
    may_have_swept_ = result.had_expired_jobs || result.had_lapsed_leases;
    return result;
}

/// The cheapest statement that considers every job that can be claimed.
sqlite::statement& job_claimer::full_select(const sweep_result& sweep) noexcept
{
    return sweep.had_lapsed_leases ? select_pending_or_lapsed_ : select_pending_;
}

job_claimer::claim_result job_claimer::select_and_lease(sqlite::statement& select,
                                                        const job_claim& claim, std::int64_t limit,
                                                        std::int64_t now)
{
    using column = claim_sql::select_pending_columns;
    std::vector<core::claimed_job> jobs;
    bool has_stopped = false;
    {
        const std::int64_t lease_end = core::saturating_add(now, claim.visibility);
        sqlite::execution row = select.start(claim.queue, now, limit);
        while (row.step()) {
            if (claim.is_prefetch &&
                !core::can_be_prefetched(row.integer(column::attempt),
                                         row.integer(column::max_attempts),
                                         row.integer(column::had_lapsed) != 0)) {
                has_stopped = true;
                break;
            }
            core::claimed_job& job = jobs.emplace_back();
            job.fence.id = row.integer(column::id);
            job.fence.worker_id = claim.worker_id;
            job.fence.attempts = row.integer(column::attempt);
            job.payload = std::string(row.text(column::payload));
            job.max_attempts = row.integer(column::max_attempts);
            job.claimed_at = now;
            job.claim_expires_at = lease_end;
            job.run_at = row.integer(column::run_at);
            job.had_lapsed = row.integer(column::had_lapsed) != 0;
        }
    }
    if (!jobs.empty()) {
        lease(jobs, claim, now);
    }
    return {std::move(jobs), true, has_stopped};
}

/// Writes the leases, drops the jobs that did not get one, and adds the metadata of the others.
void job_claimer::lease(std::vector<core::claimed_job>& jobs, const job_claim& claim,
                        std::int64_t now)
{
    std::vector<std::int64_t> ids;
    ids.reserve(jobs.size());
    for (const core::claimed_job& job : jobs) {
        ids.push_back(job.fence.id);
    }
    std::ranges::sort(ids);

    const int leased = lease_.run(ids, claim.worker_id, jobs.front().claim_expires_at, now);
    if (std::cmp_not_equal(leased, jobs.size())) {
        // A trigger has refused some leases, as it does in a paused queue.
        std::erase_if(jobs, [&](const core::claimed_job& job) {
            return !find_lease_end_.start(job.fence.id, job.fence.worker_id, job.fence.attempts)
                        .step();
        });
    }

    if (!metadata_.has_table()) {
        return;
    }
    std::map<std::int64_t, core::claim_metadata> metadata = metadata_.find_for_claim(ids);
    for (core::claimed_job& job : jobs) {
        job.has_metadata = true;
        if (const auto entry = metadata.find(job.fence.id); entry != metadata.end()) {
            job.metadata = std::move(entry->second);
        }
    }
}

/// Called when jobs are pending but none could be leased. In a paused queue, this holds the next
/// slice of them. Otherwise a user's trigger is the cause, and this throws so that a waiter does
/// not retry forever.
void job_claimer::continue_pause(std::string_view queue)
{
    if (!held_.is_paused(queue)) {
        throw sqlite::api_error(SQLITE_CONSTRAINT_TRIGGER,
                                "a trigger on _honker_live ignores the claim");
    }
    pauses_.move_slice(queue, max_held_per_claim);
}

next_due_finder::next_due_finder(sqlite::connection connection)
    : has_pending_job_(connection, claim_sql::has_pending_job),
      has_expired_job_(connection, claim_sql::has_expired_job),
      has_held_job_(connection, next_due_sql::has_held_job),
      first_expiry_(connection, next_due_sql::first_expiry),
      first_lapse_(connection, next_due_sql::first_lapse),
      first_scheduled_(connection, next_due_sql::first_scheduled),
      first_scheduled_after_held_(connection, next_due_sql::first_scheduled_after_held),
      first_pending_(connection, next_due_sql::first_pending),
      scan_leases_(connection, next_due_sql::scan_leases),
      scan_scheduled_(connection, next_due_sql::scan_scheduled),
      scan_scheduled_after_held_(connection, next_due_sql::scan_scheduled_after_held)
{
}

optional_time next_due_finder::next_claim_at(std::string_view queue, std::int64_t now)
{
    if (has_pending_job_.start(queue, now).step()) {
        return now;
    }
    optional_time next = first_runnable(scan_scheduled_.start(queue, now));
    if (!next) {
        next = first_runnable(scan_scheduled_after_held_.start(queue, now));
    }
    if (const optional_time lease_end = first_runnable(scan_leases_.start(queue, now))) {
        next = earlier(next, core::saturating_add(*lease_end, 1));
    }
    next = earlier(next, first_pending_.start(queue, now).single_integer());
    if (has_held_job_.start(queue).step()) {
        next = earlier(next, next_sweep_at(queue, now));
    }
    return not_before(now, next);
}

optional_time next_due_finder::next_change_at(std::string_view queue, std::int64_t now)
{
    // This comes first, because the search for a pending job walks past every expired one.
    const optional_time next_sweep = not_before(now, next_sweep_at(queue, now));
    if (next_sweep == now || has_pending_job_.start(queue, now).step()) {
        return now;
    }
    optional_time next = first_scheduled_.start(queue).single_integer();
    if (!next) {
        next = first_scheduled_after_held_.start(queue).single_integer();
    }
    next = earlier(next, first_pending_.start(queue, now).single_integer());
    return not_before(now, earlier(next, next_sweep));
}

/// When a sweep may next find a dead job. Every lapse counts, even of a job with attempts left, and
/// so does every expiry, even of a leased job: a needless check costs less than telling them apart.
optional_time next_due_finder::next_sweep_at(std::string_view queue, std::int64_t now)
{
    if (has_expired_job_.start(queue, now).step()) {
        return now;
    }
    return earlier(first_lapse_.start(queue).single_integer(),
                   first_expiry_.start(queue, now).single_integer());
}

} // namespace skein::sqlite::store
