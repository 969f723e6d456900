// dead: list, group, redrive and purge dead letters.

#include "command/failure.hpp"
#include "command/format/jobs.hpp"
#include "command/format/values.hpp"
#include "command/subcommands.hpp"
#include "command/terminal/plain_text.hpp"
#include "text/estimates.hpp"
#include "text/excerpt.hpp"
#include "text/partial_work.hpp"

#include <skein/dead_letters.hpp>

#include <limits>
#include <memory>

namespace skein::command {

namespace {

struct dead_arguments {
    std::string queue;
    std::vector<std::int64_t> ids;
    bool is_all = false;
    bool is_dry_run = false;
    bool is_confirmed = false;
    bool is_newest_first = false;
    std::optional<std::size_t> limit;
    std::optional<std::string> kind;
    std::optional<std::string> error;
    std::optional<std::string> group;
    std::optional<std::string> payload;
    std::optional<clock::wall_time> since;
    std::optional<clock::wall_time> before;
    std::optional<std::vector<std::int64_t>> counted_ids; ///< those that the question was about
};

/// The result holds views into `args`.
dead_letter_filter dead_filter_of(const dead_arguments& args)
{
    dead_letter_filter filter;
    filter.all = args.is_all && !args.counted_ids;
    filter.ids = args.counted_ids;
    filter.died_before = args.before;
    filter.died_since = args.since;
    filter.error_contains = args.error;
    filter.payload_contains = args.payload;
    filter.kind = args.kind;
    filter.error_group = args.group;
    return filter;
}

void require_one_selection(const dead_arguments& args)
{
    const bool has_conditions =
        args.kind || args.error || args.group || args.payload || args.since || args.before;
    if (int{!args.ids.empty()} + int{has_conditions} + int{args.is_all} != 1) {
        throw failure(exit_code::misuse,
                      "which dead letters? Give their ids, or conditions, or --all");
    }
}

asio::awaitable<exit_code> list_dead(session ctx, dead_arguments args)
{
    const skein::database db = ctx.open(intent::read);
    const skein::dead_letters dead_jobs = db.queue(args.queue).dead_letters();
    const page_reader read = [&](list_options options) {
        return dead_jobs.list(dead_filter_of(args), options,
                              args.is_newest_first ? dead_letter_order::newest_first
                                                   : dead_letter_order::oldest_first);
    };
    const exit_code code = co_await print_pages(ctx.out, args.limit, read);
    co_return code;
}

/// Returns the dead letters with these ids. It skips missing ones, as a redrive or a purge does.
asio::awaitable<std::vector<job_info>> find_dead_jobs(skein::dead_letters dead_jobs,
                                                      dead_arguments args)
{
    std::vector<job_info> jobs;
    for (const std::int64_t id : args.ids) {
        const std::optional<job_info> dead_job = co_await dead_jobs.find(id);
        if (dead_job) {
            jobs.push_back(*dead_job);
        }
    }
    co_return jobs;
}

void print_error_group(const output& out, const error_group& group)
{
    if (out.is_json()) {
        out.print(json_object()
                      .add("group", group.id)
                      .add("count", group.count)
                      .add("pattern", group.pattern)
                      .add("first_died_at", json_time(group.first_died_at))
                      .add("last_died_at", json_time(group.last_died_at))
                      .add("sample_id", group.sample_id)
                      .add("sample_error", group.sample_error)
                      .add("is_partial", group.is_partial));
        return;
    }
    constexpr std::size_t widest_error = 300; // `show` has all of it
    const auto in_one_line = [](const std::string& error) {
        return error.empty() ? "no reason given"
                             : without_controls(text::error_excerpt(error, widest_error));
    };
    out.print(out.paint(colour::bold, text::or_more(group.count, group.is_partial) + " x " +
                                          in_one_line(group.pattern)));
    out.print("    --group " + group.id + ", first " + distance(group.first_died_at) + ", last " +
              distance(group.last_died_at));
    out.print("    job " + std::to_string(group.sample_id) + ": " +
              in_one_line(group.sample_error));
}

asio::awaitable<exit_code> list_errors(session ctx, dead_arguments args)
{
    const skein::database db = ctx.open(intent::read);
    const skein::dead_letters dead_jobs = db.queue(args.queue).dead_letters();
    const std::vector<error_group> groups = co_await dead_jobs.errors(dead_filter_of(args));
    const std::size_t shown = std::min(groups.size(), args.limit.value_or(100));
    for (std::size_t index = 0; index != shown; ++index) {
        print_error_group(ctx.out, groups[index]);
    }
    if (shown != groups.size() && !args.limit) {
        print_error("these are the largest of " + counted(groups.size(), "group") + ": see -n");
    }
    if (!groups.empty() && groups.front().is_partial) {
        print_error("only the newest 5,000 dead letters were counted; a filter reaches older ones");
    }
    co_return groups.empty() ? exit_code::nothing : exit_code::done;
}

/// Lists the selected letters, for `--dry-run`.
asio::awaitable<exit_code> preview_dead(session ctx, dead_arguments args, std::string outcome)
{
    const skein::database db = ctx.open(intent::read);
    const skein::dead_letters dead_jobs = db.queue(args.queue).dead_letters();
    const std::vector<job_info> jobs = co_await find_dead_jobs(dead_jobs, args);
    print_jobs(ctx.out, jobs);
    std::size_t count = jobs.size();
    if (args.ids.empty()) {
        args.limit = std::numeric_limits<std::size_t>::max();
        co_await list_dead(ctx, args);
        count = co_await dead_jobs.count(dead_filter_of(args));
    }
    co_return end_dry_run(count, "dead letter", outcome);
}

/// Asks "`verb` 3 dead letters of 'mail'`ending`", and returns the ids of those letters.
asio::awaitable<std::vector<std::int64_t>> confirm_dead(skein::dead_letters dead_jobs,
                                                        dead_arguments args, std::string verb,
                                                        std::string ending)
{
    const page_reader read = [&](list_options options) {
        return dead_jobs.list(dead_filter_of(args), options);
    };
    auto question =
        confirm_jobs(read, verb + ' ', "dead letter", " of '" + args.queue + "'" + ending);
    std::vector<std::int64_t> ids = co_await std::move(question);
    co_return ids;
}

asio::awaitable<exit_code> redrive(session ctx, dead_arguments args)
{
    require_one_selection(args);
    if (args.is_dry_run) {
        const exit_code code = co_await preview_dead(ctx, args, "redriven");
        co_return code;
    }
    const skein::database db = ctx.open(intent::change);
    const skein::dead_letters dead_jobs = db.queue(args.queue).dead_letters();
    std::size_t count = 0;
    if (args.ids.empty()) {
        if (!args.is_confirmed && can_ask()) {
            args.counted_ids = co_await confirm_dead(dead_jobs, args, "Redrive", "?");
        }
        count = co_await dead_jobs.redrive_many(dead_filter_of(args));
    }
    for (const std::int64_t id : args.ids) {
        const bool existed = co_await text::after_items(count, dead_jobs.redrive(id));
        count += existed ? 1 : 0;
    }
    const exit_code code = ctx.out.print_count(count, "redriven");
    co_return count < args.ids.size() ? exit_code::nothing : code;
}

asio::awaitable<exit_code> purge(session ctx, dead_arguments args)
{
    require_one_selection(args);
    if (args.is_dry_run) {
        const exit_code code = co_await preview_dead(ctx, args, "removed");
        co_return code;
    }
    const skein::database db = ctx.open(intent::change);
    const skein::dead_letters dead_jobs = db.queue(args.queue).dead_letters();
    std::size_t count = 0;
    if (args.ids.empty()) {
        if (!args.is_confirmed) {
            args.counted_ids = co_await confirm_dead(dead_jobs, args, "Remove", " for good?");
        }
        count = co_await dead_jobs.purge_many(dead_filter_of(args));
    }
    for (const std::int64_t id : args.ids) {
        const bool existed = co_await text::after_items(count, dead_jobs.purge(id));
        count += existed ? 1 : 0;
    }
    co_return ctx.out.print_count(count, "removed");
}

void add_dead_conditions(CLI::App& command, dead_arguments& args)
{
    command.add_option("QUEUE", args.queue, "The queue")->required();
    command.add_option("--kind", args.kind, "Dead letters of this kind");
    command.add_option("--error", args.error, "Dead letters whose error contains this text");
    command.add_option("--group", args.group,
                       "Dead letters of this error group; see `dead errors`");
    command.add_option("--payload", args.payload, "Dead letters whose payload contains this text");
    add_time(command, "--since", args.since, "Dead letters that died at this time or later");
    add_time(command, "--before", args.before, "Dead letters that died before this time");
}

} // namespace

void add_dead(const command_group& program)
{
    const auto args = std::make_shared<dead_arguments>();
    const command_group dead =
        program.group("dead", "Dead letters: jobs that have failed permanently", "Jobs");

    CLI::App& listing = dead.add("ls", "List dead letters", args, list_dead);
    add_dead_conditions(listing, *args);
    add_count(listing, args->limit);
    listing.add_flag("--newest", args->is_newest_first, "List the newest first");
    listing.footer("`skein show ID` prints the details of a dead letter.");

    CLI::App& grouping = dead.add("errors", "Group dead letters by their error", args, list_errors);
    add_dead_conditions(grouping, *args);
    add_count(grouping, args->limit);
    grouping.footer(
        R"text(Numbers, ids and email addresses are shown as #. The largest group comes first.
Pass its --group to `dead ls`, `dead redrive` or `dead purge`.)text");

    CLI::App& redriving = dead.add("redrive", "Try dead letters again", args, redrive);
    redriving.footer("A job keeps its id. A message returns to the end of its group.");
    CLI::App& purging = dead.add("purge", "Remove dead letters permanently", args, purge);
    for (CLI::App* const command : {&redriving, &purging}) {
        add_dead_conditions(*command, *args);
        command->add_option("ID", args->ids, "The ids of dead letters, instead of conditions");
        command->add_flag("--all", args->is_all, "All dead letters of the queue");
        command->add_flag("--dry-run", args->is_dry_run, "Only list and count the matches");
        command->add_flag("--yes", args->is_confirmed, "Do not ask for confirmation");
    }
}

} // namespace skein::command
