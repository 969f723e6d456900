// The steps, dependencies and signals of jobs.

#include "postgres/operations/queue/workflows.hpp"

#include "backend/census.hpp"
#include "backend/events.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/engine/transaction_pool.hpp"
#include "postgres/operations/bulk.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/queue/results.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/queue/workflows.hpp"
#include "runtime/time.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace skein::postgres {

namespace {

namespace workflow_sql = sql::queue::workflows;

array<std::int64_t> to_id_array(std::span<const std::int64_t> ids)
{
    array<std::int64_t> elements;
    for (const std::int64_t id : ids) {
        elements.add(id);
    }
    return elements;
}

/// Moves the texts out of the row.
template <class Row>
step_info take_step(Row& row)
{
    step_info step;
    step.number = row.number;
    step.kind = core::step_kind_of(row.kind);
    step.name = std::move(row.name);
    step.began_at = runtime::from_microseconds(row.began_at);
    if (row.ended_at) {
        step.ended_at = runtime::from_microseconds(*row.ended_at);
    }
    if (row.deadline) {
        step.deadline = runtime::from_microseconds(*row.deadline);
    }
    step.value = std::move(row.value);
    step.error = std::move(row.error);
    return step;
}

std::optional<backend::stored_workflow>
to_stored_workflow(std::vector<workflow_sql::load_row> steps)
{
    if (steps.empty()) {
        return std::nullopt;
    }
    backend::stored_workflow workflow{{}, steps.front().priority};
    for (workflow_sql::load_row& row : steps) {
        if (row.has_step) {
            workflow.steps.push_back({take_step(row), row.follows});
        }
    }
    return workflow;
}

std::vector<backend::job_stake> to_stakes(const std::vector<workflow_sql::stakes_row>& jobs)
{
    std::vector<backend::job_stake> stakes;
    stakes.reserve(jobs.size());
    for (const workflow_sql::stakes_row& row : jobs) {
        stakes.push_back({row.id, row.is_live, row.steps, row.dependent});
    }
    return stakes;
}

std::vector<backend::descendant> to_descendants(std::vector<workflow_sql::descendants_row> jobs)
{
    std::vector<backend::descendant> descendants;
    descendants.reserve(jobs.size());
    for (workflow_sql::descendants_row& row : jobs) {
        descendants.push_back({row.id, std::move(row.queue)});
    }
    return descendants;
}

workflow_info to_workflow_info(std::vector<workflow_sql::workflow_row> parts)
{
    workflow_info info;
    for (workflow_sql::workflow_row& row : parts) {
        if (row.part == "step") {
            info.steps.push_back(take_step(row));
            info.steps.back().is_awaited = row.is_awaited;
            info.steps.back().reached_instead = std::move(row.reached_instead);
        } else if (row.part == "dependency") {
            info.dependencies.push_back({row.number, row.is_child, row.is_awaited,
                                         row.outcome.transform(state_of_outcome)});
            info.dependency_count = static_cast<std::size_t>(row.dependency_count);
            info.awaited_count = static_cast<std::size_t>(row.awaited_count);
        } else if (row.part == "parent") {
            info.parent = row.number;
        } else {
            info.dependents.push_back(row.number);
        }
    }
    return info;
}

std::optional<core::wait_status> to_wait_status(std::optional<workflow_sql::poll_wait_row> row)
{
    if (!row) {
        return std::nullopt;
    }
    return core::wait_status{row->has_ended, std::move(row->value), row->time_left};
}

std::optional<backend::awaited_jobs> to_awaited_jobs(std::vector<workflow_sql::await_jobs_row> jobs)
{
    if (jobs.empty()) {
        return std::nullopt;
    }
    if (!jobs.front().is_over) {
        return backend::awaited_jobs{.unknown_id = jobs.front().unknown_id,
                                     .time_left = jobs.front().time_left};
    }
    std::vector<std::optional<job_end>> ends;
    ends.reserve(jobs.size());
    for (workflow_sql::await_jobs_row& row : jobs) {
        ends.push_back(to_job_end(std::move(row)));
    }
    return backend::awaited_jobs{.ends = std::move(ends)};
}

std::vector<queue_waits> to_queue_waits(std::vector<workflow_sql::waits_row> groups)
{
    std::vector<queue_waits> waits;
    waits.reserve(groups.size());
    for (workflow_sql::waits_row& row : groups) {
        waits.push_back({std::move(row.queue), core::step_kind_of(row.kind),
                         static_cast<std::size_t>(row.count), row.id,
                         runtime::from_microseconds(row.since), std::move(row.signal),
                         row.awaited_job, row.is_partial, row.has_deadline});
    }
    return waits;
}

std::vector<out_of_order_jobs> to_out_of_order(std::vector<workflow_sql::out_of_order_row> rows)
{
    std::vector<out_of_order_jobs> queues;
    queues.reserve(rows.size());
    for (workflow_sql::out_of_order_row& row : rows) {
        queues.push_back(
            {std::move(row.queue), static_cast<std::size_t>(row.count), row.first_job});
    }
    return queues;
}

bool to_flag(std::optional<bool> answer) noexcept
{
    return answer.value_or(false);
}

void report_if_lost(runtime::event_sink& sink, const backend::job_lease& lease, bool is_held)
{
    if (!is_held) {
        backend::emit_lease_lost(sink, backend::reported_claim(lease), "step");
    }
}

/// A query that reports that the lease is lost if its result is false or empty.
template <class Result, class Convert>
auto make_step_query(std::shared_ptr<backend::job_lease> lease, typed_call<Result> request,
                     Convert convert)
{
    auto fenced = make_query(queue_schema(), std::move(request), convert);
    fenced->on_report = [lease = std::move(lease)](runtime::event_sink& sink, const auto& result) {
        report_if_lost(sink, *lease, static_cast<bool>(result));
    };
    return fenced;
}

template <class Parameters>
void add_step_fence(Parameters& arguments, const core::job_fence& fence)
{
    arguments.ids.add(fence.id);
    arguments.workers.add(fence.worker_id);
    arguments.attempts.add_optional(fence.attempts);
}

/// Reads the steps of a job.
class workflow_load final : public command {
public:
    explicit workflow_load(std::shared_ptr<backend::job_lease> lease)
        : command(queue_schema()), lease_(std::move(lease))
    {
    }

