#pragma once

#include "backend/job.hpp"
#include "postgres/sql/queue/enqueue.hpp"
#include "postgres/wire/rows.hpp"

#include <skein/job_keys.hpp>

#include <cstdint>
#include <string_view>
#include <vector>

namespace skein::postgres {

/// Adds a job to the arrays of a call.
void add_new_job(sql::queue::enqueue::enqueue_parameters& arguments,
                 const backend::job_request& request);

/// Converts the columns `id` and `outcome` of `skein_enqueue_batch`.
[[nodiscard]] enqueued_job to_enqueued_job(std::int64_t id, std::string_view outcome) noexcept;

/// Reads all rows that `skein_enqueue_batch` has returned.
[[nodiscard]] std::vector<enqueued_job> read_enqueued(rows result);

} // namespace skein::postgres
