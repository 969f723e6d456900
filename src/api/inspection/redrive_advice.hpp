#pragma once

#include "api/inspection/wording.hpp"
#include "backend/driver.hpp"
#include "core/workflow.hpp"
#include "runtime/await.hpp"
#include "text/workflows.hpp"

#include <skein/inspection/job_explanation.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace skein::api {

struct redrive_plan {
    std::set<std::int64_t> visited;
    std::vector<std::int64_t> letters;    ///< each comes after those that it depends on
    std::optional<std::int64_t> lost_job; ///< a required job that can never finish
};

/// Adds the dead letters that a job depends on, directly or through others.
inline asio::awaitable<void> plan_redrives(std::shared_ptr<const backend::driver> driver,
                                           const job_info* job, const workflow_info* workflow,
                                           redrive_plan* plan)
{
    const auto workflows = driver->make_workflows();
    for (const job_dependency& other : workflow->dependencies) {
        if (other.outcome.value_or(job_outcome::finished) == job_outcome::finished ||
            plan->visited.size() == workflow_info::max_listed_jobs ||
            !plan->visited.insert(other.id).second) {
            continue;
        }
        const auto find_letter = driver->find_job(other.id);
        const auto letter = co_await runtime::await_request(driver->engine(), find_letter);
        if (letter && letter->state == job_state::dead) {
            const auto find_workflow = workflows->find(other.id);
            const workflow_info next =
                co_await runtime::await_request(driver->engine(), find_workflow);
            co_await plan_redrives(driver, &*letter, &next, plan);
            plan->letters.push_back(other.id);
        } else if (job->last_error == core::dependency_error(other.id, *other.outcome)) {
            plan->lost_job = other.id;
        }
    }
}

/// A dead letter may die again if it is redriven before its signal is corrected, or before the dead
/// jobs that it depends on. The arguments must outlive the coroutine.
inline asio::awaitable<void> advise_on_redrive(std::shared_ptr<const backend::driver> driver,
                                               const job_info* job, const workflow_info* workflow,
                                               job_reason* reason)
{
    if (const step_info* const wait = text::find_unreceived_signal(*workflow)) {
        reason->advice = "replace the signal " + in_quotes(wait->name) +
                         " if its value is the cause, then redrive the job";
        co_return;
    }
    redrive_plan plan;
    co_await plan_redrives(driver, job, workflow, &plan);
    if (plan.lost_job) {
        reason->is_permanent = true;
        reason->advice = "it depends on job " + std::to_string(*plan.lost_job) +
                         ", which is gone; if the work is still needed, enqueue a new job; remove "
                         "this dead letter";
        co_return;
    }
    reason->blocking_jobs = plan.letters;
    if (plan.letters.size() == 1) {
        reason->advice = "it depends on job " + std::to_string(plan.letters.front()) +
                         ", which has died; redrive that job first, and then this one";
    } else if (!plan.letters.empty()) {
        reason->advice = "it depends on " + counted(plan.letters.size(), "job") +
                         " that have died; redrive those first, and then this one";
    } else if (const step_info* const failed = text::find_stored_failure(*workflow)) {
        reason->advice += "; the failure of the step " + in_quotes(failed->name) +
                          " is stored, so only starting over from that step runs it again";
    }
}

} // namespace skein::api
