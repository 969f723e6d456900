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
#include <span>
#include <utility>

namespace skein::postgres {

namespace {

/// Makes dead letters of the jobs that have expired, whose last attempt has lapsed, or that
/// require a job that has failed: one slice of each kind.
class job_sweep final : public command {
public:
    explicit job_sweep(std::shared_ptr<const server_queue> queue)
        : command(queue_schema()), queue_(std::move(queue))
    {
    }

    const void* kind() const noexcept override { return nullptr; }
    std::size_t size() const noexcept override { return 1; }

    call encode(std::span<const std::shared_ptr<command>> /*commands*/) const override
    {
        return sql::queue::dead_letters::sweep({.queue = queue_->name(),
                                                .clock = queue_->clock_argument(),
                                                .max_jobs = backend::slice_size,
                                                .is_observed = queue_->engine()->has_observer()});
    }

    void decode(rows answer) override
    {
        for (const auto& row : sql::queue::dead_letters::sweep.read(std::move(answer))) {
            ++result.count;
            const std::string_view error =
                optional_view(row.dependency_error)
                    .value_or(row.has_expired ? core::expired_error : core::lapsed_error);
            swept_.add({queue_->name(), row.id, optional_view(row.payload).value_or("")},
                       row.lapsed_attempt, error);
        }
        result.has_more = std::cmp_greater_equal(result.count, backend::slice_size);
    }

    void committed() noexcept override { swept_.log(*queue_->engine()); }
    void report(runtime::event_sink& sink) const override { swept_.report(sink); }

    backend::slice_result result;

private:
    const std::shared_ptr<const server_queue> queue_;
    swept_jobs swept_;
};

using redriven_row = sql::queue::dead_letters::redriven_row;

/// Tells the observer of the job or message that a redrive has made.
void report_redrive(runtime::event_sink& sink, std::string_view queue, const redriven_row& row)
{
    if (row.transport && row.group_id) {
        backend::emit_message_published(sink, *row.transport, *row.group_id, row.headers);
    } else {
        backend::emit_enqueued(sink, {queue, row.id, optional_view(row.payload).value_or("")},
                               backend::job_origin::redrive, row.headers);
    }
}

struct single_redrive {
    bool has_existed = false;
    std::optional<redriven_row> letter;
};

runtime::request<backend::row_position> find_last_dead_letter(const server_queue& queue,
                                                              const core::retention_limits& limits)
{
    return make_bound(queue_schema(),
                      sql::queue::dead_letters::last_dead_letter({.queue = queue.name(),
                                                                  .clock = queue.clock_argument(),
                                                                  .older_than = limits.older_than,
                                                                  .keep = limits.keep}));
}

/// The arguments that `find_candidates`, `redrive_slice` and `remove_slice` have in common.
template <class Parameters>
Parameters dead_slice_arguments(const server_queue& queue, const core::dead_letter_filter& filter,
                                const slice_scope& scope)
{
    auto arguments = ended_filter_arguments<Parameters>(queue.name(), sql::constants::dead, filter);
    arguments.ids = scope.ids;
    arguments.after_time = scope.range.after.time;
    arguments.after_id = scope.range.after.id;
    arguments.last_time = scope.range.last.time;
    arguments.last_id = scope.range.last.id;
    arguments.limit = backend::slice_size;
    return arguments;
}

auto dead_candidates(std::shared_ptr<const server_queue> queue, core::dead_letter_filter filter)
{
    return [queue = std::move(queue), filter = std::move(filter)](const slice_scope& scope) {
        return sql::queue::dead_letters::find_candidates(
            dead_slice_arguments<sql::queue::dead_letters::find_candidates_parameters>(
                *queue, filter, scope));
    };
}

struct redriven_slice {
    backend::slice_result slice;
    std::vector<redriven_row> letters;
};

redriven_slice to_redriven_slice(std::vector<redriven_row> letters, std::int64_t limit)
{
    backend::slice_result slice{.has_more = std::ssize(letters) == limit};
    if (!letters.empty()) {
        slice.end = {.time = letters.back().died_at, .id = letters.back().id};
    }
    std::erase_if(letters, [](const redriven_row& letter) { return letter.rival_id.has_value(); });
    slice.count = letters.size();
    return {slice, std::move(letters)};
}

} // namespace

void swept_jobs::add(backend::reported_job job, std::int64_t lapsed_attempt, std::string_view error)
{
    deaths_.push_back({std::move(job), std::string(error), lapsed_attempt});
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
        return std::make_shared<job_sweep>(queue);
    }}};
}

