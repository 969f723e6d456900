#pragma once

#include "core/job.hpp"
#include "sqlite/c_api/session.hpp"

#include <skein/job_state.hpp>

#include <cstdint>
#include <span>
#include <vector>

// Adding jobs. A queue need not be created: it is only a name that jobs carry. Times are epoch
// seconds. Every function needs a write transaction, and jobs that `require_job` accepts. If a
// queue is full, they drop jobs or throw; see `mark_dropped_jobs` and `is_queue_full`.

namespace skein::sqlite::store {

/// Adds a job without keys or headers. Returns its id, which is never reused.
std::int64_t enqueue_job(session& db, const core::new_job& job, core::exact_time now);

/// Adds several jobs without keys or headers, in few statements. Returns their ids, in order. The
/// error of a full queue names the queue of the first job.
[[nodiscard]] std::vector<std::int64_t>
enqueue_jobs(session& db, std::span<const core::new_job* const> jobs, core::exact_time now);

/// Adds a job with a unique key, a concurrency key, headers or dependencies, which `require_keys`
/// must accept. Throws `core::invalid_argument` for a dependency that has never been a job. Needs a
/// savepoint.
enqueued_job enqueue_job(session& db, const core::new_job& job, const core::job_keys& keys,
                         core::exact_time now);

} // namespace skein::sqlite::store
