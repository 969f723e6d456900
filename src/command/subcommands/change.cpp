// change: changes jobs that wait to be claimed, or moves them to another queue.

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/selection.hpp"
#include "command/subcommands.hpp"
#include "text/leftovers.hpp"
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

struct change_arguments {
    selection_arguments selection;
    job_conditions conditions;
    std::optional<std::string> payload;
    std::optional<std::int64_t> priority;
    due_arguments due;
    bool starts_over = false;
    std::optional<std::string> first_step; ///< from which the jobs start over
    std::optional<std::string> new_queue;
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
    change.queue = args.new_queue;
    if (!change.payload && !change.priority && !change.due && !change.starts_over &&
        !change.queue) {
        throw failure(exit_code::misuse,
                      "what should change? Give --set-payload, --set-priority, --set-queue, "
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
        if (args.payload && !args.new_queue && args.payload->size() > job.payload.size()) {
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
                                             std::optional<selected_jobs> jobs)
{
    const job_change changes = change_of(args);
    if (args.selection.queue) {
        const job_filter filter = restricted(args.conditions.filter(), args.selection, jobs);
        co_return co_await db.queue(*args.selection.queue).change_many(filter, changes);
    }
    const job_action action = [&](const job_info& job) {
        return job.state == job_state::dead ? redrive_and_change(db, job, &changes)
                                            : db.queue(job.queue).change(job.id, changes);
    };
    const std::string refusal =
        args.new_queue ? "stays: it " + std::string(text::why_not_moved) : "no longer allows this";
    co_return co_await apply_to_each(jobs.value().named, action, refusal);
}

/// Counts the selected jobs that a move has left in their queue.
asio::awaitable<std::optional<std::size_t>> count_stayed(skein::database db, change_arguments args,
                                                         std::size_t unchanged)
{
    if (args.new_queue && args.selection.queue) {
        const job_filter filter = args.conditions.filter();
        unchanged = co_await db.queue(*args.selection.queue).count(filter);
        if (unchanged != 0) {
            print_error("a job stays if it " + std::string(text::why_not_moved));
        }
    }
    co_return args.new_queue ? std::optional(unchanged) : std::nullopt;
}

void print_changes(const output& out, std::size_t count, std::optional<std::size_t> stayed,
                   std::optional<std::size_t> steps)
{
    if (out.is_json()) {
        out.print(json_object()
                      .add("changed", count)
                      .add("stayed", stayed)
                      .add("discarded_steps", steps));
    } else {
        out.print(grouped(count) + " changed" +
                  (stayed ? ", " + grouped(*stayed) + " stayed" : "") +
                  (steps ? ", " + counted(*steps, "step") + " discarded" : ""));
    }
}

/// A move loses nothing. So unless there is a question to ask, its jobs need not be listed first.
bool is_blind_move(const change_arguments& args, const job_change& changes)
{
    const selection_arguments& selection = args.selection;
    return changes.queue && !changes.payload && !changes.due && !changes.starts_over &&
           selection.queue && !selection.is_dry_run && (selection.is_confirmed || !can_ask());
}

asio::awaitable<exit_code> move_blindly(output out, skein::database db, change_arguments args)
{
    const std::size_t count = co_await change_selected(db, args, std::nullopt);
    const std::optional<std::size_t> stayed = co_await count_stayed(db, args, 0);
    print_changes(out, count, stayed, std::nullopt);
    co_return count == 0 ? exit_code::nothing : exit_code::done;
}

asio::awaitable<exit_code> change(session ctx, change_arguments args)
{
    const selection_arguments& selection = args.selection;
    selection.require_one_way(args.conditions != job_conditions());
    if (args.payload && selection.ids.size() != 1) {
        throw failure(exit_code::misuse, "--set-payload needs exactly one id");
    }
    const job_change changes = change_of(args);
    const skein::database db = co_await open_for(ctx, selection);
    if (is_blind_move(args, changes)) {
        co_return co_await move_blindly(ctx.out, db, args);
    }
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
    const std::optional<std::size_t> stayed =
        co_await count_stayed(db, args, jobs.ids.size() - count);
    print_changes(ctx.out, count, stayed, steps);
    survey.print_obstacles();
    co_return count == 0 || count < jobs.named.size() ? exit_code::nothing : exit_code::done;
}

} // namespace

void add_change(const command_group& program)
{
    const auto args = std::make_shared<change_arguments>();
    CLI::App& command = program.add("change", "Change jobs that wait to be claimed", args, change);
    command.group("Jobs");
    add_selection(command, args->selection, "jobs");
    add_conditions(command, args->conditions, accepted_states::live);
    add_new_payload(command, args->payload);
    command.add_option("--set-priority", args->priority, "The new priority");
    command
        .add_option("--set-queue", args->new_queue,
                    "Move them to this queue, as far as it has room for them and their keys")
        ->type_name("QUEUE");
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

} // namespace skein::command
