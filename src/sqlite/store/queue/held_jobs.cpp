#include "sqlite/store/queue/held_jobs.hpp"

#include "sqlite/sql/queue/settings.hpp"
#include "sqlite/store/schema/upgrade.hpp"

#include <optional>

namespace skein::sqlite::store {

namespace held_jobs_sql = sql::queue::held_jobs;

namespace {

/// Stores the limit that a producer has given.
void store_limit(session& db, std::string_view queue, std::string_view key, std::int64_t slots)
{
    if (held_jobs_sql::set_limit_below_settings(db, {.queue = queue, .key = key, .slots = slots}) ==
        0) {
        held_jobs_sql::set_limit(db, {.queue = queue, .key = key, .slots = slots});
    }
}

} // namespace

bool set_queue_paused(session& db, std::string_view queue, bool is_paused)
{
    if (!is_paused) {
        const bool was_paused = held_jobs_sql::resume(db, {.queue = queue}) == 1;
        sql::queue::settings::remove_if_plain(db, {.queue = queue});
        return was_paused;
    }
    install_triggers(db, optional_triggers::held_jobs);
    return held_jobs_sql::pause(db, {.queue = queue}) == 1;
}

slice_outcome move_paused_jobs(session& db, std::string_view queue, std::int64_t limit)
{
    const bool is_paused = held_jobs_sql::is_paused(db, {.queue = queue});
    return run_slice(db, limit, [&](std::int64_t count) -> std::int64_t {
        if (!is_paused) {
            return held_jobs_sql::release_paused(db, {.queue = queue, .limit = count});
        }
        const std::int64_t held = held_jobs_sql::hold_pending(db, {.queue = queue, .limit = count});
        return held + held_jobs_sql::hold_scheduled(db, {.queue = queue, .limit = count - held});
    });
}

slot_state admit_limited_job(session& db, const limited_job& job, std::int64_t now)
{
    const auto find_slot = [&] {
        return held_jobs_sql::find_slot(db, {.queue = job.queue,
                                             .key = job.limit.key,
                                             .slots = job.limit.max_concurrent,
                                             .priority = job.priority,
                                             .run_at = job.run_at});
    };
    std::optional<std::int64_t> slot = find_slot();
    if (!slot) {
        install_triggers(db, optional_triggers::held_jobs);
        store_limit(db, job.queue, job.limit.key, job.limit.max_concurrent);
        slot = find_slot();
    }
    return job.run_at > now
               ? slot_state::none
               : static_cast<slot_state>(slot.value_or(sql::constants::slot_candidate));
}

void add_limited_job(session& db, std::int64_t id, const limited_job& job, slot_state slot)
{
    held_jobs_sql::add_new_job(db, {.id = id,
                                    .queue = job.queue,
                                    .key = job.limit.key,
                                    .slot_state = static_cast<std::int64_t>(slot),
                                    .priority = job.priority,
                                    .run_at = job.run_at});
}

void join_concurrency_key(session& db, std::string_view queue, std::int64_t id,
                          const core::job_limit& limit)
{
    if (!held_jobs_sql::has_jobs(db, {.queue = queue, .key = limit.key})) {
        store_limit(db, queue, limit.key, limit.max_concurrent);
    }
    held_jobs_sql::add_stored_job(db, {.id = id, .key = limit.key});
}

void restore_concurrency_key(session& db, std::string_view queue, std::int64_t id)
{
    if (const auto limit = held_jobs_sql::find_dead_job_limit(db, {.id = id})) {
        join_concurrency_key(db, queue, id, {limit->key, limit->slots});
    }
}

} // namespace skein::sqlite::store
