// The functions that return rows, which are virtual tables.

#include "extension/contract_fixture.hpp"
#include "support/paths.hpp"

namespace {

using skein::support::contract_fixture;
using skein::support::plain_connection;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

using TableFunctions = contract_fixture;

TEST_F(TableFunctions, WaitForTheWriteLockOfAnotherConnection)
{
    sql("PRAGMA journal_mode = wal");
    plain_connection other(path_);
    other.sql(
        "BEGIN IMMEDIATE; INSERT INTO _honker_live (queue, payload, run_at) VALUES ('q', '7', 0)");
    const auto commit_other = [](void* writer, int /*attempt*/) {
        static_cast<plain_connection*>(writer)->sql("COMMIT");
        return 1;
    };
    sqlite3_busy_handler(connection_.handle(), commit_other, &other);
    EXPECT_EQ(value("SELECT payload FROM skein_claim('q', 'w')"), "7");
}

TEST_F(TableFunctions, ExplainThatTheTemporaryTablesAreGoneUntilTheNextLoad)
{
    sql("PRAGMA temp_store = memory");
    EXPECT_THAT(refusal("SELECT * FROM skein_claim('q', 'w')"),
                HasSubstr("after PRAGMA temp_store"));
    for (int loads = 0; loads != 2; ++loads) {
        ASSERT_EQ(sqlite3_load_extension(connection_.handle(), skein::support::paths::extension,
                                         nullptr, nullptr),
                  SQLITE_OK);
        EXPECT_EQ(refusal("SELECT * FROM skein_claim('q', 'w')"), "");
        EXPECT_EQ(call("skein_next_claim_in()"), "5.0");
    }
}

TEST_F(TableFunctions, RunOnceInAJoinUnlessTheirArgumentsComeFromItsRows)
{
    sql("CREATE TABLE orders (queue); INSERT INTO orders VALUES ('q'), ('q'), ('q')");
    EXPECT_THAT(sql("SELECT id FROM orders, skein_enqueue_many(queue, '[1]')"),
                ElementsAre("1", "2", "3"));
    EXPECT_THAT(sql("SELECT id FROM orders, skein_claim('q', 'w') WHERE id = 1 OR id = 2"
                    " OR claim_number = 1"),
                ElementsAre("1", "1", "1"));
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live WHERE state = 'processing'"), "1");
}

TEST_F(TableFunctions, NameAMissingArgument)
{
    EXPECT_EQ(refusal("SELECT * FROM skein_claim('q')"),
              "skein_claim: the argument worker is missing");
}

TEST_F(TableFunctions, DoNotWriteInsideAWriteStatement)
{
    sql("CREATE TABLE ids (id)");
    EXPECT_THAT(refusal("INSERT INTO ids SELECT id FROM skein_enqueue_many('q', '[1]')"),
                HasSubstr("requires a separate SELECT"));
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live"), "0");
}

} // namespace
