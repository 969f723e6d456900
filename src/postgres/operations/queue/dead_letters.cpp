// Makes dead letters of jobs that can never run again, redrives them, and removes them.

#include "postgres/operations/queue/dead_letters.hpp"

#include "backend/bulk.hpp"
#include "backend/events.hpp"
#include "core/error.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/bulk.hpp"
#include "postgres/operations/queue/candidates.hpp"
#include "postgres/operations/queue/inspect.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/constants.hpp"
#include "postgres/sql/queue/dead_letters.hpp"

#include <iterator>
#include <limits>
#include <span>
#include <utility>

namespace skein::postgres {

namespace {

/// Makes dead letters of the jobs that have expired, or whose last attempt has lapsed.
class job_sweep final : public command {
public:
    /// `max_jobs` applies to each of the two kinds.
    job_sweep(std::shared_ptr<const server_queue> queue, std::int64_t max_jobs)
        : command(queue_schema()), queue_(std::move(queue)), max_jobs_(max_jobs)
    {
    }

    const void* kind() const noexcept override { return nullptr; }
    std::size_t size() const noexcept override { return 1; }

    call encode(std::span<const std::shared_ptr<command>> /*commands*/) const override
    {
        static const auto prepared =
            make_statement("skein_queue_sweep", sql::queue::dead_letters::sweep, with_names({1}));
        return {prepared,
                {queue_->name_parameter(), queue_->now_parameter(), value_of(max_jobs_),
                 observed_parameter(*queue_->engine())}};
    }

    void decode(rows row) override
    {
        using column = sql::queue::dead_letters::sweep_columns;
        while (row.next()) {
            ++result.count;
            swept_.add({queue_->name(), row.integer(column::id), row.text(column::payload)},
                       row.integer(column::lapsed_attempt), row.flag(column::has_expired));
        }
        result.has_more = std::cmp_greater_equal(result.count, max_jobs_);
    }

    void committed() noexcept override { swept_.log(*queue_->engine()); }
    void report(runtime::event_sink& sink) const override { swept_.report(sink); }

    backend::slice_result result;

private:
    const std::shared_ptr<const server_queue> queue_;
    const std::int64_t max_jobs_;
    swept_jobs swept_;
};

/// Replaces a dead letter with a new job.
class job_redrive final : public command {
public:
    job_redrive(std::shared_ptr<const server_queue> queue, std::int64_t dead_id)
        : command(queue_schema()), queue_(std::move(queue)), dead_id_(dead_id)
    {
    }

    const void* kind() const noexcept override { return nullptr; }
    std::size_t size() const noexcept override { return 1; }

    call encode(std::span<const std::shared_ptr<command>> /*commands*/) const override
    {
        static const auto prepared = make_statement(
            "skein_queue_redrive", sql::queue::dead_letters::redrive, with_names({2}));
        return {prepared,
                {queue_->now_parameter(), queue_->name_parameter(), value_of(dead_id_),
                 observed_parameter(*queue_->engine())}};
    }

    void decode(rows row) override
    {
        using column = sql::queue::dead_letters::redrive_columns;
        if (row.next()) {
            result = row.optional_integer(column::new_id);
            headers_ = row.optional_text(column::new_headers);
            payload_ = row.text(column::payload);
        }
    }

    void report(runtime::event_sink& sink) const override
    {
        if (result) {
            backend::emit_enqueued(sink, {queue_->name(), *result, payload_},
                                   backend::job_origin::redrive, headers_);
        }
    }