    const void* kind() const noexcept override { return &workflow_sql::load; }
    bool only_reads() const noexcept override { return true; }
    std::size_t size() const noexcept override { return 1; }

    call encode(std::span<const std::shared_ptr<command>> commands) const override
    {
        workflow_sql::load_parameters arguments{};
        for (const std::shared_ptr<command>& member : commands) {
            add_step_fence(arguments, static_cast<const workflow_load&>(*member).lease_->fence);
        }
        return workflow_sql::load(arguments);
    }

    void decode(rows answer) override
    {
        result = to_stored_workflow(workflow_sql::load.read(std::move(answer)));
    }

    void report(runtime::event_sink& sink) const override
    {
        report_if_lost(sink, *lease_, result.has_value());
    }

    std::optional<backend::stored_workflow> result;

private:
    const std::shared_ptr<backend::job_lease> lease_;
};

/// Stores a step of a job.
class step_save final : public command {
public:
    step_save(const server_engine& engine, std::shared_ptr<backend::job_lease> lease,
              core::finished_step step)
        : command(queue_schema()), engine_(engine), lease_(std::move(lease)), step_(std::move(step))
    {
        std::ranges::sort(step_.created_children);
    }

    const void* kind() const noexcept override { return &workflow_sql::save_steps; }
    std::size_t size() const noexcept override { return 1; }
    std::size_t bytes() const noexcept override { return step_.value.size(); }

    call encode(std::span<const std::shared_ptr<command>> commands) const override
    {
        workflow_sql::save_steps_parameters arguments{};
        arguments.clock = engine_.clock_argument();
        std::int64_t number = 0;
        for (const std::shared_ptr<command>& member : commands) {
            static_cast<const step_save&>(*member).add_step(arguments, ++number);
        }
        return workflow_sql::save_steps(arguments);
    }

    void decode(rows answer) override { result = workflow_sql::save_steps.read(std::move(answer)); }
    void report(runtime::event_sink& sink) const override { report_if_lost(sink, *lease_, result); }

