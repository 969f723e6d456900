#include "sqlite/store/schedule/last_jobs.hpp"

#include "core/error.hpp"
#include "sqlite/sql/queue/results.hpp"
#include "sqlite/sql/schedule/jobs.hpp"
#include "sqlite/store/queue/dead_letters.hpp"

namespace skein::sqlite::store {

std::optional<last_job> find_last_job(session& db, const core::schedule& schedule, std::int64_t now)
{
    if (!schedule.last_job) {
        return std::nullopt;
    }
    last_job job{.id = *schedule.last_job, .enqueued_at = schedule.last_job_at};
    if (const auto live = sql::schedule::jobs::find_live_job(db, {.job = job.id, .now = now})) {
        job.enqueued_at = live->created_at;
        job.is_running = live->is_leased;
        if (!live->is_alive) {
            job.end = predict_dead_letter(db, job.id, live->is_exhausted, now);
        }
        return job;
    }
    job.end = find_job_end(db, job.id, now);
    if (job.end && job.end->death && !job.enqueued_at) {
        job.enqueued_at = job.end->death->created_at;
    }
    return job;
}

} // namespace skein::sqlite::store
