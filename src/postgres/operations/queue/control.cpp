// What operators do with live jobs: cancel, change and stop them, and pause their queue.

#include "postgres/sql/queue/control.hpp"
#include "backend/events.hpp"
#include "core/saturating.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/bulk.hpp"
#include "postgres/operations/queue/candidates.hpp"
#include "postgres/operations/queue/inspect.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/future_times.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

namespace skein::postgres {

namespace {

/// Sets the arguments that `change`, `change_slice` and `move_slice` have in common.
template <class Parameters>
void set_change(Parameters& arguments, const core::job_change& change)
{
    arguments.payload = optional_view(change.payload);
    arguments.priority = change.priority;
    arguments.starts_over = change.starts_over;
    arguments.first_step = optional_view(change.first_step);
    if (change.run_at) {
        arguments.run_at = change.run_at->microseconds();
    }
    if (change.delay) {
        arguments.delay = core::seconds_of_length(*change.delay);
    }
}

runtime::request<backend::row_position> find_last_job()
{
    return make_bound(queue_schema(), sql::queue::control::last_job());
}

/// The arguments that all statements about a slice of live jobs have in common.
template <class Parameters>
Parameters job_slice_arguments(const server_queue& queue, const core::job_filter& filter,
                               const slice_scope& scope)
{
    auto arguments = live_filter_arguments<Parameters>(queue.name(), filter);
    if (filter.needs_contents()) {
        arguments.payloads = scope.payloads;
    }
    arguments.ids = scope.ids;
    arguments.after_id = scope.range.after.id;
    arguments.last_id = scope.range.last.id;
    arguments.limit = backend::slice_size;
    arguments.clock = queue.clock_argument();
    return arguments;
}

auto live_candidates(std::shared_ptr<const server_queue> queue, core::job_filter filter)
{
    return [queue = std::move(queue), filter = std::move(filter)](const slice_scope& scope) {
        return sql::queue::control::find_candidates(
            job_slice_arguments<sql::queue::control::find_candidates_parameters>(*queue, filter,
                                                                                 scope));
    };
}

auto move_call(const server_queue& queue, const core::job_filter& filter, const slice_scope& scope,
               const core::job_change& change)
{
    auto arguments =
        job_slice_arguments<sql::queue::control::move_slice_parameters>(queue, filter, scope);
    arguments.target = *change.queue;
    arguments.edits_jobs = change.edits_job();
    set_change(arguments, change);
    return sql::queue::control::move_slice(arguments);
}

struct cancelled_slice {
    backend::slice_result slice;
    std::vector<backend::reported_job> jobs; ///< by ascending id
};

cancelled_slice to_cancelled_slice(const std::vector<sql::queue::control::cancel_slice_row>& jobs,
                                   std::string_view queue)
{
    cancelled_slice cancelled;
    for (const auto& row : jobs) {
        cancelled.jobs.emplace_back(queue, row.id, optional_view(row.payload).value_or(""));
    }
    std::ranges::sort(cancelled.jobs, {}, &backend::reported_job::id);
    cancelled.slice.count = cancelled.jobs.size();
    cancelled.slice.has_more = std::ssize(cancelled.jobs) == backend::slice_size;
    cancelled.slice.end.id = cancelled.jobs.empty() ? 0 : cancelled.jobs.back().id;
    return cancelled;
}

void report_cancelled(runtime::event_sink& sink, const cancelled_slice& cancelled)
{
    for (const backend::reported_job& job : cancelled.jobs) {
        backend::emit_cancelled(sink, job);
    }
}

template <class Row>
backend::slice_result to_changed_slice(const std::vector<Row>& jobs)
{
    backend::slice_result slice;
    slice.has_more = std::ssize(jobs) == backend::slice_size;
    for (const auto& row : jobs) {
        slice.count += row.is_changed ? 1U : 0U;
        slice.end.id = std::max(slice.end.id, row.id);
    }
    return slice;
}

/// Cancels one job, in a call that all such operations share, whatever their queues are.
class job_cancel final : public command {
public:
    job_cancel(std::shared_ptr<const server_queue> queue, std::int64_t id)
        : command(queue_schema()), queue_(std::move(queue)), id_(id)
    {
    }

    const void* kind() const noexcept override { return &sql::queue::control::cancel; }
    std::size_t size() const noexcept override { return 1; }

    call encode(std::span<const std::shared_ptr<command>> commands) const override
    {
        sql::queue::control::cancel_parameters arguments{};
        arguments.clock = queue_->clock_argument();
        arguments.is_observed = queue_->engine()->has_observer();
        for (const std::shared_ptr<command>& member : commands) {
            const auto& cancel = static_cast<const job_cancel&>(*member);
            arguments.queues.add(cancel.queue_->name());
            arguments.ids.add(cancel.id_);
        }
        return sql::queue::control::cancel(arguments);
    }