    bool result = false;

private:
    /// `number`: its place in the call, counted from 1.
    void add_step(workflow_sql::save_steps_parameters& arguments, std::int64_t number) const
    {
        add_step_fence(arguments, lease_->fence);
        arguments.numbers.add(step_.key.number);
        arguments.kinds.add(core::text_of(step_.key.kind));
        arguments.names.add(step_.key.name);
        arguments.new_values.add(step_.value);
        arguments.durations.add(step_.elapsed);
        arguments.errors.add_optional(optional_view(step_.error));
        arguments.are_repeated.add(step_.is_repeated);
        arguments.follows.add_optional(step_.key.follows);
        for (const std::int64_t child_id : step_.children) {
            arguments.parent_numbers.add(number);
            arguments.child_ids.add(child_id);
            arguments.are_created.add(std::ranges::binary_search(step_.created_children, child_id));
        }
    }

    const server_engine& engine_; ///< used only by `encode`, which the engine itself calls
    const std::shared_ptr<backend::job_lease> lease_;
    core::finished_step step_;
};

/// Sends a signal, in a call that all such operations share.
class signal_send final : public command {
public:
    signal_send(const server_engine& engine, core::new_signal sent)
        : command(queue_schema()), engine_(engine), sent_(std::move(sent))
    {
    }

    const void* kind() const noexcept override { return &workflow_sql::send_signals; }
    std::size_t size() const noexcept override { return 1; }
    std::size_t bytes() const noexcept override { return sent_.value.size(); }

    call encode(std::span<const std::shared_ptr<command>> commands) const override
    {
        workflow_sql::send_signals_parameters arguments{};
        arguments.clock = engine_.clock_argument();
        for (const std::shared_ptr<command>& member : commands) {
            const core::new_signal& sent = static_cast<const signal_send&>(*member).sent_;
            arguments.names.add(sent.name);
            arguments.new_values.add(sent.value);
            arguments.ttls.add(sent.ttl);
        }
        return workflow_sql::send_signals(arguments);
    }

    void decode(rows answer) override
    {
        result = workflow_sql::send_signals.read(std::move(answer));
    }

    bool result = false;

private:
    const server_engine& engine_; ///< used only by `encode`, which the engine itself calls
    const core::new_signal sent_;
};

class server_workflows final : public backend::workflows {
public:
    explicit server_workflows(std::shared_ptr<server_engine> engine) : engine_(std::move(engine)) {}

    runtime::request<void> transaction(std::function<void(skein::transaction&)> work,
                                       bool has_user_sql) const override
    {
        const auto request =
            std::make_shared<user_transaction>(std::move(work), runtime::callback_mode::writing);
        request->has_user_sql = has_user_sql;
        return request;
    }

    runtime::request<std::optional<backend::stored_workflow>>
    load(std::shared_ptr<backend::job_lease> lease) const override
    {
        return std::make_shared<workflow_load>(std::move(lease));
    }

    runtime::request<bool> save_step(std::shared_ptr<backend::job_lease> lease,
                                     core::finished_step step) const override
    {
        return std::make_shared<step_save>(*engine_, std::move(lease), std::move(step));
    }

    runtime::request<std::optional<core::wait_status>>
    poll_wait(std::shared_ptr<backend::job_lease> lease, core::timed_wait wait) const override
    {
        auto poll = workflow_sql::poll_wait({.clock = engine_->clock_argument(),
                                             .id = lease->fence.id,
                                             .worker = lease->fence.worker_id,
                                             .attempt = lease->fence.attempts,
                                             .number = wait.key.number,
                                             .kind = core::text_of(wait.key.kind),
                                             .name = wait.key.name,
                                             .limit = wait.limit,
                                             .follows = wait.key.follows});
        return make_step_query(std::move(lease), std::move(poll), to_wait_status);
    }

    runtime::request<std::optional<backend::awaited_jobs>>
    await_jobs(std::shared_ptr<backend::job_lease> lease, core::timed_wait wait,
               std::vector<std::int64_t> ids) const override
    {
        auto look = workflow_sql::await_jobs({.clock = engine_->clock_argument(),
                                              .id = lease->fence.id,
                                              .worker = lease->fence.worker_id,
                                              .attempt = lease->fence.attempts,
                                              .number = wait.key.number,
                                              .name = wait.key.name,
                                              .limit = wait.limit,
                                              .ids = to_id_array(ids),
                                              .follows = wait.key.follows});
        return make_step_query(std::move(lease), std::move(look), to_awaited_jobs);
    }

