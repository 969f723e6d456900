#include "sqlite/operations/workflows.hpp"

#include "backend/census.hpp"
#include "backend/queue.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/events.hpp"
#include "sqlite/sql/workflow/dependencies.hpp"
#include "sqlite/sql/workflow/inspect.hpp"
#include "sqlite/sql/workflow/signals.hpp"
#include "sqlite/sql/workflow/steps.hpp"
#include "sqlite/store/queue/finish.hpp"
#include "sqlite/store/workflow/signals.hpp"
#include "sqlite/store/workflow/steps.hpp"

#include <algorithm>
#include <utility>

namespace skein::sqlite::operations {

namespace workflow_sql = sql::workflow;

namespace {

clock::wall_time time_of_step(std::int64_t microseconds)
{
    return runtime::from_exact_time(core::exact_time::from_microseconds(microseconds));
}

std::optional<clock::wall_time> time_of_step(std::optional<std::int64_t> microseconds)
{
    return microseconds ? std::optional(time_of_step(*microseconds)) : std::nullopt;
}

std::vector<backend::stored_step> read_steps(session& db, std::int64_t job_id)
{
    std::vector<backend::stored_step> steps;
    for (auto& row : workflow_sql::steps::list(db, {.job_id = job_id})) {
        step_info info{.number = row.number,
                       .kind = core::step_kind_of(row.kind),
                       .name = std::move(row.name),
                       .began_at = time_of_step(row.began_at),
                       .ended_at = time_of_step(row.ended_at),
                       .deadline = time_of_step(row.deadline),
                       .value = std::move(row.value),
                       .error = std::move(row.error),
                       .is_awaited = row.is_awaited,
                       .reached_instead = std::move(row.reached_instead)};
        steps.push_back({std::move(info), row.follows});
    }
    return steps;
}

workflow_info read_workflow(session& db, std::int64_t job_id)
{
    namespace inspect = workflow_sql::inspect;
    constexpr auto limit = static_cast<std::int64_t>(workflow_info::max_listed_jobs);
    workflow_info info;
    for (backend::stored_step& step : read_steps(db, job_id)) {
        info.steps.push_back(std::move(step.info));
    }
    for (const auto& row : inspect::list_dependencies(db, {.job_id = job_id, .limit = limit})) {
        info.dependencies.push_back(
            {row.id, row.is_child, row.is_open, store::parse_outcome(row.outcome)});
    }
    const auto counts = inspect::count_dependencies(db, {.job_id = job_id}).value();
    info.dependency_count = to_size(counts.count);
    info.awaited_count = to_size(counts.open);
    info.parent = inspect::find_parent(db, {.id = job_id});
    info.dependents =
        inspect::list_dependents(db, {.id = job_id, .parent = info.parent, .limit = limit});
    return info;
}

std::vector<queue_waits> read_waits(session& db, core::exact_time now)
{
    std::vector<queue_waits> waits;
    for (auto& row : workflow_sql::inspect::count_waits(
             db, {.time = now.microseconds(), .limit = backend::max_examined_rows})) {
        waits.push_back({.queue = std::move(row.queue),
                         .kind = core::step_kind_of(row.kind),
                         .count = to_size(row.count),
                         .oldest_job = row.oldest_job,
                         .since = time_of_step(row.since),
                         .signal = std::move(row.signal),
                         .awaited_job = row.awaited_job,
                         .is_partial = row.is_partial,
                         .has_deadline = row.has_deadline});
    }
    return waits;
}

std::vector<out_of_order_jobs> read_out_of_order(session& db, core::exact_time /*now*/)
{
    std::vector<out_of_order_jobs> queues;
    for (auto& row :
         workflow_sql::inspect::count_out_of_order(db, {.limit = backend::max_examined_rows})) {
        queues.push_back({std::move(row.queue), to_size(row.count), row.first_job});
    }
    return queues;
}

std::optional<backend::stored_workflow> load_workflow(session& db, const core::job_fence& fence)
{
    if (!store::job_leased_until(db, fence)) {
        return std::nullopt;
    }
    const std::int64_t priority =
        workflow_sql::steps::find_priority(db, {.job_id = fence.id}).value();
    return backend::stored_workflow{read_steps(db, fence.id), priority};
}

std::vector<backend::descendant> read_descendants(session& db, const std::vector<std::int64_t>& ids)
{
    std::vector<backend::descendant> jobs;
    for (const std::int64_t id : ids) {
        for (auto& row : workflow_sql::inspect::list_descendants(db, {.id = id})) {
            jobs.push_back({row.id, std::move(row.queue)});
        }
    }
    std::ranges::sort(jobs, {}, &backend::descendant::id);
    jobs.erase(std::ranges::unique(jobs, {}, &backend::descendant::id).begin(), jobs.end());
    return jobs;
}

std::optional<job_end> end_of_dependency(session& db, std::int64_t dependent_id,
                                         store::dependency job)
{
    if (!job.outcome) {
        return std::nullopt;
    }
    job_end end;
    end.outcome = *job.outcome;
    if (end.outcome == job_outcome::finished) {
        end.result = workflow_sql::dependencies::find_result(
            db, {.job_id = dependent_id, .dependency_id = job.id});
    }
    end.last_error = std::move(job.error);
    if (job.died_at) {
        end.died_at = runtime::from_seconds(*job.died_at);
    }
    return end;
}

backend::awaited_jobs with_results(session& db, std::int64_t job_id, store::wait_for_jobs wait)
{
    backend::awaited_jobs awaited{.unknown_id = store::first_unknown_id(wait.jobs),
                                  .time_left = wait.status.time_left};
    if (wait.status.has_ended) {
        awaited.ends.emplace();
        for (store::dependency& job : wait.jobs) {
            awaited.ends->push_back(end_of_dependency(db, job_id, std::move(job)));
        }
    }
    return awaited;
}

/// A write of the holder of a lease. The result of `work(db, fence, now)` is false or empty if the
/// fence does not hold.
template <class Work>
auto make_step_op(std::shared_ptr<backend::job_lease> lease, Work work)
{
    return make_write_op([lease = std::move(lease), work = std::move(work)](engine::batch& batch) {
        batch.space().note_progress();
        auto result = work(batch.tables(), lease->fence, runtime::to_exact_time(batch.now()));
        if (!result) {
            emit_lease_lost(batch, *lease, "step");
        }
        return result;
    });
}

class file_workflows final : public backend::workflows {
public:
    explicit file_workflows(std::shared_ptr<runtime::engine> engine) : engine_(std::move(engine)) {}

