#include "sqlite/store/schema/migrations.hpp"

#include "core/message.hpp"
#include "sqlite/sql/migrations.hpp"
#include "sqlite/sql/upgrade.hpp"
#include "sqlite/store/schema/long_names.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <string_view>
#include <utility>

namespace skein::sqlite::store {

namespace {

/// The migrations up to this one start from 0.4 or earlier.
constexpr std::size_t last_migration_of_previews = 2;

constexpr std::size_t migration_from_rc_1 = 3;

/// The statements that one condition governs. The condition comes first.
using section = std::span<const std::string_view>;

bool is_condition(std::string_view statement)
{
    return statement.starts_with("SELECT ");
}

bool creates_table(std::string_view statement)
{
    return statement.starts_with("CREATE TABLE ");
}

/// Asks the file as it is before all migrations. A table that it lacks has no rows.
bool holds(const catalog& file, std::string_view condition)
{
    const std::string table = name_after(condition, "FROM ");
    if (table.starts_with("_skein_") && !file.has(table)) {
        return false;
    }
    const std::string_view context = table == "origin" ? sql::upgrade::origin : "";
    sqlite::statement query(file.source()->connection(),
                            std::string(context) + ' ' + std::string(condition));
    return query.start().step();
}

/// Older releases created tables at their first use, so a statement may have nothing to act on.
bool has_effect(const catalog& file, const std::string& statement)
{
    const declaration object(statement);
    if (object.type != declaration::kind::repair) {
        return file.has(object.name) == (object.type == declaration::kind::removal);
    }
    if (statement.starts_with("ALTER TABLE ")) {
        const std::string table = name_after(statement, "ALTER TABLE ");
        return file.has(table) && !file.has_column(table, name_after(statement, " ADD COLUMN "));
    }
    for (const std::string_view keywords : {"UPDATE ", "DELETE FROM "}) {
        if (statement.starts_with(keywords)) {
            return file.has(name_after(statement, keywords));
        }
    }
    return true;
}

std::vector<schema> transports_of(const catalog& file)
{
    constexpr std::string_view beginning = "transport ";
    std::vector<schema> transports;
    for (const auto& [name, version] : file.versions()) {
        if (name.starts_with(beginning) && core::is_prefix(name.substr(beginning.size()))) {
            transports.push_back(transport_schema(name.substr(beginning.size())));
        }
    }
    return transports;
}

void plan_section(const catalog& file, section statements, std::string_view table_prefix,
                  migration_plan& plan)
{
    if (!holds(file, substitute(statements.front(), default_table_prefix, table_prefix))) {
        return;
    }
    for (const std::string_view text : statements.subspan(1)) {
        std::string statement = substitute(text, default_table_prefix, table_prefix);
        if (has_effect(plan.result, statement)) {
            plan.add(std::move(statement));
        }
    }
}

void plan_migration(const catalog& file, std::span<const std::string_view> statements,
                    const std::vector<schema>& transports, migration_plan& plan)
{
    while (!statements.empty()) {
        const section next(statements.begin(),
                           std::find_if(statements.begin() + 1, statements.end(), is_condition));
        if (!next.front().contains(default_table_prefix)) {
            plan_section(file, next, default_table_prefix, plan);
        } else {
            for (const schema& transport : transports) {
                plan_section(file, next, transport.table_prefix, plan);
            }
        }
        statements = statements.subspan(next.size());
    }
}

} // namespace

void migration_plan::add(std::string statement)
{
    result.expect(statement);
    statements.push_back(std::move(statement));
}

migration_plan plan_migrations(const catalog& file)
{
    if (file.versions().empty()) {
        return {}; // no skein has written the file
    }
    migration_plan plan{.result = file};
    std::vector<schema> transports = transports_of(file);
    std::size_t number = 0;
    for (const std::span<const std::string_view> statements : sql::migrations::all) {
        plan_migration(file, statements, transports, plan);
        if (++number == 1 && !plan.statements.empty()) {
            plan_shorter_names(file, plan);
        }
        if (number == last_migration_of_previews) {
            plan.converts_preview = !plan.statements.empty();
        }
        if (number == migration_from_rc_1) {
            // Drops alone are what an upgrade by the extension has left over. The rows have moved.
            plan.moves_rows = std::ranges::any_of(plan.statements, creates_table);
        }
    }
    if (plan.statements.empty()) {
        return plan;
    }
    plan.schemas = std::move(transports);
    if (holds(file, sql::upgrade::has_main)) {
        plan.schemas.push_back(main_schema());
    } else if (plan.result.has("_skein_removed_entries")) {
        plan.schemas.push_back(notification_schema());
    }
    return plan;
}

} // namespace skein::sqlite::store
