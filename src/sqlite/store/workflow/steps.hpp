#pragma once

#include "core/job.hpp"
#include "core/job_due.hpp"
#include "core/workflow.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/store/workflow/dependencies.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

// The steps and waits of jobs; backend/workflows.hpp has the rules. If the fence does not hold, a
// function changes nothing, and its result is false or empty. All need a write transaction with a
// savepoint.

namespace skein::sqlite::store {

/// Whether a live job or a dead letter has a step. Only reads.
[[nodiscard]] bool has_job_begun(session& db, std::int64_t job_id);

bool save_step(session& db, const core::job_fence& fence, const core::finished_step& step,
               core::exact_time now);

[[nodiscard]] std::optional<core::wait_status> poll_wait(session& db, const core::job_fence& fence,
                                                         const core::timed_wait& wait,
                                                         core::exact_time now);

bool reopen_wait(session& db, const core::job_fence& fence, std::int64_t step_number);
[[nodiscard]] bool note_bypassed(session& db, const core::job_fence& fence,
                                 std::int64_t step_number, std::string_view reached);

struct wait_for_jobs {
    std::vector<dependency> jobs;
    core::wait_status status = {};
};

/// Returns what is known about each of the jobs. It writes nothing if one of them is `unknown`.
[[nodiscard]] std::optional<wait_for_jobs> await_jobs(session& db, const core::job_fence& fence,
                                                      const core::timed_wait& wait,
                                                      std::span<const std::int64_t> ids,
                                                      core::exact_time now);

/// Returns false unless the job is suspended in a wait.
bool end_wait(session& db, std::int64_t job_id, core::exact_time now);

/// Gives a job back without counting the attempt, until the wait is over or `delay` has passed.
bool suspend_job(session& db, const core::job_fence& fence, const core::suspended_wait& wait,
                 core::exact_length delay, core::exact_time now);

/// Removes the steps of an unclaimed job from this number on. If none is left, it also removes the
/// dependencies that they have added. Returns whether that has ended a wait; the caller must then
/// give the job a due time.
[[nodiscard]] bool remove_steps(session& db, std::int64_t job_id, std::int64_t first_number);

} // namespace skein::sqlite::store
