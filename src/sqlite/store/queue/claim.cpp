#include "sqlite/store/queue/claim.hpp"

#include "core/saturating.hpp"
#include "sqlite/sql/queue/claim.hpp"
#include "sqlite/sql/queue/finish.hpp"
#include "sqlite/sql/queue/metadata.hpp"
#include "sqlite/sql/queue/next_due.hpp"
#include "sqlite/store/queue/held_jobs.hpp"

#include <algorithm>
#include <utility>

namespace skein::sqlite::store {

namespace claim_sql = sql::queue::claim;
namespace next_due_sql = sql::queue::next_due;

namespace {

using claim_query = decltype(claim_sql::select_pending);
using optional_time = std::optional<std::int64_t>;

/// How many jobs of a paused queue one claim holds, so that it does not keep the write lock long.
constexpr std::int64_t max_held_per_claim = 500;

/// How many jobs that cannot run `next_job_claim_at` skips in each index.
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
optional_time first_runnable(cursor<next_due_sql::scan_leases_row> scan)
{
    for (int skipped = 0; const auto row = scan.next(); ++skipped) {
        if (skipped == max_skipped_jobs || row->is_runnable) {
            return row->time;
        }
    }
    return std::nullopt;
}

/// When a sweep may next find a dead job. Every lapse counts, even of a job with attempts left, and
/// so does every expiry, even of a leased job: a needless check costs less than telling them apart.
optional_time next_sweep_at(session& db, std::string_view queue, std::int64_t now)
{
    if (claim_sql::has_expired_job(db, {.queue = queue, .now = now})) {
        return now;
    }
    return earlier(next_due_sql::first_lapse(db, {.queue = queue}),
                   next_due_sql::first_expiry(db, {.queue = queue, .now = now}));
}

/// The cheapest statement that considers every job that can be claimed.
claim_query& full_select(const sweep_result& sweep) noexcept
{
    return sweep.had_lapsed_leases ? claim_sql::select_pending_or_lapsed
                                   : claim_sql::select_pending;
}

/// Writes the leases, and drops the jobs that did not get one.
void lease_jobs(session& db, std::vector<core::claimed_job>& jobs, const job_claim& claim,
                std::int64_t now)
{
    std::vector<std::int64_t> ids;
    ids.reserve(jobs.size());
    for (const core::claimed_job& job : jobs) {
        ids.push_back(job.fence.id);
    }
    std::ranges::sort(ids);

    const int leased = claim_sql::lease(db, {.worker = claim.worker_id,
                                             .lease_end = jobs.front().claim_expires_at,
                                             .now = now,
                                             .ids = ids});
    if (std::cmp_not_equal(leased, jobs.size())) {
        // A trigger has refused some leases, as it does in a paused queue.
        std::erase_if(jobs, [&](const core::claimed_job& job) {
            const core::job_fence& fence = job.fence;
            return !sql::queue::finish::find_lease_end(
                db, {.id = fence.id, .worker = fence.worker_id, .attempt = fence.attempts});
        });
    }
}

/// `ids` are those of the jobs that have metadata.
void add_metadata(session& db, std::vector<core::claimed_job>& jobs, std::vector<std::int64_t> ids)
{
    std::ranges::sort(ids);
    auto rows = sql::queue::metadata::select_for_claim(db, {.ids = ids});
    using row_type = sql::queue::metadata::select_for_claim_row;
    std::ranges::sort(rows, {}, &row_type::id);
    for (core::claimed_job& job : jobs) {
        const auto row = std::ranges::lower_bound(rows, job.fence.id, {}, &row_type::id);
        if (row != rows.end() && row->id == job.fence.id) {
            job.metadata = {.headers = std::move(row->headers),
                            .checkpoint = std::move(row->checkpoint)};
        }
    }
}

job_claim_result select_and_lease(session& db, claim_query& select, const job_claim& claim,
                                  std::int64_t limit, std::int64_t now)
{
    std::vector<core::claimed_job> jobs;
    std::vector<std::int64_t> ids_with_metadata;
    bool has_stopped = false;
    std::size_t prefetched_bytes = claim.prefetched_bytes;
    {
        const std::int64_t lease_end = core::saturating_add(now, claim.visibility);
        auto rows = select.open(db, {.queue = claim.queue, .now = now, .limit = limit});
        while (auto row = rows.next()) {
            if (claim.is_prefetch &&
                !core::can_be_prefetched(row->attempt, row->max_attempts, row->had_lapsed)) {
                has_stopped = true;
                break;
            }
            core::claimed_job& job = jobs.emplace_back();
            job.fence.id = row->id;
            job.fence.worker_id = claim.worker_id;
            job.fence.attempts = row->attempt;
            job.payload = std::move(row->payload);
            job.max_attempts = row->max_attempts;
            job.claimed_at = now;
            job.claim_expires_at = lease_end;
            job.run_at = row->run_at;
            job.had_lapsed = row->had_lapsed;
            if (row->has_metadata) {
                ids_with_metadata.push_back(row->id);
            }
            prefetched_bytes += claim.is_prefetch ? job.payload.size() : 0;
            if (prefetched_bytes >= core::max_prefetched_bytes) {
                has_stopped = true;
                break;
            }
        }
    }
    if (!jobs.empty()) {
        lease_jobs(db, jobs, claim, now);
    }
    if (!ids_with_metadata.empty()) {
        add_metadata(db, jobs, std::move(ids_with_metadata));
    }
    return {std::move(jobs), true, has_stopped, prefetched_bytes};
}

/// Called when jobs are pending but none could be leased. In a paused queue, this holds the next
/// slice of them. Otherwise a user's trigger is the cause, and this throws so that a waiter does
/// not retry forever.
void continue_pause(session& db, std::string_view queue)
{
    if (!sql::queue::held_jobs::is_paused(db, {.queue = queue})) {
        throw sqlite::api_error(SQLITE_CONSTRAINT_TRIGGER,
                                "a trigger on _honker_live ignores the claim");
    }
    move_paused_jobs(db, queue, max_held_per_claim);
}

} // namespace

bool has_claim_work(session& db, std::string_view queue, std::int64_t now)
{
    return claim_sql::has_work(db, {.queue = queue, .now = now});
}

std::vector<core::claimed_job> claim_jobs(session& db, const job_claim& claim, std::int64_t limit,
                                          std::int64_t now)
{
    const sweep_result swept = sweep_before_claim(db, {claim.queue, claim.lapse_error}, now);
    return select_and_lease(db, full_select(swept), claim, limit, now).jobs;
}

job_claim_result claim_some_jobs(session& db, const job_claim& claim, std::int64_t limit,
                                 std::int64_t now)
{
    sweep_result swept = sweep_before_claim(db, {claim.queue, claim.lapse_error}, now);
    claim_query& select = swept.may_have_more_dead ? claim_sql::select_bounded : full_select(swept);
    job_claim_result result = select_and_lease(db, select, claim, limit, now);
    result.sweep = std::move(swept);
    if (result.has_stopped) {
        return result;
    }

    // Even a dead job that the sweep has left matters: removing it may free a concurrency key.
    result.is_finished = std::cmp_equal(result.jobs.size(), limit) ||
                         (!result.sweep.may_have_more_dead && !result.sweep.may_have_more_due);
    if (result.jobs.empty() && result.is_finished &&
        claim_sql::has_pending_job(db, {.queue = claim.queue, .now = now})) {
        continue_pause(db, claim.queue);
        result.is_finished = false;
    }
    return result;
}

optional_time next_job_claim_at(session& db, std::string_view queue, std::int64_t now)
{
    if (claim_sql::has_pending_job(db, {.queue = queue, .now = now})) {
        return now;
    }
    optional_time next =
        first_runnable(next_due_sql::scan_scheduled.open(db, {.queue = queue, .now = now}));
    if (!next) {
        next = first_runnable(
            next_due_sql::scan_scheduled_after_held.open(db, {.queue = queue, .now = now}));
    }
    if (const optional_time lease_end =
            first_runnable(next_due_sql::scan_leases.open(db, {.queue = queue, .now = now}))) {
        next = earlier(next, core::saturating_add(*lease_end, 1));
    }
    next = earlier(next, next_due_sql::first_pending(db, {.queue = queue, .now = now}));
    if (next_due_sql::has_held_job(db, {.queue = queue})) {
        next = earlier(next, next_sweep_at(db, queue, now));
    }
    return not_before(now, next);
}

optional_time next_queue_change_at(session& db, std::string_view queue, std::int64_t now)
{
    // This comes first, because the search for a pending job walks past every expired one.
    const optional_time next_sweep = not_before(now, next_sweep_at(db, queue, now));
    if (next_sweep == now || claim_sql::has_pending_job(db, {.queue = queue, .now = now})) {
        return now;
    }
    optional_time next = next_due_sql::first_scheduled(db, {.queue = queue});
    if (!next) {
        next = next_due_sql::first_scheduled_after_held(db, {.queue = queue});
    }
    next = earlier(next, next_due_sql::first_pending(db, {.queue = queue, .now = now}));
    return not_before(now, earlier(next, next_sweep));
}

} // namespace skein::sqlite::store
