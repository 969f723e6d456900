#pragma once

#include "core/exact_time.hpp"
#include "core/job.hpp"
#include "sqlite/c_api/session.hpp"

#include <skein/job_state.hpp>

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// The jobs whose ends another job needs to know, and holding that job until then. Triggers record
// the ends and release it; see sql/tables/dependencies.sql. Changes need a write transaction with a
// savepoint.

namespace skein::sqlite::store {

/// How a job has ended, as far as it is known.
struct dependency {
    std::int64_t id = 0;
    std::optional<job_outcome> outcome = {};  ///< absent while it is live
    std::optional<std::int64_t> died_at = {}; ///< epoch seconds
    std::optional<std::string> error = {};
};

/// Why a job depends on others. Storing a role does not take away those that are stored.
struct dependency_role {
    bool is_child = false;
    bool is_after = false;
    bool is_required = false;
    bool is_awaited = false;
};

[[nodiscard]] std::optional<job_outcome> parse_outcome(const std::optional<std::string>& stored);

/// Looks at each of these jobs, unless the end is already recorded for the job `job_id`. The
/// outcome of an id that no job has had is `unknown`.
[[nodiscard]] std::vector<dependency> find_dependencies(session& db,
                                                        std::optional<std::int64_t> job_id,
                                                        std::span<const std::int64_t> ids);

[[nodiscard]] std::optional<std::int64_t> first_unknown_id(std::span<const dependency> jobs);

void add_dependencies(session& db, std::int64_t job_id, std::span<const dependency> jobs,
                      dependency_role role);

/// Whether a dead letter must be held if it is redriven.
[[nodiscard]] bool must_await_dependencies(session& db, std::int64_t job_id);

/// Completes the hold of a job that has just been inserted as a held one, and has its dependencies.
/// `run_at` is its real due time. `apply_failed_dependencies` must follow in the same transaction.
void hold_new_job(session& db, std::int64_t job_id, std::int64_t run_at, core::exact_time now);

/// Lets a held job die if a dependency that it requires has already failed.
void apply_failed_dependencies(session& db, std::int64_t job_id);

/// Gives a job back without counting the attempt, and holds it while an awaited dependency is live.
/// The fence must hold. `began_at` is when the wait began, in epoch microseconds.
void hold_claimed_job(session& db, const core::job_fence& fence, std::int64_t began_at,
                      std::int64_t now);

/// Whether the end of this job may release or fail others.
[[nodiscard]] bool has_dependents(session& db, std::int64_t id);

} // namespace skein::sqlite::store
