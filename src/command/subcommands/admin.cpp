// init, prune and backup: commands that manage the database as a whole.

#include "command/format/values.hpp"
#include "command/session.hpp"
#include "command/subcommands.hpp"
#include "text/format.hpp"
#include "text/partial_work.hpp"

#include <skein/dead_letters.hpp>
#include <skein/named_lock.hpp>
#include <skein/rate_limit.hpp>
#include <skein/scheduler.hpp>

#include <chrono>
#include <cstdint>
#include <exception>
#include <filesystem>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::command {

namespace {

constexpr std::string_view trial_name = "skein init";

/// Creates the tables of schedules and rate limits, which outlast the rollback of their first use.
asio::awaitable<void> create_by_trial(skein::database db)
{
    struct rollback : std::exception {};
    const auto use_and_roll_back = [&db](transaction& tx) {
        db.scheduler().pause(tx, trial_name);
        static_cast<void>(
            db.rate_limit(trial_name, paced(1, std::chrono::seconds(1))).try_take(tx));
        throw rollback();
    };
    try {
        co_await db.transaction(use_and_roll_back);
    } catch (const rollback&) { // NOLINT(bugprone-empty-catch): it is the expected end
    }
}

struct init_arguments {
    std::vector<std::string> transports{"harel"};
};

/// Creates the tables of each feature with a write that leaves nothing behind. In a file, the
/// first write creates the whole main schema.
asio::awaitable<void> create_tables(skein::database db, init_arguments args)
{
    std::vector<skein::transport> transports; // an invalid prefix fails before any change
    transports.reserve(args.transports.size());
    for (const std::string& prefix : args.transports) {
        transports.push_back(db.transport({.prefix = prefix}));
    }
    co_await db.queue("").sweep_expired();
    for (const skein::transport& transport : transports) {
        co_await transport.repair();
    }
    if (db.engine() == engine_kind::postgres) {
        const skein::stream events = db.stream("");
        co_await events.prune({.keep = std::numeric_limits<std::int64_t>::max()});
        co_await create_by_trial(db);
        const named_lock trial_lock = db.lock(trial_name);
        std::optional<lock_guard> held = co_await trial_lock.try_acquire();
        if (held) {
            co_await held->release();
        }
    }
}

asio::awaitable<exit_code> init(session ctx, init_arguments args)
{
    co_await ctx.name_default_schema();
    const first_write create = [&](const skein::database& db) { return create_tables(db, args); };
    const skein::database db = co_await ctx.open_or_create(create);
    co_await create(db);
    co_return exit_code::done;
}

struct prune_arguments {
    maintenance_options options;
    bool is_dry_run = false;
    bool is_confirmed = false;
};

struct backup_arguments {
    std::string target;
    bool is_confirmed = false;
};

/// The dead letters and events that maintenance would remove now.
struct old_data {
    maintenance_report counts;
    dead_letter_filter letters; ///< it has a fixed time, so it selects no more letters later
    std::vector<std::string> queues;
    std::map<std::string, event_retention> topics; ///< each capped at its count
};

/// Counts what `prune` would remove, without changing anything.
asio::awaitable<old_data> find_old_data(skein::database db, maintenance_options options)
{
    const inventory snapshot = co_await db.inspect();
    old_data old;
    if (const auto age = options.dead_letters.older_than;
        age && *age < snapshot.at.time_since_epoch()) {
        old.letters.died_before = std::chrono::floor<std::chrono::seconds>(snapshot.at) -
                                  std::chrono::ceil<std::chrono::seconds>(*age);
        for (const auto& queue : snapshot.queues) {
            const std::optional<skein::queue> jobs = listed_queue(db, queue.first);
            if (!jobs) {
                continue;
            }
            const skein::dead_letters letters = jobs->dead_letters();
            const std::size_t count = co_await letters.count(old.letters);
            old.counts.dead_letters += count;
            if (count != 0) {
                old.queues.push_back(queue.first);
            }
        }
    }
    if (options.events.older_than || options.events.passed_by_all) {
        for (const auto& topic : snapshot.streams) {
            const std::optional<skein::stream> events = listed_stream(db, topic.first);
            if (!events) {
                continue;
            }
            const std::size_t count = co_await events->count_prunable(options.events);
            old.counts.events += count;
            old.topics.emplace(topic.first, options.events).first->second.at_most = count;
        }
    }
    co_return old;
}

/// Asks first, and removes no other dead letters and events than those that it has counted.
asio::awaitable<maintenance_report> prune_after_question(skein::database db,
                                                         maintenance_options options)
{
    const old_data old = co_await find_old_data(db, options);
    const std::string results = options.results.older_than ? "the old results, " : "";
    co_await confirm("Remove " + results + counted(old.counts.dead_letters, "dead letter") +
                     " and " + counted(old.counts.events, "event") + " for good?");
    maintenance_report confirmed;
    for (const std::string& queue : old.queues) {
        const skein::dead_letters letters = db.queue(queue).dead_letters();
        const std::size_t count =
            co_await text::after_items(confirmed.dead_letters, letters.purge_many(old.letters));
        confirmed.dead_letters += count;
    }
    for (const auto& topic : old.topics) {
        const skein::stream events = db.stream(topic.first);
        const std::size_t count = co_await text::after_items(
            confirmed.dead_letters + confirmed.events, events.prune(topic.second));
        confirmed.events += count;
    }
    // Maintenance runs last, so that it also frees the space of the rows that were just removed.
    options.dead_letters = {};
    options.events = {};
    maintenance_report removed = co_await text::after_items(
        confirmed.dead_letters + confirmed.events, db.maintain_once(options));
    removed.dead_letters = confirmed.dead_letters;
    removed.events = confirmed.events;
    co_return removed;
}

asio::awaitable<maintenance_report> prune_database(session ctx, prune_arguments args)
{
    const intent access = args.is_dry_run ? intent::read : intent::change;
    const skein::database db = co_await ctx.open(access);
    if (args.is_dry_run && db.engine() == engine_kind::postgres) {
        print_error("on a server, --dry-run counts only dead letters and events");
        const old_data old = co_await find_old_data(db, args.options);
        co_return old.counts;
    }
    if (args.is_dry_run) {
        const std::shared_ptr<const skein::database> copy = co_await copy_of(db);
        co_return co_await copy->maintain_once(args.options);
    }
    const bool removes_data = args.options.results.older_than ||
                              args.options.dead_letters.older_than ||
                              args.options.events.older_than || args.options.events.passed_by_all;
    if (removes_data && !args.is_confirmed) {
        co_return co_await prune_after_question(db, args.options);
    }
    co_return co_await db.maintain_once(args.options);
}

asio::awaitable<exit_code> prune(session ctx, prune_arguments args)
{
    const maintenance_report removed = co_await prune_database(ctx, args);
    json_object object;
    object.add("dead_letters", removed.dead_letters)
        .add("results", removed.results)
        .add("finished_jobs", removed.finished_jobs)
        .add("unique_keys", removed.unique_keys)
        .add("notifications", removed.notifications)
        .add("events", removed.events)
        .add("rate_limits", removed.rate_limits)
        .add("signals", removed.signals)
        .add("free_pages", removed.free_pages);
    if (ctx.out.is_json()) {
        ctx.out.print(object);
        co_return exit_code::done;
    }
    table rows({{args.is_dry_run ? "TO REMOVE" : "REMOVED"}, {"", true}});
    const auto counts = nlohmann::ordered_json::parse(object.text());
    for (const auto& [name, count] : counts.items()) {
        if (count != 0) {
            rows.add({cell(name), grouped(count.get<std::size_t>())});
        }
    }
    if (rows.empty()) {
        ctx.out.print("nothing to remove");
    } else {
        ctx.out.print(rows);
    }
    co_return exit_code::done;
}

asio::awaitable<exit_code> back_up(session ctx, backup_arguments args)
{
    const skein::database db = co_await ctx.open(intent::read);
    const std::filesystem::path copy = args.target;
    require_file(db, "backup");
    std::error_code ignored;
    if (!args.is_confirmed && std::filesystem::is_regular_file(copy, ignored) &&
        !std::filesystem::is_empty(copy, ignored)) {
        co_await confirm("Replace the file " + args.target + ", and lose what it holds?");
    }
    co_await db.backup(copy);
    const std::uintmax_t size = std::filesystem::file_size(copy);
    if (ctx.out.is_json()) {
        ctx.out.print(json_object().add("copy", args.target).add("size", size));
    } else {
        ctx.out.print(args.target + ": " + grouped(size) + " bytes");
    }
    co_return exit_code::done;
}

} // namespace

