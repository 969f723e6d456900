// find, cancel, change, stop, pause and resume: commands on jobs.

#include "command/format/jobs.hpp"
#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/search.hpp"
#include "command/subcommands.hpp"
#include "text/format.hpp"
#include "text/partial_work.hpp"
#include "text/workflows.hpp"

#include <skein/job_filter.hpp>

#include <CLI/App.hpp>

#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace skein::command {

namespace {

/// The jobs that a command applies to: some ids, those that meet all conditions, or all.
struct job_selection {
    std::string queue;
    std::vector<std::int64_t> ids;
    bool is_all = false;
    bool is_dry_run = false;
    bool is_confirmed = false;
    std::optional<std::vector<std::int64_t>> counted_ids; ///< those that the question was about

    bool is_retrying = false;
    std::optional<std::string> state;
    std::optional<std::string> kind;
    std::optional<std::string> unique_key;
    std::optional<std::string> concurrency_key;
    std::optional<std::int64_t> min_priority;
    std::optional<clock::wall_time> created_before;
    std::optional<clock::wall_time> due_before;
    std::optional<std::string> payload;

    /// Returns the conditions as views, valid as long as this object. Throws `failure` for the
    /// state "finished".
    [[nodiscard]] job_filter filter() const;

    /// Returns whether there is a condition that applies only to live jobs.
    [[nodiscard]] bool has_live_conditions() const;

    /// Returns whether there is a condition besides the state.
    [[nodiscard]] bool has_other_conditions() const;