    runtime::request<bool> reopen_wait(std::shared_ptr<backend::job_lease> lease,
                                       std::int64_t step_number) const override
    {
        auto reopen = workflow_sql::reopen_wait({.id = lease->fence.id,
                                                 .worker = lease->fence.worker_id,
                                                 .attempt = lease->fence.attempts,
                                                 .number = step_number});
        return make_step_query(std::move(lease), std::move(reopen), to_flag);
    }

    runtime::request<bool> note_bypassed(std::shared_ptr<backend::job_lease> lease,
                                         std::int64_t step_number,
                                         std::string reached) const override
    {
        auto note = workflow_sql::note_bypassed({.id = lease->fence.id,
                                                 .worker = lease->fence.worker_id,
                                                 .attempt = lease->fence.attempts,
                                                 .number = step_number,
                                                 .reached = reached});
        return make_step_query(std::move(lease), std::move(note), to_flag);
    }

    runtime::request<bool> end_wait(std::int64_t job_id) const override
    {
        return make_query(
            queue_schema(),
            workflow_sql::end_wait({.clock = engine_->clock_argument(), .id = job_id}), to_flag);
    }

    runtime::request<std::vector<backend::descendant>>
    descendants_of(std::vector<std::int64_t> ids) const override
    {
        return make_read(queue_schema(), workflow_sql::descendants({.ids = to_id_array(ids)}),
                         to_descendants);
    }

    runtime::request<bool> signal(core::new_signal sent) const override
    {
        if (!sent.replaces) {
            return std::make_shared<signal_send>(*engine_, std::move(sent));
        }
        return make_query(queue_schema(),
                          workflow_sql::replace_signal({.clock = engine_->clock_argument(),
                                                        .name = sent.name,
                                                        .value = sent.value,
                                                        .ttl = sent.ttl}),
                          to_flag);
    }

    /// It delivers the signals first, because their copies stay for as long as nobody claims.
    backend::bulk_operation prune_signals() const override
    {
        const auto deliver = [engine = engine_](const backend::slice_range& /*range*/) {
            return make_query(
                queue_schema(),
                workflow_sql::deliver_signals.unprepared({.clock = engine->clock_argument()}),
                [](std::optional<bool> has_more) {
                    return backend::slice_result{.has_more = to_flag(has_more)};
                });
        };
        const auto remove = [engine = engine_](const backend::slice_range& /*range*/) {
            return make_slice(queue_schema(), workflow_sql::prune_signals.unprepared(
                                                  {.clock = engine->clock_argument(),
                                                   .max_count = backend::slice_size}));
        };
        return {{.run_slice = deliver}, {.run_slice = remove}};
    }

    runtime::request<std::vector<backend::job_stake>>
    stakes_of(std::vector<std::int64_t> ids) const override
    {
        return make_read(queue_schema(), workflow_sql::stakes.unprepared({.ids = to_id_array(ids)}),
                         to_stakes);
    }

    runtime::request<std::optional<std::string>> find_signal(std::string name) const override
    {
        return make_read(queue_schema(),
                         workflow_sql::find_signal.unprepared(
                             {.clock = engine_->clock_argument(), .name = name}),
                         [](std::optional<std::string> value) { return value; });
    }

    runtime::request<workflow_info> find(std::int64_t job_id) const override
    {
        return make_read(
            queue_schema(),
            workflow_sql::find.unprepared(
                {.id = job_id, .limit = static_cast<std::int64_t>(workflow_info::max_listed_jobs)}),
            to_workflow_info);
    }

    runtime::request<std::vector<queue_waits>> waits() const override
    {
        return make_read(queue_schema(),
                         workflow_sql::waits.unprepared({.limit = backend::max_examined_rows}),
                         to_queue_waits);
    }

    runtime::request<std::vector<out_of_order_jobs>> out_of_order() const override
    {
        return make_read(
            queue_schema(),
            workflow_sql::out_of_order.unprepared({.limit = backend::max_examined_rows}),
            to_out_of_order);
    }

private:
    const std::shared_ptr<server_engine> engine_;
};

} // namespace

std::shared_ptr<const backend::workflows> make_workflows(std::shared_ptr<server_engine> engine)
{
    return std::make_shared<server_workflows>(std::move(engine));
}

std::shared_ptr<const backend::workflows> server_queue::make_workflows() const
{
    return postgres::make_workflows(std::static_pointer_cast<server_engine>(engine()));
}

} // namespace skein::postgres
