#include "sqlite/store/planner_statistics.hpp"

#include "sqlite/c_api/statement.hpp"
#include "sqlite/sql/file.hpp"

#include <string>

namespace skein::sqlite::store {

bool has_planner_statistics(sqlite::connection connection)
{
    if (!connection.has_table("sqlite_stat1")) {
        return false;
    }
    session db(connection);
    return sql::file::find_statistics(db);
}

bool remove_planner_statistics(sqlite::connection connection)
{
    if (!has_planner_statistics(connection)) {
        return false; // another process has removed them
    }
    connection.execute(sql::file::delete_stat1);
    if (connection.has_table("sqlite_stat4")) {
        connection.execute(sql::file::delete_stat4);
    }
    // A connection discards its statistics only when it reloads the schema.
    const auto version = query_integer(connection, "PRAGMA main.schema_version").value_or(0);
    connection.execute("PRAGMA main.schema_version = " + std::to_string(version + 1));
    return true;
}

} // namespace skein::sqlite::store
