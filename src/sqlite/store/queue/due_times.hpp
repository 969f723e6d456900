#pragma once

#include "core/job_due.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>

// The part of a job's due time that the shared format has no room for; see
// sql/tables/side_rows.sql. Changes need a write transaction.

namespace skein::sqlite::store {

/// The stored state of a job that waits with this due time.
[[nodiscard]] constexpr std::string_view state_of(const core::job_due& due) noexcept
{
    return due.scheduled_for ? "scheduled" : "pending";
}

/// Call it after `due.run_at` was written to the job's row.
void record_due_time(session& db, std::int64_t id, const core::job_due& due);

/// Gives an unclaimed job another due time. If it is held for other jobs, it stays so.
void reschedule_job(session& db, std::int64_t id, const core::job_due& due);

/// Rounds down the `run_at` of at most `limit` scheduled jobs whose exact time has come, so that
/// they are due for every program. Returns how many.
std::int64_t round_down_due_jobs(session& db, std::string_view queue, core::exact_time now,
                                 std::int64_t limit);

/// The exact time behind the `run_at` of a scheduled job.
[[nodiscard]] core::exact_time exact_due_time(session& db, std::int64_t id, std::int64_t run_at);

/// The earliest exact time after `after` among the scheduled jobs of a queue that have this
/// `run_at`. It may be too early, because a job may be held or changed by another program.
[[nodiscard]] core::exact_time
first_exact_due_time(session& db, std::string_view queue, std::int64_t run_at,
                     core::exact_time after = std::numeric_limits<std::int64_t>::min());

} // namespace skein::sqlite::store
