// What operators do with live jobs: cancel, change and stop them, and pause their queue.

#include "postgres/operations/queue/control.hpp"

#include "backend/events.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/bulk.hpp"
#include "postgres/operations/queue/candidates.hpp"
#include "postgres/operations/queue/inspect.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/queue/control.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

namespace skein::postgres {

namespace {

/// Cancels a job whose queue is known only from the result.
class job_cancel final : public command {
public:
    job_cancel(std::int64_t id, parameter is_observed)
        : command(queue_schema()), id_(id), is_observed_(std::move(is_observed))
    {
    }

    const void* kind() const noexcept override { return nullptr; }
    std::size_t size() const noexcept override { return 1; }

    call encode(std::span<const std::shared_ptr<command>> /*commands*/) const override
    {
        static const auto prepared =
            make_statement("skein_queue_cancel_any", sql::queue::control::cancel_in_any_queue);
        return {prepared, {value_of(id_), is_observed_}};
    }

    void decode(rows row) override
    {
        using column = sql::queue::control::cancel_in_any_queue_columns;
        result = row.next();
        if (result) {
            job_.emplace(row.text(column::queue), id_, row.text(column::payload));
        }
    }

    void report(runtime::event_sink& sink) const override
    {
        if (result) {
            backend::emit_cancelled(sink, *job_);
        }
    }

