#include "sqlite/store/queue/enqueue.hpp"
#include "backend/job.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/events.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/store/queue/capacity.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

namespace skein::sqlite::operations {

namespace {

/// Collects jobs without keys or headers, which can share an INSERT.
class plain_jobs {
public:
    void add(const core::new_job& job, enqueued_job& result)
    {
        jobs_.push_back(&job);
        results_.push_back(&result);
    }

    /// Enqueues the collected jobs, and sets their results.
    void flush(session& db, core::exact_time now)
    {
        if (jobs_.empty()) {
            return;
        }
        const std::vector<std::int64_t> ids = store::enqueue_jobs(db, jobs_, now);
        for (std::size_t index = 0; index != ids.size(); ++index) {
            *results_[index] = {ids[index]};
        }
        jobs_.clear();
        results_.clear();
    }

private:
    std::vector<const core::new_job*> jobs_;
    std::vector<enqueued_job*> results_;
};

/// Adds jobs to a queue, all or none. Neighbouring operations of a batch share their statements.
class enqueue_op final : public grouped_write_op, public backend::enqueue_arguments {
public:
    enqueue_op(std::shared_ptr<const file_queue> queue, backend::new_jobs&& request)
        : enqueue_arguments{std::move(queue), std::move(request)}
    {
        result.reserve(additions.jobs.size());
    }

    void run_together(std::span<engine::write_op* const> group, engine::batch& batch) override;

    std::vector<enqueued_job> result;

private:
    void emit_created(engine::batch& batch) const;

    [[nodiscard]] const queue_source& source() const noexcept
    {
        return *static_cast<const file_queue&>(*target).source;
    }
};

void enqueue_op::run_together(std::span<engine::write_op* const> group, engine::batch& batch)
{
    session& db = batch.tables();
    const core::exact_time now = runtime::to_exact_time(batch.now());
    const drop_watch drops(batch);
    plain_jobs plain;
    std::int64_t expected_changes = db.connection().total_changes();
    for (engine::write_op* const member : group) {
        auto& op = static_cast<enqueue_op&>(*member);
        op.result.assign(op.additions.jobs.size(), {});
        expected_changes += std::ssize(op.result);
        for (std::size_t index = 0; index != op.result.size(); ++index) {
            backend::job_request& request = op.additions.jobs[index];
            batch.space().note_job(db, request.job.queue, request.job.payload.size());
            request.count_from(batch.now());
            if (request.has_keys()) {
                plain.flush(db, now); // keeps the ids in the order of the calls
                op.result[index] = store::enqueue_job(db, request.job, request.keys(), now);
            } else {
                plain.add(request.job, op.result[index]);
            }
        }
    }
    plain.flush(db, now);

    // Without a capacity, a plain job changes one row, and so needs no further statement.
    const bool may_have_dropped = db.connection().total_changes() != expected_changes;
    const queue_source* last_notified = nullptr;
    bool has_dropped = false;
    for (engine::write_op* const member : group) {
        auto& op = static_cast<enqueue_op&>(*member);
        if (&op.source() != last_notified) {
            last_notified = &op.source();
            batch.notify_waiters(*last_notified);
            if (may_have_dropped && announce_drops(batch, last_notified->name)) {
                has_dropped = true;
            }
        }
        if (has_dropped) {
            store::mark_dropped_jobs(db, op.source().name, op.result);
        }
        if (batch.is_observed()) {
            op.emit_created(batch);
        }
    }
    drops.report();
}

void enqueue_op::emit_created(engine::batch& batch) const
{
    for (std::size_t index = 0; index != result.size(); ++index) {
        const enqueued_job& job = result[index];
        if (job.is_created()) {
            emit_enqueued(batch, source(), job.id, additions.jobs[index]);
        }
    }
}

} // namespace

runtime::request<std::vector<enqueued_job>> file_queue::enqueue(backend::new_jobs&& jobs) const
{
    return std::make_shared<enqueue_op>(self(), std::move(jobs));
}

} // namespace skein::sqlite::operations
