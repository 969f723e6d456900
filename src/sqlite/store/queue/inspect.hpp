#pragma once

#include "core/job.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/store/queue/dead_letters.hpp"
#include "sqlite/store/queue/results.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

// Finding and counting jobs. Times are epoch seconds. Everything here only reads; use one
// transaction if several answers must be consistent.

namespace skein::sqlite::store {

/// The row of a live job. The library derives a `job_info` from it, and the extension returns it
/// as it is stored.
struct live_job {
    std::int64_t id = 0;
    std::string queue;
    std::string payload;
    std::string state; ///< as stored
    std::int64_t priority = 0;
    std::int64_t run_at = 0;
    std::optional<std::int64_t> held_run_at; ///< the real due time of a held job
    // The current claim, even if its lease has lapsed. Some programs do not write `claimed_at`.
    std::optional<std::string> worker_id;
    std::optional<std::int64_t> claim_expires_at;
    std::optional<std::int64_t> claimed_at;
    std::int64_t attempts = 0;
    std::int64_t max_attempts = 0;
    std::int64_t created_at = 0;
    std::optional<std::int64_t> expires_at;
};

using found_job = std::variant<std::monostate, live_job, finished_job, dead_job>;

/// Unlike the public `queue_counts`, it has the stored times, which may be beyond the range of the
/// clock. The extension returns them unchanged.
struct stored_counts {
    std::int64_t pending = 0; ///< includes scheduled jobs that are due
    std::int64_t scheduled = 0;
    std::int64_t held = 0;
    std::int64_t suspended = 0;
    std::int64_t processing = 0;
    std::int64_t lapsed = 0; ///< included in `processing`
    std::int64_t finished = 0;
    std::int64_t dead = 0;
    std::optional<std::int64_t> oldest_ready; ///< the earliest due time of a pending job
    std::optional<core::exact_time> next_due;
};

[[nodiscard]] std::optional<live_job> find_live_job(session& db, std::int64_t id);

/// The state that users see. Absent if the job is not live, or skein does not know its state.
[[nodiscard]] std::optional<live_state> find_live_state(session& db, std::int64_t id,
                                                        core::exact_time now);

/// The job, whether live, dead or finished.
[[nodiscard]] found_job find_job(session& db, std::int64_t id);

/// Reads one index entry for each live, finished and dead job of the queue.
[[nodiscard]] stored_counts count_jobs(session& db, std::string_view queue, core::exact_time now);

/// Reads at most `core::max_jobs_ahead` jobs that are due. Empty if there is no such live job.
[[nodiscard]] core::job_standing find_job_standing(session& db, std::int64_t id, std::int64_t now);

/// The first queue that has live, finished or dead jobs, in byte order of the names; `nullopt`
/// if there is none. Ignores jobs in states that another program invented. Reads a few index
/// entries, however many jobs there are.
[[nodiscard]] std::optional<std::string> first_queue_name(session& db);
[[nodiscard]] std::optional<std::string> next_queue_name(session& db, std::string_view after);

} // namespace skein::sqlite::store
