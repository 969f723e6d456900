#include "sqlite/store/queue/finish.hpp"

#include "core/error.hpp"
#include "core/saturating.hpp"
#include "sqlite/sql/lapsed_leases.hpp"
#include "sqlite/sql/queue/due_times.hpp"
#include "sqlite/sql/queue/finish.hpp"
#include "sqlite/sql/queue/results.hpp"
#include "sqlite/store/queue/attempts.hpp"
#include "sqlite/store/queue/dead_letters.hpp"
#include "sqlite/store/queue/death_notices.hpp"
#include "sqlite/store/queue/due_times.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/queue/metadata.hpp"
#include "sqlite/store/schema/upgrade.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace skein::sqlite::store {

namespace finish_sql = sql::queue::finish;

namespace {

using copy_query = decltype(finish_sql::copy_to_dead);

/// Drops duplicates, so that a set with the same fence twice changes too few rows and is refused.
std::vector<std::int64_t> sorted_ids(job_fence_set fences)
{
    std::vector<std::int64_t> ids;
    ids.reserve(fences.size());
    for (const core::job_fence* fence : fences) {
        ids.push_back(fence->id);
    }
    std::ranges::sort(ids);
    ids.erase(std::ranges::unique(ids).begin(), ids.end());
    return ids;
}

/// `change(first, ids)` takes the first fence and the ids of all, and returns how many jobs it has
/// changed. Unless that is all of them, the change is undone.
template <class Change>
bool change_all(session& db, job_fence_set fences, const Change& change)
{
    return db.savepoint().attempt([&] {
        const int changed = change(*fences.front(), sorted_ids(fences));
        return std::cmp_equal(changed, fences.size());
    });
}

/// Stores the exact due time, unless the disk is full; the job is then due at the next whole
/// second.
void record_next_due_time(session& db, std::int64_t id, const core::job_due& due)
{
    if (db.limits.keeps_details) {
        record_due_time(db, id, due);
    } else {
        sql::queue::due_times::forget(db, {.id = id});
    }
}

bool move_to_dead(session& db, const copy_query& copy, const core::job_fence& fence,
                  std::string_view error, std::int64_t now)
{
    resolve_id_collision(db, fence.id);
    const auto insert = [&] {
        return copy(db, {.id = fence.id,
                         .worker = fence.worker_id,
                         .attempt = fence.attempts,
                         .now = now,
                         .error = storable_last_error(db, error)});
    };
    const bool is_copied = write_dead_letters(db, insert) == 1;
    if (is_copied) {
        finish_sql::delete_copied(db, {.id = fence.id});
    }
    return is_copied;
}

void copy_to_finished(session& db, const core::job_fence& fence, std::int64_t seconds,
                      std::int64_t now)
{
    if (!db.limits.keeps_details) {
        return;
    }
    const stored_metadata metadata = find_job_metadata(db, fence.id);
    const core::attempt_history history = find_attempt_history(db, fence.id, *fence.attempts - 1);
    finish_sql::copy_to_finished(db, {.id = fence.id,
                                      .worker = fence.worker_id,
                                      .attempt = fence.attempts,
                                      .now = now,
                                      .kept_until = core::saturating_add(now, seconds),
                                      .headers = metadata.headers,
                                      .errors = metadata.errors,
                                      .progress = metadata.progress,
                                      .text = metadata.progress_text,
                                      .uncounted = history.uncounted,
                                      .lapses = history.lapses});
}

jobs_to_keep jobs_in(const std::vector<finish_sql::kept_row>& rows, std::string_view worker)
{
    jobs_to_keep jobs;
    for (const finish_sql::kept_row& row : rows) {
        jobs.push_back({{row.id, std::string(worker), row.attempts}, row.keep_finished});
    }
    return jobs;
}

} // namespace

