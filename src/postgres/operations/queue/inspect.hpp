#pragma once

#include "backend/queue.hpp"
#include "postgres/engine/engine.hpp"
#include "postgres/wire/call.hpp"
#include "runtime/operation.hpp"

#include <skein/job_info.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace skein::postgres {

/// See `backend::driver::read_job_texts`.
[[nodiscard]] runtime::request<std::vector<backend::job_texts>>
read_job_texts(const server_engine& engine, std::int64_t highest_id, std::int64_t limit,
               std::optional<job_state> state);

/// Finds a job in whichever queue it is.
[[nodiscard]] runtime::request<std::optional<job_info>> find_job(const server_engine& engine,
                                                                 std::int64_t id);

/// Counts the jobs of every queue that has any.
[[nodiscard]] runtime::request<std::map<std::string, queue_counts>>
count_queues(const server_engine& engine);

/// The arguments of a query that filters live jobs. The caller sets those that follow the filter.
/// The result holds views of `queue` and `filter`.
template <class Parameters>
[[nodiscard]] Parameters live_filter_arguments(std::string_view queue,
                                               const core::job_filter& filter)
{
    Parameters arguments{};
    arguments.queue = queue;
    if (filter.state) {
        arguments.state = static_cast<std::int64_t>(*filter.state);
    }
    arguments.unique_key = optional_view(filter.unique_key);
    arguments.limit_key = optional_view(filter.concurrency_key);
    arguments.min_priority = filter.min_priority;
    arguments.created_before = filter.created_before;
    arguments.created_since = filter.created_since;
    arguments.due_before = filter.due_before;
    arguments.payload_part = optional_view(filter.payload_part);
    arguments.kind = optional_view(filter.kind);
    arguments.is_retrying = filter.is_retrying;
    return arguments;
}

/// The arguments of a query that filters ended jobs. `state` is the stored state: finished or dead.
template <class Parameters>
[[nodiscard]] Parameters ended_filter_arguments(std::string_view queue, std::int64_t state,
                                                const core::dead_letter_filter& filter)
{
    Parameters arguments{};
    arguments.queue = queue;
    arguments.state = state;
    arguments.ended_before = filter.died_before;
    arguments.ended_since = filter.died_since;
    arguments.last_error = optional_view(filter.last_error);
    arguments.error_part = optional_view(filter.error_part);
    arguments.unique_key = optional_view(filter.unique_key);
    arguments.limit_key = optional_view(filter.concurrency_key);
    arguments.payload_part = optional_view(filter.payload_part);
    arguments.kind = optional_view(filter.kind);
    return arguments;
}

/// Converts a column of epoch seconds.
[[nodiscard]] std::optional<clock::wall_time> to_wall_time(std::optional<std::int64_t> seconds);

/// Converts the columns `progress` and `progress_text`.
[[nodiscard]] std::optional<job_progress> to_job_progress(std::optional<double> fraction,
                                                          std::optional<std::string> text);

} // namespace skein::postgres
