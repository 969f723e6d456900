// schema: prints the SQL that creates skein's tables, for users who run their own migrations.

#include "command/failure.hpp"
#include "command/subcommands.hpp"

#include <skein/schema.hpp>
#ifdef SKEIN_WITH_POSTGRES
#include <skein/postgres/schema_text.hpp>
#endif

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
    command.add_option("--transport", args->transports,
                       "The transport to create tables for; can be repeated (default: harel)");
    command.footer(R"text(It opens no database. Run the statements in one transaction:

  (echo 'BEGIN;'; skein schema sqlite; echo 'COMMIT;') | sqlite3 -bail app.db
  skein schema postgres | psql -v ON_ERROR_STOP=1 --file=- app

Those for SQLite are for a file without skein's tables; `skein init` upgrades
older tables. Those for PostgreSQL also upgrade, and can be run again.)text");
}

} // namespace skein::command