bool ack_job(session& db, const core::job_fence& fence, std::int64_t now)
{
    return finish_sql::ack(db, {.id = fence.id,
                                .worker = fence.worker_id,
                                .attempt = fence.attempts,
                                .now = now}) == 1;
}

retry_outcome retry_job(session& db, const core::job_fence& fence, core::exact_length delay,
                        std::string_view error, core::exact_time now)
{
    if (requeue_job(db, fence, delay, error, now)) {
        return retry_outcome::waiting;
    }
    const std::string_view last_error = error.empty() ? core::exhausted_error : error;
    return dead_letter_exhausted_job(db, fence, last_error, now.second) ? retry_outcome::dead
                                                                        : retry_outcome::stale;
}

bool requeue_job(session& db, const core::job_fence& fence, core::exact_length delay,
                 std::string_view error, core::exact_time now)
{
    const core::job_due due = core::due_after_delay(delay, now);
    const bool is_requeued =
        finish_sql::requeue(db, {.id = fence.id,
                                 .worker = fence.worker_id,
                                 .attempt = fence.attempts,
                                 .now = now.second,
                                 .state = state_of(due),
                                 .run_at = avoid_held_marker(due.run_at)}) == 1;
    if (is_requeued) {
        record_next_due_time(db, fence.id, due);
        add_job_error(db, fence.id, error, now.second);
    }
    return is_requeued;
}

bool dead_letter_exhausted_job(session& db, const core::job_fence& fence, std::string_view error,
                               std::int64_t now)
{
    return move_to_dead(db, finish_sql::copy_exhausted_to_dead, fence, error, now);
}

bool is_job_exhausted(session& db, const core::job_fence& fence, std::int64_t now)
{
    return finish_sql::is_exhausted(
        db, {.id = fence.id, .worker = fence.worker_id, .attempt = fence.attempts, .now = now});
}

bool fail_job(session& db, const core::job_fence& fence, std::string_view error, std::int64_t now)
{
    return move_to_dead(db, finish_sql::copy_to_dead, fence, error, now);
}

bool extend_job(session& db, const core::job_fence& fence, std::int64_t seconds, std::int64_t now)
{
    const bool is_held =
        finish_sql::extend(db, {.id = fence.id,
                                .worker = fence.worker_id,
                                .attempt = fence.attempts,
                                .now = now,
                                .lease_end = core::saturating_add(now, seconds)}) == 1;
    if (is_held) {
        sql::lapsed_leases::forget_job_grace(db, {.id = fence.id});
    }
    return is_held;
}

bool release_job(session& db, const core::job_fence& fence, std::int64_t now)
{
    install_triggers(db, optional_triggers::side_rows); // one of them counts the claim
    return finish_sql::release(db, {.id = fence.id,
                                    .worker = fence.worker_id,
                                    .attempt = fence.attempts,
                                    .now = now}) == 1;
}

bool snooze_job(session& db, const core::job_fence& fence, core::exact_length delay,
                core::exact_time now)
{
    const core::job_due due = core::due_after_delay(delay, now);
    install_triggers(db, optional_triggers::side_rows); // one of them counts the claim
    const bool is_snoozed = finish_sql::snooze(db, {.id = fence.id,
                                                    .worker = fence.worker_id,
                                                    .attempt = fence.attempts,
                                                    .now = now.second,
                                                    .state = state_of(due),
                                                    .run_at = avoid_held_marker(due.run_at)}) == 1;
    if (is_snoozed) {
        record_next_due_time(db, fence.id, due);
    }
    return is_snoozed;
}

void put_job_on_hold(session& db, std::int64_t id)
{
    finish_sql::hold(db, {.id = id});
    finish_sql::give_up_slot(db, {.id = id});
}

bool save_job_checkpoint(session& db, const core::job_fence& fence, std::string_view checkpoint,
                         std::int64_t now)
{
    install_triggers(db, optional_triggers::side_rows);
    return finish_sql::save_checkpoint(db, {.id = fence.id,
                                            .worker = fence.worker_id,
                                            .attempt = fence.attempts,
                                            .now = now,
                                            .checkpoint = checkpoint}) == 1;
}

