#include "web/pages/job_forms.hpp"

#include "core/utf8.hpp"
#include "text/excerpt.hpp"
#include "text/losses.hpp"
#include "text/workflows.hpp"
#include "web/html/values.hpp"
#include "web/pages/fields.hpp"
#include "web/pages/job_actions.hpp"
#include "web/pages/selection.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <optional>
#include <span>
#include <string>

namespace skein::web {

namespace {

constexpr const char* outdated_notice = "Nothing was done: the job has changed meanwhile.";

/// Logs an action on a job, and returns to its page.
reply report_action(const page_context& ctx, const job_info& job, std::string_view action,
                    std::size_t count, const std::string& notice)
{
    log_change(ctx, action, "queue " + job.queue + ": " + std::to_string(job.id), count);
    return back(ctx, count == 0 ? outdated_notice : notice);
}

/// Returns the step in which the job is suspended, or null.
const step_info* find_open_wait(const job_info& job, const workflow_info& workflow)
{
    if (!job.wait || !job.wait->is_step || job.wait->is_over || workflow.steps.empty()) {
        return nullptr;
    }
    // A redriven job may wait for other jobs again before its handler has run.
    const step_info* const wait = text::find_current_wait(workflow);
    return wait != nullptr ? wait : &workflow.steps.back();
}

/// Returns the wait that a signal would still reach, or null.
const step_info* find_open_signal(const job_info& job, const workflow_info& workflow)
{
    if (job.wait) {
        return job.wait->kind == step_kind::signal ? find_open_wait(job, workflow) : nullptr;
    }
    const step_info* const wait = text::find_unreceived_signal(workflow);
    return wait != nullptr && !wait->is_awaited ? wait : nullptr;
}

/// Identifies a wait. Its number is not enough, because a job that starts over reuses the numbers.
std::string wait_identity(const step_info& wait)
{
    return std::to_string(wait.number) + '-' +
           std::to_string(wait.began_at.time_since_epoch().count());
}

markup wait_field(const step_info& wait)
{
    return html(R"(<input type="hidden" name="wait" value="{}">)", wait_identity(wait));
}

markup job_field(const job_info& job)
{
    return html(R"(<input type="hidden" name="job" value="{}">)", identity_of(job));
}

/// Whether a text area returns this text as it is, and a form has room for it.
bool fits_text_area(std::string_view text)
{
    constexpr std::size_t largest = 100'000; // a question encodes each byte in up to seven
    for (std::string_view rest = text; !rest.empty();) {
        const std::size_t length = core::character_length(rest);
        const auto first = static_cast<unsigned char>(rest.front());
        if (length == 0 || first == 0x7f || (first < ' ' && first != '\n' && first != '\t')) {
            return false;
        }
        rest.remove_prefix(length);
    }
    return text.size() <= largest;
}

markup payload_field(const form& sent, const job_info& job)
{
    // A message need not be JSON, and its backslashes may then mean something else.
    const std::string payload = job.origin ? job.payload : text::readable_json(job.payload);
    if (!fits_text_area(payload)) {
        return html(
            R"(<p class="long">A form cannot hold this payload, because it has more than )"
            "100 kB, or control characters. Use <code>skein {} {} --set-payload</code>.</p>",
            job.state == job_state::dead ? "dead redrive" : "change", job.id);
    }
    return html(R"(<label class="long">Payload <textarea name="payload" rows="6")"
                R"( spellcheck="false">)"
                "\n{}</textarea></label>{}",
                with_line_feeds(sent_value(sent, "payload", payload)),
                digest_field(sent, "payload", payload));
}

markup detail_fields(const form& sent, const job_info& job)
{
    return html("{}{}{}", edit_field(sent, "priority", "Priority", std::to_string(job.priority)),
                job.wait ? markup() : edit_field(sent, "delay", "Due in", "", "e.g. 5min"),
                edit_field(sent, "queue", "Move to queue", ""));
}

/// Counts the jobs that a queue would drop to make room for a payload that grows by these bytes.
asio::awaitable<std::size_t> count_displaced(skein::queue queue, std::int64_t growth)
{
    queue_settings settings = co_await queue.settings();
    if (growth <= 0 || !settings.max_bytes || growth >= *settings.max_bytes) {
        co_return 0;
    }
    *settings.max_bytes -= growth;
    const queue_excess excess = co_await queue.count_excess(settings);
    co_return excess.jobs;
}

/// The result refers to `fields` and `payload`.
job_change edited_details(const form& fields, const std::string& payload)
{
    expect_fields(fields, {"job", "priority", "delay", "queue", "payload"});
    job_change change;
    if (is_edited(fields, "priority")) {
        change.priority = fields.numbers("priority").front();
    }
    if (const std::optional<duration> delay = duration_in(fields, "delay")) {
        change.due = *delay;
    }
    change.queue = fields.find("queue");
    if (is_edited(fields, "payload")) {
        change.payload = payload;
    }
    return change;
}

asio::awaitable<reply> change_details(context_ptr ctx, job_info job)
{
    const skein::queue queue = ctx->monitor->db.queue(job.queue);
    const std::string payload = with_line_feeds(ctx->request.body["payload"]);
    const job_change change = edited_details(ctx->request.body, payload);
    if (!change.priority && !change.due && !change.payload && !change.queue) {
        co_return back(*ctx, "Nothing was changed: no field was edited.");
    }
    if (change.due && job.wait) {
        throw outdated_form("the job is suspended, and a due time does not end its wait");
    }
    const markup warning = co_await lifted_pause_warning(ctx, queue, std::span(&job.id, 1));
    if (!warning.empty() && ctx->request.body["sure"] != plain_yes) {
        co_return confirmation(*ctx, "Move job " + std::to_string(job.id), warning, false);
    }
    const std::int64_t growth =
        change.payload && !change.queue ? std::ssize(payload) - std::ssize(job.payload) : 0;
    const std::size_t displaced = co_await count_displaced(queue, growth);
    if (!accepts_loss(*ctx, {displaced})) {
        co_return confirmation(
            *ctx,
            "Change job " + std::to_string(job.id) + " and drop about " + counted(displaced, "job"),
            html("<p>The queue {} drops its oldest jobs to make room for the larger payload.</p>",
                 queue_link(job.queue)),
            true, answer_for({displaced}));
    }
    const bool was_unclaimed = co_await queue.change(job.id, change);
    const std::string action = std::string("change") + (change.priority ? " priority" : "") +
                               (change.due ? " due" : "") + (change.payload ? " payload" : "") +
                               (change.queue ? " queue" : "");
    if (!was_unclaimed) {
        throw outdated_form(change.queue ? "the job is processing, or the new queue is full or has "
                                           "a job with its unique key"
                                         : "the job has changed meanwhile");
    }
    co_return report_action(*ctx, job, action, 1, "The job is changed.");
}

asio::awaitable<reply> redrive_one(context_ptr ctx, job_info letter)
{
    const form& fields = ctx->request.body;
    expect_fields(fields, {"job", "payload"});
    const skein::dead_letters letters = ctx->monitor->db.queue(letter.queue).dead_letters();
    const bool is_corrected = is_edited(fields, "payload");
    const std::string payload = with_line_feeds(fields["payload"]);
    auto redrive = is_corrected ? letters.redrive(letter.id, payload) : letters.redrive(letter.id);
    const bool was_dead = co_await std::move(redrive);
    reply result =
        report_action(*ctx, letter, is_corrected ? "redrive with new payload" : "redrive",
                      was_dead ? 1 : 0, "The job is redriven.");
    if (was_dead && letter.origin) {
        const std::string notice =
            std::to_string(ctx->monitor->keep_notice("The message is back in its group."));
        result =
            see_other(url("groups", {{"transport", letter.origin->transport}, {"notice", notice}}));
    }
    co_return result;
}

asio::awaitable<reply> send_signal(context_ptr ctx, job_info job)
{
    const form& fields = ctx->request.body;
    expect_fields(fields, {"job", "wait", "value"});
    const skein::database db = ctx->monitor->db;
    const workflow_info workflow = co_await db.find_workflow(job.id);
    const step_info* const wait = find_open_signal(job, workflow);
    if (wait == nullptr || wait_identity(*wait) != fields["wait"]) {
        co_return report_action(*ctx, job, "signal", 0, "");
    }
    const std::string value = with_line_feeds(fields["value"]);
    const bool is_new = co_await db.signal(wait->name, value);
    if (!is_new && fields["sure"] != plain_yes) {
        const std::optional<std::string> kept = co_await db.find_signal(wait->name);
        co_return confirmation(*ctx, "Replace the signal",
                               html("<p>The signal <q>{}</q> was sent before. Jobs that have "
                                    "received its earlier value keep that value.</p>{}{}",
                                    wait->name,
                                    payload_section(*ctx, "Earlier value", kept.value_or("")),
                                    payload_section(*ctx, "New value", value)),
                               true);
    }
    if (!is_new) {
        co_await db.replace_signal(wait->name, value);
    }
    log_change(*ctx, is_new ? "signal" : "replace signal", "signal " + wait->name, 1);
    const std::string notice = is_new ? "The signal is sent." : "The signal is replaced.";
    co_return back(*ctx, notice + (job.state == job_state::dead ? " Now redrive the job." : ""));
}

asio::awaitable<reply> end_wait(context_ptr ctx, job_info job)
{
    const form& fields = ctx->request.body;
    expect_fields(fields, {"job", "wait"});
    const workflow_info workflow = co_await ctx->monitor->db.find_workflow(job.id);
    const step_info* const wait = find_open_wait(job, workflow);
    if (wait == nullptr || wait_identity(*wait) != fields["wait"]) {
        co_return report_action(*ctx, job, "end wait", 0, "");
    }
    if (fields["sure"] != plain_yes) {
        co_return confirmation(
            *ctx, "End the wait of job " + std::to_string(job.id),
            html("<p>The job continues as if the time for <q>{}</q> were up. A wait for a signal "
                 "returns no value, and awaited jobs keep running.</p>",
                 wait->name),
            true);
    }
    const bool was_suspended = co_await ctx->monitor->db.end_wait(job.id);
    co_return report_action(*ctx, job, "end wait", was_suspended ? 1 : 0, "The wait is ended.");
}

asio::awaitable<reply> cancel_tree(context_ptr ctx, job_info job)
{
    expect_fields(ctx->request.body, {"job"});
    const std::span ids(&job.id, 1);
    const removal_effects effects =
        co_await ctx->monitor->db.preview_removal(ids, removal_scope::with_descendants);
    const std::size_t count = effects.descendants.size() + (text::has_ended(job) ? 0 : 1);
    if (count == 0) {
        co_return back(*ctx, "Nothing was done: the job and its descendants have ended.");
    }
    if (!accepts_removal(*ctx, effects)) {
        co_return confirmation(
            *ctx, "Cancel " + counted(count, "job"),
            html("<p>Job {} {}. {} Dead letters stay.</p>", job_link(job.id),
                 text::has_ended(job) ? "has ended already" : "will be cancelled",
                 text::describe_losses(effects)),
            true, answer_for_removal(effects));
    }
    const std::size_t cancelled = co_await ctx->monitor->db.cancel_with_descendants(job.id);
    co_return report_action(*ctx, job, "cancel with descendants", cancelled,
                            counted(cancelled, "job") + " cancelled.");
}

/// Handles the buttons that the lists have, too.
asio::awaitable<reply> apply_command(context_ptr ctx, job_info job)
{
    const form& fields = ctx->request.body;
    expect_fields(fields, {"job"});
    const job_command* const command = find_command(fields["do"]);
    if (command == nullptr) {
        refuse_action();
    }
    const std::span ids(&job.id, 1);
    const removal_effects effects = co_await effects_of(command, ctx->monitor->db, ids);
    if (command->is_destructive && !accepts_removal(*ctx, effects)) {
        const workflow_info workflow = co_await ctx->monitor->db.find_workflow(job.id);
        co_return confirmation(
            *ctx, command->describe("job " + std::to_string(job.id), fields),
            html("<p>It is in the queue {}. {}{}</p>{}", queue_link(job.queue),
                 text::describe_losses(effects),
                 text::may_have_live_children(workflow) ? " Its children continue." : "",
                 payload_section(*ctx, "Payload", job.payload)),
            true, answer_for_removal(effects));
    }
    const job_action act = action_of(*command, ctx->monitor->db.queue(job.queue), fields);
    const bool has_changed = co_await act(job.id);
    co_return report_action(*ctx, job, command->name, has_changed ? 1 : 0,
                            "The job is " + std::string(command->done) + '.');
}

} // namespace

std::int64_t requested_job_id(const page_context& ctx)
{
    const std::optional<std::int64_t> id = ctx.request.query.number("id");
    if (!id) {
        throw error(errc::invalid_argument, "id: give the id of a job");
    }
    return *id;
}

markup job_buttons(const page_context& ctx, const job_info& job, const workflow_info& workflow)
{
    markup forms;
    const auto add = [&](const markup& content) {
        forms += post_form(ctx, ctx.address(), html("{}{}", job_field(job), content));
    };
    if (const step_info* const wait = find_open_wait(job, workflow)) {
        add(html("{}{}", wait_field(*wait), button("do", "end wait", "End the wait")));
    }
    for (const job_command& command : commands_for(to_string(job.state))) {
        if (command.name == "redrive") { // it sends a corrected payload, too; see `change_form`
            forms += html(R"(<button name="do" value="redrive" form="redrive">Redrive</button>)");
        } else if (command.name != "priority" && command.name != "move" &&
                   (command.name != "stop" || !has_lapsed(job))) {
            add(button("do", command.name,
                       command.name == "cancel" ? "Cancel the job" : command.text,
                       command.is_destructive));
        }
    }
    // Children that have ended may have live children of their own.
    if (std::ranges::count(workflow.steps, step_kind::children, &step_info::kind) != 0 ||
        text::may_have_live_children(workflow)) {
        add(button("do", "cancel with descendants",
                   job.state == job_state::dead ? "Cancel its descendants"
                                                : "Cancel with descendants",
                   true));
    }
    return ctx.may_change() ? forms : markup();
}

markup signal_form(const page_context& ctx, const job_info& job, const workflow_info& workflow)
{
    const step_info* const wait = find_open_signal(job, workflow);
    if (!ctx.may_change() || wait == nullptr) {
        return {};
    }
    const markup fields =
        html(R"(<label class="long">Value, as JSON <textarea name="value" rows="2")"
             R"( spellcheck="false" required>{}</textarea></label>{}{})",
             with_line_feeds(sent_by(ctx, "signal")["value"]), job_field(job), wait_field(*wait));
    const markup send = button("do", "signal", job.wait ? "Send the signal" : "Replace the signal");
    // With this id, an update never carries typed input over to the form of a later wait.
    return html(R"(<div id="signal-{}"><h2>Signal <q>{}</q></h2>{}<p class="remark">It reaches )"
                "every job that waits for a signal of this name.</p></div>",
                wait_identity(*wait), wait->name, edit_form(ctx, fields, send));
}

markup change_form(const page_context& ctx, const job_info& job, const workflow_info& workflow)
{
    if (!ctx.may_change()) {
        return {};
    }
    const bool is_dead = job.state == job_state::dead;
    const form& sent = sent_by(ctx, is_dead ? "redrive" : "change");
    if (!is_dead && sent.fields().empty() &&
        !find_command("priority")->applies_to(to_string(job.state))) {
        return {};
    }
    const markup fields =
        html("{}{}{}", job_field(job), is_dead ? markup() : detail_fields(sent, job),
             payload_field(sent, job));
    const markup inputs =
        is_dead ? edit_form(ctx, fields, button("do", "redrive", "Redrive with this payload"),
                            html(R"( id="redrive")"))
                : edit_form(ctx, fields, button("do", "change", "Change"));
    const markup remark =
        workflow.steps.empty()
            ? html("With another payload, the job starts over, without its checkpoint.")
            : html("The job keeps its steps and its wait. To repeat its steps, use "
                   "<code>skein change {} --start-over</code>.",
                   job.id);
    return html(R"(<details id="{}"{}><summary>{}</summary>{}<p class="remark">{}</p></details>)",
                is_dead ? "correction" : "change", sent.fields().empty() ? "" : " open",
                is_dead ? "Correct the payload" : "Change", inputs, remark);
}

asio::awaitable<reply> change_job(context_ptr ctx)
{
    const std::string_view action = ctx->request.body["do"];
    const std::optional<job_info> job = co_await ctx->monitor->db.find_job(requested_job_id(*ctx));
    if (!job) {
        co_return back(*ctx, outdated_notice);
    }
    require_same_job(ctx->request.body["job"], *job);
    const auto handle = action == "change"                    ? change_details
                        : action == "redrive"                 ? redrive_one
                        : action == "signal"                  ? send_signal
                        : action == "end wait"                ? end_wait
                        : action == "cancel with descendants" ? cancel_tree
                                                              : apply_command;
    co_return co_await handle(ctx, *job);
}

} // namespace skein::web
