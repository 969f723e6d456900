#include "text/format.hpp"
#include "text/workflows.hpp"
#include "web/html/values.hpp"
#include "web/pages/job_actions.hpp"
#include "web/pages/job_forms.hpp"
#include "web/pages/workflow.hpp"

#include <optional>
#include <ranges>
#include <utility>
#include <vector>

namespace skein::web {

namespace {

/// Whether a reason may blame a worker for what a locked file has caused.
bool may_blame_worker(const job_reason& reason)
{
    using enum reason_kind;
    return reason.kind == no_worker || reason.kind == lease_lapsed ||
           reason.kind == crash_suspect || reason.kind == key_full || reason.kind == queued;
}

markup reason_list(const page_context& ctx, const job_explanation& explanation)
{
    std::vector<job_reason> reasons = explanation.reasons;
    if (ctx.monitor->may_miss_reports() && std::erase_if(reasons, may_blame_worker) != 0) {
        reasons.push_back(
            {reason_kind::unavailable,
             "a lock on the file has kept workers from claiming it, or from renewing its lease"});
    }
    markup items;
    for (const job_reason& reason : reasons) {
        markup links;
        for (const std::int64_t id : reason.blocking_jobs) {
            links += html("{}{}", links.empty() ? " Open job " : ", ", job_link(id));
        }
        items += html(R"(<li class="{}"><p>{} <span>{}</span>{}</p></li>)", to_string(reason.kind),
                      sentence(reason.what), sentence(reason.advice), links);
    }
    return html(R"(<div class="findings why"><ul>{}</ul></div>)", items);
}

markup fact(std::string_view name, const markup& value)
{
    return value.empty() ? value : html("<div><dt>{}</dt><dd>{}</dd></div>", name, value);
}

markup key_facts(const page_context& ctx, const job_info& job)
{
    markup items;
    if (job.unique_key) {
        items +=
            fact("Unique key", ctx.sees_payloads() ? html("<q>{}</q>", *job.unique_key)
                                                   : html(R"(<span class="later">hidden</span>)"));
    }
    if (job.concurrency_key) {
        const form jobs_of_key{{"name", job.queue},
                               {"state", job.state == job_state::dead ? "dead" : ""},
                               {"limited", *job.concurrency_key}};
        items += fact("Concurrency key", link(url("queue", jobs_of_key), *job.concurrency_key));
    }
    return items;
}

markup facts(const page_context& ctx, const job_info& job, const workflow_info& workflow,
             const std::optional<job_info>& parent)
{
    markup items = fact("Kind", html("{}", job.kind));
    items += fact("Attempts", html("{} of {}", job.attempts, job.max_attempts));
    if (job.lapses != 0) {
        items += fact("Lapsed leases", html("{}", job.lapses));
    }
    items += fact("Priority", html("{}", job.priority));
    items += key_facts(ctx, job);
    items += fact("Enqueued", time_element(job.created_at));
    items += fact("Due", job.wait ? markup() : time_element(job.run_at));
    items += fact("Expires", time_element(job.expires_at));
    items += fact("Worker", job.worker ? html("{}", *job.worker) : markup());
    items += fact("Claimed", time_element(job.claimed_at));
    items += fact("Leased until", time_element(job.leased_until));
    items += fact("Finished", time_element(job.finished_at));
    items += fact("Died", time_element(job.died_at));
    if (job.origin) {
        const std::string& prefix = job.origin->transport;
        items += fact("Transport", link(url("groups", {{"transport", prefix}}), prefix));
        items += fact("Group", html("{}", job.origin->group));
    }
    if (workflow.parent) {
        items += fact("Parent", html("job {}{}", job_link(*workflow.parent),
                                     text::has_ended(parent) ? " (has ended)" : ""));
    }
    items += fact("Dependents", dependent_links(workflow));
    return html(R"(<dl class="facts">{}</dl>)", items);
}

markup progress_of(const job_info& job)
{
    if (!job.progress) {
        return {};
    }
    const double done = job.progress->fraction; // any program may have written it
    const int percent = done > 0 && done <= 1 ? static_cast<int>(done * 100) : 0;
    return html(R"(<p class="progress"><progress max="100" value="{}">{} %</progress> {} % {}</p>)",
                percent, percent, percent, job.progress->text);
}

markup errors_of(const job_info& job)
{
    markup rows;
    for (const attempt_error& attempt : std::views::reverse(job.errors)) {
        rows += html(R"(<tr><td class="n">{}</td><td>{}</td><td class="rest text">{}</td></tr>)",
                     attempt.attempt, time_element(attempt.at), attempt.text);
    }
    if (rows.empty()) {
        return rows;
    }
    return html("<h2>Errors</h2>{}",
                table("Errors", {{"Attempt", "n"}, {"Time"}, {"Error"}}, rows));
}

/// Shows a string as its handler has returned it. Other bytes stay in base64.
markup result_section(const page_context& ctx, const std::optional<std::string>& stored)
{
    if (!stored) {
        return {};
    }
    job_end end;
    end.outcome = job_outcome::finished;
    end.result = stored;
    const bool is_text = stored->starts_with(R"({"skein_text":)");
    return payload_section(ctx, "Result", is_text ? end.value<std::string>() : *stored);
}

markup description(const page_context& ctx, const job_info& job, const workflow_info& workflow,
                   const std::optional<job_info>& parent, const markup& reasons,
                   const markup& result)
{
    const markup error =
        job.last_error ? html(R"(<p class="last error">{}</p>)", *job.last_error) : markup();
    markup payload = payload_section(ctx, "Payload", job.payload);
    if (ctx.sees_payloads()) {
        payload += html(R"(<p class="pages">{}</p>)",
                        link(url("payload", {{"id", std::to_string(job.id)}}), "As it is stored"));
    }
    return html("<div class=\"head\"><h1>Job {} {}</h1>{}</div>\n<p>in the queue {}</p>\n"
                "{}{}{}{}{}\n{}{}{}{}{}",
                job.id, state_badge(job), job_buttons(ctx, job, workflow), queue_link(job.queue),
                reasons, error, progress_of(job), facts(ctx, job, workflow, parent),
                signal_form(ctx, job, workflow), workflow_sections(ctx, workflow), payload, result,
                errors_of(job), header_section(ctx, job.headers));
}

} // namespace

asio::awaitable<reply> show_job(context_ptr ctx)
{
    const skein::results results = ctx->monitor->db.results();
    const job_explanation explanation =
        co_await ctx->monitor->db.explain_job(requested_job_id(*ctx));
    const std::optional<std::string> stored = co_await results.get(requested_job_id(*ctx));
    const markup result = result_section(*ctx, stored);
    const std::string title = "Job " + std::to_string(requested_job_id(*ctx));
    if (!explanation.job) {
        co_return in_frame(*ctx, title,
                           html(R"(<div id="job" data-live><h1>{}</h1>{}{}</div>)"
                                R"(<div id="forms" data-live></div>)",
                                title, reason_list(*ctx, explanation), result),
                           explanation.reasons.front().kind == reason_kind::unknown ? 404 : 200);
    }
    const job_info& job = *explanation.job;
    const workflow_info workflow = co_await ctx->monitor->db.find_workflow(job.id);
    std::optional<job_info> parent;
    if (workflow.parent) {
        parent = co_await ctx->monitor->db.find_job(*workflow.parent);
    }
    co_return in_frame(
        *ctx, title,
        html(R"(<div id="job" data-live>{}</div><div id="forms" data-live>{}</div>)",
             description(*ctx, job, workflow, parent, reason_list(*ctx, explanation), result),
             change_form(*ctx, job, workflow)));
}

asio::awaitable<reply> show_payload(context_ptr ctx)
{
    if (!ctx->sees_payloads()) {
        co_return message_page(*ctx, 403, "Refused", "Payloads are hidden from readers.");
    }
    std::optional<job_info> job = co_await ctx->monitor->db.find_job(requested_job_id(*ctx));
    if (!job) {
        co_return message_page(*ctx, 404, "No such job", "The job has ended, or it never existed.");
    }
    const std::string name = "attachment; filename=\"job-" + std::to_string(job->id) + ".json\"";
    co_return reply{
        200, "application/octet-stream", std::move(job->payload), {{"Content-Disposition", name}}};
}

} // namespace skein::web
