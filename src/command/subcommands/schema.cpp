// schema: prints the SQL that creates skein's tables, for users who run their own migrations.

#include "command/failure.hpp"
#include "command/subcommands.hpp"

#include <skein/schema.hpp>
#ifdef SKEIN_WITH_POSTGRES
#include <skein/postgres/schema_text.hpp>
#endif

#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace skein::command {

namespace {

struct schema_arguments {
    std::string engine; ///< empty: that of `--db`
    std::vector<std::string> transports{"harel"};
};

/// Each set of tables follows those that it needs.
constexpr std::array shared_tables{
    schema::tables::queue,         schema::tables::unique_jobs,
    schema::tables::held_jobs,     schema::tables::stop_requests,
    schema::tables::finished_jobs, schema::tables::job_notes,
    schema::tables::notifications, schema::tables::notification_headers,
    schema::tables::streams,       schema::tables::event_headers,
    schema::tables::locks,         schema::tables::rate_limits,
    schema::tables::schedules,     schema::tables::scheduled_jobs,
    schema::tables::workers,
};

std::string sqlite_script(const std::vector<std::string>& transports)
{
    std::string script;
    const auto append = [&](const std::vector<std::string>& statements) {
        for (const std::string& statement : statements) {
            script += statement + ";\n\n";
        }
    };
    for (const schema::tables feature : shared_tables) {
        append(schema::create(feature));
    }
    for (const std::string& prefix : transports) {
        append(schema::create(schema::tables::transport, prefix));
        append(schema::create(schema::tables::message_notes, prefix));
    }
    return script;
}

std::string postgres_script([[maybe_unused]] const std::vector<std::string>& transports)
{
#ifdef SKEIN_WITH_POSTGRES
    const std::vector<std::string_view> prefixes(transports.begin(), transports.end());
    return postgres::schema_text(prefixes);
#else
    throw failure(exit_code::misuse, "this skein was built without PostgreSQL");
#endif
}

asio::awaitable<exit_code> print_schema(session ctx, schema_arguments args)
{
    const bool is_postgres =
        args.engine.empty() ? is_server(ctx.database()) : args.engine == "postgres";
    const std::string script =
        is_postgres ? postgres_script(args.transports) : sqlite_script(args.transports);
    if (ctx.out.is_json()) {
        ctx.out.print(json_object().add("sql", script));
    } else {
        ctx.out.write(script);
    }
    co_return exit_code::done;
}

} // namespace

void add_schema(const command_group& program)
{
    const auto args = std::make_shared<schema_arguments>();
    CLI::App& command =
        program.add("schema", "Print the SQL that makes the tables, for your own migrations", args,
                    print_schema);
    command.group("Database");
    command.add_option("ENGINE", args->engine, "sqlite or postgres (default: that of --db)")
        ->check(CLI::IsMember({"sqlite", "postgres"}));
    command
        .add_option("--transport", args->transports,
                    "The transport to make tables for; can be repeated (default: harel)")
        ->allow_extra_args(false); // otherwise it consumes ENGINE
    command.footer(R"text(It opens no database. Run the statements in one transaction:

  (echo 'BEGIN;'; skein schema sqlite; echo 'COMMIT;') | sqlite3 -bail app.db
  skein schema postgres | psql --single-transaction --file=- app

Those for SQLite are for a file without skein's tables. Those for PostgreSQL
also upgrade older tables, and can be run again.)text");
}

} // namespace skein::command
