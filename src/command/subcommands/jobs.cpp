// cancel, change, stop, pause and resume: commands that act on live jobs.

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/selection.hpp"
#include "command/subcommands.hpp"
#include "text/losses.hpp"
#include "text/partial_work.hpp"
#include "text/workflows.hpp"

#include <skein/dead_letters.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace skein::command {

namespace {

page_reader live_job_reader(const skein::database& db, const selection_arguments& selection,
                            const job_conditions& conditions)
{
    return [&](list_options options) {
        return db.queue(selection.queue.value()).list(conditions.filter(), options);
    };
}

/// Not all programs record when they claim a job, so the end of the lease counts too.
bool is_running(const job_info& job)
{
    const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    return job.state == job_state::processing && (job.claimed_at || job.leased_until >= now);
}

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
        const exit_code code = co_await cancel_trees(ctx, db, args);
        co_return code;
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
    const exit_code code = co_await cancel_selected(ctx, db, args, jobs);
    co_return code;
}

struct change_arguments {
    selection_arguments selection;
    job_conditions conditions;
    std::optional<std::string> payload;
    std::optional<std::int64_t> priority;
    due_arguments due;
    bool starts_over = false;
    std::optional<std::string> first_step; ///< from which the jobs start over
};

/// The result holds views into `args`.
job_change change_of(const change_arguments& args)
{
    job_change change;
    change.payload = args.payload;
    change.priority = args.priority;
    change.due = args.due.time();
    change.starts_over = args.starts_over || args.first_step;
    change.starts_over_from = args.first_step;
    if (!change.payload && !change.priority && !change.due && !change.starts_over) {
        throw failure(exit_code::misuse, "what should change? Give --set-payload, --set-priority, "
                                         "--delay, --at, --start-over or --start-over-from");
    }
    return change;
}

std::string objection_to_change(const job_info& job, const job_change& change)
{
    const std::string id = std::to_string(job.id);
    if (job.state == job_state::dead && !change.starts_over) {
        return "is dead. To try it again: skein dead redrive " + id +
               (change.payload ? " --set-payload JSON" : "");
    }
    if (is_running(job)) {
        return "is processing. Wait for the end of its attempt, or end it: skein stop " + id;
    }
    if (change.due && !change.starts_over && job.wait && job.wait->is_step) {
        return "is suspended, and a due time does not change its wait. To end that: skein "
               "end-wait " +
               id;
    }
    return job.state == job_state::finished ? "has finished" : "";
}

/// The side effects of a change, summed over its jobs.
struct change_survey {
    std::map<std::string, std::int64_t> growth; ///< of the payloads in bytes, by queue
    std::size_t blocked_count = 0; ///< the jobs that will not run at their new due time
    std::string first_obstacle;

    void add(const job_info& job, const change_arguments& args)
    {
        if (args.payload && args.payload->size() > job.payload.size()) {
            growth[job.queue] += std::ssize(*args.payload) - std::ssize(job.payload);
        }
        const bool stays_suspended = job.wait && !job.wait->is_step;
        // Only a pause holds a job that is not due.
        const bool is_postponed = args.due.delay > duration::zero() ||
                                  args.due.moment > std::chrono::floor<clock::wall_time::duration>(
                                                        std::chrono::system_clock::now());
        const bool stays_held =
            !job.holds.empty() && (!is_postponed || job.holds.front().reason == hold_reason::pause);
        if (args.due.time() && (stays_suspended || stays_held) && ++blocked_count == 1) {
            const std::string id = std::to_string(job.id);
            first_obstacle =
                "job " + id + " stays " +
                (stays_suspended
                     ? "suspended: it " +
                           text::describe_wait(*job.wait, std::chrono::system_clock::now())
                     : text::describe_holds(job)) +
                ". See: skein why " + id;
        }
    }

    void print_obstacles() const
    {
        if (blocked_count > 1) {
            print_error(counted(blocked_count, "job") + " cannot run yet. For example, " +
                        first_obstacle);
        } else if (blocked_count == 1) {
            print_error(first_obstacle);
        }
    }
};

/// Returns a sentence on the jobs that larger payloads would push out of full queues; empty if
/// there are none. Their number is estimated as that of a queue whose capacity shrinks by as much.
asio::awaitable<std::string> describe_drops(skein::database db,
                                            std::map<std::string, std::int64_t> growth)
{
    std::size_t count = 0;
    for (const auto& [name, bytes] : growth) {
        const skein::queue queue = db.queue(name);
        queue_settings settings = co_await queue.settings();
        if (settings.max_bytes && settings.when_full == overflow_policy::drop_oldest) {
            settings.max_bytes = std::max<std::int64_t>(*settings.max_bytes - bytes, 1);
            const queue_excess excess = co_await queue.count_excess(settings);
            count += excess.jobs;
        }
    }
    co_return count == 0
        ? ""
        : "To make room for the payload, this drops about " + counted(count, "job") + '.';
}

/// Counts the steps that the jobs lose by starting over from the step of this name. Throws
/// `failure` if one of the jobs has not stored that step.
asio::awaitable<std::size_t> count_steps_from(skein::database db, std::vector<std::int64_t> ids,
                                              std::string name)
{
    std::size_t count = 0;
    for (const std::int64_t id : ids) {
        const workflow_info workflow = co_await db.find_workflow(id);
        const auto& steps = workflow.steps;
        const auto first = std::ranges::find(steps.rbegin(), steps.rend(), name, &step_info::name);
        if (first == steps.rend()) {
            throw failure(exit_code::nothing,
                          "job " + std::to_string(id) + " has not stored a step '" + name +
                              "'. A step that is not stored runs without starting over. To list "
                              "the steps: skein show " +
                              std::to_string(id));
        }
        count += static_cast<std::size_t>(first - steps.rbegin()) + 1;
    }
    co_return count;
}

