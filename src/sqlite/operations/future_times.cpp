// Repairs the times that a clock which was ahead has left; see sql/future_times.sql.

#include "sqlite/sql/future_times.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/operations/transport/transport.hpp"
#include "sqlite/store/queue/due_times.hpp"

namespace skein::sqlite::operations {

backend::bulk_step file_queue::repair_future_times() const
{
    return make_removal([queue = self()](engine::batch& batch, std::int64_t limit) {
        session& db = batch.tables();
        const std::int64_t now = runtime::to_seconds(batch.now());
        const auto jobs = sql::future_times::list_jobs(
            db, {.queue = queue->name(), .now = now, .examined = -1, .limit = limit});
        for (const auto& [id, is_leased, ends_at, lead] : jobs) {
            if (is_leased) {
                sql::future_times::move_lease(db, {.id = id, .lead = lead});
            } else {
                sql::future_times::move_creation(db, {.id = id, .now = now});
                sql::future_times::move_wait(db, {.id = id, .lead = lead});
                store::reschedule_job(db, id, core::due_at_moment(ends_at - lead, now));
            }
        }
        batch.notify_waiters(*queue->source);
        return std::ssize(jobs);
    });
}

backend::bulk_step file_transport::repair_future_times() const
{
    return make_removal([owner = self()](engine::batch& batch, std::int64_t limit) {
        session& db = owner->tables(batch);
        const double now = runtime::to_epoch(batch.now());
        const auto groups =
            sql::future_times::list_groups(db, {.now = now, .examined = -1, .limit = limit});
        for (const auto& [rowid, lead] : groups) {
            sql::future_times::move_lock(db, {.rowid = rowid, .lead = lead});
            sql::future_times::move_claim(db, {.rowid = rowid, .now = now});
        }
        batch.notify_waiters(*owner->source);
        return std::ssize(groups);
    });
}

} // namespace skein::sqlite::operations
