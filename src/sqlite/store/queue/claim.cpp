#include "sqlite/store/queue/claim.hpp"

#include "core/saturating.hpp"
#include "sqlite/sql/queue/claim.hpp"
#include "sqlite/sql/queue/claim_features.hpp"
#include "sqlite/sql/queue/finish.hpp"
#include "sqlite/sql/queue/metadata.hpp"
#include "sqlite/sql/queue/sweep.hpp"
#include "sqlite/store/queue/attempts.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/queue/settings.hpp"
#include "sqlite/store/queue/waiting_lists.hpp"

#include <algorithm>
#include <utility>

namespace skein::sqlite::store {

namespace claim_sql = sql::queue::claim;
namespace features_sql = sql::queue::claim_features;

namespace {

using claim_query = decltype(claim_sql::select_pending);

/// How many jobs of a paused queue one claim holds, so that it does not keep the write lock long.
constexpr std::int64_t max_held_per_claim = 500;

/// The cheapest statement that considers every job that can be claimed.
claim_query& full_select(const sweep_result& sweep) noexcept
{
    if (sweep.has_features) {
        return features_sql::select_in_turn;
    }
    return sweep.had_lapsed_leases ? claim_sql::select_pending_or_lapsed
                                   : claim_sql::select_pending;
}

std::vector<std::int64_t> ids_in_order(const std::vector<core::claimed_job>& jobs)
{
    std::vector<std::int64_t> ids;
    ids.reserve(jobs.size());
    for (const core::claimed_job& job : jobs) {
        ids.push_back(job.fence.id);
    }
    std::ranges::sort(ids);
    return ids;
}

/// Writes the leases, and drops the jobs that did not get one.
void lease_jobs(session& db, std::vector<core::claimed_job>& jobs, const job_claim& claim,
                std::int64_t now)
{
    const int leased = claim_sql::lease(db, {.worker = claim.worker_id,
                                             .lease_end = jobs.front().claim_expires_at,
                                             .now = now,
                                             .ids = ids_in_order(jobs)});
    if (std::cmp_not_equal(leased, jobs.size())) {
        // A trigger has refused some leases, as it does in a paused queue.
        std::erase_if(jobs, [&](const core::claimed_job& job) {
            const core::job_fence& fence = job.fence;
            return !sql::queue::finish::find_lease_end(
                db, {.id = fence.id, .worker = fence.worker_id, .attempt = fence.attempts});
        });
    }
    for (const core::claimed_job& job : jobs) {
        if (job.had_lapsed) {
            count_job_lapse(db, job.fence.id);
        }
    }
}

bool ends_claim(const core::claimed_job& job, const job_claim& claim) noexcept
{
    return job.is_crash_suspect() && claim.suspects == core::suspect_rule::take_one;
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
                            .checkpoint = std::move(row->checkpoint),
                            .unique_key = std::move(row->unique_key),
                            .concurrency_key = std::move(row->concurrency_key)};
        }
    }
}

/// The jobs that a claim is about to lease.
struct selection {
    job_claim_result result;
    std::vector<std::int64_t> ids_with_metadata;
};

core::claimed_job claimed_job_of(session& db, claim_sql::select_pending_row& row,
                                 const job_claim& claim, std::int64_t now)
{
    core::claimed_job job;
    job.fence.id = row.id;
    job.fence.worker_id = claim.worker_id;
    job.fence.attempts = row.attempt;
    job.payload = std::move(row.payload);
    job.max_attempts = row.max_attempts;
    job.claimed_at = now;
    job.claim_expires_at = core::saturating_add(now, claim.visibility);
    job.run_at = row.run_at;
    if (job.run_at == awaiting_turn) {
        job.run_at = sql::queue::held_jobs::find_due_time(db, {.id = row.id}).value_or(now);
    }
    job.had_lapsed = row.had_lapsed;
    job.history = find_attempt_history(db, row.id, row.attempt - 1);
    job.history.lapses = core::saturating_add(job.history.lapses, row.had_lapsed ? 1 : 0);
    return job;
}

selection select_jobs(session& db, claim_query& select, const job_claim& claim, std::int64_t limit,
                      std::int64_t now)
{
    constexpr std::int64_t usual_limit = 256;
    selection selected;
    selected.result.jobs.reserve(
        static_cast<std::size_t>(std::clamp<std::int64_t>(limit, 0, usual_limit)));
    std::int64_t bytes = 0;
    auto rows = select.open(db, {.queue = claim.queue,
                                 .now = now,
                                 .limit = limit,
                                 .skips_suspects = claim.suspects == core::suspect_rule::skip});
    while (auto row = rows.next()) {
        bytes += std::ssize(row->payload);
        if (claim.prefetch &&
            (bytes > claim.prefetch->max_bytes ||
             !claim.prefetch->admits(row->attempt, row->max_attempts, row->had_lapsed))) {
            selected.result.has_stopped = true;
            break;
        }
        selected.result.jobs.push_back(claimed_job_of(db, *row, claim, now));
        if (row->has_metadata) {
            selected.ids_with_metadata.push_back(row->id);
        }
        if (ends_claim(selected.result.jobs.back(), claim) ||
            std::ssize(selected.result.jobs) == limit) {
            break;
        }
    }
    return selected;
}