std::optional<std::int64_t> job_leased_until(session& db, const core::job_fence& fence)
{
    const auto row = finish_sql::find_lease_end(
        db, {.id = fence.id, .worker = fence.worker_id, .attempt = fence.attempts});
    return row ? std::optional(row->lease_end) : std::nullopt;
}

bool ack_jobs(session& db, job_fence_set fences)
{
    return change_all(db, fences, [&](const core::job_fence& first, array_of<std::int64_t> ids) {
        return finish_sql::ack_set(
            db, {.worker = first.worker_id, .attempt = first.attempts, .ids = ids});
    });
}

bool requeue_jobs(session& db, job_fence_set fences, core::exact_length delay,
                  std::string_view error, core::exact_time now)
{
    const core::job_due due = core::due_after_delay(delay, now);
    const bool is_requeued =
        change_all(db, fences, [&](const core::job_fence& first, array_of<std::int64_t> ids) {
            return finish_sql::requeue_set(db, {.worker = first.worker_id,
                                                .attempt = first.attempts,
                                                .run_at = avoid_held_marker(due.run_at),
                                                .state = state_of(due),
                                                .ids = ids});
        });
    if (is_requeued) {
        for (const core::job_fence* fence : fences) {
            record_next_due_time(db, fence->id, due);
            add_job_error(db, fence->id, error, now.second);
        }
    }
    return is_requeued;
}

bool fail_jobs(session& db, job_fence_set fences, std::string_view error, std::int64_t now)
{
    const core::job_fence& first = *fences.front();
    const std::vector<std::int64_t> ids = sorted_ids(fences);
    const std::size_t valid_fences =
        finish_sql::select_set(db,
                               {.worker = first.worker_id, .attempt = first.attempts, .ids = ids})
            .size();
    if (valid_fences != fences.size()) {
        return false;
    }
    dead_letter_jobs(db, ids, storable_last_error(db, error), now);
    return true;
}

bool extend_jobs(session& db, job_fence_set fences, std::int64_t seconds, std::int64_t now)
{
    return change_all(db, fences, [&](const core::job_fence& first, array_of<std::int64_t> ids) {
        sql::lapsed_leases::forget_job_graces(db, {.ids = ids});
        return finish_sql::extend_set(db, {.worker = first.worker_id,
                                           .attempt = first.attempts,
                                           .lease_end = core::saturating_add(now, seconds),
                                           .ids = ids});
    });
}

jobs_to_keep find_job_to_keep(session& db, const core::job_fence& fence, std::int64_t now)
{
    const auto rows = finish_sql::find_to_keep(
        db, {.id = fence.id, .worker = fence.worker_id, .attempt = fence.attempts, .now = now});
    return jobs_in(rows, fence.worker_id);
}

jobs_to_keep find_listed_jobs_to_keep(session& db, std::string_view list, std::string_view worker,
                                      std::int64_t now)
{
    const auto rows =
        finish_sql::find_listed_to_keep(db, {.list = list, .worker = worker, .now = now});
    return jobs_in(rows, worker);
}

void keep_and_ack(session& db, const jobs_to_keep& jobs, std::int64_t now,
                  const std::function<void()>& ack)
{
    if (!jobs.empty()) {
        // Prune two for each one added, so that expired copies do not pile up.
        sql::queue::results::prune_finished(db, {.now = now, .limit = 2 * std::ssize(jobs)});
    }
    for (const job_to_keep& job : jobs) {
        copy_to_finished(db, job.fence, job.seconds, now);
    }
    ack();
    for (const job_to_keep& job : jobs) { // a user's trigger may have prevented the ack
        finish_sql::remove_copy_of_live_job(db, {.id = job.fence.id});
    }
}

} // namespace skein::sqlite::store
