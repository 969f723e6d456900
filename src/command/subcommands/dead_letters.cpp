// dead: list, group, redrive and purge dead letters.

#include "command/failure.hpp"
#include "command/format/jobs.hpp"
#include "command/format/values.hpp"
#include "command/selection.hpp"
#include "command/subcommands.hpp"
#include "command/terminal/plain_text.hpp"
#include "text/estimates.hpp"
#include "text/excerpt.hpp"
#include "text/leftovers.hpp"
#include "text/losses.hpp"

#include <skein/dead_letters.hpp>

#include <memory>

namespace skein::command {

namespace {

struct dead_arguments {
    selection_arguments selection;
    bool is_newest_first = false;
    std::optional<std::size_t> limit;
    std::optional<std::string> kind;
    std::optional<std::string> error;
    std::optional<std::string> group;
    std::optional<std::string> payload;
    std::optional<std::string> unique_key;
    std::optional<std::string> concurrency_key;
    std::optional<clamped_time> since;
    std::optional<clamped_time> before;
    std::optional<std::string> new_payload;
};

/// The result holds views into `args`.
dead_letter_filter dead_filter_of(const dead_arguments& args)
{
    dead_letter_filter filter;
    filter.died_before = args.before;
    filter.died_since = args.since;
    filter.error_contains = args.error;
    filter.payload_contains = args.payload;
    filter.kind = args.kind;
    filter.unique_key = args.unique_key;
    filter.concurrency_key = args.concurrency_key;
    filter.error_group = args.group;
    return filter;
}

bool has_conditions(const dead_arguments& args)
{
    return args.kind || args.error || args.group || args.payload || args.unique_key ||
           args.concurrency_key || args.since || args.before;
}

asio::awaitable<exit_code> list_dead(session ctx, dead_arguments args)
{
    const skein::database db = co_await ctx.open(intent::read);
    const skein::dead_letters dead_jobs = db.queue(args.selection.queue.value()).dead_letters();
    const page_reader read = [&](const list_options& options) {
        return dead_jobs.list(dead_filter_of(args), options,
                              args.is_newest_first ? dead_letter_order::newest_first
                                                   : dead_letter_order::oldest_first);
    };
    const exit_code code = co_await print_pages(ctx.out, args.limit, read);
    if (code == exit_code::nothing) {
        co_await warn_if_unknown(db, args.selection.queue.value());
    }
    co_return code;
}

void print_error_group(const output& out, const error_group& group)
{
    if (out.is_json()) {
        out.print(json_object()
                      .add("error_group", group.id)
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
    out.print("    --error-group " + group.id + ", first " + distance(group.first_died_at) +
              ", last " + distance(group.last_died_at));
    out.print("    job " + std::to_string(group.sample_id) + ": " +
              in_one_line(group.sample_error));
}

asio::awaitable<exit_code> list_errors(session ctx, dead_arguments args)
{
    const skein::database db = co_await ctx.open(intent::read);
    const skein::dead_letters dead_jobs = db.queue(args.selection.queue.value()).dead_letters();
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
    if (groups.empty()) {
        co_await warn_if_unknown(db, args.selection.queue.value());
    }
    co_return groups.empty() ? exit_code::nothing : exit_code::done;
}

std::string objection_unless_dead(const job_info& job)
{
    return job.state == job_state::dead
               ? ""
               : "is " + to_string(job.state) + ", not dead. See: skein why " +
                     std::to_string(job.id);
}

asio::awaitable<selected_jobs> select_dead_letters(output out, skein::database db,
                                                   dead_arguments args)
{
    const job_rule rule{.objection = objection_unless_dead, .prefers_dead_letter = true};
    const page_reader read = [&](const list_options& options) {
        return db.queue(args.selection.queue.value())
            .dead_letters()
            .list(dead_filter_of(args), options);
    };
    co_return co_await select_jobs(out, db, args.selection, rule, read, nullptr);
}

asio::awaitable<exit_code> redrive(session ctx, dead_arguments args)
{
    const selection_arguments& selection = args.selection;
    selection.require_one_way(has_conditions(args));
    if (args.new_payload && selection.ids.size() != 1) {
        throw failure(exit_code::misuse, "--set-payload needs exactly one id");
    }
    const skein::database db = co_await open_for(ctx, selection);
    std::optional<selected_jobs> letters;
    if (!selection.queue || selection.is_dry_run || (!selection.is_confirmed && can_ask())) {
        letters = co_await select_dead_letters(ctx.out, db, args);
        const std::size_t count = letters->ids.size();
        if (selection.is_dry_run) {
            co_return end_dry_run(count, "dead letter", "redriven", "");
        }
        const std::string question = "Redrive " + selection.describe(count, "dead letter") + '?';
        if (selection.queue && count != 0) {
            co_await confirm(question);
        }
    }
    if (selection.queue) {
        const dead_letter_filter filter = restricted(dead_filter_of(args), selection, letters);
        const skein::dead_letters dead_jobs = db.queue(*selection.queue).dead_letters();
        const std::size_t matches = co_await dead_jobs.count(filter);
        const std::size_t count = co_await dead_jobs.redrive_many(filter);
        if (count < matches) {
            print_error("skipped " + counted(matches - count, "dead letter") +
                        ". One stays if it " + std::string(text::why_not_redriven));
        }
        co_return ctx.out.print_count(count, "redriven");
    }
    const job_action action = [&](const job_info& job) {
        const skein::dead_letters dead_jobs = db.queue(job.queue).dead_letters();
        return args.new_payload ? dead_jobs.redrive(job.id, *args.new_payload)
                                : dead_jobs.redrive(job.id);
    };
    co_return co_await apply_and_report(ctx.out, letters.value().named, action, "redriven");
}

asio::awaitable<exit_code> purge(session ctx, dead_arguments args)
{
    const selection_arguments& selection = args.selection;
    selection.require_one_way(has_conditions(args));
    const skein::database db = co_await open_for(ctx, selection);
    std::optional<selected_jobs> letters;
    if (!selection.queue || selection.needs_preview()) {
        letters = co_await select_dead_letters(ctx.out, db, args);
    }
    if (letters && selection.needs_preview()) {
        const removal_effects effects = co_await db.preview_removal(letters->ids);
        const std::string losses = text::describe_losses(effects);
        const std::size_t count = letters->ids.size();
        if (selection.is_dry_run) {
            co_return end_dry_run(count, "dead letter", "removed", losses);
        }
        const std::string question =
            "Remove " + selection.describe(count, "dead letter") + " for good?";
        if (!losses.empty() || (selection.queue && count != 0)) {
            co_await confirm_losses(question, losses);
        }
    }
    if (selection.queue) {
        const dead_letter_filter filter = restricted(dead_filter_of(args), selection, letters);
        const std::size_t count =
            co_await db.queue(*selection.queue).dead_letters().purge_many(filter);
        co_return ctx.out.print_count(count, "removed");
    }
    const job_action action = [&](const job_info& job) {
        return db.queue(job.queue).dead_letters().purge(job.id);
    };
    co_return co_await apply_and_report(ctx.out, letters.value().named, action, "removed");
}

void add_dead_conditions(CLI::App& command, dead_arguments& args)
{
    command.add_option("--kind", args.kind, "Dead letters of this kind");
    command.add_option("--error-contains", args.error,
                       "Dead letters whose error contains this text");
    command.add_option("--error-group", args.group,
                       "Dead letters of this error group; see `dead errors`");
    command.add_option("--payload-contains", args.payload,
                       "Dead letters whose payload contains this text");
    command.add_option("--unique-key", args.unique_key, "Dead letters with this unique key");
    command.add_option("--concurrency-key", args.concurrency_key,
                       "Dead letters with this concurrency key");
    add_time(command, "--died-since", args.since, "Dead letters that died at this time or later");
    add_time(command, "--died-before", args.before, "Dead letters that died before this time");
}

} // namespace

void add_dead(const command_group& program)
{
    const auto args = std::make_shared<dead_arguments>();
    const command_group dead =
        program.group("dead", "Dead letters: jobs that have failed permanently", "Jobs");

    CLI::App& listing = dead.add("ls", "List dead letters", args, list_dead);
    listing.add_option("QUEUE", args->selection.queue, "The queue")->required();
    add_dead_conditions(listing, *args);
    add_count(listing, args->limit);
    listing.add_flag("--newest", args->is_newest_first, "List the newest first");
    listing.footer("`skein show ID` prints the details of a dead letter.");

    CLI::App& grouping = dead.add("errors", "Group dead letters by their error", args, list_errors);
    grouping.add_option("QUEUE", args->selection.queue, "The queue")->required();
    add_dead_conditions(grouping, *args);
    add_count(grouping, args->limit);
    grouping.footer(
        R"text(Numbers, ids and email addresses are shown as #. The largest group comes first.
Pass its --error-group to `dead ls`, `dead redrive` or `dead purge`.)text");

    CLI::App& redriving = dead.add("redrive", "Try dead letters again", args, redrive);
    redriving.footer("A job keeps its id. A message returns to the end of its group.");
    CLI::App& purging = dead.add("purge", "Remove dead letters permanently", args, purge);
    for (CLI::App* const command : {&redriving, &purging}) {
        add_selection(*command, args->selection, "dead letters");
        add_dead_conditions(*command, *args);
    }
    add_new_payload(redriving, args->new_payload);
}

} // namespace skein::command
