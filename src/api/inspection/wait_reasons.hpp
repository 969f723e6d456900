#pragma once

#include <skein/clock.hpp>
#include <skein/inspection/job_explanation.hpp>
#include <skein/inspection/workflow_info.hpp>
#include <skein/job_info.hpp>

#include <optional>

// The reasons that `database::explain_job` gives for a suspended job.

namespace skein::api {

inline constexpr const char* out_of_order_advice =
    "roll back the deploy that has changed the handler, or start the job over";

/// Explains a sleep, or a wait for a signal.
[[nodiscard]] job_reason reason_for_timed_wait(const step_info& step, clock::wall_time now);

/// Explains a wait for other jobs.
[[nodiscard]] job_reason reason_for_dependencies(const job_info& job, const workflow_info& workflow,
                                                 clock::wall_time now);

/// Returns a reason if the job's latest claim has not kept the order of its steps.
[[nodiscard]] std::optional<job_reason> reason_for_order(const workflow_info& workflow);

} // namespace skein::api