    /// Throws `failure` unless there are either ids, or conditions, or `--all`.
    void require_one_selection() const;
};

job_filter job_selection::filter() const
{
    job_filter filter;
    filter.all = is_all && !counted_ids;
    filter.ids = counted_ids;
    filter.state = text::find_live_state(state.value_or(""));
    if (state && !filter.state) {
        throw failure(exit_code::misuse, "--state finished: such jobs can only be listed, with "
                                         "find and without another condition");
    }
    filter.unique_key = unique_key;
    filter.concurrency_key = concurrency_key;
    filter.min_priority = min_priority;
    filter.created_before = created_before;
    filter.due_before = due_before;
    filter.payload_contains = payload;
    filter.kind = kind;
    filter.is_retrying = is_retrying;
    return filter;
}

bool job_selection::has_live_conditions() const
{
    return unique_key || concurrency_key || min_priority || created_before || due_before ||
           is_retrying;
}

bool job_selection::has_other_conditions() const
{
    return has_live_conditions() || payload || kind;
}

void job_selection::require_one_selection() const
{
    const bool has_conditions = state || has_other_conditions();
    if (int{!ids.empty()} + int{has_conditions} + int{is_all} != 1) {
        throw failure(exit_code::misuse, "which jobs? Give their ids, or conditions, or --all");
    }
}

void add_conditions(CLI::App& command, job_selection& selection)
{
    command.add_option("--state", selection.state, "Jobs in this state")
        ->check(CLI::IsMember({"pending", "scheduled", "processing", "finished"}));
    command.add_flag("--retrying", selection.is_retrying, "Jobs with an attempt that has failed");
    command.add_option("--kind", selection.kind, "Jobs of this kind");
    command.add_option("--payload", selection.payload, "Jobs whose payload contains this text");
    command.add_option("--unique", selection.unique_key, "Jobs with this unique key");
    command.add_option("--concurrency-key", selection.concurrency_key,
                       "Jobs with this concurrency key");
    command.add_option("--min-priority", selection.min_priority,
                       "Jobs with this priority or a higher one");
    add_time(command, "--created-before", selection.created_before, "Jobs added before this time");
    add_time(command, "--due-before", selection.due_before, "Jobs due before this time");
}

/// Adds the queue, ids, the conditions, `--all`, `--dry-run` and `--yes`.
void add_selection(CLI::App& command, job_selection& selection)
{
    command.add_option("QUEUE", selection.queue, "The queue")->required();
    add_conditions(command, selection);
    command.add_option("ID", selection.ids, "The ids of jobs, instead of conditions");
    command.add_flag("--all", selection.is_all, "All jobs of the queue");
    command.add_flag("--dry-run", selection.is_dry_run, "Only list and count the matches");
    command.add_flag("--yes", selection.is_confirmed, "Do not ask for confirmation");
}

struct find_arguments {
    job_selection jobs;
    std::optional<std::size_t> limit;
    search_arguments search = {};
};

struct cancel_arguments {
    job_selection jobs;
    bool includes_descendants = false;
};

struct change_arguments {
    job_selection jobs;
    std::optional<std::string> payload;
    std::optional<std::int64_t> priority;
    due_arguments due;
    bool starts_over = false;
};

asio::awaitable<exit_code> list_queue_jobs(session ctx, find_arguments args)
{
    const skein::database db = ctx.open(intent::read);
    const skein::queue queue = db.queue(args.jobs.queue);
    const bool lists_finished = args.jobs.state == "finished" && !args.jobs.has_other_conditions();
    const page_reader read = [&](list_options options) {
        return lists_finished ? queue.list_finished(options)
                              : queue.list(args.jobs.filter(), options);
    };
    const exit_code code = co_await print_pages(ctx.out, args.limit, read);
    co_return code;
}

/// Searches all states, unless the arguments ask for a list of one queue.
asio::awaitable<exit_code> find(session ctx, find_arguments args)
{
    job_selection& jobs = args.jobs;
    search_arguments& search = args.search;
    const bool needs_list = jobs.state || jobs.has_live_conditions();
    const bool needs_search =
        !search.queue || search.text || search.key || search.header || search.error || search.after;
    if (needs_list && needs_search) {
        throw failure(
            exit_code::misuse,
            "--state, --retrying, --unique, --concurrency-key, --min-priority and the times need a "
            "QUEUE, and exclude --text, --key, --header, --error and --after");
    }
    if (needs_search || (!needs_list && jobs.has_other_conditions())) {
        search.kind = jobs.kind;
        search.payload = jobs.payload;
        const exit_code code = co_await print_search(ctx, search, args.limit.value_or(100));
        co_return code;
    }
    jobs.queue = *search.queue;
    const exit_code code = co_await list_queue_jobs(ctx, args);
    co_return code;
}

asio::awaitable<list_page<job_info>> find_live_jobs(skein::queue queue,
                                                    std::vector<std::int64_t> ids)
{
    list_page<job_info> jobs;
    for (const std::int64_t id : ids) {
        const std::optional<job_info> job = co_await queue.find(id);
        if (job && !text::has_ended(job)) {
            jobs.push_back(*job);
        }
    }
    co_return jobs;
}

/// Lists the selected jobs, for `--dry-run`.
asio::awaitable<exit_code> preview(session ctx, job_selection jobs, std::string outcome)
{
    const skein::database db = ctx.open(intent::read);
    const skein::queue queue = db.queue(jobs.queue);
    if (jobs.ids.empty()) {
        const std::size_t count = co_await queue.count(jobs.filter());
        const find_arguments listing{jobs, std::numeric_limits<std::size_t>::max()};
        co_await list_queue_jobs(ctx, listing);
        co_return end_dry_run(count, "job", outcome);
    }
    const list_page<job_info> live_jobs = co_await find_live_jobs(queue, jobs.ids);
    print_jobs(ctx.out, live_jobs);
    co_return end_dry_run(live_jobs.size(), "job", outcome);
}

/// Asks "`verb` 3 jobs of 'mail'`ending`", and returns the ids of those jobs.
asio::awaitable<std::vector<std::int64_t>> confirm_selection(skein::queue queue, job_selection jobs,
                                                             std::string verb, std::string ending)
{
    const page_reader read = [&](list_options options) {
        return queue.list(jobs.filter(), options);
    };
    auto question = confirm_jobs(read, verb + ' ', "job", " of '" + jobs.queue + "'" + ending);
    std::vector<std::int64_t> ids = co_await std::move(question);
    co_return ids;
}

/// Returns the given ids, or those of the jobs that match now.
asio::awaitable<std::vector<std::int64_t>> selected_ids(skein::queue queue, job_selection jobs)
{
    const page_reader read = [&](list_options options) {
        return queue.list(jobs.filter(), options);
    };
    if (jobs.ids.empty()) {
        jobs.ids = co_await list_ids(read);
    }
    co_return jobs.ids;
}

/// A job that is no longer stored has no queue to compare, but may still have descendants.
asio::awaitable<std::size_t> cancel_trees(skein::database db, job_selection jobs)
{
    const std::vector<std::int64_t> ids = co_await selected_ids(db.queue(jobs.queue), jobs);
    std::size_t count = 0;
    for (const std::int64_t id : ids) {
        const std::optional<job_info> job = co_await text::after_items(count, db.find_job(id));
        if (!job || job->queue == jobs.queue) {
            const std::size_t size =
                co_await text::after_items(count, db.cancel_with_descendants(id));
            count += size;
        }
    }
    co_return count;
}

/// Returns what to tell a user who cancels these jobs without their children; empty if they have
/// none. Each job costs a read, so of those that match conditions, only a page is checked.
asio::awaitable<std::string> note_on_children(skein::database db, job_selection jobs)
{
    const skein::queue queue = db.queue(jobs.queue);
    auto search = jobs.ids.empty() ? queue.list(jobs.filter()) : find_live_jobs(queue, jobs.ids);
    const list_page<job_info> page = co_await std::move(search);
    std::string parents;
    for (const job_info& job : page) {
        const workflow_info workflow = co_await db.find_workflow(job.id);
        parents += text::may_have_live_children(workflow) ? ' ' + std::to_string(job.id) : "";
    }
    if (parents.empty()) {
        co_return parents;
    }
    const std::string scope =
        page.next ? "those of the first " + counted(page.size(), "job") : "them";
    co_return "the children of a cancelled job continue. To cancel " + scope + ": skein cancel " +
        shell_word(jobs.queue) + parents + " --with-descendants";
}

asio::awaitable<exit_code> cancel(session ctx, cancel_arguments args)
{
    job_selection& jobs = args.jobs;
    jobs.require_one_selection();
    if (jobs.is_dry_run) {
        const exit_code code = co_await preview(ctx, jobs, "cancelled");
        co_return code;
    }
    const skein::database db = ctx.open(intent::change);
    const skein::queue queue = db.queue(jobs.queue);
    if (jobs.ids.empty() && !jobs.is_confirmed) {
        const std::string ending = args.includes_descendants ? ", with all descendants?" : "?";
        jobs.counted_ids = co_await confirm_selection(queue, jobs, "Cancel", ending);
    }
    std::size_t count = 0;
    if (args.includes_descendants) {
        count = co_await cancel_trees(db, jobs);
        co_return ctx.out.print_count(count, "cancelled");
    }
    const std::string note = co_await note_on_children(db, jobs);
    if (jobs.ids.empty()) {
        count = co_await queue.cancel_many(jobs.filter());
    }
    for (const std::int64_t id : jobs.ids) {
        const bool existed = co_await text::after_items(count, queue.cancel(id));
        count += existed ? 1 : 0;
    }
    const exit_code code = ctx.out.print_count(count, "cancelled");
    if (!note.empty()) {
        print_error(note);
    }
    co_return code;
}

/// The result holds views into `args`.
job_change change_of(const change_arguments& args)
{
    job_change change;
    change.payload = args.payload;
    change.priority = args.priority;
    change.due = args.due.time();
    change.starts_over = args.starts_over;
    return change;
}

/// Changes one job at a time, in order to count the steps that are lost.
asio::awaitable<exit_code> start_over(session ctx, change_arguments args)
{
    const skein::database db = ctx.open(intent::change);
    const skein::queue queue = db.queue(args.jobs.queue);
    if (args.jobs.ids.empty() && !args.jobs.is_confirmed) {
        args.jobs.counted_ids = co_await confirm_selection(queue, args.jobs, "Start",
                                                           " over, and repeat all finished steps?");
    }
    const std::vector<std::int64_t> ids = co_await selected_ids(queue, args.jobs);
    const job_change changes = change_of(args);
    std::size_t count = 0;
    std::size_t steps = 0;
    for (const std::int64_t id : ids) {
        const workflow_info workflow = co_await text::after_items(count, db.find_workflow(id));
        const bool was_unclaimed = co_await text::after_items(count, queue.change(id, changes));
        count += was_unclaimed ? 1 : 0;
        steps += was_unclaimed ? workflow.steps.size() : 0;
    }
    if (ctx.out.is_json()) {
        ctx.out.print(json_object().add("changed", count).add("discarded_steps", steps));
    } else {
        ctx.out.print(grouped(count) + " changed, " + counted(steps, "step") + " discarded");
    }
    co_return count == 0 ? exit_code::nothing : exit_code::done;
}

asio::awaitable<exit_code> change(session ctx, change_arguments args)
{
    args.jobs.require_one_selection();
    if (args.jobs.is_dry_run) {
        const exit_code code = co_await preview(ctx, args.jobs, "changed, unless running");
        co_return code;
    }
    if (args.starts_over) {
        const exit_code code = co_await start_over(ctx, args);
        co_return code;
    }
    const skein::database db = ctx.open(intent::change);
    const skein::queue queue = db.queue(args.jobs.queue);
    const job_change changes = change_of(args);
    std::size_t count = 0;
    if (args.jobs.ids.empty()) {
        if (!args.jobs.is_confirmed && can_ask()) {
            args.jobs.counted_ids =
                co_await confirm_selection(queue, args.jobs, "Change", ", unless running?");
        }
        count = co_await queue.change_many(args.jobs.filter(), changes);
    }
    for (const std::int64_t id : args.jobs.ids) {
        const bool was_unclaimed = co_await text::after_items(count, queue.change(id, changes));
        count += was_unclaimed ? 1 : 0;
    }
    co_return ctx.out.print_count(count, "changed");
}

asio::awaitable<exit_code> stop(session ctx, job_selection jobs)
{
    const skein::database db = ctx.open(intent::change);
    const skein::queue queue = db.queue(jobs.queue);
    std::size_t count = 0;
    for (const std::int64_t id : jobs.ids) {
        const bool is_processing = co_await text::after_items(count, queue.request_stop(id));
        count += is_processing ? 1 : 0;
    }
    co_return ctx.out.print_count(count, "asked to stop");
}

void add_find(const command_group& program)
{
    const auto args = std::make_shared<find_arguments>();
    CLI::App& command =
        program.add("find", "Search all jobs, or list those of a queue", args, find);
    command.group("Jobs");
    search_arguments& search = args->search;
    command.add_option("QUEUE", search.queue, "The queue (default: all)");
    command.add_option("--text", search.text, "Jobs with this id, or with this text anywhere");
    command.add_option("--key", search.key, "Jobs with a key that contains this text");
    command.add_option("--header", search.header, "Jobs with this text in a header's NAME=VALUE");
    command.add_option("--error", search.error, "Jobs with an error that contains this text");
    add_conditions(command, args->jobs);
    add_count(command, args->limit);
    command.add_option("--after", search.after, "Continue where an earlier search stopped");
    command.footer(
        R"text(--text, --kind, --key, --header, --error and --payload search live, finished
and dead jobs, the newest first. Case matters. A QUEUE alone, or with one of the
other conditions, lists its live jobs, or those of --state.)text");
}

void add_cancel(const command_group& program)
{
    const auto args = std::make_shared<cancel_arguments>();
    CLI::App& command =
        program.add("cancel", "Cancel pending, scheduled or processing jobs", args, cancel);
    command.group("Jobs");
    add_selection(command, args->jobs);
    command
        .add_flag("--with-descendants", args->includes_descendants,
                  "Also cancel their children in all queues, and so on, even if ID has ended")
        ->excludes("--dry-run");
}

void add_change(const command_group& program)
{
    const auto args = std::make_shared<change_arguments>();
    CLI::App& command = program.add("change", "Change pending or scheduled jobs", args, change);
    command.group("Jobs");
    add_selection(command, args->jobs);
    command.add_option("--set-payload", args->payload, "The new payload; stored steps are kept");
    command.add_option("--set-priority", args->priority, "The new priority");
    add_duration(command, "--delay", args->due.delay, "How long until they are due");
    add_time(command, "--at", args->due.moment, "When they are due");
    command.add_flag("--start-over", args->starts_over,
                     "Discard their steps and checkpoints, so that finished work runs again");
}

struct queue_state_options {
    std::string queue;
};

/// Queues need not be created, so a mistyped name would go unnoticed.
asio::awaitable<void> warn_if_unused(skein::queue queue)
{
    const list_options first{.limit = 1};
    const skein::dead_letters letters = queue.dead_letters();
    const list_page<job_info> live = co_await queue.list({}, first);
    const list_page<job_info> finished = co_await queue.list_finished(first);
    const list_page<job_info> dead = co_await letters.list({}, first);
    if (live.empty() && finished.empty() && dead.empty()) {
        print_error("warning: the queue '" + std::string(queue.name()) +
                    "' has no jobs, and may never have been used. `skein ls` lists the queues");
    }
}

asio::awaitable<exit_code> pause_queue(session ctx, queue_state_options options)
{
    const skein::database db = ctx.open(intent::change);
    const bool is_new = co_await db.queue(options.queue).pause();
    co_await warn_if_unused(db.queue(options.queue));
    co_return is_new ? exit_code::done : exit_code::nothing;
}

asio::awaitable<exit_code> resume_queue(session ctx, queue_state_options options)
{
    const skein::database db = ctx.open(intent::change);
    const bool is_new = co_await db.queue(options.queue).resume();
    if (!is_new) {
        co_await warn_if_unused(db.queue(options.queue));
    }
    co_return is_new ? exit_code::done : exit_code::nothing;
}

} // namespace

void add_jobs(const command_group& program)
{
    add_find(program);
    add_cancel(program);
    add_change(program);

    const auto stopped = std::make_shared<job_selection>();
    CLI::App& stopping = program.add("stop", "Ask the workers of jobs to stop them", stopped, stop);
    stopping.group("Jobs");
    stopping.add_option("QUEUE", stopped->queue, "The queue")->required();
    stopping.add_option("ID", stopped->ids, "The jobs")->required();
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
