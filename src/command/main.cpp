// Parses the command line, and runs the subcommand that it selects.

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/help_formatter.hpp"
#include "command/process/stop_signals.hpp"
#include "command/subcommands.hpp"

#include <skein/version.hpp>

#include <CLI/App.hpp>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <memory>
#include <string>
#include <vector>

namespace skein::command {

namespace {

/// Prepended to an argument to hide its leading bracket from CLI11.
constexpr char mark = '\x01';

std::string unmarked(std::string text)
{
    return text.starts_with(mark) ? text.substr(1) : text;
}

void unmark_options(CLI::App& app)
{
    for (CLI::Option* const option : app.get_options()) {
        if (option->get_type_size() != 0) {
            option->transform(unmarked);
        }
    }
    for (CLI::App* const part : app.get_subcommands({})) {
        unmark_options(*part);
    }
}

/// Parses the arguments of `main`. Where an option takes several values, CLI11 splits "[1,2]" as a
/// list. Here such an argument is JSON or part of a command, so this function passes it on
/// unchanged.
void parse_plainly(CLI::App& app, int count, const char* const* arguments)
{
    unmark_options(app);
    std::vector<std::string> texts(arguments + 1, arguments + count);
    for (std::string& text : texts) {
        if (text.starts_with('[') || text.starts_with(mark)) {
            text.insert(0, 1, mark);
        }
    }
    std::ranges::reverse(texts); // CLI11 expects the arguments in reverse
    app.parse(texts);
}

/// The options that every command takes, in front of its name or after it.
struct common_options {
    std::string database;
    std::string schema;
    duration timeout = std::chrono::seconds{5};
    bool is_json = false;
};

void add_common(CLI::App& app, common_options& options)
{
    app.add_option("--db", options.database,
                   "The SQLite file, or a PostgreSQL connection: postgresql://host/name")
        ->envname("SKEIN_DB")
        ->type_name("DATABASE");
    app.add_option("--schema", options.schema,
                   "The schema on a server (default: chosen by the search path)")
        ->envname("SKEIN_SCHEMA")
        ->type_name("NAME");
    add_duration(app, "--timeout", options.timeout,
                 "How long to wait for a locked file, or for a server (default: 5s)");
    app.add_flag("--json", options.is_json, "Print JSON, one object per line");
    app.set_version_flag("--version", SKEIN_VERSION_STRING);
    app.require_subcommand(1);
    app.fallthrough();
    app.formatter(std::make_shared<help_formatter>());
}

void add_commands(const command_group& program)
{
    add_init(program);
    add_schema(program);
    add_ls(program);
    add_show(program);
    add_stats(program);
    add_workers(program);
    add_check(program);
    add_metrics(program);
    add_prune(program);
    add_backup(program);
    add_enqueue(program);
    add_work(program);
    add_result(program);
    add_signal(program);
    add_end_wait(program);
    add_why(program);
    add_jobs(program);
    add_queue_state(program);
    add_configure(program);
    add_dead(program);
    add_claims(program);
    add_publish(program);
    add_groups(program);
    add_streams(program);
    add_notifications(program);
    add_schedules(program);
    add_cron(program);
    add_lock(program);
#ifdef SKEIN_WITH_POSTGRES
    add_move(program);
#endif
#ifdef SKEIN_COMMAND_HAS_WEB
    add_web(program);
#endif
    add_completion(program);
    add_manual(program);
}

/// The footer of --help and of the manual page.
constexpr const char* notes =
    R"text(Exit codes: 0 done; 1 nothing was found or changed; 2 invalid arguments; 3 the
database cannot be used; 75 locked or not reachable: try again later; 128 plus the
number of a signal that ended the command.

Example: thumbnails of all pictures, two at a time, each tried again if it fails.

  export SKEIN_DB=work.db
  skein enqueue pictures --text *.jpg
  skein work pictures --text --concurrency 2 -- sh -c 'make-thumbnail "$(cat)"')text";

/// Prints what `--help` and `--version` ask for, or what is wrong with the command line.
exit_code answer(const CLI::App& app, const CLI::ParseError& thrown)
{
    if (thrown.get_exit_code() == 0) {
        return app.exit(thrown) == 0 ? exit_code::done : exit_code::unusable;
    }
    const CLI::App* named = &app;
    while (!named->get_subcommands().empty()) {
        named = named->get_subcommands().front();
    }
    std::string text = thrown.what();
    if (!named->get_subcommands({}).empty()) {
        const std::vector<std::string> unknown = app.remaining(true);
        text = unknown.empty() ? "which command?" : "there is no command '" + unknown.front() + "'";
    }
    std::cerr << "skein: " + text + "\nSee: " + path_of(*named) + " --help\n";
    return exit_code::misuse;
}

/// Runs the command that the arguments of `main` name.
exit_code run_program(int count, const char* const* arguments)
{
    CLI::App app("Durable queues in a SQLite file or on a PostgreSQL server", "skein");
    common_options options;
    command_work chosen;
    add_common(app, options);
    add_commands({app, chosen});
    app.footer(notes); // commands added after this would inherit it
    try {
        parse_plainly(app, count, arguments);
    } catch (const CLI::ParseError& thrown) {
        return answer(app, thrown);
    }
    if (!options.database.empty()) {
        // Child processes inherit the database.
        ::setenv("SKEIN_DB", options.database.c_str(), 1);   // NOLINT(concurrency-mt-unsafe)
        ::setenv("SKEIN_SCHEMA", options.schema.c_str(), 1); // NOLINT(concurrency-mt-unsafe)
    }
    try {
        const stop_signals signals;
        const session ctx(output(options.is_json, signals.descriptor()), options.database,
                          options.schema, options.timeout);
        return signals.run(chosen(ctx));
    } catch (...) {
        return report(std::current_exception());
    }
}

} // namespace

} // namespace skein::command

int main(int count, char** arguments)
{
    return static_cast<int>(skein::command::run_program(count, arguments));
}
