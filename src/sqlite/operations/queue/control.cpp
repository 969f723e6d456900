// What can be done to jobs without holding them: cancel, change, ask to stop, pause and sweep.

#include "sqlite/store/queue/control.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/events.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/queue/list.hpp"
#include "sqlite/store/queue/sweep.hpp"
#include "sqlite/store/workflow/dependencies.hpp"

#include <utility>

namespace skein::sqlite::operations {

namespace {

/// A bulk step that calls `action(queue, batch, id)` for the live jobs that the filter selects, and
/// counts those for which it returns true.
template <class Action>
backend::bulk_step for_live_jobs(const std::shared_ptr<const file_queue>& queue,
                                 core::job_filter filter, Action action)
{
    const auto find_last = [queue](engine::batch& batch) {
        return backend::row_position{.id = store::last_live_job_id(batch.tables())};
    };
    const auto run_slice = [queue, filter = std::move(filter),
                            action](engine::batch& batch, const backend::slice_range& range) {
        session& db = batch.tables();
        const core::exact_time now = runtime::to_exact_time(batch.now());
        backend::slice_result slice{.end = range.after};
        store::run_slice(batch.connection(), range.max_rows, [&](std::int64_t limit) {
            const store::job_slice jobs = store::next_job_slice(
                db, queue->name(), filter, slice.end.id, range.last.id, limit, now);
            for (const std::int64_t id : jobs.ids) {
                slice.count += action(*queue, batch, id) ? 1U : 0U;
            }
            slice.end.id = jobs.end;
            slice.has_more = !jobs.is_last;
            return jobs.is_last ? 0 : limit;
        });
        return slice;
    };
    return make_bulk_step(find_last, run_slice);
}

bool cancel_in(const file_queue& queue, engine::batch& batch, std::int64_t id)
{
    const auto job = find_reported_job(batch, id);
    const bool is_cancelled = store::cancel_job(batch.tables(), queue.name(), id);
    if (is_cancelled) {
        job_end_source::notify_end(batch, id);
        batch.notify_waiters(*queue.source); // another job may have got its concurrency slot
        if (store::has_dependents(batch.tables(), id)) {
            batch.notify_all_waiters();
        }
        emit_cancelled(batch, job);
    }
    return is_cancelled;
}

bool change_in(const file_queue& queue, engine::batch& batch, std::int64_t id,
               const core::job_change& changes)
{
    const drop_watch drops(batch);
    const bool is_changed = store::change_job(batch.tables(), queue.name(), id, changes,
                                              runtime::to_exact_time(batch.now()));
    if (is_changed) {
        batch.notify_waiters(*queue.source);
    }
    if (is_changed && changes.queue) {
        batch.notify_all_waiters(); // those of the new queue, and whoever waits for the job's end
    }
    if (is_changed && changes.payload) {
        announce_drops(batch, queue.name());
    }
    drops.report();
    return is_changed;
}

/// Dead-letters at most `limit` jobs.
std::int64_t sweep_in(const file_queue& queue, engine::batch& batch, std::int64_t limit)
{
    const std::vector<store::swept_job> swept =
        store::sweep_jobs(batch.tables(), {queue.name(), core::lapsed_error},
                          runtime::to_seconds(batch.now()), limit);
    if (!swept.empty()) {
        batch.notify_waiters(*queue.source->ends);
        batch.notify_waiters(*queue.source);
    }
    emit_swept(batch, *queue.source, swept);
    return std::ssize(swept);
}

} // namespace

runtime::request<bool> file_queue::cancel(std::int64_t id) const
{
    return make_write_op(
        [queue = self(), id](engine::batch& batch) { return cancel_in(*queue, batch, id); });
}

backend::bulk_operation file_queue::cancel_many(core::job_filter filter) const
{
    return {for_live_jobs(self(), std::move(filter), cancel_in)};
} // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): it loses track of std::function

runtime::request<bool> file_queue::change(std::int64_t id, core::job_change changes) const
{
    return make_write_op([queue = self(), id, changes = std::move(changes)](engine::batch& batch) {
        return change_in(*queue, batch, id, changes);
    });
}

backend::bulk_operation file_queue::change_many(core::job_filter filter,
                                                core::job_change changes) const
{
    // Shared, because each slice copies the action, and the payload may be large.
    const auto action = [shared = std::make_shared<const core::job_change>(std::move(changes))](
                            const file_queue& owner, engine::batch& batch, std::int64_t id) {
        return change_in(owner, batch, id, *shared);
    };
    return {for_live_jobs(self(), std::move(filter), action)};
} // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): it loses track of std::function

runtime::request<bool> file_queue::request_stop(std::int64_t id) const
{
    return make_write_op([queue = self(), id](engine::batch& batch) {
        return store::request_job_stop(batch.tables(), queue->name(), id,
                                       runtime::to_seconds(batch.now()));
    });
}

// The first slice also changes the state of the queue, in the same commit.
backend::bulk_operation file_queue::set_paused(bool is_paused) const
{
    return {make_bulk_step([queue = self(), is_paused](engine::batch& batch,
                                                       const backend::slice_range& range) {
        session& db = batch.tables();
        const bool is_changed =
            range.is_first && store::set_queue_paused(db, queue->name(), is_paused);
        batch.notify_waiters(*queue->source);
        return backend::slice_result{
            .count = is_changed ? 1U : 0U,
            .has_more = store::move_paused_jobs(db, queue->name(), range.max_rows).may_have_more};
    })};
}

backend::bulk_operation file_queue::sweep() const
{
    return {make_removal([queue = self()](engine::batch& batch, std::int64_t limit) {
        return sweep_in(*queue, batch, limit);
    })};
}

} // namespace skein::sqlite::operations