std::string describe_start_over(std::size_t steps, const std::vector<job_info>& named)
{
    const auto dead_count =
        static_cast<std::size_t>(std::ranges::count(named, job_state::dead, &job_info::state));
    return "Starting over discards " + counted(steps, "step") +
           " and any checkpoints, so finished work runs again." +
           (dead_count == 0 ? "" : " It also redrives " + counted(dead_count, "dead letter") + '.');
}

/// One commit keeps a worker from claiming the redriven job before it has started over. `changes`
/// outlives the coroutine.
asio::awaitable<bool> redrive_and_change(skein::database db, job_info letter,
                                         const job_change* changes)
{
    struct rollback {};
    const skein::queue queue = db.queue(letter.queue);
    const auto work = [&](transaction& tx) {
        if (!queue.dead_letters().redrive(tx, letter.id) ||
            !queue.change(tx, letter.id, *changes)) {
            throw rollback();
        }
    };
    try {
        co_await db.transaction(work);
    } catch (const rollback&) {
        co_return false;
    }
    co_return true;
}

asio::awaitable<std::size_t> change_selected(skein::database db, change_arguments args,
                                             selected_jobs jobs)
{
    const job_change changes = change_of(args);
    if (args.selection.queue) {
        job_filter filter = args.conditions.filter();
        filter.ids = jobs.ids;
        const std::size_t count =
            co_await db.queue(*args.selection.queue).change_many(filter, changes);
        co_return count;
    }
    const job_action action = [&](const job_info& job) {
        return job.state == job_state::dead ? redrive_and_change(db, job, &changes)
                                            : db.queue(job.queue).change(job.id, changes);
    };
    const std::size_t count = co_await apply_to_each(jobs.named, action);
    co_return count;
}

void print_changes(const output& out, std::size_t count, std::optional<std::size_t> steps)
{
    if (out.is_json()) {
        out.print(json_object().add("changed", count).add("discarded_steps", steps));
    } else {
        out.print(grouped(count) + " changed" +
                  (steps ? ", " + counted(*steps, "step") + " discarded" : ""));
    }
}

asio::awaitable<exit_code> change(session ctx, change_arguments args)
{
    const selection_arguments& selection = args.selection;
    selection.require_one_way(args.conditions != job_conditions());
    const job_change changes = change_of(args);
    const skein::database db = co_await open_for(ctx, selection);
    const job_rule rule{[&](const job_info& job) { return objection_to_change(job, changes); }};
    const page_reader read = live_job_reader(db, selection, args.conditions);
    change_survey survey;
    const std::function visit = [&](const job_info& job) { survey.add(job, args); };
    const selected_jobs jobs = co_await select_jobs(ctx.out, db, selection, rule, read, visit);

    std::string losses = co_await describe_drops(db, survey.growth);
    std::optional<std::size_t> steps;
    removal_effects before;
    if (changes.starts_over && !jobs.ids.empty()) {
        before = co_await db.preview_removal(jobs.ids);
        steps = before.steps;
        if (args.first_step) {
            steps = co_await count_steps_from(db, jobs.ids, *args.first_step);
        }
        losses += (losses.empty() ? "" : " ") + describe_start_over(*steps, jobs.named);
    }
    if (selection.is_dry_run) {
        co_return end_dry_run(jobs.ids.size(), "job", "changed", losses);
    }
    const std::string question = "Change " + selection.describe(jobs.ids.size(), "job") + '?';
    if (!selection.is_confirmed &&
        (!losses.empty() || (selection.queue && !jobs.ids.empty() && can_ask()))) {
        co_await confirm_losses(question, losses);
    }

    const std::size_t count = co_await change_selected(db, args, jobs);
    if (steps && count != jobs.ids.size()) { // a job that was claimed meanwhile keeps its steps
        const removal_effects remainder = co_await db.preview_removal(jobs.ids);
        steps = before.steps - std::min(before.steps, remainder.steps);
    }
    print_changes(ctx.out, count, steps);
    survey.print_obstacles();
    co_return count == 0 || count < jobs.named.size() ? exit_code::nothing : exit_code::done;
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
    const exit_code code = co_await apply_and_report(ctx.out, jobs, action, "asked to stop");
    co_return code;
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

void add_change(const command_group& program)
{
    const auto args = std::make_shared<change_arguments>();
    CLI::App& command = program.add("change", "Change jobs that wait to be claimed", args, change);
    command.group("Jobs");
    add_selection(command, args->selection, "jobs");
    add_conditions(command, args->conditions, accepted_states::live);
    add_new_payload(command, args->payload);
    command.add_option("--set-priority", args->priority, "The new priority");
    add_duration(command, "--delay", args->due.delay, "How long until they are due");
    add_time(command, "--at", args->due.moment, "When they are due");
    command.add_flag("--start-over", args->starts_over,
                     "Discard their steps and checkpoints, so that finished work runs again; "
                     "redrives a dead letter");
    command
        .add_option("--start-over-from", args->first_step,
                    "Discard only the latest step of this name, and the steps after it")
        ->type_name("STEP")
        ->excludes("--start-over", "--queue");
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
