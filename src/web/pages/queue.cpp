#include "text/estimates.hpp"
#include "text/inventories.hpp"
#include "text/losses.hpp"
#include "web/html/values.hpp"
#include "web/pages/fields.hpp"
#include "web/pages/job_actions.hpp"
#include "web/pages/selection.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <memory>
#include <optional>
#include <ranges>
#include <utility>

namespace skein::web {

namespace {

constexpr std::size_t rows_on_a_page = 50;

/// Most queues keep no finished jobs, so their number alone would suggest that nothing finishes.
std::string finished_remark(const page_context& ctx, const queue_counts& counts)
{
    const std::string name(ctx.request.query["name"]);
    const auto reported = static_cast<std::size_t>(
        text::find_named(ctx.latest().queue_totals, name).value_or(work_totals()).finished);
    return reported > counts.finished ? " kept of " + grouped(reported) : " kept";
}

markup state_links(const page_context& ctx, const queue_counts& counts)
{
    const form queue{{"name", ctx.request.query["name"]}};
    const std::string& page = ctx.request.page;
    const bool shows_retries = ctx.request.query.find("retrying").has_value();
    markup links;
    const auto add = [&](const std::string& address, bool is_current, const markup& label) {
        links += html(R"(<li><a href="{}"{}>{}</a></li>)", address,
                      is_current ? html(R"( aria-current="true")") : markup(), label);
    };
    const auto add_state = [&](const std::string& state, const std::string& count) {
        add(url("queue", filter_for_state(ctx, state)),
            page == "queue" && !shows_retries && state == ctx.request.query["state"],
            html("{} <b>{}</b>", state.empty() ? "All live" : capitalized(state), count));
    };
    add_state("", text::marked(counts.live(), counts.estimated.live()));
    for (const text::counted_state& entry : text::counted_states) {
        add_state(to_string(entry.state),
                  text::marked(counts.*entry.count, counts.estimated.*entry.is_estimated) +
                      (entry.state == job_state::finished ? finished_remark(ctx, counts) : ""));
    }
    add(url("errors", queue), page == "errors", html("Dead by error"));
    add(url("queue", filter_for_state(ctx, "").with("retrying", "1")), shows_retries,
        html("Retrying"));
    add(url("history", queue), page == "history", html("History"));
    add(url("settings", queue), page == "settings", html("Settings"));
    return html(R"(<ul class="tabs" aria-label="States">{}</ul>)", links);
}

markup pause_form(const page_context& ctx, bool is_paused)
{
    if (!ctx.may_change()) {
        return {};
    }
    // The parameters of these pages mean nothing to the list of jobs, to which this form leads.
    const bool has_own_parameters = ctx.request.page == "settings" || ctx.request.page == "history";
    const form query = has_own_parameters ? form{{"name", ctx.request.query["name"]}}
                                          : ctx.request.query.with("notice", "");
    return post_form(ctx, url("queue", query),
                     is_paused ? button("do", "resume", "Resume queue")
                               : button("do", "pause", "Pause queue"));
}

/// Returns the time that matters most in a job's state.
markup time_of(const job_info& job)
{
    switch (job.state) {
    case job_state::dead:
        return time_element(job.died_at);
    case job_state::finished:
        return time_element(job.finished_at);
    case job_state::processing:
        return html(R"(<span class="wide">until</span> {})", time_element(job.leased_until));
    case job_state::suspended:
        return html(R"(<span class="wide">enqueued</span> {})", time_element(job.created_at));
    default:
        return html(R"(<span class="wide">due</span> {})", time_element(job.run_at));
    }
}

/// Where the page is about one state, a phone needs no column for it.
std::string_view state_column(const page_context& ctx)
{
    return ctx.request.query.find("state") ? "wide" : "";
}

/// Returns a job's kind, as a link to the jobs of that kind. Finished jobs cannot be filtered.
markup kind_badge(const page_context& ctx, const job_info& job)
{
    constexpr std::size_t longest_in_link = 200;
    if (job.kind.empty()) {
        return {};
    }
    if (job.state == job_state::finished || job.kind.size() > longest_in_link) {
        return html(R"(<span class="badge">{}</span> )", shortened(job.kind, 40));
    }
    const form query =
        ctx.request.query.with("after", "").with("notice", "").with("kind", job.kind);
    return html(R"(<a class="badge" href="{}">{}</a> )", url("queue", query),
                shortened(job.kind, 40));
}

markup job_row(const page_context& ctx, const job_info& job)
{
    const std::string id = std::to_string(job.id);
    return html("<tr>{}<th scope=\"row\" class=\"n\">{}</th><td class=\"{}\">{}</td><td "
                "class=\"when\">{}</td>"
                "<td class=\"n wide\">{}/{}</td><td class=\"rest\">{}{}{}{}</td></tr>\n",
                pick_cell(ctx, "id", identity_of(job), "Job " + id), job_link(job.id),
                state_column(ctx), state_badge(job), time_of(job), job.attempts, job.max_attempts,
                obstacle_line(job), error_line(job), kind_badge(ctx, job),
                payload_line(ctx, job.payload));
}

markup command_bar(const page_context& ctx)
{
    const form& sent = ctx.request.body;
    markup buttons;
    for (const job_command& command : commands_for(ctx.request.query["state"])) {
        if (command.name == "priority") {
            buttons += html(R"(<span class="with">{}<input name="to" size="3" value="{}")"
                            R"( inputmode="numeric" aria-label="New priority"></span>)",
                            button("do", command.name, command.text), sent_value(sent, "to", "0"));
        } else if (command.name == "move") {
            buttons += html(R"(<span class="with">{}<input name="queue" size="10" value="{}")"
                            R"( aria-label="New queue"></span>)",
                            button("do", command.name, command.text), sent["queue"]);
        } else {
            buttons += button("do", command.name, command.text, command.is_destructive);
        }
    }
    return html(R"(<p class="bar"><select name="which" aria-label="Which jobs">)"
                R"(<option value="picked">Selected jobs</option>)"
                R"(<option value="all"{}>All that match</option></select>{}</p>)",
                sent["which"] == "all" ? " selected" : "", buttons);
}

markup job_table(const page_context& ctx, const list_page<job_info>& jobs)
{
    if (jobs.empty() && !jobs.next && ctx.request.query["state"] == "finished") {
        return nothing("Finished jobs are listed only if the queue's settings keep them. The "
                       "history also counts the others.");
    }
    if (jobs.empty()) {
        return nothing(jobs.next ? "No match so far, but the search is not complete."
                                 : "There are no such jobs.");
    }
    markup rows;
    for (const job_info& job : jobs) {
        rows += job_row(ctx, job);
    }
    return table("Jobs",
                 {{"Select", "pick"},
                  {"Job", "n"},
                  {"State", state_column(ctx)},
                  {"Time"},
                  {"Attempts", "n wide"},
                  {"Details"}},
                 rows);
}

/// An empty list has its form, too, so that an update keeps what was typed there.
markup job_form(const page_context& ctx, const list_page<job_info>& jobs)
{
    markup content = job_table(ctx, jobs);
    if (!ctx.may_change() || commands_for(ctx.request.query["state"]).empty()) {
        return content;
    }
    return selection_form(ctx, command_bar(ctx), content, html(R"( class="jobs")"));
}

/// Returns whether the filter has to scan jobs, which is too slow for live updates.
bool searches_text(const page_context& ctx)
{
    const form& query = ctx.request.query;
    return query.find("kind") || query.find("payload") || query.find("error") ||
           query.find("group") || query.find("retrying");
}

markup page_links(const page_context& ctx, const list_page<job_info>& jobs)
{
    markup links =
        next_page_link(ctx, jobs.next, searches_text(ctx) && jobs.size() < rows_on_a_page);
    if (ctx.request.query.find("after")) {
        links += html(R"(<p class="pages">{}</p>)",
                      link(url("queue", ctx.request.query.with("after", "")), "First page"));
    }
    return links;
}

/// Fills a page of jobs. A filtered list may return few matches per call, so this keeps reading for
/// up to half a second.
asio::awaitable<list_page<job_info>> fill_page(context_ptr ctx)
{
    const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds{500};
    list_page<job_info> jobs;
    std::optional<std::string> next(ctx->request.query.find("after"));
    do {
        const list_options options{.limit = rows_on_a_page - jobs.size(), .after = next};
        list_page<job_info> page =
            co_await find_jobs(ctx, options, dead_letter_order::newest_first);
        for (job_info& job : page) {
            jobs.push_back(std::move(job));
        }
        next = page.next;
    } while (next && jobs.size() < rows_on_a_page && std::chrono::steady_clock::now() < end);
    jobs.next = next;
    co_return jobs;
}

std::vector<std::int64_t> picked_ids(const form& fields)
{
    return fields.values("id") | std::views::transform(id_in) | std::ranges::to<std::vector>();
}

/// Names the selected jobs for the audit log, which must not hold parts of payloads.
std::string selection_of(const page_context& ctx)
{
    const form& query = ctx.request.query;
    std::string target = "queue " + std::string(query["name"]);
    if (ctx.request.body["do"] == "move") {
        target += " to " + std::string(ctx.request.body["queue"]);
    }
    target += ':';
    if (ctx.request.body["which"] != "all") {
        for (const std::int64_t id : picked_ids(ctx.request.body)) {
            target += ' ' + std::to_string(id);
        }
        return target;
    }
    target += " all";
    for (const auto& [name, value] : query.fields()) {
        if (name != "name" && name != "after" && !value.empty()) {
            target += ' ' + name + '=' + (name == "payload" || name == "unique" ? "..." : value);
        }
    }
    return target;
}

/// `which`: says which jobs these are.
/// `key`: of the jobs that were counted, if the question is about all that match.
reply question(const page_context& ctx, const job_command& command, std::size_t count,
               const markup& which, const removal_effects& effects, const std::string& key = {})
{
    return confirmation(ctx, command.describe(counted(count, "job"), ctx.request.body),
                        html("<p>They are in the queue {}. {}</p>{}",
                             queue_link(ctx.request.query["name"]), text::describe_losses(effects),
                             which),
                        command.is_destructive, answer_for_removal(effects) + ',' + key);
}

reply begin_task(const context_ptr& ctx, const job_command& command, const counted_ids& among)
{
    const skein::queue queue = ctx->monitor->db.queue(ctx->request.query["name"]);
    job_action act = action_of(command, queue, ctx->request.body);
    auto task = std::make_unique<bulk_task>();
    task->title = command.text;
    task->queue = ctx->request.query["name"];
    task->back = ctx->address();
    task->total = among->size();
    task->rest = command.describe_rest();
    task->audit = describe_change(*ctx, command.name, selection_of(*ctx));
    const auto find = [ctx, among](const list_options& options) {
        return find_jobs(ctx, options, dead_letter_order::oldest_first, among);
    };
    const std::int64_t id = ctx->monitor->begin(
        std::move(task), {find, bulk_action_of(command, ctx, among), std::move(act)});
    return see_other(url("task", {{"id", std::to_string(id)}}));
}

/// Acts on the jobs that the question has counted. Asks again if that question is no longer known,
/// or if far more would be lost by now.
asio::awaitable<reply> change_all_jobs(context_ptr ctx, const job_command* command)
{
    require_known_conditions(*ctx);
    const std::string_view answer = ctx->request.body["sure"];
    const counted_ids among = ctx->monitor->take_question(answer.substr(answer.rfind(',') + 1));
    if (among) {
        const removal_effects effects = co_await effects_of(command, ctx->monitor->db, *among);
        if (accepts_removal(*ctx, effects)) {
            co_return begin_task(ctx, *command, among);
        }
    }
    std::vector<std::int64_t> ids = co_await find_job_ids(ctx);
    if (answer == plain_yes) { // from a script, which wants no question
        co_return begin_task(ctx, *command,
                             std::make_shared<const std::vector<std::int64_t>>(std::move(ids)));
    }
    const std::size_t count = ids.size();
    if (count == 0) {
        co_return back(*ctx, "Nothing was done: no job matches.");
    }
    const removal_effects effects = co_await effects_of(command, ctx->monitor->db, ids);
    const skein::queue queue = ctx->monitor->db.queue(ctx->request.query["name"]);
    markup details = co_await lifted_pause_warning(ctx, queue, ids);
    details += co_await list_conditions(ctx);
    co_return question(*ctx, *command, count, details, effects,
                       ctx->monitor->keep_question(std::move(ids)));
}

/// The selected jobs that are still in the page's queue.
struct picked_jobs {
    std::vector<std::int64_t> ids;
    markup items;
};

/// Also checks that they are the jobs that the page has shown.
asio::awaitable<picked_jobs> find_picked_jobs(context_ptr ctx)
{
    const std::vector<std::string> identities = ctx->request.body.values("id");
    picked_jobs picked;
    for (const std::string& identity : identities) {
        const std::optional<job_info> job = co_await ctx->monitor->db.find_job(id_in(identity));
        if (job) {
            require_same_job(identity, *job);
        }
        if (job && job->queue == ctx->request.query["name"]) {
            picked.ids.push_back(job->id);
            picked.items +=
                html("<li>{}{}</li>", job_link(job->id), payload_line(*ctx, job->payload));
        }
    }
    co_return picked;
}

asio::awaitable<reply> change_picked_jobs(context_ptr ctx, const job_command* command)
{
    const form& fields = ctx->request.body;
    const std::vector<std::int64_t> ids = picked_ids(fields);
    if (ids.empty()) {
        co_return back(*ctx, "Nothing was selected.");
    }
    const picked_jobs picked = co_await find_picked_jobs(ctx);
    const removal_effects effects = co_await effects_of(command, ctx->monitor->db, picked.ids);
    const skein::queue queue = ctx->monitor->db.queue(ctx->request.query["name"]);
    const markup warning = co_await lifted_pause_warning(ctx, queue, ids);
    const bool needs_answer = !picked.ids.empty() && (command->is_destructive || !warning.empty());
    if (needs_answer && !accepts_removal(*ctx, effects)) {
        co_return question(*ctx, *command, picked.ids.size(),
                           html("{}<ul>{}</ul>", warning, picked.items), effects);
    }
    job_action act = action_of(*command, queue, fields);
    std::size_t changed = 0;
    try {
        changed = co_await act_on(picked.ids, std::move(act));
    } catch (const error& failure) {
        if (failure.completed() != 0) {
            log_change(*ctx, command->name, selection_of(*ctx), failure.completed());
        }
        throw;
    }
    log_change(*ctx, command->name, selection_of(*ctx), changed);
    co_return back(*ctx,
                   done_text(changed, ids.size(), "job", command->done, command->describe_rest()));
}

/// Checks the form of a list of jobs, and returns the command of its button.
const job_command* posted_command(const page_context& ctx)
{
    const form& fields = ctx.request.body;
    expect_fields(fields, {"which", "to", "queue"}, "id");
    static_cast<void>(requested_state(ctx.request.query));
    if (fields.find("which") && fields["which"] != "all" && fields["which"] != "picked") {
        throw error(errc::invalid_argument, "which: give all or picked");
    }
    const job_command* const command = find_command(fields["do"]);
    if (command == nullptr || !command->applies_to(ctx.request.query["state"])) {
        refuse_action();
    }
    return command;
}

} // namespace

reply in_queue_frame(const page_context& ctx, const markup& content, bool is_live)
{
    const std::string name(ctx.request.query["name"]);
    const queue_counts counts =
        text::find_named(ctx.latest().queues, name).value_or(queue_counts());
    const bool is_paused = ctx.latest().paused_queues.contains(name);
    const bool is_limited = text::is_limited(ctx.latest(), name);
    const std::string_view title = name.empty() ? "(no name)" : std::string_view(name);
    return in_frame(
        ctx, beginning(title, 100),
        html("<div id=\"head\"{}><div class=\"head\"><h1>{}{}{}</h1>{}</div>\n{}</div>\n{}",
             is_live ? html(" data-live") : markup(), title,
             is_paused ? html(R"( <span class="badge">paused</span>)") : markup(),
             is_limited ? html(R"( <span class="badge">limited</span>)") : markup(),
             pause_form(ctx, is_paused), state_links(ctx, counts), content));
}

asio::awaitable<reply> show_queue(context_ptr ctx)
{
    const list_page<job_info> jobs = co_await fill_page(ctx);
    const bool is_live = !searches_text(*ctx);
    const markup content =
        html(R"({}<div id="jobs"{}>{}{}</div>)", filter_form(*ctx),
             is_live ? html(" data-live") : markup(), job_form(*ctx, jobs), page_links(*ctx, jobs));
    co_return in_queue_frame(*ctx, content, is_live);
}

asio::awaitable<reply> change_queue(context_ptr ctx)
{
    const std::string_view action = ctx->request.body["do"];
    const skein::queue queue = ctx->monitor->db.queue(ctx->request.query["name"]);
    if (action == "pause") {
        expect_fields(ctx->request.body);
        const bool has_changed = co_await queue.pause();
        log_change(*ctx, action, "queue " + std::string(queue.name()), has_changed ? 1 : 0);
        co_return back(*ctx, "The queue is paused. Jobs that are processing continue.");
    }
    if (action == "resume") {
        expect_fields(ctx->request.body);
        const bool has_changed = co_await queue.resume();
        log_change(*ctx, action, "queue " + std::string(queue.name()), has_changed ? 1 : 0);
        co_return back(*ctx, "The queue is resumed.");
    }
    const job_command* const command = posted_command(*ctx);
    const auto change = ctx->request.body["which"] == "all" ? change_all_jobs : change_picked_jobs;
    co_return co_await change(ctx, command);
}

} // namespace skein::web