    bool result = false;

private:
    const std::int64_t id_;
    const parameter is_observed_;
    std::optional<backend::reported_job> job_;
};

/// Appends the parameters `payload`, `priority`, `run_at` and `delay`.
void add_change(std::vector<parameter>& parameters, const core::job_change& change)
{
    parameters.push_back(value_of(optional_view(change.payload)));
    parameters.push_back(value_of(change.priority));
    parameters.push_back(value_of(change.run_at));
    parameters.push_back(change.exact_delay ? value_of(change.exact_delay->count()) : std::nullopt);
}

runtime::request<backend::row_position> find_last_job()
{
    static const auto prepared =
        make_statement("skein_queue_last_job", sql::queue::control::last_job);
    return make_bound(queue_schema(), {prepared, {}});
}

/// The parameters that `find_candidates`, `cancel_slice` and `change_slice` have in common.
std::vector<parameter> job_slice_parameters(const server_queue& queue,
                                            const core::job_filter& filter,
                                            const slice_scope& scope)
{
    std::vector<parameter> parameters = live_filter_parameters(queue, filter);
    parameters.insert(parameters.end(),
                      {filter.kind ? scope.payloads : parameter(), scope.ids,
                       value_of(scope.range.after.id), value_of(scope.range.last.id),
                       value_of(backend::slice_size), queue.now_parameter()});
    return parameters;
}

candidate_finder live_candidates(std::shared_ptr<const server_queue> queue, core::job_filter filter)
{
    static const auto prepared = make_statement(
        "skein_queue_live_candidates", sql::queue::control::find_candidates, live_filter_names());
    return [queue = std::move(queue), filter = std::move(filter)](const slice_scope& scope) {
        return call{prepared, job_slice_parameters(*queue, filter, scope)};
    };
}

struct cancelled_slice {
    backend::slice_result slice;
    std::vector<backend::reported_job> jobs; ///< by ascending id
};

cancelled_slice read_cancelled_slice(rows row, std::string_view queue)
{
    using column = sql::queue::control::cancel_slice_columns;
    cancelled_slice cancelled;
    while (row.next()) {
        cancelled.jobs.emplace_back(queue, row.integer(column::id), row.text(column::payload));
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

backend::slice_result read_changed_slice(rows row)
{
    using column = sql::queue::control::change_slice_columns;
    backend::slice_result slice;
    for (std::int64_t row_count = 1; row.next(); ++row_count) {
        slice.count += row.flag(column::is_changed) ? 1U : 0U;
        slice.has_more = row_count == backend::slice_size;
        slice.end.id = std::max(slice.end.id, row.integer(column::id));
    }
    return slice;
}

} // namespace

runtime::request<bool> server_queue::cancel(std::int64_t id) const
{
    static const auto prepared =
        make_statement("skein_queue_cancel", sql::queue::control::cancel, with_names({1}));
    struct cancelled_job {
        bool is_cancelled = false;
        std::string payload = {}; ///< empty without an observer
    };
    const auto read = [](rows row) {
        return row.next() ? cancelled_job{true, std::string(row.text(0))} : cancelled_job{};
    };
    const auto cancellation = make_query(
        queue_schema(), {prepared, {name_parameter(), value_of(id), observed_parameter(*engine())}},
        read);
    cancellation->on_report = [queue = self(), id](runtime::event_sink& sink,
                                                   const cancelled_job& job) {
        if (job.is_cancelled) {
            backend::emit_cancelled(sink, {queue->name(), id, job.payload});
        }
    };
    return {cancellation, cancellation->result.is_cancelled};
}

runtime::request<bool> cancel_job(runtime::engine& engine, std::int64_t id)
{
    return std::make_shared<job_cancel>(id, observed_parameter(engine));
}

backend::bulk_operation server_queue::cancel_many(core::job_filter filter) const
{
    static const auto prepared = make_statement(
        "skein_queue_cancel_slice", sql::queue::control::cancel_slice, live_filter_names());
    const auto run_slice = [queue = self(), filter](const slice_scope& scope) {
        std::vector<parameter> parameters = job_slice_parameters(*queue, filter, scope);
        parameters.push_back(observed_parameter(*queue->engine()));
        const auto read = [queue, continuation = scope.continuation()](rows row) {
            cancelled_slice cancelled = read_cancelled_slice(std::move(row), queue->name());
            continuation(cancelled.slice);
            return cancelled;
        };
        const auto cancellation =
            make_query(queue_schema(), {prepared, std::move(parameters)}, read);
        cancellation->on_report = report_cancelled;
        return runtime::request<backend::slice_result>(cancellation, cancellation->result.slice);
    };
    return {{find_last_job,
             matching_slices(test_of(filter), live_candidates(self(), filter), run_slice)}};
}

runtime::request<bool> server_queue::change(std::int64_t id, core::job_change change) const
{
    static const auto prepared =
        make_statement("skein_queue_change", sql::queue::control::change, with_names({1}));
    std::vector<parameter> parameters{name_parameter(), value_of(id), now_parameter()};
    add_change(parameters, change);
    return make_query(queue_schema(), {prepared, std::move(parameters)},
                      [](rows row) { return row.next() && row.flag(0); });
}

backend::bulk_operation server_queue::change_many(core::job_filter filter,
                                                  core::job_change changes) const
{
    static const auto prepared = make_statement(
        "skein_queue_change_slice", sql::queue::control::change_slice, live_filter_names());
    const auto run_slice = [queue = self(), filter,
                            change = std::move(changes)](const slice_scope& scope) {
        std::vector<parameter> parameters = job_slice_parameters(*queue, filter, scope);
        add_change(parameters, change);
        const auto read = [continuation = scope.continuation()](rows row) {
            backend::slice_result slice = read_changed_slice(std::move(row));
            continuation(slice);
            return slice;
        };
        return make_query(queue_schema(), {prepared, std::move(parameters)}, read);
    };
    return {{find_last_job,
             matching_slices(test_of(filter), live_candidates(self(), filter), run_slice)}};
}

runtime::request<bool> server_queue::request_stop(std::int64_t id) const
{
    static const auto prepared = make_statement("skein_queue_request_stop",
                                                sql::queue::control::request_stop, with_names({1}));
    return make_query(queue_schema(), {prepared, {name_parameter(), value_of(id), now_parameter()}},
                      read_has_row);
}

/// A pause is a single row and changes no job, so one slice does it.
backend::bulk_operation server_queue::set_paused(bool is_paused) const
{
    static const auto pause =
        make_statement("skein_queue_pause", sql::queue::control::pause, stores_names({1}));
    static const auto resume =
        make_statement("skein_queue_resume", sql::queue::control::resume, with_names({1}));
    return {{.run_slice = [queue = self(), is_paused](const backend::slice_range& /*range*/) {
        return make_query(
            queue_schema(), {is_paused ? pause : resume, {queue->name_parameter()}},
            [](rows row) { return backend::slice_result{.count = row.next() ? 1U : 0U}; });
    }}};
}

} // namespace skein::postgres
