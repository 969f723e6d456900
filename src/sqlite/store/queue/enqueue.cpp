#include "sqlite/store/queue/enqueue.hpp"

#include "core/saturating.hpp"
#include "sqlite/sql/queue/control.hpp"
#include "sqlite/sql/queue/enqueue.hpp"
#include "sqlite/store/insert_rows.hpp"
#include "sqlite/store/queue/control.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/queue/metadata.hpp"
#include "sqlite/store/queue/unique_keys.hpp"

namespace skein::sqlite::store {

namespace enqueue_sql = sql::queue::enqueue;

namespace {

std::int64_t due_time(const core::new_job& job, std::int64_t now)
{
    return avoid_held_marker(job.delay ? core::saturating_add(now, *job.delay)
                                       : job.run_at.value_or(now));
}

enqueue_sql::insert_parameters new_job_row(const core::new_job& job, std::int64_t now,
                                           bool is_held = false)
{
    const std::int64_t run_at = is_held ? held_until : due_time(job, now);
    return {.queue = job.queue,
            .state = is_held || run_at > now ? "scheduled" : "pending",
            .priority = job.priority,
            .run_at = run_at,
            .max_attempts = job.max_attempts,
            .created_at = now,
            .expires_at = core::expiry_of(job, now),
            .payload = job.payload};
}

/// What `policy` changes in the job that holds the key of `job`.
core::job_change change_for(core::on_conflict policy, const core::new_job& job, std::int64_t now)
{
    using enum core::on_conflict;
    core::job_change change;
    if (policy == replace_payload || policy == replace_and_move) {
        change.payload = job.payload;
    }
    if (policy == move_due_time || policy == replace_and_move) {
        change.run_at = job.run_at;
        change.delay = job.delay;
        if (!job.run_at && !job.delay) {
            change.run_at = now;
        }
    }
    return change;
}

std::int64_t enqueue_limited(session& db, const core::new_job& job, const core::job_limit& limit,
                             std::int64_t now)
{
    const limited_job limited{job.queue, limit, job.priority, due_time(job, now)};
    const slot_state slot = admit_limited_job(db, limited, now);
    const std::int64_t id = insert_numbered(db, enqueue_sql::insert,
                                            new_job_row(job, now, slot == slot_state::blocked));
    add_limited_job(db, id, limited, slot);
    return id;
}

enqueue_outcome resolve_conflict(session& db, std::int64_t holder, const core::new_job& job,
                                 const core::job_keys& keys, std::int64_t now)
{
    if (keys.on_conflict == core::on_conflict::skip) {
        return enqueue_outcome::skipped;
    }
    const core::job_change change = change_for(keys.on_conflict, job, now);
    if (!change_job(db, job.queue, holder, change, now)) {
        return enqueue_outcome::skipped;
    }
    // The holder now stands for the new request, so it takes over the request's limits.
    sql::queue::control::set_expiry(db, {.id = holder, .expires_at = core::expiry_of(job, now)});
    if (change.payload) {
        renew_job_attempts(db, holder, job.max_attempts);
        set_job_headers(db, holder, keys.headers);
    }
    return enqueue_outcome::changed;
}

} // namespace

std::int64_t enqueue_job(session& db, const core::new_job& job, std::int64_t now)
{
    return insert_numbered(db, enqueue_sql::insert, new_job_row(job, now));
}

std::vector<std::int64_t> enqueue_jobs(session& db, std::span<const core::new_job* const> jobs,
                                       std::int64_t now)
{
    return insert_numbered(db, enqueue_sql::insert, jobs,
                           [now](const core::new_job* job) { return new_job_row(*job, now); });
}

enqueued_job enqueue_job(session& db, const core::new_job& job, const core::job_keys& keys,
                         std::int64_t now)
{
    if (keys.unique) {
        if (const auto holder = find_key_holder(db, job.queue, keys.unique->key, now)) {
            return {*holder, resolve_conflict(db, *holder, job, keys, now)};
        }
    }
    const std::int64_t id =
        keys.limit ? enqueue_limited(db, job, *keys.limit, now) : enqueue_job(db, job, now);
    if (keys.unique) {
        acquire_unique_key(db, job.queue, id, *keys.unique, now);
    }
    if (keys.headers) {
        set_job_headers(db, id, keys.headers);
    }
    return {id, enqueue_outcome::created};
}

} // namespace skein::sqlite::store
