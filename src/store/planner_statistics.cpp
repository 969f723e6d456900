#include "store/planner_statistics.hpp"

#include "sqlite/statement.hpp"

#include <cstdint>
#include <string>

namespace skein::store {

namespace {

// A transport may have any prefix; the format's indexes tell its tables from a user's.
constexpr const char* about_ours = R"sql(
WHERE tbl GLOB '_honker_*' OR tbl GLOB '_skein_*' OR tbl IN (SELECT tbl_name FROM main.sqlite_schema
    WHERE name GLOB '*_transport_messages_by_group'
        OR name GLOB '*_transport_groups_by_last_claimed'))sql";

std::int64_t schema_version(sqlite::connection connection)
{
    sqlite::statement read(connection, "PRAGMA main.schema_version");
    sqlite::execution found = read.start();
    found.step();
    return found.integer(0);
}

} // namespace

bool has_planner_statistics(sqlite::connection connection)
{
    if (!connection.has_table("sqlite_stat1")) {
        return false;
    }
    sqlite::statement find(connection, std::string("SELECT 1 FROM main.sqlite_stat1") + about_ours);
    return find.start().step();
}

bool remove_planner_statistics(sqlite::connection connection)
{
    if (!has_planner_statistics(connection)) {
        return false; // another process was faster
    }
    for (const std::string table : {"sqlite_stat1", "sqlite_stat4"}) {
        if (connection.has_table(table.c_str())) {
            connection.execute("DELETE FROM main." + table + about_ours);
        }
    }
    // Only a connection that reads the schema again forgets the number of a table's rows.
    connection.execute("PRAGMA main.schema_version = " +
                       std::to_string(schema_version(connection) + 1));
    return true;
}

} // namespace skein::store
