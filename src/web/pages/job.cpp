#include "text/format.hpp"
#include "text/workflows.hpp"
#include "web/html/values.hpp"
#include "web/pages/job_actions.hpp"
#include "web/pages/selection.hpp"
#include "web/pages/workflow.hpp"

#include <functional>
#include <optional>
#include <ranges>
#include <utility>

namespace skein::web {

namespace {

std::int64_t id_in(const page_context& ctx)
{
    return ctx.request.query.number("id").value_or(0);
}

std::string audit_name(const job_info& job)
{
    return "queue " + job.queue + ": " + std::to_string(job.id);
}

markup reason_list(const job_explanation& explanation)
{
    markup items;
    for (const job_reason& reason : explanation.reasons) {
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

markup facts(const job_info& job, const workflow_info& workflow,
             const std::optional<job_info>& parent)
{
    markup items = fact("Kind", html("{}", job.kind));
    items += fact("Attempts", html("{} of {}", job.attempts, job.max_attempts));
    if (job.lapses != 0) {
        items += fact("Lapsed leases", html("{}", job.lapses));
    }
    items += fact("Priority", html("{}", job.priority));
    items += fact("Enqueued", time_element(job.created_at));
    items += fact("Due", time_element(job.run_at));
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
    return rows.empty() ? rows
                        : html("<h2>Errors</h2>{}",
                               table("Errors", {{"Attempt", "n"}, {"Time"}, {"Error"}}, rows));
}

markup headers_of(const job_info& job)
{
    markup rows;
    for (const auto& [name, value] : job.headers) {
        rows +=
            html(R"(<tr><th scope="row">{}</th><td class="rest text">{}</td></tr>)", name, value);
    }
    return rows.empty()
               ? rows
               : html("<h2>Headers</h2>{}", table("Headers", {{"Header"}, {"Value"}}, rows));
}

markup job_buttons(const page_context& ctx, const job_info& job)
{
    markup buttons;
    for (const job_command& command : commands_for(text::name_of(job.state))) {
        buttons += command.name == "priority"
                       ? markup()
                       : button("do", command.name, command.text, command.is_destructive);
    }
    if (!ctx.may_change() || buttons.empty()) {
        return {};
    }
    return html(R"(<form method="post" action="{}">{}</form>)", ctx.address(), buttons);
}

/// Returns whether a form can hold the payload without changing it.
bool is_editable(const job_info& job)
{
    constexpr std::size_t largest = 64'000;
    return job.payload.size() < largest &&
           html("{}", job.payload).text().find("&#9") == std::string::npos;
}

/// Browsers send each line break of a text area as CRLF.
std::string with_line_feeds(std::string_view text)
{
    std::string plain;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (!text.substr(i).starts_with("\r\n")) {
            plain += text[i] == '\r' ? '\n' : text[i];
        }
    }
    return plain;
}

/// Returns the hash by which a form detects whether its payload was edited.
std::string digest_of(std::string_view payload)
{
    return std::to_string(std::hash<std::string>()(with_line_feeds(payload)));
}

markup change_form(const page_context& ctx, const job_info& job, const workflow_info& workflow)
{
    const bool is_unclaimed = job.state == job_state::pending || job.state == job_state::scheduled;
    if (!ctx.may_change() || !is_unclaimed) {
        return {};
    }
    const markup payload =
        is_editable(job) ? html(R"(<label class="long">Payload <textarea name="payload" rows="6")"
                                R"( spellcheck="false">)"
                                "\n{}</textarea></label>"
                                R"(<input type="hidden" name="shown_payload" value="{}">)",
                                job.payload, digest_of(job.payload))
                         : markup();
    const markup remark = workflow.steps.empty()
                              ? markup()
                              : html(R"(<p class="remark">The job keeps its steps and its wait. )"
                                     "To repeat its steps, use <code>skein change</code> with "
                                     "<code>--start-over</code>. To end its wait, use <code>skein "
                                     "end-wait</code>.</p>");
    return html(
        R"(<details><summary>Change</summary><form method="post" action="{}" class="change">)"
        R"(<label>Priority <input name="priority" value="{}" size="5" inputmode="numeric"></label>)"
        R"(<input type="hidden" name="shown_priority" value="{}">)"
        R"(<label>Due in seconds <input name="delay" size="8" placeholder="unchanged")"
        R"( inputmode="numeric"></label>{}<p>{}</p></form>{}</details>)",
        ctx.address(), job.priority, job.priority, payload, button("do", "change", "Change"),
        remark);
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
                "{}{}{}{}\n{}{}{}{}{}",
                job.id, state_badge(job), job_buttons(ctx, job), queue_link(job.queue), reasons,
                error, progress_of(job), facts(job, workflow, parent),
                workflow_sections(ctx, workflow), payload, result, errors_of(job),
                ctx.sees_payloads() ? headers_of(job) : markup());
}

asio::awaitable<reply> change_details(context_ptr ctx, job_info job)
{
    const form& fields = ctx->request.body;
    const skein::queue queue = ctx->monitor->db.queue(job.queue);
    job_change change;
    // Change only the edited fields: somebody else may have changed the rest since the form was
    // shown.
    if (fields.number("priority") != fields.number("shown_priority")) {
        change.priority = fields.number("priority");
    }
    const std::optional<std::int64_t> delay = fields.number("delay");
    if (delay) {
        change.due = std::chrono::seconds{*delay};
    }
    const std::string payload = with_line_feeds(fields["payload"]);
    if (!payload.empty() && digest_of(payload) != fields["shown_payload"]) {
        change.payload = payload;
    }
    if (!change.priority && !change.due && !change.payload) {
        co_return back(*ctx, "Nothing was changed: no field was edited.");
    }
    const bool was_unclaimed = co_await queue.change(job.id, change);
    const std::string action = std::string("change") + (change.priority ? " priority" : "") +
                               (change.due ? " due" : "") + (change.payload ? " payload" : "");
    log_change(*ctx, action, audit_name(job), was_unclaimed ? 1 : 0);
    co_return back(*ctx, was_unclaimed
                             ? "The job is changed."
                             : "Nothing was changed: the job is no longer pending or scheduled.");
}

asio::awaitable<reply> redrive_one(context_ptr ctx, job_info letter)
{
    const skein::dead_letters dead_letters = ctx->monitor->db.queue(letter.queue).dead_letters();
    const bool was_dead = co_await dead_letters.redrive(letter.id);
    log_change(*ctx, "redrive", audit_name(letter), was_dead ? 1 : 0);
    if (!was_dead) {
        co_return back(*ctx, "Nothing was done: somebody else has changed the job meanwhile.");
    }
    if (!letter.origin) {
        co_return back(*ctx, "The job is redriven.");
    }
    const std::string notice =
        std::to_string(ctx->monitor->keep_notice("The message is back in its group."));
    co_return see_other(
        url("groups", {{"transport", letter.origin->transport}, {"notice", notice}}));
}

} // namespace

asio::awaitable<reply> show_job(context_ptr ctx)
{
    const skein::results results = ctx->monitor->db.results();
    const job_explanation explanation = co_await ctx->monitor->db.explain_job(id_in(*ctx));
    const std::optional<std::string> stored = co_await results.get(id_in(*ctx));
    const markup result = stored ? payload_section(*ctx, "Result", *stored) : markup();
    const std::string title = "Job " + std::to_string(id_in(*ctx));
    if (!explanation.job) {
        co_return in_frame(
            *ctx, title,
            html(R"(<div id="job"><h1>{}</h1>{}{}</div>)", title, reason_list(explanation), result),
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
        html(R"(<div id="job" data-live>{}</div>{})",
             description(*ctx, job, workflow, parent, reason_list(explanation), result),
             change_form(*ctx, job, workflow)));
}

asio::awaitable<reply> show_payload(context_ptr ctx)
{
    if (!ctx->sees_payloads()) {
        co_return message_page(*ctx, 403, "Refused", "Payloads are hidden from readers.");
    }
    std::optional<job_info> job = co_await ctx->monitor->db.find_job(id_in(*ctx));
    if (!job) {
        co_return message_page(*ctx, 404, "No such job", "The job has ended, or it never existed.");
    }
    const std::string name = "attachment; filename=\"job-" + std::to_string(job->id) + ".json\"";
    co_return reply{
        200, "application/octet-stream", std::move(job->payload), {{"Content-Disposition", name}}};
}

asio::awaitable<reply> change_job(context_ptr ctx)
{
    const std::string_view action = ctx->request.body["do"];
    const std::optional<job_info> job = co_await ctx->monitor->db.find_job(id_in(*ctx));
    if (!job) {
        co_return back(*ctx, "Nothing was done: the job has changed meanwhile.");
    }
    if (action == "change") {
        const reply changed = co_await change_details(ctx, *job);
        co_return changed;
    }
    if (action == "redrive") {
        const reply redriven = co_await redrive_one(ctx, *job);
        co_return redriven;
    }
    const job_command* const command = find_command(action);
    if (command == nullptr) {
        co_return message_page(*ctx, 400, "Unknown action", "This page has no such button.");
    }
    if (command->is_destructive && !ctx->request.body.find("sure")) {
        const workflow_info workflow = co_await ctx->monitor->db.find_workflow(job->id);
        const markup children =
            text::may_have_live_children(workflow)
                ? html(" Its children continue. To cancel them too, use <code>skein cancel</code> "
                       "with <code>--with-descendants</code>.")
                : markup();
        co_return confirmation(
            *ctx, std::string(command->text) + " job " + std::to_string(id_in(*ctx)) + '?',
            html("<p>It is in the queue {}.{}</p>", queue_link(job->queue), children),
            command->text, true);
    }
    const skein::queue queue = ctx->monitor->db.queue(job->queue);
    const job_action act = action_of(*command, queue, ctx->request.body);
    const bool has_changed = co_await act(job->id);
    log_change(*ctx, action, audit_name(*job), has_changed ? 1 : 0);
    co_return back(*ctx, has_changed ? "The job is " + std::string(command->done) + '.'
                                     : "Nothing was done: the job has changed meanwhile.");
}

} // namespace skein::web
