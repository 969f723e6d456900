// cancel, stop, pause and resume: commands that act on live jobs.

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/selection.hpp"
#include "command/subcommands.hpp"
#include "text/losses.hpp"
#include "text/partial_work.hpp"
#include "text/workflows.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace skein::command {

namespace {

struct cancel_arguments {
    selection_arguments selection;
    job_conditions conditions;
    bool includes_descendants = false;
};

std::string objection_to_cancel(const job_info& job)
{
    if (job.state == job_state::dead) {
        return "is dead. To remove its dead letter: skein dead purge " + std::to_string(job.id);
    }
    return job.state == job_state::finished ? "has finished" : "";
}

/// A job that has ended may still have descendants.
asio::awaitable<exit_code> cancel_trees(session ctx, skein::database db, cancel_arguments args)
{
    const selection_arguments& selection = args.selection;
    const job_rule rule{.tolerates = [](job_outcome /*outcome*/) { return true; }};
    const page_reader read = live_job_reader(db, selection, args.conditions);
    const selected_jobs jobs = co_await select_jobs(ctx.out, db, selection, rule, read, nullptr);
    const std::vector<std::int64_t>& roots = selection.queue ? jobs.ids : selection.ids;
    if (selection.needs_preview()) {
        const removal_effects effects =
            co_await db.preview_removal(roots, removal_scope::with_descendants);
        const std::string losses = text::describe_losses(effects);
        const std::size_t live_count =
            jobs.ids.size() -
            static_cast<std::size_t>(std::ranges::count_if(jobs.named, text::has_ended));
        if (selection.is_dry_run) {
            co_return end_dry_run(live_count, "job", "cancelled", losses);
        }
        const std::string question = "Cancel " + selection.describe(live_count, "job") + '?';
        if (!losses.empty() || (selection.queue && live_count != 0)) {
            co_await confirm_losses(question, losses);
        }
    }
    std::size_t count = 0;
    for (const std::int64_t id : roots) {
        const std::size_t size = co_await text::after_items(count, db.cancel_with_descendants(id));
        count += size;
    }
    const exit_code code = ctx.out.print_count(count, "cancelled");
    co_return selection.queue ? code : exit_code::done;
}

/// Returns a note for a user who cancels these jobs without their children; empty if they have
/// none. Each job costs a read, so a caller with a filter passes only the first page of matches.
asio::awaitable<std::string> note_on_children(skein::database db, std::vector<job_info> jobs,
                                              bool has_more)
{
    std::string parents;
    for (const job_info& job : jobs) {
        const workflow_info workflow = co_await db.find_workflow(job.id);
        parents += text::may_have_live_children(workflow) ? ' ' + std::to_string(job.id) : "";
    }
    if (parents.empty()) {
        co_return parents;
    }
    const std::string scope =
        has_more ? "those of the first " + counted(jobs.size(), "job") : "them";
    co_return "the children of a cancelled job continue. To cancel " + scope + ": skein cancel" +
        parents + " --with-descendants";
}

asio::awaitable<exit_code> cancel_selected(session ctx, skein::database db, cancel_arguments args,
                                           std::optional<selected_jobs> jobs)
{
    auto code = exit_code::done;
    std::string note;
    if (args.selection.queue) {
        const skein::queue queue = db.queue(*args.selection.queue);
        const job_filter filter = restricted(args.conditions.filter(), args.selection, jobs);
        const list_page<job_info> page = co_await queue.list(filter);
        const std::vector<job_info>& listed = page;
        note = co_await note_on_children(db, listed, page.next.has_value());
        const std::size_t count = co_await queue.cancel_many(filter);
        code = ctx.out.print_count(count, "cancelled");
    } else {
        const job_action action = [&](const job_info& job) {
            return db.queue(job.queue).cancel(job.id);
        };
        note = co_await note_on_children(db, jobs.value().named, false);
        code = co_await apply_and_report(ctx.out, jobs.value().named, action, "cancelled");
    }
    if (!note.empty()) {
        print_error(note);
    }
    co_return code;
}

asio::awaitable<exit_code> cancel(session ctx, cancel_arguments args)
{
    const selection_arguments& selection = args.selection;
    selection.require_one_way(args.conditions != job_conditions());
    const skein::database db = co_await open_for(ctx, selection);
    if (args.includes_descendants) {
        co_return co_await cancel_trees(ctx, db, args);
    }
    std::optional<selected_jobs> jobs;
    if (!selection.queue || selection.needs_preview()) {
        const job_rule rule{objection_to_cancel,
                            [](job_outcome outcome) { return outcome == job_outcome::cancelled; }};
        const page_reader read = live_job_reader(db, selection, args.conditions);
        jobs = co_await select_jobs(ctx.out, db, selection, rule, read, nullptr);
    }
    if (jobs && selection.needs_preview()) {
        const removal_effects effects = co_await db.preview_removal(jobs->ids);
        const std::string losses = text::describe_losses(effects);
        if (selection.is_dry_run) {
            co_return end_dry_run(jobs->ids.size(), "job", "cancelled", losses);
        }
        const std::string question = "Cancel " + selection.describe(jobs->ids.size(), "job") + '?';
        if (!losses.empty() || (selection.queue && !jobs->ids.empty())) {
            co_await confirm_losses(question, losses);
        }
    }
    co_return co_await cancel_selected(ctx, db, args, jobs);
}

std::string objection_to_stop(const job_info& job)
{
    if (is_running(job)) {
        return {};
    }
    return (job.state == job_state::processing ? "has lost its lease"
                                               : "is " + to_string(job.state)) +
           ", so no worker runs it" +
           (text::has_ended(job) ? "" : ". To remove it: skein cancel " + std::to_string(job.id));
}

asio::awaitable<exit_code> stop(session ctx, std::vector<std::int64_t> ids)
{
    const skein::database db = co_await ctx.open(intent::change);
    const job_rule rule{objection_to_stop};
    const std::vector<job_info> jobs = co_await find_named_jobs(db, ids, rule);
    const job_action action = [&](const job_info& job) {
        return db.queue(job.queue).request_stop(job.id);
    };
    co_return co_await apply_and_report(ctx.out, jobs, action, "asked to stop");
}

void add_cancel(const command_group& program)
{
    const auto args = std::make_shared<cancel_arguments>();
    CLI::App& command = program.add("cancel", "Cancel jobs that have not ended", args, cancel);
    command.group("Jobs");
    add_selection(command, args->selection, "jobs");
    add_conditions(command, args->conditions, accepted_states::live);
    command.add_flag("--with-descendants", args->includes_descendants,
                     "Also cancel their children in all queues, and so on, even if ID has ended");
}

struct queue_state_options {
    std::string queue;
};

asio::awaitable<exit_code> pause_queue(session ctx, queue_state_options options)
{
    const skein::database db = co_await ctx.open(intent::change);
    co_await warn_if_unknown(db, options.queue);
    co_await db.queue(options.queue).pause();
    co_return exit_code::done;
}

asio::awaitable<exit_code> resume_queue(session ctx, queue_state_options options)
{
    const skein::database db = co_await ctx.open(intent::change);
    co_await warn_if_unknown(db, options.queue);
    co_await db.queue(options.queue).resume();
    co_return exit_code::done;
}

} // namespace

void add_jobs(const command_group& program)
{
    add_cancel(program);
    add_change(program);

    const auto ids = std::make_shared<std::vector<std::int64_t>>();
    CLI::App& command = program.add("stop", "Ask the workers of jobs to stop them", ids, stop);
    command.group("Jobs");
    command.add_option("ID", *ids, "The jobs, in any queues")->required();
}

void add_queue_state(const command_group& program)
{
    const auto options = std::make_shared<queue_state_options>();
    CLI::App& pause = program.add("pause", "Pause a queue; jobs that are processing continue",
                                  options, pause_queue);
    CLI::App& resume = program.add("resume", "Resume a paused queue", options, resume_queue);
    for (CLI::App* const command : {&pause, &resume}) {
        command->group("Jobs");
        command->add_option("QUEUE", options->queue, "The queue")->required();
    }
}

} // namespace skein::command
