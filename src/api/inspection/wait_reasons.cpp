#include "api/inspection/wait_reasons.hpp"

#include "api/inspection/wording.hpp"
#include "core/workflow.hpp"
#include "runtime/time.hpp"
#include "text/workflows.hpp"

#include <algorithm>
#include <cstdint>
#include <string>

namespace skein::api {

namespace {

constexpr std::int64_t max_blocking_jobs = 10;

std::string time_left(clock::wall_time deadline, clock::wall_time now)
{
    return format_duration(runtime::time_between(now, std::max(now, deadline)));
}

/// Explains a wait for jobs that is over, but that no claim has processed yet. If some awaited jobs
/// are still live, the wait has ended because a required job has failed.
job_reason reason_for_ended_wait(const workflow_info& workflow)
{
    const auto failed =
        std::ranges::find_if(workflow.dependencies, [](const job_dependency& other) {
            return other.outcome && other.outcome != job_outcome::finished;
        });
    const std::string cause =
        failed == workflow.dependencies.end()
            ? ""
            : " (job " + std::to_string(failed->id) + ": " + to_string(*failed->outcome) + ')';
    if (workflow.awaited_count != 0) {
        return {reason_kind::awaits_jobs, "a job that it requires has failed" + cause,
                "the next claim on its queue makes it a dead letter; redrive it then"};
    }
    return {reason_kind::awaits_jobs, "the jobs that it has waited for have ended" + cause,
            "the next claim on its queue releases it, or makes it a dead letter"};
}

} // namespace

job_reason reason_for_timed_wait(const step_info& step, clock::wall_time now)
{
    const std::string rest = step.deadline ? time_left(*step.deadline, now) : "";
    if (step.kind == step_kind::sleep) {
        return {reason_kind::sleeping,
                "it sleeps in " + in_quotes(step.name) +
                    (step.deadline ? " for another " + rest : " indefinitely"),
                "wait, or end the sleep"};
    }
    return {reason_kind::awaits_signal,
            "it waits for the signal " + in_quotes(step.name) +
                (step.deadline ? " for at most another " + rest : " without a time limit"),
            "wait, send the signal with its value, or end the wait"};
}

job_reason reason_for_dependencies(const job_info& job, const workflow_info& workflow,
                                   clock::wall_time now)
{
    if (workflow.awaited_count == 0 || (job.wait && job.wait->is_over)) {
        return reason_for_ended_wait(workflow);
    }
    job_reason reason{reason_kind::awaits_jobs,
                      "it waits for the end of " + counted(workflow.awaited_count, "job"),
                      "wait, or ask what keeps an awaited job from ending"};
    for (const job_dependency& other : workflow.dependencies) {
        if (other.is_awaited && std::ssize(reason.blocking_jobs) < max_blocking_jobs) {
            reason.what += (reason.blocking_jobs.empty() ? ": " : ", ") + std::to_string(other.id);
            reason.blocking_jobs.push_back(other.id);
        }
    }
    reason.what += workflow.awaited_count > reason.blocking_jobs.size() ? ", and others" : "";
    if (const step_info* const wait = text::find_current_wait(workflow)) {
        reason.what += wait->deadline ? "; it times out in " + time_left(*wait->deadline, now) : "";
        reason.advice = "wait, ask what keeps an awaited job from ending, or end the wait";
    }
    return reason;
}

std::optional<job_reason> reason_for_order(const workflow_info& workflow)
{
    for (const step_info& step : workflow.steps) {
        if (step.reached_instead) {
            return job_reason{
                reason_kind::out_of_order,
                core::order_error(*step.reached_instead, core::describe_step(step.kind, step.name)),
                out_of_order_advice};
        }
    }
    return std::nullopt;
}

} // namespace skein::api