    runtime::request<void> transaction(std::function<void(skein::transaction&)> work,
                                       bool /*has_user_sql*/) const override
    {
        return std::make_shared<transaction_op>(std::move(work));
    }

    runtime::request<std::optional<backend::stored_workflow>>
    load(std::shared_ptr<backend::job_lease> lease) const override
    {
        return make_read_op(engine_, [fence = lease->fence](session& db, std::int64_t /*now*/) {
            return load_workflow(db, fence);
        });
    }

    runtime::request<bool> save_step(std::shared_ptr<backend::job_lease> lease,
                                     core::finished_step step) const override
    {
        auto save = [step = std::move(step)](session& db, const core::job_fence& fence,
                                             core::exact_time now) {
            return store::save_step(db, fence, step, now);
        };
        return make_step_op(std::move(lease), std::move(save));
    }

    runtime::request<std::optional<core::wait_status>>
    poll_wait(std::shared_ptr<backend::job_lease> lease, core::timed_wait wait) const override
    {
        auto poll = [wait = std::move(wait)](session& db, const core::job_fence& fence,
                                             core::exact_time now) {
            return store::poll_wait(db, fence, wait, now);
        };
        return make_step_op(std::move(lease), std::move(poll));
    }

    runtime::request<bool> note_bypassed(std::shared_ptr<backend::job_lease> lease,
                                         std::int64_t step_number,
                                         std::string reached) const override
    {
        auto note = [step_number, reached = std::move(reached)](
                        session& db, const core::job_fence& fence, core::exact_time /*now*/) {
            return store::note_bypassed(db, fence, step_number, reached);
        };
        return make_step_op(std::move(lease), std::move(note));
    }

