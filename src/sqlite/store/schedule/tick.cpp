#include "sqlite/store/schedule/tick.hpp"

#include "core/error.hpp"
#include "core/json.hpp"
#include "core/occurrence.hpp"
#include "sqlite/sql/schedule/jobs.hpp"
#include "sqlite/sql/schedule/write.hpp"
#include "sqlite/store/queue/capacity.hpp"
#include "sqlite/store/queue/dead_letters.hpp"
#include "sqlite/store/schedule/schedules.hpp"

#include <algorithm>
#include <map>
#include <span>

namespace skein::sqlite::store {

namespace {

/// Why the payload cannot be enqueued, as the dead letters report it; empty if it can.
std::string check_payload(const core::schedule& schedule)
{
    try {
        core::require_json(schedule.payload);
        return "";
    } catch (const core::invalid_payload& error) {
        return core::storable_error_text(core::describe_schedule(schedule.name) +
                                         ": honker: " + error.what() +
                                         "; replace the payload with honker_scheduler_update");
    }
}

enqueued_job enqueue_scheduled_job(session& db, const core::schedule& schedule,
                                   std::int64_t occurrence, std::int64_t now)
{
    const core::new_job job{.queue = schedule.queue,
                            .payload = schedule.payload,
                            .priority = schedule.priority,
                            .max_attempts = schedule.max_attempts,
                            .expires_in = schedule.expires_in};
    const std::string headers = core::with_occurrence(schedule.jobs.headers, occurrence);
    core::job_keys keys = schedule.jobs.keys();
    keys.headers = headers;
    enqueued_job enqueued = enqueue_job(db, job, keys, now);
    mark_dropped_jobs(db, schedule.queue, {&enqueued, 1});
    return enqueued;
}

/// The job is enqueued first, so that no other job gets its id.
std::int64_t dead_letter_occurrence(session& db, const core::schedule& schedule,
                                    std::string_view payload_error, std::int64_t occurrence,
                                    std::int64_t now)
{
    const core::new_job job{.queue = schedule.queue,
                            .payload = schedule.payload,
                            .run_at = occurrence,
                            .priority = schedule.priority,
                            .max_attempts = schedule.max_attempts};
    return deferring_capacity(db, schedule.queue, now, [&] {
        const std::int64_t id = enqueue_job(db, job, now);
        dead_letter_jobs(db, {&id, 1}, payload_error, now);
        return id;
    });
}

/// A full queue must not keep other schedules from firing. Returns `nullopt` if the occurrence must
/// wait for room. One that is refused for good is skipped and counted.
std::optional<enqueued_job> enqueue_if_room(session& db, const core::schedule& schedule,
                                            const core::capacity& limits, std::int64_t occurrence,
                                            std::int64_t now)
{
    try {
        return db.savepoint().run(
            [&] { return enqueue_scheduled_job(db, schedule, occurrence, now); });
    } catch (const api_error& failure) {
        if (!is_queue_full(failure)) {
            throw;
        }
    }
    if (limits.when_full == overflow_policy::wait &&
        limits.holds({1, std::ssize(schedule.payload)})) {
        return std::nullopt;
    }
    sql::queue::capacity::count_skipped_job(db, {.queue = schedule.queue, .now = now});
    return enqueued_job{.outcome = enqueue_outcome::skipped};
}

/// An occurrence counts as a run if it has created a job, even one that was dropped at once.
bool counts_as_run(const enqueued_job& job) noexcept
{
    return job.is_created() || job.outcome == enqueue_outcome::dropped;
}

bool is_blocked_by_overlap(session& db, const core::schedule& schedule, std::int64_t now)
{
    if (schedule.overlap != overlap_policy::skip || !schedule.last_job) {
        return false;
    }
    const auto job =
        sql::schedule::jobs::find_live_job(db, {.job = *schedule.last_job, .now = now});
    return job && job->is_alive;
}

/// Enqueues a job for each occurrence, as long as runs are left, the overlap policy allows it and
/// no other job holds the key. Appends the jobs to `outcome` and counts them in `schedule`. If the
/// payload is not JSON, makes dead letters, which count as runs but not as fires. Returns how many
/// occurrences it has served; the others wait for room.
std::size_t enqueue_occurrences(session& db, core::schedule& schedule,
                                std::span<const std::int64_t> occurrences, std::int64_t now,
                                tick_outcome& outcome)
{
    const std::string payload_error = check_payload(schedule);
    const auto capacity = sql::queue::capacity::find(db, {.queue = schedule.queue});
    if (capacity) {
        outcome.bounded_queues.push_back(schedule.queue);
    }
    for (std::size_t index = 0; index != occurrences.size(); ++index) {
        const std::int64_t occurrence = occurrences[index];
        if (schedule.runs_left.value_or(1) <= 0 || is_blocked_by_overlap(db, schedule, now)) {
            continue;
        }
        if (payload_error.empty()) {
            const std::optional<enqueued_job> job =
                capacity
                    ? enqueue_if_room(db, schedule, core::capacity_in(*capacity), occurrence, now)
                    : enqueue_scheduled_job(db, schedule, occurrence, now);
            if (!job) {
                return index;
            }
            if (job->outcome != enqueue_outcome::skipped) {
                outcome.fires.push_back(
                    {schedule.name, schedule.queue, occurrence, job->id, job->outcome});
            }
            if (!counts_as_run(*job)) {
                continue;
            }
            schedule.last_job = job->id;
        } else {
            schedule.last_job =
                dead_letter_occurrence(db, schedule, payload_error, occurrence, now);
            outcome.queues_with_deaths.push_back(schedule.queue);
        }
        if (schedule.runs_left) {
            --*schedule.runs_left;
        }
    }
    return occurrences.size();
}

/// Throws `core::invalid_argument` if the row cannot be understood.
core::due_occurrences occurrences_of(const schedule_row& row, std::int64_t due_at)
{
    core::require_max_attempts(row.stored.max_attempts);
    return core::find_due_occurrences(row.stored, row.grammar(), due_at);
}

void advance_schedule(session& db, const schedule_row& row)
{
    const core::schedule& schedule = row.stored;
    const bool is_shared = row.table == schedule_table::shared;
    const int changed =
        is_shared ? sql::schedule::write::advance_shared(
                        db, {.rowid = row.rowid, .next_fire_at = schedule.next_fire_at})
                  : sql::schedule::write::advance_own(db, {.rowid = row.rowid,
                                                           .next_fire_at = schedule.next_fire_at,
                                                           .runs_left = schedule.runs_left,
                                                           .last_job = schedule.last_job});
    if (changed == 0) {
        const std::string table = is_shared ? "_honker_scheduler_tasks" : "_skein_schedules";
        // A schedule that does not advance would enqueue its jobs again and again.
        throw sqlite::api_error(SQLITE_CONSTRAINT_TRIGGER,
                                "a trigger on " + table +
                                    " ignores the update of the next occurrence");
    }
}

void fire_schedule(session& db, schedule_row& row, const core::due_occurrences& due,
                   std::int64_t due_at, std::int64_t now, tick_outcome& outcome)
{
    core::schedule& schedule = row.stored;
    const std::optional<std::int64_t> previous_job = schedule.last_job;
    const std::size_t served = enqueue_occurrences(db, schedule, due.occurrences, now, outcome);
    if (schedule.last_job != previous_job) {
        sql::schedule::jobs::record_last_job(
            db, {.name = schedule.name, .job = *schedule.last_job, .now = now});
    }
    if (served == due.occurrences.size()) {
        schedule.next_fire_at = schedule.runs_left.value_or(1) > 0 ? due.next : std::nullopt;
    } else {
        schedule.next_fire_at =
            core::resume_times(schedule, row.grammar(), due.occurrences, due_at).at(served);
        const auto fires = std::ranges::count(outcome.fires, schedule.queue, &schedule_fire::queue);
        outcome.waiting.push_back({.queue = schedule.queue, .has_advanced = fires != 0});
    }
    advance_schedule(db, row);
}

/// Schedules fire in the order of their names. Those of bounded queues come last, the most overdue
/// first, so that one of them cannot take all the room.
std::vector<schedule_row> in_firing_order(session& db, std::vector<schedule_row> rows)
{
    std::multimap<std::optional<std::int64_t>, schedule_row> bounded;
    std::vector<schedule_row> ordered;
    ordered.reserve(rows.size());
    for (schedule_row& row : rows) {
        if (sql::queue::capacity::find(db, {.queue = row.stored.queue})) {
            const std::optional<std::int64_t> due_at = row.stored.next_fire_at;
            bounded.emplace(due_at, std::move(row));
        } else {
            ordered.push_back(std::move(row));
        }
    }
    for (auto& entry : bounded) {
        ordered.push_back(std::move(entry.second));
    }
    return ordered;
}

} // namespace

tick_outcome tick_schedules(session& db, std::int64_t due_at, std::int64_t now)
{
    sql::schedule::write::take_write_lock(db);
    tick_outcome outcome;
    for (schedule_row& row : in_firing_order(db, list_due_schedules(db, due_at))) {
        core::due_occurrences due;
        try {
            due = occurrences_of(row, due_at);
        } catch (const core::invalid_argument& error) {
            outcome.refusals.push_back({row.stored.name, core::storable_error_text(error.what())});
            continue;
        }
        fire_schedule(db, row, due, due_at, now, outcome);
    }
    return outcome;
}

void require_no_refusal(const tick_outcome& outcome)
{
    if (!outcome.refusals.empty()) {
        const core::schedule_refusal& first = outcome.refusals.front();
        throw core::invalid_argument(core::describe_schedule(first.name) + ": " + first.reason);
    }
}

std::optional<started_job> run_schedule_now(session& db, std::string_view name, std::int64_t now)
{
    const std::optional<schedule_row> row = find_schedule_row(db, name);
    if (!row) {
        return std::nullopt;
    }
    const core::schedule& schedule = row->stored;
    core::require_max_attempts(schedule.max_attempts);
    core::require_json(schedule.payload);
    if (is_blocked_by_overlap(db, schedule, now)) {
        return started_job{schedule.queue, {*schedule.last_job, enqueue_outcome::skipped}};
    }
    const enqueued_job enqueued = enqueue_scheduled_job(db, schedule, now, now);
    if (counts_as_run(enqueued)) {
        if (row->table == schedule_table::own) {
            sql::schedule::write::set_last_job(db, {.name = name, .job = enqueued.id});
        }
        sql::schedule::jobs::record_last_job(db, {.name = name, .job = enqueued.id, .now = now});
    }
    return started_job{schedule.queue, enqueued};
}

} // namespace skein::sqlite::store
