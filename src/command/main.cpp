// Parses the command line, and runs the subcommand that it selects.

#include "command/command_line.hpp"
#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/help_formatter.hpp"
#include "command/process/stop_signals.hpp"
#include "command/subcommands.hpp"

#include <skein/version.hpp>

#include <CLI/App.hpp>

#include <chrono>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <memory>
#include <string>
#include <vector>

namespace skein::command {

namespace {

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
                 "How long to wait for a locked file, a server, or room in a queue (default: 5s)");
    app.add_flag("--json", options.is_json, "Print JSON, one object per line");
    app.add_flag("--allow-unsafe-location", options.allows_unsafe_location,
                 "Write even to a file on NFS or SMB, or mounted without its folder")
        ->envname("SKEIN_ALLOW_UNSAFE_LOCATION");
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
    add_info(program);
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
    add_job_lists(program);
    add_keys(program);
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
    R"text(Exit codes: 0 done, or it was so already; 1 not found, not allowed in this state, or
nothing was there; 2 invalid arguments; 3 the database cannot be used; 4 the job has
not ended; 5 the job has ended without success; 75 locked, not reachable or full: try
again later; 128 plus the number of a signal that ended the command.

Example: thumbnails of all pictures, two at a time, each tried again if it fails.

  export SKEIN_DB=work.db
  skein enqueue pictures --text *.jpg
  skein work pictures --text --concurrency 2 -- sh -c 'make-thumbnail "$(cat)"')text";

/// Prints what `--help` and `--version` ask for, or what is wrong with the command line.
exit_code answer(const CLI::App& app, const command_line& line, const CLI::ParseError& thrown)
{
    if (thrown.get_exit_code() == 0) {
        return app.exit(thrown) == 0 ? exit_code::done : exit_code::unusable;
    }
    print_error(thrown.what());
    std::cerr << "See: " + path_of(line.command()) + " --help\n";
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
    command_line line(app);
    try {
        line.parse(std::vector<std::string>(arguments + 1, arguments + count));
    } catch (const CLI::ParseError& thrown) {
        return answer(app, line, thrown);
    }
    // The schema of `move` may be that of its target.
    options.requires_server = line.has_option("--schema") && line.command().get_name() != "move";
    if (!options.database.empty()) {
        // Child processes inherit the database.
        ::setenv("SKEIN_DB", options.database.c_str(), 1);   // NOLINT(concurrency-mt-unsafe)
        ::setenv("SKEIN_SCHEMA", options.schema.c_str(), 1); // NOLINT(concurrency-mt-unsafe)
    }
    if (options.allows_unsafe_location) {
        ::setenv("SKEIN_ALLOW_UNSAFE_LOCATION", "1", 1); // NOLINT(concurrency-mt-unsafe)
    }
    try {
        const stop_signals signals;
        const session ctx(output(options.is_json, signals.descriptor()), options);
        const exit_code code = signals.run(chosen(ctx));
        ctx.report_drops();
        return code;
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
