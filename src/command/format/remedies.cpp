#include "command/format/remedies.hpp"

#include "command/format/values.hpp"
#include "text/workflows.hpp"

#include <algorithm>
#include <cstdint>
#include <string>

namespace skein::command {

namespace {

/// `options` and `value` begin with a space. A name that looks like an option must follow "--".
std::string command_on(const std::string& verb, const std::string& name,
                       const std::string& options = "", const std::string& value = "")
{
    const std::string operands = ' ' + shell_word(name) + value;
    return "skein " + verb +
           (name.starts_with('-') ? options + " --" + operands : operands + options);
}

std::string remedy_for_wait(const job_reason& reason, const job_info& job)
{
    if (!job.wait || job.wait->is_over) {
        return {};
    }
    std::string remedy;
    if (job.wait->kind == step_kind::signal) {
        remedy = command_on("signal", job.wait->name, "", " VALUE");
    } else if (!reason.blocking_jobs.empty()) {
        remedy = "skein why " + std::to_string(reason.blocking_jobs.front());
    }
    if (!job.wait->is_step) {
        return remedy;
    }
    return remedy + (remedy.empty() ? "" : ", or ") + "skein end-wait " + std::to_string(job.id);
}

/// The rate of `throttled` is in the workers' code, so no command changes it.
std::string remedy_for_setting(const job_reason& reason, const job_info& job)
{
    if (reason.kind == reason_kind::rate_limited &&
        std::ranges::count(job.holds, hold_reason::rate_limit, &job_hold::reason) != 0) {
        return {};
    }
    const std::string key =
        reason.concurrency_key ? " --concurrency-key=" + shell_word(*reason.concurrency_key) : "";
    const char* const setting = reason.kind == reason_kind::rate_limited ? " --rate NUMBER/s"
                                : reason.kind == reason_kind::key_paused ? " --concurrency none"
                                                                         : " --concurrency NUMBER";
    return command_on("configure", job.queue, key + setting);
}

/// Another attempt would fail in the same way while the job cannot decode its signal.
std::string correction_of_signal(const workflow_info& workflow)
{
    const step_info* const wait = text::find_unreceived_signal(workflow);
    return wait == nullptr ? "" : command_on("signal", wait->name, " --replace", " VALUE") + "; ";
}

std::string remedy_for_death(const job_reason& reason, const job_info& job,
                             const workflow_info& workflow)
{
    if (reason.is_permanent) {
        return "skein dead purge " + std::to_string(job.id);
    }
    std::string remedy = correction_of_signal(workflow) + "skein dead redrive ";
    for (const std::int64_t id : reason.blocking_jobs) {
        remedy += std::to_string(id) + ' ';
    }
    return remedy + std::to_string(job.id);
}

} // namespace

std::string remedy_for(const finding& problem)
{
    const std::string transport = " --transport=" + shell_word(problem.name);
    switch (problem.kind) {
    case finding_kind::paused:
        return command_on("resume", problem.name);
    case finding_kind::dead_letters:
        return command_on("dead errors", problem.name);
    case finding_kind::orphaned_groups:
        return "skein group repair" + transport;
    case finding_kind::parked_groups:
        return "skein group ls --state parked" + transport;
    default:
        return {};
    }
}

std::string remedy_for(const job_reason& reason, const job_info& job, const workflow_info& workflow)
{
    switch (reason.kind) {
    case reason_kind::not_due:
        return (job.attempts == 0 ? "" : correction_of_signal(workflow)) + "skein change " +
               std::to_string(job.id) + " --delay 0";
    case reason_kind::given_back:
        return "skein check";
    case reason_kind::sleeping:
    case reason_kind::awaits_signal:
    case reason_kind::awaits_jobs:
        return remedy_for_wait(reason, job);
    case reason_kind::paused:
        return command_on("resume", job.queue);
    case reason_kind::rate_limited:
    case reason_kind::key_full:
    case reason_kind::key_paused:
    case reason_kind::queue_at_limit:
        return remedy_for_setting(reason, job);
    case reason_kind::expired: // a repair makes the dead letter even if nobody claims
        return "skein check --repair; skein dead redrive " + std::to_string(job.id);
    case reason_kind::dead:
        return remedy_for_death(reason, job, workflow);
    default:
        return {};
    }
}

} // namespace skein::command
