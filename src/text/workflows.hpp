#pragma once

#include "text/format.hpp"

#include <skein/clock.hpp>
#include <skein/inspection/workflow_info.hpp>
#include <skein/job_info.hpp>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

// The words for steps and dependencies that explanations, the command and the dashboard share.

namespace skein::text {

/// Formats a length of time roughly: "<1 ms", "3 ms", "90 s", "24 h".
[[nodiscard]] inline std::string rough_length(duration length)
{
    constexpr std::array<std::pair<double, std::string_view>, 4> units{
        {{86400, " days"}, {3600, " h"}, {60, " min"}, {1, " s"}}};
    for (const auto& [size, name] : units) {
        if (length.count() >= 2 * size) {
            return std::to_string(std::llround(length.count() / size)) + std::string(name);
        }
    }
    const double milliseconds = length.count() * 1000;
    return milliseconds < 1 ? "<1 ms" : std::to_string(std::llround(milliseconds)) + " ms";
}

/// Returns, for example, "waits for job 7" or "sleeps in 'cool off', ends in 5 h".
[[nodiscard]] inline std::string describe_wait(const job_wait& wait, clock::wall_time now)
{
    if (wait.is_over) {
        return wait.kind == step_kind::signal
                   ? "waits for the next claim: its signal has come"
                   : "waits for the next claim: an awaited job has ended";
    }
    const bool is_sleep = wait.kind == step_kind::sleep;
    std::string words = (is_sleep ? "sleeps in '" : "waits for the signal '") + wait.name + '\'';
    if (wait.kind == step_kind::jobs) {
        words = wait.awaited_job ? "waits for job " + std::to_string(*wait.awaited_job)
                                 : "waits for other jobs";
    }
    if (!wait.deadline) {
        return words;
    }
    if (*wait.deadline <= now) {
        return words + ", due to continue";
    }
    return words + (is_sleep ? ", ends in " : ", times out in ") +
           rough_length(from_now(*wait.deadline, now));
}

/// Returns the sleep or the wait in which the job is suspended, or null.
[[nodiscard]] inline const step_info* find_current_wait(const workflow_info& workflow)
{
    const auto step = std::ranges::find_if(workflow.steps, &step_info::is_awaited);
    return step == workflow.steps.end() ? nullptr : &*step;
}

/// Returns the last step if that is a wait for a signal and has not ended, or null. A value that
/// cannot be decoded leaves a job in this state.
[[nodiscard]] inline const step_info* find_unreceived_signal(const workflow_info& workflow)
{
    if (workflow.steps.empty()) {
        return nullptr;
    }
    const step_info& last = workflow.steps.back();
    return last.kind == step_kind::signal && !last.ended_at ? &last : nullptr;
}

/// Returns the latest step whose failure is stored, or null.
[[nodiscard]] inline const step_info* find_stored_failure(const workflow_info& workflow)
{
    const auto step =
        std::ranges::find_if(workflow.steps.rbegin(), workflow.steps.rend(),
                             [](const step_info& stored) { return stored.error.has_value(); });
    return step == workflow.steps.rend() ? nullptr : &*step;
}

/// Children that are not listed count as live.
[[nodiscard]] inline bool may_have_live_children(const workflow_info& workflow)
{
    if (workflow.dependency_count > workflow.dependencies.size()) {
        return std::ranges::count(workflow.steps, step_kind::children, &step_info::kind) != 0;
    }
    return std::ranges::any_of(workflow.dependencies, [](const job_dependency& other) {
        return other.is_child && !other.outcome;
    });
}

/// `job`: what `database::find_job` has returned for the id of a job that has existed.
[[nodiscard]] inline bool has_ended(const std::optional<job_info>& job)
{
    return !job || job->state == job_state::finished || job->state == job_state::dead;
}

/// Returns how long a step has taken, or how long the job has been waiting in it. A wait that has
/// not ended and is not awaited has no length.
[[nodiscard]] inline std::optional<duration> length_of(const step_info& step, clock::wall_time now)
{
    if (!step.ended_at && !step.is_awaited) {
        return std::nullopt;
    }
    return std::max(from_now(step.ended_at.value_or(now), step.began_at), duration::zero());
}

/// Returns what a function has returned, or the value of a signal; otherwise an empty text.
[[nodiscard]] inline std::string_view value_of(const step_info& step)
{
    const bool is_users = step.kind == step_kind::function || step.kind == step_kind::signal;
    return is_users && step.value && !step.error ? std::string_view(*step.value)
                                                 : std::string_view();
}

/// Returns how a wait stands: "waiting, ends in 5 h". Empty for a step that has ended as planned.
[[nodiscard]] inline std::string status_of(const step_info& step, clock::wall_time now)
{
    if (step.ended_at) {
        return step.kind == step_kind::signal && !step.value ? "timed out" : "";
    }
    if (!step.is_awaited) {
        return "not ended";
    }
    if (!step.deadline) {
        return "waiting";
    }
    if (*step.deadline <= now) {
        return "due to continue";
    }
    return (step.kind == step_kind::sleep ? "waiting, ends in " : "waiting, times out in ") +
           rough_length(from_now(*step.deadline, now));
}

[[nodiscard]] inline std::string_view relation_of(const job_dependency& other)
{
    return other.is_child ? "child" : "dependency";
}

/// Returns the outcome of a dependency, "awaited", or "live" if nothing waits for its end.
[[nodiscard]] inline std::string_view status_of(const job_dependency& other)
{
    if (other.outcome) {
        return name_of(*other.outcome);
    }
    return other.is_awaited ? "awaited" : "live";
}

/// Returns a sentence about the dependencies that are not listed; empty if all are.
[[nodiscard]] inline std::string unlisted_dependencies(const workflow_info& workflow)
{
    if (workflow.dependency_count <= workflow.dependencies.size()) {
        return {};
    }
    return "These are " + grouped(workflow.dependencies.size()) + " of " +
           counted(workflow.dependency_count, "job") +
           ". Awaited: " + grouped(workflow.awaited_count) + '.';
}

/// Returns the words that follow a list of dependents which has reached its limit.
[[nodiscard]] inline std::string_view unlisted_dependents(const workflow_info& workflow)
{
    return workflow.dependents.size() < workflow_info::max_listed_jobs ? "" : ", and perhaps more";
}

} // namespace skein::text
