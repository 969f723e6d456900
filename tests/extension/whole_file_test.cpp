// What the functions do in a full file, and in queries that SQLite rewrites.

#include "extension/extension_fixture.hpp"

#include <gtest/gtest.h>
#include <sqlite3.h>

#include <string>

namespace {

class WholeFile : public skein::support::extension_fixture {
protected:
    WholeFile() { sql("SELECT honker_bootstrap()"); }
};

TEST_F(WholeFile, ReportsThatItIsFullWithTheCodeOfSQLite)
{
    sql("PRAGMA max_page_count = 1; BEGIN IMMEDIATE");
    const char* const enqueue = "SELECT skein_enqueue('q', json_quote(hex(zeroblob(100000))))";
    EXPECT_EQ(sqlite3_exec(connection_.handle(), enqueue, nullptr, nullptr, nullptr), SQLITE_FULL);
    EXPECT_NE(sqlite3_get_autocommit(connection_.handle()), 0) << "the transaction has ended";
}

/// SQLite may skip or repeat a call in any other subquery, whatever flags the function has.
TEST_F(WholeFile, GetsOneJobForEachRowFromTheFormsThatTheManualTeaches)
{
    sql("CREATE TABLE orders (id); INSERT INTO orders VALUES (1), (2), (3)");
    const std::string calls = "SELECT skein_enqueue('q', json(id)) AS job FROM orders";
    const std::string kept = "WITH jobs AS MATERIALIZED (" + calls + ") ";
    for (const std::string& query :
         {calls, kept + "SELECT count(*) FROM jobs", kept + "SELECT job FROM jobs WHERE job > 0"}) {
        sql("BEGIN IMMEDIATE; " + query);
        EXPECT_EQ(value("SELECT count(*) FROM _honker_live"), "3") << query;
        sql("ROLLBACK");
    }
}

} // namespace