    std::optional<std::int64_t> result; ///< the id of the new job, if the dead letter existed

private:
    const std::shared_ptr<const server_queue> queue_;
    const std::int64_t dead_id_;
    std::optional<std::string> headers_; ///< as stored
    std::string payload_;                ///< empty without an observer
};

runtime::request<backend::row_position> find_last_dead_letter(const server_queue& queue,
                                                              const core::retention_limits& limits)
{
    static const auto prepared =
        make_statement("skein_queue_last_dead_letter", sql::queue::dead_letters::last_dead_letter,
                       with_names({1}));
    return make_bound(queue_schema(), {prepared,
                                       {queue.name_parameter(), queue.now_parameter(),
                                        value_of(limits.older_than), value_of(limits.keep)}});
}

/// The parameters that `find_candidates`, `redrive_slice` and `remove_slice` have in common.
std::vector<parameter> dead_slice_parameters(const server_queue& queue,
                                             const core::dead_letter_filter& filter,
                                             const slice_scope& scope)
{
    const backend::slice_range& range = scope.range;
    std::vector<parameter> parameters =
        ended_filter_parameters(queue, sql::constants::dead, filter);
    parameters.insert(parameters.end(), {scope.ids, value_of(range.after.time),
                                         value_of(range.after.id), value_of(range.last.time),
                                         value_of(range.last.id), value_of(backend::slice_size)});
    return parameters;
}

candidate_finder dead_candidates(std::shared_ptr<const server_queue> queue,
                                 core::dead_letter_filter filter)
{
    static const auto prepared = make_statement(
        "skein_queue_dead_candidates", sql::queue::dead_letters::find_candidates, with_names({1}));
    return [queue = std::move(queue), filter = std::move(filter)](const slice_scope& scope) {
        return call{prepared, dead_slice_parameters(*queue, filter, scope)};
    };
}

struct redriven_job {
    backend::reported_job job;
    std::optional<std::string> headers; ///< as stored
};

struct redriven_slice {
    backend::slice_result slice;
    std::vector<redriven_job> jobs;
};

redriven_slice read_redriven_slice(rows row, std::string_view queue)
{
    using column = sql::queue::dead_letters::redrive_slice_columns;
    redriven_slice redriven;
    while (row.next()) {
        const std::int64_t dead_id = row.integer(column::dead_id);
        const std::int64_t new_id = row.integer(column::new_id);
        redriven.slice.end = {.time = row.integer(column::died_at), .id = dead_id};
        redriven.slice.new_ids.emplace_back(dead_id, new_id);
        redriven.jobs.push_back(
            {{queue, new_id, row.text(column::payload)}, row.optional_text(column::new_headers)});
    }
    redriven.slice.count = redriven.jobs.size();
    redriven.slice.has_more = std::ssize(redriven.jobs) == backend::slice_size;
    return redriven;
}

} // namespace

void swept_jobs::add(backend::reported_job job, std::int64_t lapsed_attempt, bool has_expired)
{
    deaths_.push_back(
        {std::move(job), has_expired ? core::expired_error : core::lapsed_error, lapsed_attempt});
}

void swept_jobs::log(runtime::engine& engine) const noexcept
{
    for (const death& entry : deaths_) {
        if (entry.error == core::lapsed_error) {
            backend::log_lapsed_dead_letter(engine, entry.job.queue, entry.job.id);
        }
    }
}

void swept_jobs::report(runtime::event_sink& sink) const
{
    for (const death& entry : deaths_) {
        backend::emit_swept(sink, entry.job, entry.error, entry.lapsed_attempt);
    }
}

backend::bulk_operation server_queue::sweep() const
{
    return {{.run_slice = [queue = self()](const backend::slice_range& /*range*/) {
        return std::make_shared<job_sweep>(queue, backend::slice_size);
    }}};
}

runtime::request<std::size_t> server_queue::sweep_at_once() const
{
    const auto full_sweep =
        std::make_shared<job_sweep>(self(), std::numeric_limits<std::int64_t>::max());
    return {full_sweep, full_sweep->result.count};
}

runtime::request<std::optional<std::int64_t>> server_queue::redrive(std::int64_t id) const
{
    return std::make_shared<job_redrive>(self(), id);
}

backend::bulk_operation server_queue::redrive_many(core::dead_letter_filter filter) const
{
    static const auto prepared = make_statement(
        "skein_queue_redrive_slice", sql::queue::dead_letters::redrive_slice, with_names({1}));
    const auto run_slice = [queue = self(), filter](const slice_scope& scope) {
        std::vector<parameter> parameters = dead_slice_parameters(*queue, filter, scope);
        parameters.push_back(queue->now_parameter());
        parameters.push_back(observed_parameter(*queue->engine()));
        const auto read = [queue, continuation = scope.continuation()](rows row) {
            redriven_slice redriven = read_redriven_slice(std::move(row), queue->name());
            continuation(redriven.slice);
            return redriven;
        };
        const auto redrives = make_query(queue_schema(), {prepared, std::move(parameters)}, read);
        redrives->on_report = [](runtime::event_sink& sink, const redriven_slice& redriven) {
            for (const auto& [job, headers] : redriven.jobs) {
                backend::emit_enqueued(sink, job, backend::job_origin::redrive, headers);
            }
        };
        return runtime::request<backend::slice_result>(redrives, redrives->result.slice);
    };
    return {{[queue = self()] { return find_last_dead_letter(*queue, {}); },
             matching_slices(test_of(filter), dead_candidates(self(), filter), run_slice)}};
}

runtime::request<bool> server_queue::remove_dead_letter(std::int64_t id) const
{
    static const auto prepared = make_statement("skein_queue_remove_dead_letter",
                                                sql::queue::dead_letters::remove, with_names({1}));
    return make_query(queue_schema(), {prepared, {name_parameter(), value_of(id)}},
                      [](rows row) { return row.next() && row.integer(0) != 0; });
}

backend::bulk_operation server_queue::remove_dead_letters(core::dead_letter_filter filter,
                                                          core::retention_limits limits) const
{
    static const auto prepared = make_statement(
        "skein_queue_remove_slice", sql::queue::dead_letters::remove_slice, with_names({1}));
    const auto run_slice = [queue = self(), filter](const slice_scope& scope) {
        const auto read = [continuation = scope.continuation()](rows row) {
            backend::slice_result slice = read_slice(std::move(row));
            continuation(slice);
            return slice;
        };
        return make_query(queue_schema(), {prepared, dead_slice_parameters(*queue, filter, scope)},
                          read);
    };
    return {{[queue = self(), limits] { return find_last_dead_letter(*queue, limits); },
             matching_slices(test_of(filter), dead_candidates(self(), filter), run_slice)}};
}

} // namespace skein::postgres
