#pragma once

#include "core/job.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/sql/constants.hpp"
#include "sqlite/sql/queue/held_jobs.hpp"
#include "sqlite/store/slices.hpp"

#include <cstdint>
#include <string_view>

// A held job is a scheduled job that a pause or a concurrency key keeps back. Triggers in the file
// hold and release jobs; sql/tables/held_jobs.sql explains how, with state diagrams. Changes need a
// write transaction with a savepoint.

namespace skein::sqlite::store {

/// The due time that marks a job as held, in epoch seconds. It is late in the year 9999, but not
/// its last second, which people use for "never".
inline constexpr std::int64_t held_until = sql::constants::held_until;

/// The due time that marks a job which its key has released, and which awaits its turn.
inline constexpr std::int64_t awaiting_turn = sql::constants::awaiting_turn;

/// The due time to store for `run_at`, so that it is not mistaken for `held_until` or
/// `awaiting_turn`.
[[nodiscard]] constexpr std::int64_t avoid_held_marker(std::int64_t run_at) noexcept
{
    return run_at == held_until || run_at == awaiting_turn ? run_at - 1 : run_at;
}

/// Pauses or resumes a queue, for every program that uses the file. Returns whether that changed
/// anything. Call `move_paused_jobs` afterwards.
///
/// A pause stops claims at once. The queue's jobs are then held in slices, so that no claim has to
/// walk past them, and a resume releases them in slices. If the process is killed between two
/// slices, a paused queue stays paused, and a resumed one gets its jobs back as others are claimed
/// or end.
bool set_queue_paused(session& db, std::string_view queue, bool is_paused);

/// Holds at most `limit` jobs if the queue is paused. Otherwise releases as many, earliest due
/// first.
slice_outcome move_paused_jobs(session& db, std::string_view queue, std::int64_t limit);

/// Where a job stands in its concurrency key.
enum class slot_state {
    none = sql::constants::slot_none,
    granted = sql::constants::slot_granted,
    blocked = sql::constants::slot_blocked,
    candidate = sql::constants::slot_candidate,
};

/// A new job with a limit that `require_limit` accepts.
struct limited_job {
    std::string_view queue;
    core::job_limit limit;
    std::int64_t priority = 0;
    std::int64_t run_at = 0;
};

/// Stores the limit, which then applies to all jobs of its key, and returns where the job belongs.
/// Call it before the job is inserted, and insert it as a held job if it is blocked.
[[nodiscard]] slot_state admit_limited_job(session& db, const limited_job& job, std::int64_t now);

/// Records the job once it is inserted.
void add_limited_job(session& db, std::int64_t id, const limited_job& job, slot_state slot);

/// Gives a key to a job that is stored in the queue. If other jobs have that key, its limit stays.
void join_concurrency_key(session& db, std::string_view queue, std::int64_t id,
                          const core::job_limit& limit);

/// Gives a redriven job the key of its dead letter, if that has one.
void restore_concurrency_key(session& db, std::string_view queue, std::int64_t id);

} // namespace skein::sqlite::store
