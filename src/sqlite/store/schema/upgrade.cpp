#include "sqlite/store/schema/upgrade.hpp"

#include "core/format.hpp"
#include "sqlite/sql/catalog.hpp"
#include "sqlite/sql/upgrade.hpp"
#include "sqlite/store/schema/migrations.hpp"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <utility>

namespace skein::sqlite::store {

namespace {

using declared = declaration::kind;

std::string statement_that_records(const version_row& row)
{
    return substitute(substitute(sql::upgrade::record_version, "<name>", row.name), "<version>",
                      std::to_string(row.version));
}

void require_known_version(const catalog& file, const version_row& known)
{
    if (const std::int64_t version = file.version_of(known.name); version > known.version) {
        throw schema_too_new(
            core::format("the file's \"{}\" has version {}; this skein knows versions up to {}",
                         known.name, version, known.version));
    }
}

/// The statements that follow all tables and indexes. A trigger may name the tables of any script,
/// and a repair may fire any trigger.
struct later_statements {
    std::vector<std::string> triggers;
    std::vector<std::string> repairs;
};

void plan_table(const catalog& file, const declaration& table, upgrade_plan& plan)
{
    if (!file.has(table.name)) {
        plan.statements.push_back(table.text);
        plan.missing_tables.push_back(table.name);
        return;
    }
    const bool is_migrated = file.is_expected(table.name);
    (is_migrated ? plan.missing_tables : plan.existing_tables).push_back(table.name);
    for (const column_definition& column : file.missing_columns(table)) {
        plan.statements.push_back("ALTER TABLE " + table.name + " ADD COLUMN " + column.text);
    }
}

void plan_index(const catalog& file, const declaration& index, upgrade_plan& plan)
{
    if (file.has_as_declared(index)) {
        return;
    }
    if (file.has(index.name)) {
        plan.statements.push_back("DROP INDEX " + index.name);
        plan.altered_indexes.push_back(index.name);
    }
    plan.statements.push_back(index.text);
}

/// If one trigger of a script differs, all are created again. SQLite runs the triggers of a table
/// in an order that depends on when they were created, and that order should be the same in every
/// file. Returns whether one differs.
bool plan_triggers(const catalog& file, const std::vector<declaration>& declarations,
                   std::vector<std::string>& statements)
{
    const auto differs = [&](const declaration& object) {
        return object.type == declared::trigger && !file.has_as_declared(object);
    };
    if (std::ranges::none_of(declarations, differs)) {
        return false;
    }
    for (const declaration& object : declarations) {
        if (object.type != declared::trigger) {
            continue;
        }
        if (file.has(object.name)) { // unless the upgrade has dropped its table by then
            statements.push_back("DROP TRIGGER IF EXISTS " + object.name);
        }
        statements.push_back(object.text);
    }
    return true;
}

/// Whether the file uses a script's optional triggers. Their record may have been lost.
bool has_installed(const catalog& file, const version_row& record,
                   const std::vector<declaration>& declarations)
{
    const auto is_installed = [&](const declaration& object) {
        return object.type == declared::trigger && file.has(object.name);
    };
    return file.version_of(record.name) != 0 || std::ranges::any_of(declarations, is_installed);
}

/// Plans the tables, indexes and removals of a script. Returns whether there are any.
bool plan_tables(const catalog& file, const std::vector<declaration>& declarations,
                 upgrade_plan& plan)
{
    const std::size_t planned_before = plan.statements.size();
    for (const declaration& object : declarations) {
        if (object.type == declared::table) {
            plan_table(file, object, plan);
        } else if (object.type == declared::index) {
            plan_index(file, object, plan);
        } else if (object.type == declared::removal && file.has(object.name)) {
            plan.statements.push_back(object.text);
            plan.converts_older_honker =
                plan.converts_older_honker || object.name.starts_with("_honker_live_");
        }
    }
    return plan.statements.size() != planned_before;
}

/// The repairs run if `needs_repair`, or if a trigger differs.
void plan_triggers_and_repairs(const catalog& file, const std::vector<declaration>& declarations,
                               bool needs_repair, later_statements& later)
{
    if (!plan_triggers(file, declarations, later.triggers) && !needs_repair) {
        return;
    }
    for (const declaration& object : declarations) {
        if (object.type == declared::repair) {
            later.repairs.push_back(object.text);
        }
    }
}

/// The row of `_skein_meta` for a script's revision. Like SQLite, it ignores the case of a prefix.
version_row revision_row(const schema& target, const script& source)
{
    std::string name = "revision of " + target.with_prefix(source.name);
    absl::AsciiStrToLower(&name);
    return {std::move(name), source.revision};
}

/// A newer skein may have redefined or dropped any index or trigger of a script that it has
/// revised. So this one changes nothing, and only checks that its tables and columns exist.
void accept_newer_script(const catalog& file, const std::vector<declaration>& declarations,
                         upgrade_plan& plan)
{
    plan.has_newer_scripts = true;
    for (const declaration& object : declarations) {
        if (object.type != declared::table) {
            continue;
        }
        if (!file.has(object.name) || !file.missing_columns(object).empty()) {
            throw schema_too_new("the table " + object.name +
                                 " is missing or incomplete, and only the newer skein that has"
                                 " upgraded the file can repair it");
        }
        plan.existing_tables.push_back(object.name);
    }
}

/// A missing record alone needs no upgrade, because another schema may have created the tables.
void plan_records(const catalog& file, const std::vector<version_row>& records, upgrade_plan& plan)
{
    const bool has_changes = !plan.empty();
    for (const version_row& record : records) {
        const std::int64_t stored = file.version_of(record.name);
        if (stored != record.version && (has_changes || stored != 0)) {
            plan.statements.push_back(statement_that_records(record));
        }
    }
}

/// Compares the file with the scripts of one schema.
upgrade_plan plan_schema(const catalog& file, const schema& target, trigger_choice triggers)
{
    upgrade_plan plan;
    plan.is_recorded = file.version_of(target.record.name) != 0;
    require_known_version(file, target.record);
    std::vector<version_row> records{target.record, file_version()};
    later_statements later;
    for (const script& source : target.scripts) {
        if (source.triggers) {
            require_known_version(file, *source.triggers);
        }
        const std::vector<declaration> declarations = declarations_of(source, target.table_prefix);
        const version_row revision = revision_row(target, source);
        const std::int64_t stored_revision = file.version_of(revision.name);
        if (stored_revision > revision.version) {
            accept_newer_script(file, declarations, plan);
            continue;
        }
        const bool has_changes = plan_tables(file, declarations, plan);
        if (stored_revision < revision.version) {
            plan.statements.push_back(statement_that_records(revision));
        }
        if (!source.triggers) {
            plan_triggers_and_repairs(file, declarations, has_changes, later);
        } else if (triggers == trigger_choice::all ||
                   has_installed(file, *source.triggers, declarations)) {
            // Optional triggers also maintain the tables of earlier scripts.
            plan_triggers_and_repairs(file, declarations,
                                      has_changes || !plan.missing_tables.empty(), later);
            records.push_back(*source.triggers);
        }
    }
    plan.statements.insert(plan.statements.end(), later.triggers.begin(), later.triggers.end());
    plan.statements.insert(plan.statements.end(), later.repairs.begin(), later.repairs.end());
    plan_records(file, records, plan);
    return plan;
}

/// SQLite's own text for a DROP beside a running statement does not say what to do.
void run_statement(sqlite::connection connection, const std::string& statement)
{
    try {
        connection.execute(statement);
    } catch (const sqlite::api_error& failure) {
        if (failure.extended_code() != SQLITE_LOCKED) {
            throw;
        }
        throw sqlite::api_error(
            SQLITE_LOCKED,
            std::string(failure.what()) +
                "; skein's tables need an upgrade that cannot run beside an unfinished statement"
                " of this connection. Finish or reset that statement first, or run"
                " `skein --db FILE init`");
    }
}

} // namespace

bool upgrade_plan::needs_idle_connection() const
{
    return std::ranges::any_of(statements, [](const std::string& statement) {
        return statement.starts_with("DROP INDEX") || statement.starts_with("DROP TABLE");
    });
}

upgrade_plan plan_upgrade(const catalog& file, const schema& target, trigger_choice triggers)
{
    require_known_version(file, target.record);
    require_known_version(file, file_version());
    migration_plan migrations = plan_migrations(file);
    if (migrations.statements.empty()) {
        return plan_schema(file, target, triggers);
    }
    // A migration may drop the triggers and indexes of any schema.
    for (const schema& other : migrations.schemas) {
        if (other.record.name == target.record.name) {
            continue;
        }
        for (std::string& statement :
             plan_schema(migrations.result, other, trigger_choice::installed).statements) {
            migrations.add(std::move(statement));
        }
    }
    upgrade_plan plan = plan_schema(migrations.result, target, triggers);
    plan.statements.insert(plan.statements.begin(), migrations.statements.begin(),
                           migrations.statements.end());
    plan.warnings = std::move(migrations.warnings);
    plan.converts_preview = migrations.converts_preview;
    plan.moves_rows = migrations.moves_rows;
    return plan;
}

void run_upgrade(sqlite::connection connection, const upgrade_plan& plan, std::int64_t now)
{
    for (const std::string& statement : plan.statements) {
        // Repairs use the caller's clock, but the default values of columns must keep SQLite's.
        const bool is_definition =
            statement.starts_with("CREATE ") || statement.starts_with("ALTER ");
        run_statement(connection, is_definition
                                      ? statement
                                      : substitute(statement, "unixepoch()", std::to_string(now)));
    }
}

void install_triggers(session& db, optional_triggers triggers)
{
    const std::string table_prefix = db.adapted(default_table_prefix);
    const script source = script_of(triggers, table_prefix);
    if (sql::catalog::has_version(db, {.name = source.triggers->name})) {
        return;
    }
    using enum optional_triggers;
    if (triggers == held_jobs || triggers == holds || triggers == steps ||
        triggers == dependencies || triggers == death_notices) {
        install_triggers(db, side_rows);
    }
    const std::vector<declaration> declarations = declarations_of(source, table_prefix);
    // An older file may have rows that were written without the triggers. The repairs need the
    // triggers, and so run last.
    for (const declared type : {declared::trigger, declared::repair}) {
        for (const declaration& object : declarations) {
            if (object.type == type) {
                db.connection().execute(object.text);
            }
        }
    }
    db.connection().execute(statement_that_records(*source.triggers));
}

} // namespace skein::sqlite::store
