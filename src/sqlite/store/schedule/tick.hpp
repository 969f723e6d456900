#pragma once

#include "core/schedule.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/store/queue/enqueue.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Enqueues the jobs of schedules. Each occurrence gets exactly one job even if several processes
// tick, because the job and the next fire time are written in one transaction. Times are epoch
// seconds.

namespace skein::sqlite::store {

/// A job that a schedule enqueued, or changed because it holds the unique key.
struct schedule_fire {
    std::string name; ///< of the schedule
    std::string queue;
    std::int64_t fire_at = 0; ///< the occurrence that the job is for
    std::int64_t job = 0;     ///< the job's number
    enqueue_outcome outcome = enqueue_outcome::created;

    bool operator==(const schedule_fire&) const = default;
};

struct tick_outcome {
    std::vector<schedule_fire> fires;             ///< in the order in which they were enqueued
    std::vector<core::schedule_refusal> refusals; ///< by name
    std::vector<std::string> bounded_queues = {}; ///< those that may have dropped jobs
    std::vector<core::waiting_schedule> waiting = {};
    std::vector<std::string> queues_with_deaths = {}; ///< for payloads that are not JSON
};

/// Fires all enabled schedules that are due at `due_at`. Enqueues their jobs at `now`, from which
/// their expiry counts. The two times differ if the caller has its own clock.
///
/// A stored payload that is not JSON becomes dead letters. A refused schedule is left unchanged and
/// stays due. One that waits for room in its queue stays due as well.
///
/// Needs a write transaction with a savepoint. The first statement writes, so it can also begin the
/// transaction; without a due schedule, nothing changes.
tick_outcome tick_schedules(session& db, std::int64_t due_at, std::int64_t now);

/// For callers that fail as a whole: throws `core::invalid_argument` for the first refusal, with
/// the text `schedule "<name>": <reason>`. The caller must then roll back the tick.
void require_no_refusal(const tick_outcome& outcome);

struct started_job {
    std::string queue;
    enqueued_job job;
};

/// Enqueues the job of a schedule at once, paused or not, without changing its occurrences or
/// number of runs. If the overlap policy forbids that, returns the last job instead. `nullopt` if
/// there is no such schedule.
///
/// Throws `core::invalid_argument` or `core::invalid_payload` if the row cannot be understood.
/// Needs a write transaction with a savepoint.
std::optional<started_job> run_schedule_now(session& db, std::string_view name, std::int64_t now);

} // namespace skein::sqlite::store