runtime::request<bool> server_queue::redrive(std::int64_t id,
                                             std::optional<std::string> new_payload) const
{
    const auto to_result = [queue = self()](std::optional<redriven_row> letter) {
        if (letter && letter->rival_id) {
            throw backend::key_taken_error(*queue->engine(), letter->id, *letter->rival_id);
        }
        return single_redrive{letter.has_value(), std::move(letter)};
    };
    const auto query =
        make_query(queue_schema(),
                   sql::queue::dead_letters::redrive({.clock = clock_argument(),
                                                      .queue = name_,
                                                      .id = id,
                                                      .new_payload = optional_view(new_payload),
                                                      .is_observed = engine()->has_observer()}),
                   to_result);
    query->on_report = [queue = self()](runtime::event_sink& sink, const single_redrive& redriven) {
        if (redriven.letter) {
            report_redrive(sink, queue->name(), *redriven.letter);
        }
    };
    return {query, query->result.has_existed};
}

backend::bulk_operation server_queue::redrive_many(core::dead_letter_filter filter) const
{
    const auto run_slice = [queue = self(), filter](const slice_scope& scope) {
        auto arguments = dead_slice_arguments<sql::queue::dead_letters::redrive_slice_parameters>(
            *queue, filter, scope);
        arguments.limit = scope.range.max_rows;
        arguments.clock = queue->clock_argument();
        arguments.is_observed = queue->engine()->has_observer();
        const auto to_slice = [continuation = scope.continuation(),
                               limit = arguments.limit](auto letters) {
            redriven_slice redriven = to_redriven_slice(std::move(letters), limit);
            continuation(redriven.slice);
            return redriven;
        };
        const auto redrives = make_query(
            queue_schema(), sql::queue::dead_letters::redrive_slice(arguments), to_slice);
        redrives->on_report = [queue](runtime::event_sink& sink, const redriven_slice& redriven) {
            for (const redriven_row& letter : redriven.letters) {
                report_redrive(sink, queue->name(), letter);
            }
        };
        return runtime::request<backend::slice_result>(redrives, redrives->result.slice);
    };
    return {{[queue = self()] { return find_last_dead_letter(*queue, {}); },
             matching_slices(test_of(filter), dead_candidates(self(), filter), run_slice)}};
}

runtime::request<bool> server_queue::remove_dead_letter(std::int64_t id) const
{
    return make_query(queue_schema(), sql::queue::dead_letters::remove({.queue = name_, .id = id}),
                      [](std::optional<std::int64_t> count) { return count.value_or(0) != 0; });
}

backend::bulk_operation server_queue::remove_dead_letters(core::dead_letter_filter filter,
                                                          core::retention_limits limits) const
{
    const auto run_slice = [queue = self(), filter](const slice_scope& scope) {
        const auto arguments =
            dead_slice_arguments<sql::queue::dead_letters::remove_slice_parameters>(*queue, filter,
                                                                                    scope);
        const auto to_slice = [continuation = scope.continuation()](const auto& row) {
            backend::slice_result slice = to_slice_result(row.value());
            continuation(slice);
            return slice;
        };
        return make_query(queue_schema(), sql::queue::dead_letters::remove_slice(arguments),
                          to_slice);
    };
    return backend::removal_within(limits, [&](core::retention_limits limit) {
        return backend::bulk_step{
            [queue = self(), limit] { return find_last_dead_letter(*queue, limit); },
            matching_slices(test_of(filter), dead_candidates(self(), filter), run_slice)};
    });
}

} // namespace skein::postgres
