#include "command/format/workflows.hpp"

#include "command/format/jobs.hpp"
#include "command/format/values.hpp"
#include "command/terminal/plain_text.hpp"
#include "text/excerpt.hpp"
#include "text/workflows.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace skein::command {

namespace {

json_object step_object(const step_info& step, clock::wall_time now)
{
    json_object object;
    object.add("number", step.number)
        .add("kind", to_string(step.kind))
        .add("name", step.name)
        .add("began_at", json_time(step.began_at))
        .add("ended_at", json_time(step.ended_at))
        .add("deadline_at", json_time(step.deadline));
    if (const std::optional<duration> length = text::length_of(step, now)) {
        object.add("duration_s",
                   std::chrono::round<std::chrono::microseconds>(*length) / duration(1));
    }
    object.add("is_awaited", step.is_awaited).add("error", step.error);
    if (const std::string_view value = text::value_of(step); !value.empty()) {
        object.add_json("value", value);
    }
    return object;
}

json_object dependency_object(const job_dependency& other)
{
    json_object object;
    object.add("id", other.id).add("is_child", other.is_child).add("is_awaited", other.is_awaited);
    return other.outcome ? object.add("outcome", text::name_of(*other.outcome)) : object;
}

json_object workflow_object(const job_info& job, const workflow_info& workflow,
                            const std::optional<job_info>& parent, clock::wall_time now)
{
    json_object object = object_of(job);
    std::vector<json_object> steps;
    steps.reserve(workflow.steps.size());
    for (const step_info& step : workflow.steps) {
        steps.push_back(step_object(step, now));
    }
    if (!steps.empty()) {
        object.add_list("steps", steps);
    }
    object.add("parent", workflow.parent);
    if (workflow.parent && text::has_ended(parent)) {
        object.add("parent_has_ended", true);
    }
    std::vector<json_object> dependencies;
    dependencies.reserve(workflow.dependencies.size());
    for (const job_dependency& other : workflow.dependencies) {
        dependencies.push_back(dependency_object(other));
    }
    if (!dependencies.empty()) {
        object.add_list("dependencies", dependencies)
            .add("dependency_count", workflow.dependency_count)
            .add("awaited_count", workflow.awaited_count);
    }
    return workflow.dependents.empty() ? object : object.add("dependents", workflow.dependents);
}

/// Returns the facts of a job, with its wait and its relatives in words.
table fact_table(const job_info& job, const workflow_info& workflow,
                 const std::optional<job_info>& parent, clock::wall_time now)
{
    table facts({{"JOB"}, {std::to_string(job.id)}});
    const nlohmann::ordered_json members = nlohmann::ordered_json::parse(object_of(job).text());
    for (const auto& [name, value] : members.items()) {
        if (name == "payload") {
            facts.add({cell(name), text::readable_json(job.payload)});
        } else if (name == "holds") {
            facts.add({cell(name), text::describe_holds(job)});
        } else if (name == "wait") {
            const bool awaits_several = job.wait->awaited_job && workflow.awaited_count > 1;
            facts.add(
                {cell(name),
                 text::describe_wait(*job.wait, now) +
                     (awaits_several ? " (" + counted(workflow.awaited_count, "job") + " in all)"
                                     : "")});
        } else if (name != "id" && name != "last_error") {
            facts.add({cell(name), value.is_string() ? value.get<std::string>() : value.dump()});
        }
    }
    if (workflow.parent) {
        facts.add({"parent", std::to_string(*workflow.parent) +
                                 (text::has_ended(parent) ? " (has ended)" : "")});
    }
    std::string dependents;
    for (const std::int64_t id : workflow.dependents) {
        dependents += dependents.empty() ? "" : ", ";
        dependents += std::to_string(id);
    }
    if (!dependents.empty()) {
        facts.add({"dependents", dependents.append(text::unlisted_dependents(workflow))});
    }
    return facts;
}

table step_table(const workflow_info& workflow, clock::wall_time now)
{
    constexpr std::size_t widest_text = 60; // --json has all of it
    const auto excerpt = [](std::string_view whole) {
        return shortened(without_controls(whole.substr(0, 8 * widest_text)), widest_text);
    };
    table rows({{"STEP", true}, {"KIND"}, {"NAME"}, {"BEGAN"}, {"TIME", true}, {"DETAIL"}});
    for (const step_info& step : workflow.steps) {
        const std::optional<duration> length = text::length_of(step, now);
        const std::string status = text::status_of(step, now);
        cell detail = status.empty() ? cell(excerpt(text::readable_json(text::value_of(step))))
                                     : cell(status, colour::yellow);
        if (step.error) {
            detail =
                cell("failed: " + without_controls(text::error_excerpt(*step.error, widest_text)),
                     colour::red);
        }
        rows.add({step.number, to_string(step.kind), excerpt(step.name), text::utc(step.began_at),
                  length ? text::rough_length(*length) : "", detail});
    }
    return rows;
}

table dependency_table(const workflow_info& workflow)
{
    table rows({{"JOB", true}, {"RELATION"}, {"STATUS"}});
    for (const job_dependency& other : workflow.dependencies) {
        const bool has_failed = other.outcome && other.outcome != job_outcome::finished;
        rows.add({other.id, text::relation_of(other),
                  cell(text::status_of(other), has_failed ? colour::red : colour::plain)});
    }
    return rows;
}

} // namespace

asio::awaitable<void> print_job(output out, skein::database db, job_info job)
{
    const workflow_info workflow = co_await db.find_workflow(job.id);
    std::optional<job_info> parent;
    if (workflow.parent) {
        parent = co_await db.find_job(*workflow.parent);
    }
    const clock::wall_time now = std::chrono::system_clock::now();
    if (out.is_json()) {
        out.print(workflow_object(job, workflow, parent, now));
        co_return;
    }
    out.print(fact_table(job, workflow, parent, now));
    if (job.last_error) { // it may have many lines
        out.write("last_error\n" + without_controls(*job.last_error, "\n\t") + '\n');
    }
    for (const table& rows : {step_table(workflow, now), dependency_table(workflow)}) {
        if (!rows.empty()) {
            out.write("\n");
            out.print(rows);
        }
    }
    if (const std::string remark = text::unlisted_dependencies(workflow); !remark.empty()) {
        out.print(remark);
    }
}

} // namespace skein::command
