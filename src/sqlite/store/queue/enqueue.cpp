#include "sqlite/store/queue/enqueue.hpp"

#include "core/error.hpp"
#include "core/workflow.hpp"
#include "sqlite/sql/queue/control.hpp"
#include "sqlite/sql/queue/enqueue.hpp"
#include "sqlite/store/insert_rows.hpp"
#include "sqlite/store/queue/capacity.hpp"
#include "sqlite/store/queue/control.hpp"
#include "sqlite/store/queue/due_times.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/queue/metadata.hpp"
#include "sqlite/store/queue/unique_keys.hpp"
#include "sqlite/store/schema/upgrade.hpp"
#include "sqlite/store/workflow/dependencies.hpp"
#include "sqlite/store/workflow/steps.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

namespace skein::sqlite::store {

namespace enqueue_sql = sql::queue::enqueue;

namespace {

/// Returns the due time that an enqueue asks for. `holder` is the job that has its unique key, if
/// there is one.
core::job_due due_of_request(session& db, const core::new_job& job, const core::job_keys& keys,
                             std::optional<std::int64_t> holder, core::exact_time now)
{
    const core::job_due due = core::due_of(job.run_at, job.delay, now);
    if (!keys.unique || !keys.unique->max_wait) {
        return due;
    }
    const core::exact_time first_request =
        holder ? first_request_of(db, *holder).value_or(now) : now;
    return core::no_later_than(due, core::time_after(first_request, *keys.unique->max_wait), now);
}

bool has_no_due_time(const core::new_job& job)
{
    return !job.run_at && job.delay.value_or(0) == core::exact_length();
}

/// The due time that puts a job behind the ready ones, even if the clock has gone back.
core::job_due due_in_order(session& db, const core::new_job& job, std::int64_t now)
{
    const auto later = enqueue_sql::find_later_time(
        db, {.queue = job.queue, .priority = job.priority, .now = now});
    return {.run_at = later.value_or(now)};
}

/// After the clock was set back, a ready job may have a future `run_at`. An equal `created_at`
/// marks it as due.
enqueue_sql::insert_parameters new_job_row(const core::new_job& job, const core::job_due& due,
                                           std::int64_t now, bool is_held = false)
{
    return {.queue = job.queue,
            .state = is_held ? "scheduled" : state_of(due),
            .priority = job.priority,
            .run_at = is_held ? held_until : avoid_held_marker(due.run_at),
            .max_attempts = job.max_attempts,
            .created_at = due.scheduled_for ? now : std::max(now, due.run_at),
            .expires_at = core::expiry_of(job, now),
            .payload = job.payload};
}

/// The triggers of a capacity judge leases by a new job's `created_at`. If that is ahead of the
/// clock, they must be given the time.
std::int64_t insert_job_row(session& db, const enqueue_sql::insert_parameters& row,
                            std::int64_t now)
{
    const auto insert = [&] { return insert_numbered(db, enqueue_sql::insert, row); };
    const auto stored =
        row.created_at > now ? sql::queue::capacity::find(db, {.queue = row.queue}) : std::nullopt;
    const core::capacity limits = stored ? core::capacity_in(*stored) : core::capacity();
    // A refusal must come from the insert itself, since the caller may have no savepoint.
    const bool may_drop = limits.when_full == overflow_policy::drop_oldest &&
                          limits.holds({1, std::ssize(row.payload)});
    return may_drop ? deferring_capacity(db, row.queue, now, insert) : insert();
}

std::int64_t enqueue_limited(session& db, const core::new_job& job, const core::job_limit& limit,
                             const core::job_due& due, std::int64_t now, bool awaits_jobs)
{
    const limited_job limited{job.queue, limit, job.priority, avoid_held_marker(due.run_at)};
    const slot_state slot_if_ready = admit_limited_job(db, limited, now);
    const slot_state slot = awaits_jobs ? slot_state::none : slot_if_ready;
    const std::int64_t id =
        insert_numbered(db, enqueue_sql::insert,
                        new_job_row(job, due, now, awaits_jobs || slot == slot_state::blocked));
    add_limited_job(db, id, limited, slot);
    return id;
}

/// Looks at the jobs of `after`, and refuses an id that no job has had.
std::vector<dependency> find_predecessors(session& db, const core::job_keys& keys)
{
    std::vector<dependency> jobs = find_dependencies(db, std::nullopt, keys.after);
    if (const std::optional<std::int64_t> id = first_unknown_id(jobs)) {
        throw core::invalid_argument(core::unknown_dependency_error(*id));
    }
    return jobs;
}

/// Inserts a job that is not a duplicate, with its concurrency key and its dependencies.
std::int64_t insert_job(session& db, const core::new_job& job, const core::job_keys& keys,
                        std::span<const dependency> predecessors, core::exact_time now)
{
    const bool is_ready = has_no_due_time(job) && !keys.limit && predecessors.empty();
    const core::job_due due = is_ready ? due_in_order(db, job, now.second)
                                       : due_of_request(db, job, keys, std::nullopt, now);
    const bool is_held = std::ranges::any_of(predecessors, [&](const dependency& other) {
        return keys.even_if_failed ? !other.outcome : other.outcome != job_outcome::finished;
    });
    if (is_held) {
        install_triggers(db, optional_triggers::holds);
    }
    const std::int64_t id =
        keys.limit ? enqueue_limited(db, job, *keys.limit, due, now.second, is_held)
                   : insert_job_row(db, new_job_row(job, due, now.second, is_held), now.second);
    if (due.scheduled_for) {
        record_due_time(db, id, due);
    }
    if (!predecessors.empty()) {
        add_dependencies(
            db, id, predecessors,
            {.is_after = true, .is_required = !keys.even_if_failed, .is_awaited = true});
    }
    if (is_held) {
        hold_new_job(db, id, avoid_held_marker(due.run_at), now);
        apply_failed_dependencies(db, id);
    }
    return id;
}

enqueue_outcome resolve_conflict(session& db, std::int64_t holder, const core::new_job& job,
                                 const core::job_keys& keys, core::exact_time now)
{
    if (keys.on_conflict == core::on_conflict::skip || has_job_begun(db, holder)) {
        return enqueue_outcome::skipped;
    }
    core::job_change change;
    if (keys.on_conflict != core::on_conflict::move_due_time) {
        change.payload = job.payload;
    }
    if (!change_job(db, job.queue, holder, change, now)) {
        return enqueue_outcome::skipped;
    }
    if (core::moves_due_time(keys.on_conflict)) {
        reschedule_job(db, holder, due_of_request(db, job, keys, holder, now));
    }
    // The holder now stands for the new request, so it takes over the request's limits.
    sql::queue::control::set_expiry(db,
                                    {.id = holder, .expires_at = core::expiry_of(job, now.second)});
    if (change.payload) {
        renew_job_attempts(db, holder, job.max_attempts);
        set_job_headers(db, holder, keys.headers);
    }
    return enqueue_outcome::changed;
}

enqueued_job add_or_merge_job(session& db, const core::new_job& job, const core::job_keys& keys,
                              core::exact_time now)
{
    const std::vector<dependency> predecessors = find_predecessors(db, keys);
    if (keys.unique) {
        if (const auto holder = find_key_holder(db, job.queue, keys.unique->key, now.second)) {
            return {*holder, resolve_conflict(db, *holder, job, keys, now)};
        }
    }
    const std::int64_t id = insert_job(db, job, keys, predecessors, now);
    if (keys.unique) {
        acquire_unique_key(db, job.queue, id, *keys.unique, now.second);
        if (keys.unique->max_wait) {
            record_first_request(db, id, now);
        }
    }
    if (keys.headers) {
        set_job_headers(db, id, keys.headers);
    }
    return {id, enqueue_outcome::created};
}

} // namespace

std::int64_t enqueue_job(session& db, const core::new_job& job, core::exact_time now)
{
    return enqueue_job(db, job, {}, now).id;
}

std::vector<std::int64_t> enqueue_jobs(session& db, std::span<const core::new_job* const> jobs,
                                       core::exact_time now)
{
    std::map<std::pair<std::string_view, std::int64_t>, core::job_due> ends_of_lines;
    for (const core::new_job* const job : jobs) {
        if (has_no_due_time(*job) && !ends_of_lines.contains({job->queue, job->priority})) {
            ends_of_lines[{job->queue, job->priority}] = due_in_order(db, *job, now.second);
        }
    }
    const auto needs_time = [&](const auto& line) { // see `insert_job_row`
        return line.second.run_at > now.second &&
               sql::queue::capacity::find(db, {.queue = line.first.first});
    };
    if (std::ranges::any_of(ends_of_lines, needs_time)) {
        std::vector<std::int64_t> ids(jobs.size());
        std::ranges::transform(jobs, ids.begin(),
                               [&](const auto* job) { return enqueue_job(db, *job, now); });
        return ids;
    }
    const auto due_of = [&](const core::new_job& job) {
        return has_no_due_time(job) ? ends_of_lines.at({job.queue, job.priority})
                                    : core::due_of(job.run_at, job.delay, now);
    };
    bool has_scheduled = false;
    const auto make_row = [&](const core::new_job* job) {
        const core::job_due due = due_of(*job);
        has_scheduled = has_scheduled || due.scheduled_for;
        return new_job_row(*job, due, now.second);
    };
    std::vector<std::int64_t> ids = naming_full_queue(jobs.empty() ? "" : jobs.front()->queue, [&] {
        return insert_numbered(db, enqueue_sql::insert, jobs, make_row);
    });
    for (std::size_t index = 0; has_scheduled && index != jobs.size(); ++index) {
        const core::job_due due = due_of(*jobs[index]);
        if (due.scheduled_for) {
            record_due_time(db, ids[index], due);
        }
    }
    return ids;
}

enqueued_job enqueue_job(session& db, const core::new_job& job, const core::job_keys& keys,
                         core::exact_time now)
{
    const auto add = [&] { return add_or_merge_job(db, job, keys, now); };
    return keys.any() ? deferring_capacity(db, job.queue, now.second, add)
                      : naming_full_queue(job.queue, add);
}

} // namespace skein::sqlite::store