    runtime::request<bool> reopen_wait(std::shared_ptr<backend::job_lease> lease,
                                       std::int64_t step_number) const override
    {
        const auto reopen = [step_number](session& db, const core::job_fence& fence,
                                          core::exact_time /*now*/) {
            return store::reopen_wait(db, fence, step_number);
        };
        return make_step_op(std::move(lease), reopen);
    }

    runtime::request<std::optional<backend::awaited_jobs>>
    await_jobs(std::shared_ptr<backend::job_lease> lease, core::timed_wait wait,
               std::vector<std::int64_t> ids) const override
    {
        auto look = [wait = std::move(wait), ids = std::move(ids)](
                        session& db, const core::job_fence& fence, core::exact_time now) {
            auto jobs = store::await_jobs(db, fence, wait, ids, now);
            return jobs ? std::optional(with_results(db, fence.id, *std::move(jobs)))
                        : std::nullopt;
        };
        return make_step_op(std::move(lease), std::move(look));
    }

    runtime::request<bool> end_wait(std::int64_t job_id) const override
    {
        return make_write_op([job_id](engine::batch& batch) {
            const bool has_ended =
                store::end_wait(batch.tables(), job_id, runtime::to_exact_time(batch.now()));
            if (has_ended) {
                batch.notify_all_waiters();
            }
            return has_ended;
        });
    }

    runtime::request<std::vector<backend::descendant>>
    descendants_of(std::vector<std::int64_t> ids) const override
    {
        return make_scan_op(engine_, [ids = std::move(ids)](session& db, std::int64_t /*now*/) {
            return read_descendants(db, ids);
        });
    }

    runtime::request<bool> signal(core::new_signal signal) const override
    {
        return make_write_op([signal = std::move(signal)](engine::batch& batch) {
            const store::signal_outcome outcome =
                store::send_signal(batch.tables(), signal, runtime::to_exact_time(batch.now()));
            if (outcome.has_woken_jobs) {
                batch.notify_all_waiters();
            } else if (outcome.is_stored) {
                batch.space().note_new_work();
            }
            return outcome.is_stored;
        });
    }

    backend::bulk_operation prune_signals() const override
    {
        const auto remove = [](engine::batch& batch, std::int64_t limit) {
            return workflow_sql::signals::prune(
                batch.tables(), {.now = runtime::to_seconds(batch.now()), .limit = limit});
        };
        return {make_removal(remove)};
    }

    runtime::request<std::vector<backend::job_stake>>
    stakes_of(std::vector<std::int64_t> ids) const override
    {
        return make_scan_op(engine_, [ids = std::move(ids)](session& db, std::int64_t /*now*/) {
            std::vector<backend::job_stake> stakes;
            for (const std::int64_t id : ids) {
                for (const auto& row : workflow_sql::inspect::list_stakes(db, {.id = id})) {
                    stakes.push_back({id, row.is_live, row.steps, row.dependent});
                }
            }
            return stakes;
        });
    }

    runtime::request<std::optional<std::string>> find_signal(std::string name) const override
    {
        return make_scan_op(engine_, [name = std::move(name)](session& db, std::int64_t now) {
            auto row = workflow_sql::signals::find(db, {.name = name, .now = now});
            return row ? std::optional(std::move(row->value)) : std::nullopt;
        });
    }

    runtime::request<workflow_info> find(std::int64_t job_id) const override
    {
        return make_scan_op(engine_, [job_id](session& db, std::int64_t /*now*/) {
            return read_workflow(db, job_id);
        });
    }

    runtime::request<std::vector<queue_waits>> waits() const override
    {
        return make_scan_op(engine_, &read_waits);
    }

    runtime::request<std::vector<out_of_order_jobs>> out_of_order() const override
    {
        return make_scan_op(engine_, &read_out_of_order);
    }

private:
    const std::shared_ptr<runtime::engine> engine_;
};

} // namespace

std::shared_ptr<const backend::workflows>
make_file_workflows(std::shared_ptr<runtime::engine> engine)
{
    return std::make_shared<file_workflows>(std::move(engine));
}

} // namespace skein::sqlite::operations
