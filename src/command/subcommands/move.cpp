// move: transfers everything between a file and a PostgreSQL server.

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/subcommands.hpp"
#include "command/terminal/progress.hpp"
#include "text/database_names.hpp"

#include <skein/error.hpp>
#include <skein/postgres/transfer.hpp>

#include <memory>
#include <optional>

namespace skein::command {

namespace {

struct move_arguments {
    std::string target;
    duration timeout = duration::zero();
    bool is_dry_run = false;
    bool is_undone = false;
    bool is_confirmed = false;
};

/// Runs the transfer from a file to a server, or from a server to a file.
asio::awaitable<postgres::transfer_counts> move_all(std::string from, std::string target,
                                                    postgres::transfer_options options)
{
    std::optional<progress> meter; // created late, so that a refusal shows no count
    options.on_progress = [&meter](std::size_t moved, std::size_t total) {
        if (!meter) {
            meter.emplace("rows");
        }
        meter->reach(moved, total);
    };
    postgres::transfer_counts counts;
    if (is_server(target)) {
        const postgres::transfer transfer(from, target, options);
        counts = co_await transfer.to_server();
    } else {
        const postgres::transfer transfer(target, from, options);
        counts = co_await transfer.to_file();
    }
    co_return counts;
}

/// Names the user's own tables, and asks whether they may stay behind.
asio::awaitable<void> confirm_other_tables(session ctx, move_arguments args)
{
    const std::string& from = ctx.database();
    const postgres::transfer_options options{.schema = ctx.schema()};
    const postgres::transfer source(is_server(from) ? "" : from, is_server(from) ? from : "",
                                    options);
    auto listing =
        is_server(from) ? source.other_tables_on_server() : source.other_tables_in_file();
    const std::vector<std::string> tables = co_await std::move(listing);
    if (tables.empty()) {
        co_return;
    }
    std::string names;
    for (const std::string& name : tables) {
        names += (names.empty() ? "" : ", ") + name;
    }
    print_error("these tables are not skein's, and stay behind: " + names +
                ". Copy them yourself, because the offsets of consumers move without the rows "
                "that they have written");
    if (!args.is_confirmed && !args.is_dry_run) {
        co_await confirm("Move without " + counted(tables.size(), "table") + '?');
    }
}

asio::awaitable<exit_code> reopen(std::string location, std::string schema)
{
    if (is_server(location)) {
        const postgres::transfer undone("", location, {.schema = std::move(schema)});
        co_await undone.reopen_server();
    } else {
        const postgres::transfer undone(location, "");
        co_await undone.reopen_file();
    }
    co_return exit_code::done;
}

void print_counts(const output& out, const postgres::transfer_counts& counts, bool is_dry_run)
{
    json_object object;
    table rows({{is_dry_run ? "TO MOVE" : "MOVED"}, {"", true}});
    for (const auto& [name, count] : counts) {
        object.add(name, count);
        if (count != 0) {
            rows.add({cell(name), grouped(count)});
        }
    }
    if (out.is_json()) {
        out.print(object);
    } else if (rows.empty()) {
        out.print("there is nothing to move");
    } else {
        out.print(rows);
    }
}

asio::awaitable<exit_code> move(session ctx, move_arguments args)
{
    const std::string& from = ctx.database();
    if (args.is_undone) {
        co_await ctx.open(intent::read);
        co_return co_await reopen(from, ctx.schema());
    }
    for (const std::string& location : {from, args.target}) {
        if (const std::string reason = text::why_no_path(location);
            !is_server(location) && !reason.empty()) {
            throw failure(exit_code::misuse, reason);
        }
    }
    if (args.target.empty() || is_server(from) == is_server(args.target)) {
        throw failure(exit_code::misuse,
                      "where to? Everything moves from a file to a PostgreSQL server, or back");
    }
    co_await ctx.open(intent::read); // a mistyped source would look like an empty one
    co_await confirm_other_tables(ctx, args);
    postgres::transfer_options options;
    options.schema = ctx.schema();
    options.patience = args.timeout;
    options.dry_run = args.is_dry_run;
    postgres::transfer_counts counts;
    try {
        counts = co_await move_all(from, args.target, options);
    } catch (const error& rejection) {
        if (rejection.code() == errc::busy) {
            throw failure(exit_code::later, rejection.what() + std::string(": --wait 1min"));
        }
        throw;
    }
    print_counts(ctx.out, counts, args.is_dry_run);
    co_return exit_code::done;
}

} // namespace

void add_move(const command_group& program)
{
    const auto args = std::make_shared<move_arguments>();
    CLI::App& command = program.add(
        "move", "Move everything from the file to a PostgreSQL server, or back", args, move);
    command.group("Database");
    command.add_option("TO", args->target, "The server: postgresql://host/name; or a new file");
    add_duration(command, "--wait", args->timeout,
                 "How long to wait for workers that hold jobs or messages (default: not at all)");
    command.add_flag("--dry-run", args->is_dry_run,
                     "Only count the rows, and check that they can be moved");
    command.add_flag("--yes", args->is_confirmed, "Do not ask about the tables that stay behind");
    command
        .add_flag("--undo", args->is_undone, "Make the source of an earlier move writable again")
        ->excludes("TO", "--wait", "--dry-run");
    command.footer(
        R"text(Then start your programs on the other database: they continue where they stopped. Jobs
and events keep their ids. Locks and your own tables are not moved.

Nobody can change the old database any longer; what is in it stays there until you
remove it. If the command is interrupted, run it again to continue the move.)text");
}

} // namespace skein::command
