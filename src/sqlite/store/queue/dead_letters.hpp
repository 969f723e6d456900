#pragma once

#include "core/job.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/sql/queue/dead_letters.hpp"
#include "sqlite/store/queue/time_order.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// The dead letters of queues, in the order in which they died.
// Times are epoch seconds. Changes need a write transaction with a savepoint.
//
// The jobs of other queues, and those that died outside a filter's times, cost nothing. Jobs that
// do not match a filter's texts are read and skipped.

namespace skein::sqlite::store {

/// A dead letter: a job that will not run again, kept for inspection.
using dead_job = sql::queue::dead_letters::dead_job_row;

/// The error as a dead letter stores it. On a full disk, that is only its beginning.
[[nodiscard]] std::string storable_last_error(const session& db, std::string_view error);

/// Moves live jobs to the dead letters, and stores `error` unchanged. Skips ids without a job.
/// `ids` must be sorted.
void dead_letter_jobs(session& db, std::span<const std::int64_t> ids, std::string_view error,
                      std::int64_t now);

/// If a dead job has the id of this live job, gives the dead one an id that was never used. The
/// live job must be able to die under its own id, by which others wait for it; a job that
/// cannot die would make every claim of its queue fail. Returns the id that the dead job has now.
std::int64_t resolve_id_collision(session& db, std::int64_t id);

struct dead_letter_page {
    std::vector<dead_job> jobs;
    std::optional<time_cursor> next; ///< where the next page begins; `nullopt` after the last one
};

/// A walk through the dead jobs that a filter selects, oldest first.
struct dead_letter_walk {
    core::dead_letter_filter filter;
    time_cursor after; ///< exclusive
    time_cursor last;  ///< inclusive
};

struct dead_letter_slice {
    std::vector<std::int64_t> ids; ///< of the selected jobs
    time_cursor end;               ///< where the next slice begins
    bool is_last = true;
};

[[nodiscard]] std::optional<dead_job> find_dead_job(session& db, std::int64_t id);

/// At most `limit` selected jobs after `after`, oldest or newest first.
[[nodiscard]] dead_letter_page list_dead_jobs(session& db, const core::dead_letter_filter& filter,
                                              time_direction direction,
                                              const std::optional<time_cursor>& after,
                                              std::int64_t limit);

/// The position of the newest dead job that is not among the `kept` newest; `nullopt` if there
/// is none. The cost grows with `kept`, which must not be negative.
[[nodiscard]] std::optional<time_cursor> newest_dead_job_but(session& db, std::string_view queue,
                                                             std::int64_t kept);

/// Where a walk must end to visit exactly the dead jobs that `limits` do not keep.
[[nodiscard]] time_cursor last_dead_job_to_prune(session& db, std::string_view queue,
                                                 const core::retention_limits& limits,
                                                 std::int64_t now);

/// The next slice of a walk. Reads at most `limit` jobs, whether selected or not.
[[nodiscard]] dead_letter_slice next_dead_job_slice(session& db, const dead_letter_walk& walk,
                                                    std::int64_t limit);

/// Advances a walk by at most `limit` jobs, and by fewer if they are large. Calls `action` with the
/// id of each selected job. Returns whether the walk has more. To keep the write lock short, give
/// each call its own transaction.
bool advance_dead_job_walk(session& db, dead_letter_walk& walk, std::int64_t limit,
                           const std::function<void(std::int64_t)>& action);

/// Returns the session in which the transport with this prefix is written.
using transport_sessions = std::function<session&(const std::string& prefix)>;

/// What a redrive has made of a dead letter.
struct redriven_letter {
    /// The id of the letter, and so of the job; but see `resolve_id_collision`.
    std::int64_t id = 0;
    /// Present if this message was published, instead of a job.
    std::optional<sql::queue::dead_letters::find_message_row> message;
};

/// Makes a dead letter a live job again, or a message; see `dead_letters::redrive`. Returns
/// `nullopt` if the queue has no such dead letter. Needs a savepoint. Call
/// `apply_failed_dependencies` after the last redrive of the transaction, since a later one may
/// revive a dependency.
std::optional<redriven_letter> redrive_letter(session& db, const transport_sessions& transports,
                                              std::string_view queue, std::int64_t id,
                                              std::int64_t now,
                                              std::optional<std::string_view> new_payload = {});

/// Returns false if the queue has no such dead job.
bool remove_dead_job(session& db, std::string_view queue, std::int64_t id);

} // namespace skein::sqlite::store
