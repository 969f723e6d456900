#include "sqlite/store/queue/sweep.hpp"

#include "sqlite/sql/queue/claim_features.hpp"
#include "sqlite/sql/queue/held_jobs.hpp"
#include "sqlite/sql/queue/settings.hpp"
#include "sqlite/sql/queue/sweep.hpp"
#include "sqlite/store/queue/attempts.hpp"
#include "sqlite/store/queue/dead_letters.hpp"
#include "sqlite/store/queue/due_times.hpp"
#include "sqlite/store/slices.hpp"
#include "sqlite/store/workflow/dependencies.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

namespace skein::sqlite::store {

namespace features_sql = sql::queue::claim_features;
namespace sweep_sql = sql::queue::sweep;

namespace {

/// How many jobs one claim promotes, expires or dead-letters. Each kind is counted separately.
constexpr std::int64_t max_jobs_per_claim = 1000;
constexpr std::int64_t no_limit = -1;

/// Describes a job that is about to become a dead letter, and counts its lapse if it has one.
template <class Row>
swept_job begin_sweep_of(session& db, const Row& row, std::string_view lapse_error)
{
    const core::attempt_history history = find_attempt_history(db, row.id, row.lapsed_attempt);
    if (row.lapsed_attempt != 0) {
        count_job_lapse(db, row.id);
    }
    return {.id = row.id,
            .error = row.has_expired ? core::expired_error : lapse_error,
            .lapsed_attempt = history.attempts_of(row.lapsed_attempt),
            .has_dependents = has_dependents(db, row.id)};
}

/// Moves those of `jobs` that have this error.
void dead_letter_with_error(session& db, std::span<const swept_job> jobs, std::string_view error,
                            std::int64_t now)
{
    std::vector<std::int64_t> ids;
    for (const swept_job& job : jobs) {
        if (job.error == error) {
            ids.push_back(job.id);
        }
    }
    std::ranges::sort(ids);
    dead_letter_jobs(db, ids, error, now);
}

/// Dead-letters the jobs that `select` finds, and appends them to `swept`. Returns how many.
std::int64_t dead_letter_once(session& db, decltype(sweep_sql::select_expired)& select,
                              const job_sweep& sweep, std::int64_t now, std::int64_t limit,
                              std::vector<swept_job>& swept)
{
    // Read all jobs before moving any: moving them changes the index that the statement scans.
    const std::size_t first = swept.size();
    const auto rows = select(db, {.queue = sweep.queue, .now = now, .limit = limit});
    for (const auto& row : rows) {
        swept.push_back(begin_sweep_of(db, row, sweep.lapse_error));
    }
    const auto jobs = std::span<const swept_job>(swept).subspan(first);
    dead_letter_with_error(db, jobs, core::expired_error, now);
    dead_letter_with_error(db, jobs, sweep.lapse_error, now);
    return std::ssize(rows);
}

/// Dead-letters the jobs that `select` finds, and then the jobs of the queue that depend on them,
/// directly or indirectly.
std::int64_t dead_letter_selected(session& db, decltype(sweep_sql::select_expired)& select,
                                  const job_sweep& sweep, std::int64_t now, std::int64_t limit,
                                  std::vector<swept_job>& swept)
{
    std::size_t round_begin = swept.size();
    std::int64_t found = dead_letter_once(db, select, sweep, now, limit, swept);
    while (found != limit &&
           std::ranges::any_of(std::span(swept).subspan(round_begin), &swept_job::has_dependents)) {
        round_begin = swept.size();
        found += dead_letter_once(db, sweep_sql::select_expired, sweep, now, limit - found, swept);
    }
    return found;
}

/// Makes scheduled jobs pending whose time has come. Returns whether more may be left.
bool promote_due_jobs(session& db, std::string_view queue, core::exact_time now)
{
    const auto has_more = [&](const auto& step) {
        return run_slice(db, max_jobs_per_claim, step).may_have_more;
    };
    const bool has_more_to_round =
        has_more([&](std::int64_t limit) { return round_down_due_jobs(db, queue, now, limit); });
    const bool has_more_to_promote = has_more([&](std::int64_t limit) {
        return sweep_sql::promote_due(db, {.queue = queue, .now = now.second, .limit = limit});
    });
    return has_more_to_round || has_more_to_promote;
}

} // namespace

sweep_result sweep_before_claim(session& db, const job_sweep& sweep, core::exact_time time)
{
    const std::string_view queue = sweep.queue;
    const std::int64_t now = time.second;
    const auto work = sweep_sql::find_sweep_work(
                          db, {.queue = queue, .now = now, .exact_now = time.microseconds()})
                          .value();
    sweep_result result{.had_expired_jobs = work.has_expired,
                        .had_lapsed_leases = work.has_lapsed,
                        .has_features = work.has_features,
                        .has_keys = work.has_keys};

    const auto sweep_slice = [&](const auto& select) {
        const auto step = [&](std::int64_t limit) {
            return dead_letter_selected(db, select, sweep, now, limit, result.jobs);
        };
        result.may_have_more_dead |= run_slice(db, max_jobs_per_claim, step).may_have_more;
    };
    if (work.has_due) {
        result.may_have_more_due = promote_due_jobs(db, queue, time);
    }
    if (result.had_expired_jobs) {
        sweep_slice(sweep_sql::select_expired);
    }
    if (result.had_lapsed_leases) {
        sweep_slice(sweep_sql::select_lapsed_dead);
        if (features_sql::has_limited_jobs(db)) {
            count_job_lapses(db, sql::queue::settings::end_lapsed_leases_of_keys(
                                     db, {.queue = queue, .now = now}));
            count_job_lapses(db, features_sql::release_overtaken(db, {.queue = queue, .now = now}));
        }
    }
    if (!work.has_features && (work.has_due || work.has_expired || work.has_lapsed)) {
        // The sweep may have released the first job of the queue that awaits its turn.
        result.has_features = sql::queue::held_jobs::has_features(db, {.queue = queue});
    }
    return result;
}

std::vector<swept_job> sweep_expired_jobs(session& db, std::string_view queue, std::int64_t now)
{
    std::vector<swept_job> swept;
    dead_letter_selected(db, sweep_sql::select_expired, {queue}, now, no_limit, swept);
    dead_letter_selected(db, sweep_sql::select_lapsed_expired, {queue}, now, no_limit, swept);
    return swept;
}

std::vector<swept_job> sweep_jobs(session& db, const job_sweep& sweep, std::int64_t now,
                                  std::int64_t limit)
{
    std::vector<swept_job> swept;
    const std::int64_t unclaimed =
        dead_letter_selected(db, sweep_sql::select_expired, sweep, now, limit, swept);
    dead_letter_selected(db, sweep_sql::select_lapsed_dead, sweep, now, limit - unclaimed, swept);
    return swept;
}

std::optional<swept_job_in_queue> sweep_job(session& db, std::int64_t id,
                                            std::string_view lapse_error, std::int64_t now)
{
    auto row = sweep_sql::select_if_dead(db, {.id = id, .now = now});
    if (!row) {
        return std::nullopt;
    }
    const swept_job job = begin_sweep_of(db, *row, lapse_error);
    dead_letter_jobs(db, std::span(&id, 1), job.error, now);
    return swept_job_in_queue{std::move(row->queue), job};
}

} // namespace skein::sqlite::store
