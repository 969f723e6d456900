#include "sqlite/store/file_facts.hpp"

#include "core/error.hpp"
#include "core/message.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/sql/catalog.hpp"
#include "sqlite/sql/file.hpp"
#include "sqlite/sql/sequence.hpp"
#include "sqlite/store/schema/catalog.hpp"
#include "sqlite/store/schema/schema.hpp"
#include "sqlite/store/schema/upgrade.hpp"

#include <algorithm>
#include <utility>

namespace skein::sqlite::store {

namespace {

constexpr std::string_view messages_suffix = "_transport_messages";

/// Whether the table belongs to a transport, and is not an unrelated table with such a name.
bool is_transport(session& db, const std::string& prefix)
{
    if (!core::is_prefix(prefix)) {
        return false;
    }
    const std::string table = prefix + std::string(messages_suffix);
    const std::vector<std::string> columns = sql::catalog::list_columns(db, {.table = table});
    return std::ranges::contains(columns, "lock_expiry");
}

/// Runs the check `pragma` and appends its findings to `damage`. Returns false if the check needs a
/// collation, a function or a module that the connection lacks.
bool check_pages(sqlite::connection connection, const std::string& pragma,
                 std::vector<std::string>& damage)
{
    try {
        sqlite::statement check(connection, pragma);
        sqlite::execution row = check.start();
        while (row.step()) {
            if (row.text(0) != "ok") {
                damage.emplace_back(row.text(0));
            }
        }
        return true;
    } catch (const sqlite::api_error& error) {
        if (error.primary_code() != SQLITE_ERROR) {
            throw;
        }
        return false;
    }
}

/// An earlier release may define skein's own indexes differently. That is not damage, and the first
/// write upgrades them.
std::vector<std::string> altered_indexes_of(const catalog& file, const schema& target)
{
    std::vector<std::string> altered = plan_upgrade(file, target).altered_indexes;
    if (file.version_of(target.record.name) < target.record.version) {
        std::erase_if(altered, [](const std::string& name) { return name.starts_with("_skein_"); });
    }
    return altered;
}

} // namespace

file_facts read_file_facts(sqlite::connection connection)
{
    file_facts facts;
    facts.page_size = query_integer(connection, "PRAGMA page_size").value_or(0);
    facts.pages = query_integer(connection, "PRAGMA page_count").value_or(0);
    facts.free_pages = query_integer(connection, "PRAGMA freelist_count").value_or(0);
    session db(connection);
    const catalog file(db);
    facts.additions = file.versions();
    for (const char* table : {"_honker_live", "_honker_stream", "_honker_notifications"}) {
        if (file.has(table)) {
            session of_table(connection, filling_in("<table>", table));
            facts.newest = std::max(facts.newest, sql::file::newest_row_time(of_table));
        }
    }
    facts.last_job = last_number(connection, "_honker_live");
    return facts;
}

std::vector<std::string> transport_prefixes(sqlite::connection connection)
{
    session db(connection);
    std::vector<std::string> prefixes;
    for (std::string& name : sql::file::message_tables(db)) {
        name.resize(name.size() - messages_suffix.size());
        prefixes.push_back(std::move(name));
    }
    std::erase_if(prefixes, [&](const auto& prefix) { return !is_transport(db, prefix); });
    return prefixes;
}

std::int64_t last_number(sqlite::connection connection, std::string_view table)
{
    session db(connection);
    if (!catalog(db).has("sqlite_sequence")) {
        return 0;
    }
    return sql::sequence::last_number(db, {.table = table}).value_or(0);
}

damage_report find_damage(sqlite::connection connection)
{
    damage_report report;
    if (check_pages(connection, "PRAGMA quick_check", report.damage)) {
        return report;
    }
    session db(connection);
    for (const sql::file::tables_row& table : sql::file::tables(db)) {
        if (!check_pages(connection, "PRAGMA quick_check(" + table.quoted_name + ")",
                         report.damage)) {
            report.unchecked_tables.push_back(table.name);
        }
    }
    return report;
}

std::vector<std::string> find_altered_indexes(sqlite::connection connection)
{
    session db(connection);
    const catalog file(db);
    std::vector<std::string> altered = altered_indexes_of(file, main_schema());
    std::erase(altered, "_honker_live_expiry"); // other programs create it with one column fewer
    for (const std::string& prefix : transport_prefixes(connection)) {
        const std::vector<std::string> names = altered_indexes_of(file, transport_schema(prefix));
        altered.insert(altered.end(), names.begin(), names.end());
    }
    return altered;
}

bool has_signs_of_older_workers(sqlite::connection connection, std::int64_t now)
{
    session db(connection);
    const catalog file(db);
    return plan_upgrade(file, main_schema()).converts_older_honker ||
           (file.has("_honker_live") && sql::file::has_early_pending_job(db, {.now = now}));
}

bool has_own_tables(sqlite::connection connection)
{
    session db(connection);
    const catalog file(db);
    return file.has("_honker_live") || file.has("_honker_notifications") ||
           !transport_prefixes(connection).empty();
}

} // namespace skein::sqlite::store
