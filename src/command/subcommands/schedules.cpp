// schedule and cron: manage schedules, and explain their expressions.

#include "command/failure.hpp"
#include "command/format/expressions.hpp"
#include "command/format/records.hpp"
#include "command/format/values.hpp"
#include "command/payloads.hpp"
#include "command/process/service_manager.hpp"
#include "command/subcommands.hpp"
#include "text/cron_words.hpp"
#include "text/occurrences.hpp"

#include <skein/error.hpp>
#include <skein/json.hpp>

#include <algorithm>
#include <iterator>
#include <memory>
#include <set>
#include <utility>

namespace skein::command {

namespace {

constexpr std::size_t max_listed_occurrences = 10'000;

struct schedule_arguments {
    std::string name;
    std::string queue;
    std::string expression;
    std::string payload = "null";
    std::string zone;
    std::string missed = "all";
    bool is_text = false;
    bool skips_overlap = false;
    schedule_options options;
    skein::headers headers;
};

struct listing_arguments {
    std::string name;
    std::size_t count = 10;
};

/// Awaits the addition of a schedule, and says where a mistake is in what was typed.
asio::awaitable<void> add_as_typed(zoned_expression expression, asio::awaitable<void> addition)
{
    try {
        co_await std::move(addition);
    } catch (const error& refusal) {
        if (refusal.code() != errc::invalid_argument) {
            throw;
        }
        throw error(errc::invalid_argument, expression.as_typed(refusal.what()));
    }
}

asio::awaitable<exit_code> add_schedule(session ctx, schedule_arguments args)
{
    const zoned_expression spelled = spell_expression(args.expression, args.zone);
    if (args.is_text) {
        args.payload = payload_codec<nlohmann::json>::encode(args.payload);
    }
    const auto* const missed = std::ranges::find(missed_names, args.missed);
    args.options.missed = static_cast<missed_occurrences>(missed - missed_names.begin());
    args.options.overlap = args.skips_overlap ? overlap_policy::skip : overlap_policy::allow;
    args.options.headers = args.headers;
    const first_write add = [&](const skein::database& target) {
        return add_as_typed(spelled, target.scheduler().add(args.name, args.queue, spelled.text,
                                                            args.payload, args.options));
    };
    const skein::database db = co_await ctx.open_or_create(add);
    const skein::scheduler scheduler = db.scheduler();
    const std::optional<skein::schedule> old = co_await scheduler.find(args.name);
    co_await add(db);
    const std::optional<skein::schedule> added = co_await scheduler.find(args.name);
    if (old && added && object_of(*old).text() != object_of(*added).text()) {
        print_error("this replaces the schedule " + object_of(*old).text());
    }
    if (added && added->next_at && !ctx.out.is_json()) {
        ctx.out.print(text::cron_words(added->expression) + "; next " + distance(added->next_at));
    }
    co_return exit_code::done;
}

asio::awaitable<exit_code> list_schedules(session ctx)
{
    const skein::database db = co_await ctx.open(intent::read);
    const std::vector<skein::schedule> schedules = co_await db.scheduler().list();
    table rows({{"NAME"}, {"QUEUE"}, {"NEXT"}, {"WHEN"}});
    for (const skein::schedule& schedule : schedules) {
        if (ctx.out.is_json()) {
            ctx.out.print(object_of(schedule));
        } else {
            const std::string next = schedule.is_paused ? "paused"
                                     : schedule.next_at ? distance(schedule.next_at)
                                                        : "ended";
            rows.add({schedule.name, schedule.queue, next, text::cron_words(schedule.expression)});
        }
    }
    if (!rows.empty()) {
        ctx.out.print(rows);
    }
    co_return schedules.empty() ? exit_code::nothing : exit_code::done;
}

asio::awaitable<exit_code> list_occurrences(session ctx, listing_arguments args)
{
    const skein::database db = co_await ctx.open(intent::read);
    const std::vector<skein::schedule> schedules = co_await db.scheduler().list();
    std::set<std::pair<clock::wall_time, std::string>> upcoming;
    for (const skein::schedule& schedule : schedules) {
        if (args.name.empty() || schedule.name == args.name) {
            for (const clock::wall_time time : text::remaining_occurrences(schedule, args.count)) {
                upcoming.emplace(time, schedule.name);
            }
        }
        while (upcoming.size() > args.count) {
            upcoming.erase(std::prev(upcoming.end()));
        }
    }
    table rows({{"TIME"}, {""}, {"NAME"}});
    for (const auto& [time, name] : upcoming) {
        if (ctx.out.is_json()) {
            ctx.out.print(json_object().add("run_at", json_time(time)).add("name", name));
        } else {
            rows.add({local_time(time), distance(time), name});
        }
    }
    if (!rows.empty()) {
        ctx.out.print(rows);
    }
    co_return upcoming.empty() ? exit_code::nothing : exit_code::done;
}

/// Opens the database for changes, and throws unless it has this schedule.
asio::awaitable<skein::database> open_with_schedule(session ctx, std::string name)
{
    skein::database db = co_await ctx.open(intent::change);
    const std::optional<skein::schedule> schedule = co_await db.scheduler().find(name);
    if (!schedule) {
        throw failure(exit_code::nothing, "there is no schedule '" + name + "'");
    }
    co_return db;
}

asio::awaitable<exit_code> remove_schedule(session ctx, listing_arguments args)
{
    const skein::database db = co_await open_with_schedule(ctx, args.name);
    const std::optional<skein::schedule> old = co_await db.scheduler().find(args.name);
    co_await db.scheduler().remove(args.name);
    if (old) {
        print_error("this removes the schedule " + object_of(*old).text());
    }
    co_return exit_code::done;
}

asio::awaitable<exit_code> pause_schedule(session ctx, listing_arguments args)
{
    const skein::database db = co_await open_with_schedule(ctx, args.name);
    co_await db.scheduler().pause(args.name);
    co_return exit_code::done;
}

asio::awaitable<exit_code> resume_schedule(session ctx, listing_arguments args)
{
    const skein::database db = co_await open_with_schedule(ctx, args.name);
    co_await db.scheduler().resume(args.name);
    co_return exit_code::done;
}

asio::awaitable<exit_code> fire_schedule(session ctx, listing_arguments args)
{
    const skein::database db = co_await ctx.open(intent::add);
    const std::optional<enqueued_job> job = co_await db.scheduler().run_now(args.name);
    if (!job) {
        throw failure(exit_code::nothing, "there is no schedule '" + args.name + "'");
    }
    if (ctx.out.is_json()) {
        ctx.out.print(json_object().add("id", job->id).add("is_new", job->is_created()));
    } else {
        ctx.out.print(std::to_string(job->id));
    }
    co_return job->is_created() ? exit_code::done : exit_code::nothing;
}

asio::awaitable<exit_code> serve_schedules(session ctx)
{
    const service_manager manager;
    const skein::database db = co_await ctx.open(intent::change, manager.start_policy());
    co_await manager.report_ready(db);
    co_await db.scheduler().run();
    co_return exit_code::done;
}

void add_occurrence_count(CLI::App& command, std::size_t& count)
{
    const auto read = [&count](const std::string& typed) {
        count = static_cast<std::size_t>(parse_integer(typed, 1));
        if (count > max_listed_occurrences) {
            throw CLI::ValidationError("at most 10,000 occurrences are listed");
        }
    };
    add_parsed(command, "-n", "COUNT", read,
               "How many occurrences (default: " + std::to_string(count) + ")");
}

void add_schedule_add(const command_group& schedules)
{
    const auto args = std::make_shared<schedule_arguments>();
    CLI::App& command =
        schedules.add("add", "Add a schedule, or change the one of this name", args, add_schedule);
    command.add_option("NAME", args->name, "The name of the schedule")->required();
    command.add_option("QUEUE", args->queue, "The queue for its jobs")->required();
    command
        .add_option("EXPRESSION", args->expression,
                    "When: a cron expression in quotes, or '@every 90s'")
        ->required();
    command.add_option("PAYLOAD", args->payload, "The payload of its jobs (default: null)");
    command
        .add_flag("-t,--text", args->is_text, "Accept plain text, and store it as a JSON string")
        ->needs("PAYLOAD");
    command.add_option("--zone", args->zone, "The time zone of the expression")->type_name("ZONE");
    command
        .add_option("--missed", args->missed,
                    "For missed occurrences, enqueue one job each (all, the default), one job in "
                    "total (once), or none (skip)")
        ->transform(one_of({"all", "once", "skip"}));
    command.add_flag("--no-overlap", args->skips_overlap,
                     "Skip an occurrence if the previous job has not ended");
    command.add_flag("--both-days", args->options.match_both_days,
                     "Fire only when day of month and day of week both match");
    command.add_option("--runs", args->options.runs, "End after this many jobs")
        ->type_name("COUNT");
    add_time(command, "--until", args->options.ends_at,
             "The latest time at which the schedule may fire");
    command.add_option("--priority", args->options.priority, "The priority of its jobs");
    command
        .add_option("--attempts", args->options.max_attempts,
                    "How many times a job is tried (default: 10)")
        ->type_name("COUNT");
    add_duration(command, "--expires", args->options.expires_in,
                 "After this long, an unclaimed job becomes a dead letter");
    add_headers(command, args->headers);
}

struct cron_arguments {
    std::string expression;
    std::string zone;
    std::size_t count = 5;
};

/// Throws unless a schedule could be added with this expression. `scheduler::occurrences` accepts
/// more, because it also serves the schedules that other programs have stored.
asio::awaitable<void> require_acceptable(zoned_expression expression)
{
    const skein::database scratch(":memory:");
    schedule_options options;
    options.match_both_days = expression.zone.empty();
    co_await add_as_typed(
        expression, scratch.scheduler().add("cron", "cron", expression.text, "null", options));
}

asio::awaitable<exit_code> explain(session ctx, cron_arguments args)
{
    const zoned_expression spelled = spell_expression(args.expression, args.zone);
    co_await require_acceptable(spelled);
    const std::string& expression = spelled.text;
    const std::vector<clock::wall_time> times = scheduler::occurrences(expression, args.count);
    if (ctx.out.is_json()) {
        nlohmann::ordered_json next = nlohmann::ordered_json::array();
        for (const clock::wall_time time : times) {
            next.push_back(text::utc(time));
        }
        json_object object;
        object.add("expression", expression)
            .add("words", text::cron_words(expression))
            .add("occurs_at", next);
        ctx.out.print(object);
        co_return exit_code::done;
    }
    const std::string words = text::cron_words(expression);
    ctx.out.print(words);
    if (words.contains("if that is")) {
        print_error("a schedule needs --both-days for that. With --zone, either day is enough");
    }
    for (const clock::wall_time time : times) {
        ctx.out.print("  " + local_time(time, spelled.zone) + "  " + distance(time));
    }
    co_return exit_code::done;
}

} // namespace

void add_schedules(const command_group& program)
{
    const command_group schedules = program.group("schedule", "Jobs at set times", "Schedules");
    add_schedule_add(schedules);
    schedules.add("ls", "List all schedules", list_schedules);
    schedules.add("run", "Enqueue the jobs as they come due, until stopped", serve_schedules);

    const auto args = std::make_shared<listing_arguments>();
    CLI::App& listing = schedules.add("next", "List the next occurrences", args, list_occurrences);
    listing.add_option("NAME", args->name, "The schedule (default: all)");
    add_occurrence_count(listing, args->count);
    for (CLI::App* const command :
         {&schedules.add("fire", "Enqueue a job of a schedule now", args, fire_schedule),
          &schedules.add("pause", "Pause a schedule", args, pause_schedule),
          &schedules.add("resume", "Resume a paused schedule", args, resume_schedule),
          &schedules.add("rm", "Remove a schedule; its jobs stay", args, remove_schedule)}) {
        command->add_option("NAME", args->name, "The schedule")->required();
    }
}

void add_cron(const command_group& program)
{
    const auto args = std::make_shared<cron_arguments>();
    CLI::App& command = program.add(
        "cron", "Explain a cron expression, and list its next occurrences", args, explain);
    command.group("Schedules");
    command.add_option("EXPRESSION", args->expression, "In quotes, such as '0 3 * * MON-FRI'")
        ->required();
    command.add_option("--zone", args->zone, "A time zone, such as Europe/Berlin")
        ->type_name("ZONE");
    add_occurrence_count(command, args->count);
}

} // namespace skein::command
