#pragma once

#include <string>
#include <vector>

struct sqlite3;

namespace skein::support {

/// The cost of the statements that are prepared on a connection, triggers included: SQLite's
/// virtual-machine steps, which are the same on every machine and in every run.
[[nodiscard]] long steps(sqlite3* connection);

/// Resets the count of every statement on the connection.
void reset_steps(sqlite3* connection);

/// The steps that `work` takes on the connection.
template <class Function>
long steps_of(sqlite3* connection, Function&& work)
{
    reset_steps(connection);
    work();
    return steps(connection);
}

/// How SQLite runs each statement that is prepared on the connection: "<sql> => <detail>" per line
/// of EXPLAIN QUERY PLAN.
[[nodiscard]] std::vector<std::string> query_plans(sqlite3* connection);

/// Those of the plans that read something from its beginning to its end, unless that is a list of
/// what is wanted. SQLite names a table by its alias, so no plan is recognized by its table.
[[nodiscard]] std::vector<std::string> scans_among(std::vector<std::string> plans);

} // namespace skein::support
