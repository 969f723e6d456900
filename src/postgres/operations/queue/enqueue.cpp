#include "postgres/operations/queue/enqueue.hpp"

#include "backend/events.hpp"
#include "core/workflow.hpp"
#include "postgres/engine/op.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/queue/enqueue.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <utility>

namespace skein::postgres {

namespace {

std::optional<double> in_seconds(const std::optional<duration>& length)
{
    return length ? std::optional(length->count()) : std::nullopt;
}

std::optional<double> in_seconds(const std::optional<core::exact_length>& length) noexcept
{
    return length ? std::optional(core::seconds_of_length(*length)) : std::nullopt;
}

/// Whether `_skein_enqueue_plain` can add the job.
bool is_plain(const backend::job_request& request) noexcept
{
    return !request.job.run_at && !request.job.delay && !request.expires_in &&
           !request.plain_keys.unique && !request.plain_keys.limit;
}

call plain_enqueue_call(std::optional<double> now, const backend::job_request& request)
{
    const core::new_job& job = request.job;
    return sql::queue::enqueue::enqueue_plain({.clock = now,
                                               .queue = job.queue,
                                               .payload = job.payload,
                                               .priority = job.priority,
                                               .max_attempts = job.max_attempts,
                                               .headers = optional_view(request.headers)});
}

template <class Parameters>
void add_keys(Parameters& arguments, const core::job_keys& keys)
{
    arguments.unique_keys.add_optional(keys.unique ? std::optional(keys.unique->key)
                                                   : std::nullopt);
    arguments.are_unique_running.add_if(keys.unique && keys.unique->while_running, true);
    arguments.on_conflicts.add_if(keys.unique.has_value(), core::text_of(keys.on_conflict));
    arguments.limit_keys.add_optional(keys.limit ? std::optional(keys.limit->key) : std::nullopt);
    arguments.limits.add_optional(keys.limit ? std::optional(keys.limit->max_concurrent)
                                             : std::nullopt);
}

/// Adds a job to the arrays of a call.
template <class Parameters>
void add_new_job(Parameters& arguments, const backend::job_request& request)
{
    const core::new_job& job = request.job;
    arguments.queues.add(job.queue);
    arguments.payloads.add(job.payload);
    arguments.priorities.add(job.priority);
    arguments.exact_run_ats.add_optional(job.run_at ? std::optional(job.run_at->microseconds())
                                                    : std::nullopt);
    arguments.max_attempts.add(job.max_attempts);
    arguments.headers.add_optional(optional_view(request.headers));
    add_keys(arguments, request.plain_keys);
    arguments.exact_delays.add_optional(in_seconds(job.delay));
    arguments.exact_lifetimes.add_optional(in_seconds(request.expires_in));
    arguments.exact_unique_periods.add_optional(in_seconds(request.unique_period));
    const std::optional<core::unique_key>& unique = request.plain_keys.unique;
    arguments.max_waits.add_optional(unique ? in_seconds(unique->max_wait) : std::nullopt);
}

template <class Parameters>
Parameters arguments_for_jobs(std::optional<double> now,
                              std::span<const backend::job_request> requests)
{
    Parameters arguments{};
    arguments.clock = now;
    for (const backend::job_request& request : requests) {
        add_new_job(arguments, request);
    }
    return arguments;
}

bool has_dependencies(std::span<const backend::job_request> requests) noexcept
{
    return std::ranges::any_of(requests,
                               [](const auto& request) { return !request.after.empty(); });
}

/// Adds jobs to a queue. Enqueues share a call even if their queues differ. One with dependencies
/// has its own, since an unknown id refuses the whole call.
class job_enqueue final : public command, public backend::enqueue_arguments {
public:
    job_enqueue(std::shared_ptr<const server_queue> queue, backend::new_jobs requests)
        : command(queue_schema()), enqueue_arguments{std::move(queue), std::move(requests)},
          has_dependencies_(has_dependencies(additions.jobs))
    {
    }

    const void* kind() const noexcept override
    {
        return has_dependencies_ ? nullptr : &sql::queue::enqueue::enqueue;
    }
    std::size_t size() const noexcept override { return additions.jobs.size(); }

    std::size_t bytes() const noexcept override
    {
        std::size_t sum = 0;
        for (const backend::job_request& request : additions.jobs) {
            sum += request.job.payload.size();
        }
        return sum;
    }

    call encode(std::span<const std::shared_ptr<command>> commands) const override
    {
        if (has_dependencies_) {
            return enqueue_call(clock_argument(), additions.jobs);
        }
        if (commands.size() == 1 && size() == 1 && is_plain(additions.jobs.front())) {
            return plain_enqueue_call(clock_argument(), additions.jobs.front());
        }
        sql::queue::enqueue::enqueue_parameters arguments{};
        arguments.clock = clock_argument();
        for (const std::shared_ptr<command>& enqueue : commands) {
            for (const backend::job_request& request :
                 static_cast<const job_enqueue&>(*enqueue).additions.jobs) {
                add_new_job(arguments, request);
            }
        }
        return sql::queue::enqueue::enqueue(arguments);
    }

    void decode(rows row) override { result = read_enqueued(std::move(row)); }

    void report(runtime::event_sink& sink) const override
    {
        for (std::size_t index = 0; index != result.size(); ++index) {
            if (result[index].is_created()) {
                const backend::job_request& request = additions.jobs[index];
                backend::emit_enqueued(sink,
                                       {target->name(), result[index].id, request.job.payload},
                                       backend::job_origin::program, request.headers);
            }
        }
    }

    std::vector<enqueued_job> result;

private:
    [[nodiscard]] std::optional<double> clock_argument() const
    {
        return static_cast<const server_queue&>(*target).clock_argument();
    }

    const bool has_dependencies_;
};

} // namespace

call enqueue_call(std::optional<double> now, std::span<const backend::job_request> requests)
{
    if (!has_dependencies(requests)) {
        return sql::queue::enqueue::enqueue(
            arguments_for_jobs<sql::queue::enqueue::enqueue_parameters>(now, requests));
    }
    auto arguments =
        arguments_for_jobs<sql::queue::enqueue::enqueue_after_parameters>(now, requests);
    std::int64_t number = 0;
    for (const backend::job_request& request : requests) {
        ++number;
        for (const std::int64_t id : request.after) {
            arguments.after_numbers.add(number);
            arguments.after_ids.add(id);
        }
        arguments.even_if_faileds.add(request.plain_keys.even_if_failed);
    }
    return sql::queue::enqueue::enqueue_after(arguments);
}

enqueued_job to_enqueued_job(std::int64_t id, std::string_view outcome) noexcept
{
    if (outcome == "created") {
        return {id, enqueue_outcome::created};
    }
    if (outcome == "dropped") {
        return {id, enqueue_outcome::dropped};
    }
    return {id, outcome == "changed" ? enqueue_outcome::changed : enqueue_outcome::skipped};
}

std::vector<enqueued_job> read_enqueued(rows result)
{
    std::vector<enqueued_job> jobs;
    for (const auto& row : sql::queue::enqueue::enqueue.read(std::move(result))) {
        if (row.outcome == "unknown") {
            throw error(errc::invalid_argument, core::unknown_dependency_error(row.id));
        }
        jobs.push_back(to_enqueued_job(row.id, row.outcome));
    }
    return jobs;
}

runtime::request<std::vector<enqueued_job>> server_queue::enqueue(backend::new_jobs&& jobs) const
{
    return std::make_shared<job_enqueue>(self(), std::move(jobs));
}

} // namespace skein::postgres