void add_init(const command_group& program)
{
    const auto args = std::make_shared<init_arguments>();
    CLI::App& command =
        program.add("init", "Create the database and its tables, or upgrade them", args, init);
    command.group("Database");
    command.add_option("--transport", args->transports,
                       "The transport to create or upgrade; can be repeated (default: harel)");
    command.footer(
        R"text(Programs do the same at their first write, unless create_schema is off. Other
writers wait during an upgrade.)text");
}

void add_prune(const command_group& program)
{
    const auto args = std::make_shared<prune_arguments>();
    maintenance_options& options = args->options;
    CLI::App& command =
        program.add("prune", "Remove expired results and other old data", args, prune);
    command.group("Database");
    add_duration(command, "--notifications-older-than", options.notifications.older_than,
                 "Remove notifications older than this (default: 7d)");
    add_duration(command, "--results-older-than", options.results.older_than,
                 "Also remove results older than this");
    add_duration(command, "--dead-older-than", options.dead_letters.older_than,
                 "Also remove dead letters older than this");
    add_duration(command, "--events-older-than", options.events.older_than,
                 "Also remove events older than this");
    command.add_flag("--passed-events", options.events.passed_by_all,
                     "Also remove events that all consumers have read");
    command.add_flag("--dry-run", args->is_dry_run,
                     "Print how much would be removed, by pruning a copy of the file in TMPDIR");
    command.add_flag("--yes", args->is_confirmed, "Do not ask for confirmation");
}

void add_backup(const command_group& program)
{
    const auto args = std::make_shared<backup_arguments>();
    CLI::App& command =
        program.add("backup", "Copy a SQLite file while it is in use", args, back_up);
    command.group("Database");
    command
        .add_option("FILE", args->target,
                    "The path of the copy; an existing file is replaced once the copy is complete")
        ->required();
    command.add_flag("--yes", args->is_confirmed, "Do not ask before replacing a file");
}

} // namespace skein::command