    void decode(rows answer) override
    {
        auto row = sql::queue::control::cancel.read(std::move(answer));
        result = row.has_value();
        payload_ = row ? std::move(row->payload).value_or("") : "";
    }

    void report(runtime::event_sink& sink) const override
    {
        if (result) {
            backend::emit_cancelled(sink, {queue_->name(), id_, payload_});
        }
    }

    bool result = false;

private:
    const std::shared_ptr<const server_queue> queue_;
    const std::int64_t id_;
    std::string payload_; ///< empty without an observer
};

} // namespace

runtime::request<bool> server_queue::cancel(std::int64_t id) const
{
    return std::make_shared<job_cancel>(self(), id);
}

backend::bulk_operation server_queue::cancel_many(core::job_filter filter) const
{
    const auto run_slice = [queue = self(), filter](const slice_scope& scope) {
        auto arguments = job_slice_arguments<sql::queue::control::cancel_slice_parameters>(
            *queue, filter, scope);
        arguments.is_observed = queue->engine()->has_observer();
        const auto to_slice = [queue, continuation = scope.continuation()](const auto& jobs) {
            cancelled_slice cancelled = to_cancelled_slice(jobs, queue->name());
            continuation(cancelled.slice);
            return cancelled;
        };
        const auto cancellation =
            make_query(queue_schema(), sql::queue::control::cancel_slice(arguments), to_slice);
        cancellation->on_report = report_cancelled;
        return runtime::request<backend::slice_result>(cancellation, cancellation->result.slice);
    };
    return {{find_last_job,
             matching_slices(test_of(filter), live_candidates(self(), filter), run_slice)}};
}

runtime::request<bool> server_queue::change(std::int64_t id, core::job_change change) const
{
    if (change.queue) {
        const slice_scope only_job{
            {.after = {.id = core::saturating_subtract(id, 1)}, .last = {.id = id}}};
        return make_query(queue_schema(), move_call(*this, {}, only_job, change),
                          [](const auto& jobs) { return to_changed_slice(jobs).count == 1; });
    }
    sql::queue::control::change_parameters arguments{};
    arguments.queue = name_;
    arguments.id = id;
    arguments.clock = clock_argument();
    set_change(arguments, change);
    return make_query(queue_schema(), sql::queue::control::change(arguments),
                      [](std::optional<bool> is_changed) { return is_changed.value_or(false); });
}

backend::bulk_operation server_queue::change_many(core::job_filter filter,
                                                  core::job_change changes) const
{
    const auto run_slice =
        [queue = self(), filter, change = std::move(changes)](
            const slice_scope& scope) -> runtime::request<backend::slice_result> {
        const auto to_slice = [continuation = scope.continuation()](const auto& jobs) {
            backend::slice_result slice = to_changed_slice(jobs);
            continuation(slice);
            return slice;
        };
        if (change.queue) {
            return make_query(queue_schema(), move_call(*queue, filter, scope, change), to_slice);
        }
        auto arguments = job_slice_arguments<sql::queue::control::change_slice_parameters>(
            *queue, filter, scope);
        set_change(arguments, change);
        return make_query(queue_schema(), sql::queue::control::change_slice(arguments), to_slice);
    };
    return {{find_last_job,
             matching_slices(test_of(filter), live_candidates(self(), filter), run_slice)}};
}

runtime::request<bool> server_queue::request_stop(std::int64_t id) const
{
    return make_query(queue_schema(), sql::queue::control::request_stop(
                                          {.queue = name_, .id = id, .clock = clock_argument()}));
}

backend::bulk_step server_queue::repair_future_times() const
{
    return {.run_slice = [queue = self()](const backend::slice_range& /*range*/) {
        return make_slice(queue_schema(),
                          sql::future_times::repair_jobs.unprepared(
                              {.queue = queue->name(), .clock = queue->clock_argument()}));
    }};
}

/// A pause is a single row and changes no job, so one slice does it.
backend::bulk_operation server_queue::set_paused(bool is_paused) const
{
    return {{.run_slice = [queue = self(), is_paused](const backend::slice_range& /*range*/) {
        return make_query(
            queue_schema(),
            is_paused ? sql::queue::control::pause({.queue = queue->name()})
                      : sql::queue::control::resume({.queue = queue->name()}),
            [](bool is_changed) { return backend::slice_result{.count = is_changed ? 1U : 0U}; });
    }}};
}

} // namespace skein::postgres
