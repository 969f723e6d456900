// schema and upgrade: create and upgrade skein's tables, for users who run their own migrations.

#include "command/failure.hpp"
#include "command/subcommands.hpp"

#include <skein/schema.hpp>
#ifdef SKEIN_WITH_POSTGRES
#include <skein/postgres/schema_text.hpp>
#endif

#include <SQLiteCpp/Database.h>

#include <iomanip>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

namespace skein::command {

namespace {

struct schema_arguments {
    std::string engine; ///< empty: that of `--db`
    std::vector<std::string> transports{"harel"};
};

struct upgrade_arguments {
    std::vector<std::string> transports; ///< empty: the main schema
    bool is_dry_run = false;
};

std::string script_of(const std::vector<std::string>& statements)
{
    std::string script;
    for (const std::string& statement : statements) {
        script += statement + ";\n\n";
    }
    return script;
}

void print_script(const output& out, const std::string& script)
{
    if (out.is_json()) {
        out.print(json_object().add("sql", script));
    } else {
        out.write(script);
    }
}

std::string sqlite_script(const std::vector<std::string>& transports)
{
    std::string script = script_of(schema::create(schema::tables::main));
    for (const std::string& prefix : transports) {
        script += script_of(schema::create(schema::tables::transport, prefix));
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

std::string choice_of_schema(const std::string& name)
{
    std::ostringstream statement;
    if (!name.empty()) {
        statement << "SET search_path = " << std::quoted(name, '"', '"') << ";\n\n";
    }
    return statement.str();
}

asio::awaitable<exit_code> print_schema(session ctx, schema_arguments args)
{
    const bool is_postgres =
        args.engine.empty() ? is_server(ctx.database()) : args.engine == "postgres";
    print_script(ctx.out, is_postgres
                              ? choice_of_schema(ctx.schema()) + postgres_script(args.transports)
                              : sqlite_script(args.transports));
    co_return exit_code::done;
}

/// The script that upgrades the named transports, or the main schema if none is named. It is empty
/// if they are current.
std::string upgrade_script(const SQLite::Database& file, const std::vector<std::string>& transports)
{
    if (transports.empty()) {
        return script_of(schema::upgrade(file.getHandle(), schema::tables::main));
    }
    std::string script;
    for (const std::string& prefix : transports) {
        script += script_of(schema::upgrade(file.getHandle(), schema::tables::transport, prefix));
    }
    return script;
}

asio::awaitable<exit_code> print_upgrade(session ctx, std::vector<std::string> transports)
{
    const skein::database db = ctx.open(intent::read);
    const auto plan = [&](const SQLite::Database& file) {
        return upgrade_script(file, transports);
    };
    const std::string script = co_await db.read(plan);
    print_script(ctx.out, script);
    co_return exit_code::done;
}

/// Writes through a `database`, because its checkpoints are safe from SQLite's WAL-reset bug.
asio::awaitable<exit_code> run_upgrade(session ctx, std::vector<std::string> transports)
{
    const skein::database db = ctx.open(intent::change);
    const auto plan_and_run = [&](transaction& tx) {
        const std::string script = upgrade_script(tx.sqlite(), transports);
        tx.sqlite().exec(script);
        return !script.empty();
    };
    const bool is_upgraded = co_await db.transaction(plan_and_run);
    if (ctx.out.is_json()) {
        ctx.out.print(json_object().add("is_upgraded", is_upgraded));
    } else {
        ctx.out.print(is_upgraded ? "upgraded" : "there is nothing to upgrade");
    }
    co_return exit_code::done;
}

asio::awaitable<exit_code> upgrade(session ctx, upgrade_arguments args)
{
    if (is_server(ctx.database())) {
        throw failure(exit_code::misuse,
                      "this command upgrades a SQLite file. For a PostgreSQL "
                      "server, run `skein init`, or see `skein schema postgres --help`");
    }
    const auto run = args.is_dry_run ? print_upgrade : run_upgrade;
    const exit_code code = co_await run(ctx, args.transports);
    co_return code;
}

} // namespace

void add_schema(const command_group& program)
{
    const auto args = std::make_shared<schema_arguments>();
    CLI::App& command =
        program.add("schema", "Print the SQL that creates the tables, for your own migrations",
                    args, print_schema);
    command.group("Database");
    command.add_option("ENGINE", args->engine, "sqlite or postgres (default: that of --db)")
        ->check(CLI::IsMember({"sqlite", "postgres"}));
    command
        .add_option("--transport", args->transports,
                    "The transport to create tables for; can be repeated (default: harel)")
        ->allow_extra_args(false); // otherwise it consumes ENGINE
    command.footer(R"text(It opens no database. Run the statements in one transaction:

  (echo 'BEGIN;'; skein schema sqlite; echo 'COMMIT;') | sqlite3 -bail app.db
  skein schema postgres | psql --single-transaction --file=- app

Those for SQLite are for a file without skein's tables; `skein upgrade` is for
older tables. Those for PostgreSQL also upgrade, and can be run again.)text");
}

void add_upgrade(const command_group& program)
{
    const auto args = std::make_shared<upgrade_arguments>();
    CLI::App& command =
        program.add("upgrade", "Upgrade the tables of a SQLite file", args, upgrade);
    command.group("Database");
    command
        .add_option("--transport", args->transports,
                    "Upgrade this transport instead of the main schema; can be repeated")
        ->type_name("PREFIX")
        ->allow_extra_args(false);
    command.add_flag("--dry-run", args->is_dry_run, "Only print the SQL that it would run");
    command.footer(
        R"text(Programs upgrade a file at their first write, unless create_schema is off. This
command does it for them, in one transaction; other writers wait meanwhile. It also
creates missing tables, and the triggers that programs install only at first use.

The main schema is everything except transports. The default transport is harel:

  skein upgrade && skein upgrade --transport harel

For a PostgreSQL server, see `skein schema`.)text");
}

} // namespace skein::command
