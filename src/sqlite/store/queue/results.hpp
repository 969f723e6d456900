#pragma once

#include "core/job.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/sql/queue/results.hpp"
#include "sqlite/store/queue/dead_letters.hpp"

#include <skein/job_state.hpp>

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// What remains of a job after it has ended. Times are epoch seconds. Changes need a write
// transaction.

namespace skein::sqlite::store {

/// Saves a result that `require_json` accepts, replacing an earlier one. It expires after `ttl`
/// seconds, or never if that is not positive. The job need not exist.
void save_job_result(session& db, std::int64_t job_id, std::string_view value, std::int64_t ttl,
                     std::int64_t now);

/// Saves a result, and prunes up to two expired results, for programs that never sweep. The shared
/// format does not allow that in `honker_result_save`, because `honker_result_sweep` counts them.
void save_job_result_and_prune(session& db, std::int64_t job_id, std::string_view value,
                               std::int64_t ttl, std::int64_t now);

/// `nullopt` if there is no result, or if it has expired.
[[nodiscard]] std::optional<std::string> find_job_result(session& db, std::int64_t job_id,
                                                         std::int64_t now);

/// Removes results that were first saved more than `age` seconds ago, even if they have not
/// expired. Removes at most `limit`, or all if it is negative, and returns how many.
std::int64_t prune_old_job_results(session& db, std::int64_t age, std::int64_t limit,
                                   std::int64_t now);

/// The copy of an acknowledged job, which `keep_and_ack` makes.
using finished_job = sql::queue::results::finished_job_row;

/// A position in a list of finished jobs: after the job with this time and id. By default, it is
/// before the first job.
struct finished_job_position {
    std::int64_t finished_at = std::numeric_limits<std::int64_t>::min();
    std::int64_t id = std::numeric_limits<std::int64_t>::min();
};

/// At most `limit` copies, in the order in which the jobs finished.
[[nodiscard]] std::vector<finished_job> list_finished_jobs(session& db, std::string_view queue,
                                                           const finished_job_position& after,
                                                           std::int64_t limit);

/// How a job ended. Unlike the public `job_end`, it has the whole dead letter, with stored times.
struct stored_job_end {
    job_outcome outcome = job_outcome::unknown;
    std::optional<std::string> result = std::nullopt;
    /// Set for a dead job. If its dead letter was removed, only `id` and `died_at` are known.
    std::optional<dead_job> death = std::nullopt;
};

/// `nullopt` while the job is live and has no result. A result ends a job in any state.
///
/// An ack leaves no record, so a job that is gone has finished unless `_skein_job_ends` says
/// otherwise. That table covers about the newest 10,000 removed jobs, and `_skein_forgotten_jobs`
/// the older ones. `_skein_dropped_jobs` does the same for drops.
///
/// Needs no transaction: whatever others commit meanwhile, it misses no result and no death.
[[nodiscard]] std::optional<stored_job_end> find_job_end(session& db, std::int64_t id,
                                                         std::int64_t now);

/// Predicts the dead letter of a job that can no longer run, but that no sweep has moved yet.
/// `is_exhausted` says whether the job has used up its attempts.
[[nodiscard]] stored_job_end predict_dead_letter(session& db, std::int64_t id, bool is_exhausted,
                                                 std::int64_t now);

/// Like `find_job_end`, but a result does not end a job, and is not read. Needs a transaction.
[[nodiscard]] std::optional<stored_job_end> find_end_of_row(session& db, std::int64_t id);

} // namespace skein::sqlite::store