job_claim_result lease_selection(session& db, selection selected, const job_claim& claim,
                                 const sweep_result& swept, std::int64_t now)
{
    if (swept.has_keys) {
        selected.ids_with_metadata = ids_in_order(selected.result.jobs);
    }
    if (!selected.result.jobs.empty()) {
        lease_jobs(db, selected.result.jobs, claim, now);
    }
    if (!selected.ids_with_metadata.empty()) {
        add_metadata(db, selected.result.jobs, std::move(selected.ids_with_metadata));
    }
    return std::move(selected.result);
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

/// The claim of a queue that may have stored settings, or jobs that await their turn.
job_claim_result claim_within_settings(session& db, claim_query& select, const job_claim& claim,
                                       const sweep_result& swept, std::int64_t limit,
                                       core::exact_time now)
{
    apply_settings(db, claim.queue, now);
    if (sql::queue::held_jobs::is_paused(db, {.queue = claim.queue})) {
        // The select would walk past all held jobs that await their turn.
        count_job_lapses(
            db, features_sql::end_lapsed_leases(db, {.queue = claim.queue, .now = now.second}));
        job_claim_result nothing;
        nothing.is_finished = !move_paused_jobs(db, claim.queue, max_held_per_claim).may_have_more;
        return nothing;
    }
    serve_waiting_lists(db, claim.queue, now);
    const claim_allowance allowance = find_allowance(db, claim.queue, now);
    const std::int64_t max_jobs =
        limit < 0 ? allowance.max_jobs : std::min(limit, allowance.max_jobs);
    selection selected;
    do {
        selected = select_jobs(db, select, claim, max_jobs, now.second);
    } while (review_keys_of(db, claim.queue, ids_in_order(selected.result.jobs)));

    job_claim_result result = lease_selection(db, std::move(selected), claim, swept, now.second);
    result.is_finished = !(allowance.next_review && *allowance.next_review <= now);
    result.is_limited = allowance.max_jobs == 0;
    if (!result.jobs.empty()) {
        charge_jobs(db, claim.queue, std::ssize(result.jobs), now);
        if (review_keys_of(db, claim.queue, ids_in_order(result.jobs))) {
            result.is_finished = false;
        }
    }
    return result;
}

job_claim_result select_and_lease(session& db, claim_query& select, const job_claim& claim,
                                  const sweep_result& swept, std::int64_t limit,
                                  core::exact_time now)
{
    const std::int64_t max_jobs = std::min(limit, db.limits.max_rows);
    job_claim_result result =
        swept.has_features
            ? claim_within_settings(db, select, claim, swept, max_jobs, now)
            : lease_selection(db, select_jobs(db, select, claim, max_jobs, now.second), claim,
                              swept, now.second);
    if (max_jobs < limit && std::ssize(result.jobs) == max_jobs) {
        result.is_finished = false;
    }
    return result;
}

} // namespace

std::vector<core::claimed_job> claim_jobs(session& db, const job_claim& claim, std::int64_t limit,
                                          core::exact_time now)
{
    const sweep_result swept = sweep_before_claim(db, {claim.queue, claim.lapse_error}, now);
    return select_and_lease(db, full_select(swept), claim, swept, limit, now).jobs;
}

job_claim_result claim_some_jobs(session& db, const job_claim& claim, std::int64_t limit,
                                 core::exact_time now)
{
    sweep_result swept = sweep_before_claim(db, {claim.queue, claim.lapse_error}, now);
    claim_query& select =
        swept.may_have_more_dead ? features_sql::select_bounded : full_select(swept);
    job_claim_result result = select_and_lease(db, select, claim, swept, limit, now);
    result.sweep = std::move(swept);
    if (!result.jobs.empty() && ends_claim(result.jobs.back(), claim)) {
        result.is_finished = false;
        return result;
    }
    if (result.has_stopped) {
        result.is_finished = true;
        return result;
    }

    // Even a dead job that the sweep has left matters: removing it may free a concurrency key.
    result.is_finished =
        std::cmp_equal(result.jobs.size(), limit) ||
        (result.is_finished && !result.sweep.may_have_more_dead && !result.sweep.may_have_more_due);
    if (result.jobs.empty() && result.is_finished && !result.is_limited &&
        sql::queue::sweep::has_pending_job(
            db, {.queue = claim.queue,
                 .now = now.second,
                 .skips_suspects = claim.suspects == core::suspect_rule::skip})) {
        continue_pause(db, claim.queue);
        result.is_finished = false;
    }
    return result;
}

} // namespace skein::sqlite::store
