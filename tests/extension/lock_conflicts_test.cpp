#include "extension/contract_fixture.hpp"
#include "extension/function_calls.hpp"

namespace {

using skein::support::contract_fixture;
using skein::support::extension_connection;
using skein::support::plain_connection;
using skein::support::writing_calls;
using ::testing::HasSubstr;

class LockConflicts : public contract_fixture {
protected:
    LockConflicts()
    {
        sql("PRAGMA journal_mode = wal; CREATE TABLE t (v);"
            "SELECT honker_scheduler_register('present', 'q', '@every 1m', '{}', 0, NULL);"
            "SELECT skein_transport_bootstrap()");
        sqlite3_busy_timeout(connection_.handle(), 0);
    }

    plain_connection other_{path_};
};

TEST_F(LockConflicts, AreReportedAsBusy)
{
    other_.sql("BEGIN IMMEDIATE");
    for (const char* const writing_call : writing_calls) {
        EXPECT_EQ(code_of(std::string("SELECT ") + writing_call), SQLITE_BUSY) << writing_call;
        EXPECT_STREQ(sqlite3_errmsg(connection_.handle()), "database is locked");
        EXPECT_FALSE(in_transaction()) << writing_call;
    }
    other_.sql("ROLLBACK");
    for (const char* const writing_call : writing_calls) {
        EXPECT_EQ(refusal_of(writing_call), "") << writing_call;
    }
}

TEST_F(LockConflicts, StaleSnapshotKeepsItsExtendedCode)
{
    sql("BEGIN; SELECT count(*) FROM t");
    other_.sql("INSERT INTO t VALUES (1)");
    for (const char* const writing_call : writing_calls) {
        EXPECT_EQ(code_of(std::string("SELECT ") + writing_call), SQLITE_BUSY_SNAPSHOT)
            << writing_call;
        EXPECT_STREQ(sqlite3_errmsg(connection_.handle()), "database is locked");
        EXPECT_TRUE(in_transaction()) << writing_call;
    }
    EXPECT_EQ(value("SELECT count(*) FROM t"), "0");
    sql("COMMIT");
}

TEST_F(LockConflicts, AreWaitedForWhenTheCallIsTheFirstOfATransaction)
{
    other_.sql("BEGIN IMMEDIATE");
    for (const char* const writing_call : writing_calls) {
        // A connection with nothing prepared yet; SQLite asks it to wait, or does not.
        const extension_connection fresh(path_);
        int asked = 0;
        sqlite3_busy_handler(
            fresh.handle(), [](void* count, int) { return ++*static_cast<int*>(count), 0; },
            &asked);
        fresh.sql("BEGIN");
        EXPECT_THAT(fresh.refusal(std::string("SELECT ") + writing_call),
                    HasSubstr("database is locked"));
        EXPECT_EQ(asked, 1) << writing_call;
    }
}

TEST_F(LockConflicts, CommitBlockedByAReaderIsBusyAndChangesNothing)
{
    sql("PRAGMA journal_mode = delete");
    enqueue("q");
    const auto before = all_rows();
    other_.sql("BEGIN; SELECT count(*) FROM _honker_live");
    for (const char* const expression :
         {"honker_enqueue('q', '{}', NULL, NULL, 0, 3, NULL)",
          "honker_claim_batch('q', 'w', 1, 60)", "honker_cancel(1)", "honker_scheduler_tick(1060)",
          "honker_scheduler_update('present', NULL, '1', NULL, NULL, 0)",
          "honker_lock_acquire('l', 'o', 60)",
          "is_taken FROM skein_rate_limit_try('r', 1, 1, json_object('burst', 1))"}) {
        EXPECT_EQ(code_of(std::string("SELECT ") + expression), SQLITE_BUSY) << expression;
        EXPECT_FALSE(in_transaction()) << expression;
    }
    other_.sql("COMMIT");
    EXPECT_EQ(all_rows(), before);
    EXPECT_THAT(claim("q"), HasSubstr("\"id\":1"));
}

TEST_F(LockConflicts, OtherErrorsAreNotReportedAsBusy)
{
    sql("CREATE TRIGGER no BEFORE INSERT ON _honker_live BEGIN SELECT raise(ABORT, 'no'); END");
    EXPECT_EQ(code_of("SELECT honker_enqueue('q', '{}', NULL, NULL, 0, 3, NULL)"), SQLITE_ERROR);
    EXPECT_EQ(code_of("SELECT honker_ack_batch('[', 'w')"), SQLITE_ERROR);
    EXPECT_STREQ(sqlite3_errmsg(connection_.handle()), "malformed JSON");
    sql("PRAGMA query_only = on");
    EXPECT_EQ(code_of("SELECT honker_cancel(1)"), SQLITE_ERROR);
    EXPECT_THAT(sqlite3_errmsg(connection_.handle()), HasSubstr("readonly database"));
    EXPECT_EQ(code_of("SELECT honker_claim_batch('q', 'w', 1, 60)"), SQLITE_ERROR);
    EXPECT_FALSE(in_transaction());
}

} // namespace
