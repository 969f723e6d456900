#include "support/statement_cost.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <stdexcept>

namespace skein::support {

namespace {

template <class Function>
void for_each_statement(sqlite3* connection, Function&& function)
{
    for (sqlite3_stmt* prepared = sqlite3_next_stmt(connection, nullptr); prepared != nullptr;
         prepared = sqlite3_next_stmt(connection, prepared)) {
        function(prepared);
    }
}

void explain(sqlite3* connection, const std::string& sql, std::vector<std::string>& plans)
{
    sqlite3_stmt* plan = nullptr;
    const std::string query = "EXPLAIN QUERY PLAN " + sql;
    if (sqlite3_prepare_v2(connection, query.c_str(), -1, &plan, nullptr) != SQLITE_OK) {
        throw std::runtime_error(query + ": " + sqlite3_errmsg(connection));
    }
    constexpr int detail = 3;
    while (sqlite3_step(plan) == SQLITE_ROW) {
        plans.push_back(sql + " => " +
                        reinterpret_cast<const char*>(sqlite3_column_text(plan, detail)));
    }
    sqlite3_finalize(plan);
}

} // namespace

long steps(sqlite3* connection)
{
    long sum = 0;
    for_each_statement(connection, [&](sqlite3_stmt* prepared) {
        sum += sqlite3_stmt_status(prepared, SQLITE_STMTSTATUS_VM_STEP, 0);
    });
    return sum;
}

void reset_steps(sqlite3* connection)
{
    for_each_statement(connection, [](sqlite3_stmt* prepared) {
        sqlite3_stmt_status(prepared, SQLITE_STMTSTATUS_VM_STEP, 1);
    });
}

std::vector<std::string> query_plans(sqlite3* connection)
{
    std::vector<std::string> sources;
    for_each_statement(
        connection, [&](sqlite3_stmt* prepared) { sources.emplace_back(sqlite3_sql(prepared)); });
    std::vector<std::string> plans;
    for (const std::string& source : sources) {
        if (!source.starts_with("PRAGMA")) {
            explain(connection, source, plans);
        }
    }
    return plans;
}

std::vector<std::string> scans_among(std::vector<std::string> plans)
{
    // A subquery has lines of its own for its tables. So have the recursive `samples` and
    // `seconds`.
    constexpr std::array lists{"(subquery-", "CONSTANT ROW", "json_each",
                               "listed",     "samples",      "seconds"};
    std::erase_if(plans, [&](const std::string& plan) {
        const auto is_scan_of = [&](const std::string& name) {
            return plan.contains("=> SCAN " + name);
        };
        return !is_scan_of("") || std::ranges::any_of(lists, is_scan_of);
    });
    return plans;
}

} // namespace skein::support
