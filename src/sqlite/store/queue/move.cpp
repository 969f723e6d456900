#include "sqlite/store/queue/move.hpp"

#include "sqlite/sql/queue/move.hpp"
#include "sqlite/store/queue/attempts.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/queue/unique_keys.hpp"

#include <algorithm>

namespace skein::sqlite::store {

namespace move_sql = sql::queue::move;

bool move_job(session& db, const job_move& route, std::int64_t id, std::int64_t now)
{
    const std::string_view target = route.target;
    const auto job = move_sql::find_movable(db, {.id = id, .queue = route.source, .now = now});
    if (!job ||
        move_sql::is_too_large(db,
                               {.queue = target, .bytes = std::max(job->bytes, route.min_bytes)}) ||
        (job->unique_key && find_key_holder(db, target, *job->unique_key, now))) {
        return false;
    }
    if (job->has_side_row) {
        move_sql::move_side_row(db, {.id = id, .queue = target});
    }
    if (job->concurrency_key) {
        move_sql::leave_concurrency_key(db, {.id = id});
    }
    move_sql::move_job(db, {.id = id, .queue = target, .state = job->state, .run_at = job->run_at});
    if (job->concurrency_key) {
        join_concurrency_key(db, target, id, {*job->concurrency_key, job->slots});
    }
    if (job->unique_key) {
        move_unique_key(db, target, id,
                        {.key = *job->unique_key, .while_running = job->is_unique_running}, now);
    }
    if (job->has_worker) {
        count_job_lapse(db, id);
    }
    return true;
}

} // namespace skein::sqlite::store
