#include "conformance/observer/observer_fixture.hpp"
#include "sqlite/operations/fixtures.hpp"
#include "support/older_queue_program.hpp"
#include "support/plain_connection.hpp"
#include "support/temporary_directory.hpp"

#include <SQLiteCpp/Database.h>
#include <sqlite3.h>

#include <array>
#include <filesystem>
#include <stdexcept>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

class ObservedBatch : public on_file::observer_fixture {};

TEST_F(ObservedBatch, IsReportedAfterItsOperations)
{
    const auto first = db_.start(queue_.enqueue("1"));
    const auto second = db_.launch(queue_.enqueue("2"));
    EXPECT_THAT(take(), ElementsAre("enqueued q#1 by program", "enqueued q#2 by program",
                                    "batch of 2, 0 failed, 0 ms, commit 0 ms"));
}

TEST_F(ObservedBatch, ReportsOnlyTheClaimsThatGotAJob)
{
    const auto first = db_.start(queue_.claim("w"));
    const auto second = db_.launch(queue_.claim("w"));
    static_cast<void>(take());
    enqueue("1");
    EXPECT_THAT(take(),
                ElementsAre("enqueued q#1 by program", "claimed q#1 attempt 1/3 by w after 0 s",
                            "batch of 2, 0 failed, 0 ms, commit 0 ms"));
}

TEST_F(ObservedBatch, ReportsItsDurationAndCommitTime)
{
    sqlite3_commit_hook(
        handle_,
        [](void* clock) {
            static_cast<skein::testing::manual_clock*>(clock)->advance(2ms);
            return 0;
        },
        &db_.clock());
    transact([&](transaction& /*tx*/) { db_.clock().advance(3ms); });
    sqlite3_commit_hook(handle_, nullptr, nullptr);
    EXPECT_THAT(take(), ElementsAre("batch of 1, 0 failed, 5 ms, commit 2 ms"));
}

TEST_F(ObservedBatch, ReportsFailuresEvenIfItLostTheLockBeforeItsRetry)
{
    other_.sql("CREATE TRIGGER refuse BEFORE INSERT ON _honker_live"
               " WHEN NEW.payload = '\"bad\"' BEGIN SELECT RAISE(ABORT, 'not this'); END");
    db_.settle();
    static_cast<void>(take());
    const auto bad = db_.start(queue_.enqueue("\"bad\""));
    const auto good = db_.start(queue_.enqueue("1"));
    // The failed batch is rolled back, and here another program takes the lock before it is
    // repeated.
    sqlite3_rollback_hook(
        handle_,
        [](void* other) { static_cast<support::plain_connection*>(other)->sql("BEGIN IMMEDIATE"); },
        &other_);
    db_.settle();
    sqlite3_rollback_hook(handle_, nullptr, nullptr);
    EXPECT_THAT(take(), IsEmpty());
    other_.sql("COMMIT");
    db_.advance(1ms);
    EXPECT_THAT(take(),
                ElementsAre("enqueued q#1 by program", "batch of 2, 1 failed, 0 ms, commit 0 ms",
                            "lock after 1 ms, 0 timed out"));
}

TEST_F(ObservedBatch, ReportsHowLongAnotherProcessHeldTheLock)
{
    other_.sql("BEGIN IMMEDIATE");
    const auto waiting = db_.launch(queue_.enqueue("1"));
    for (int iteration = 0; iteration != 10; ++iteration) {
        db_.advance(1ms);
    }
    EXPECT_THAT(take(), IsEmpty());
    other_.sql("COMMIT");
    db_.advance(1ms);
    EXPECT_THAT(take(),
                ElementsAre("enqueued q#1 by program", "batch of 1, 0 failed, 0 ms, commit 0 ms",
                            "lock after 11 ms, 0 timed out"));
}

TEST_F(ObservedBatch, ReportsHowManyOperationsTimedOutWaitingForTheLock)
{
    enqueue("0");
    static_cast<void>(take());
    other_.sql("BEGIN IMMEDIATE");
    const auto first = db_.start(queue_.enqueue("1"));
    const auto second = db_.start(queue_.enqueue("2"));
    const auto third = db_.launch(queue_.try_claim());
    db_.advance(5s);
    EXPECT_EQ(first.error(), errc::busy);
    EXPECT_TRUE(third.has_failed());
    other_.sql("COMMIT");
    db_.advance(1ms);
    EXPECT_THAT(take(), ElementsAre("lock after 5001 ms, 3 timed out"));
}

TEST_F(ObservedBatch, LockWaitOfAReadIsReportedWithoutABatch)
{
    const conformance::observed watched;
    database_options options = watched.options();
    options.sqlite.journal = journal_mode::truncate; // where a writer keeps readers out
    support::manual_database db(options);
    const support::plain_connection writer(db.path());
    writer.sql("BEGIN EXCLUSIVE");
    const auto look = [](const SQLite::Database&) {};
    const auto reading = db.start(db.database().read(look));
    db.settle();
    db.advance(1ms);
    EXPECT_FALSE(reading.is_done());
    writer.sql("COMMIT");
    db.advance(1ms);
    EXPECT_THAT(watched.observer_->take(),
                ElementsAre("read 0 ms", "lock after 2 ms, 0 timed out"));
}

TEST_F(ObservedBatch, ReadsAreReportedWithoutABatch)
{
    const auto look = [&](const SQLite::Database&) { db_.clock().advance(7ms); };
    db_.run(db_.database().read(look));
    EXPECT_FALSE(db_.run(queue_.find(5)));
    const auto fail = [](const SQLite::Database&) { throw std::runtime_error("mine"); };
    EXPECT_THROW(db_.run(db_.database().read(fail)), std::runtime_error);
    EXPECT_THAT(take(), ElementsAre("read 7 ms", "read 0 ms", "read 0 ms failed"));
}

class ObservedBatchOnALostFile : public on_file::observer_fixture {};

TEST_F(ObservedBatchOnALostFile, ReportsAllPendingOperationsAsFailed)
{
    std::filesystem::remove(db_.path());
    const auto first = db_.start(queue_.enqueue("1"));
    const auto second = db_.launch(queue_.claim());
    db_.advance(2s);
    EXPECT_EQ(first.error(), errc::file_replaced);
    EXPECT_THAT(take().front(), StartsWith("batch of 2 failed"));
}

/// Observers get no events of what was rolled back.
class ObservedFailure : public on_file::observer_fixture {
protected:
    ObservedFailure()
    {
        other_.sql("CREATE TRIGGER refuse BEFORE INSERT ON _honker_live"
                   " WHEN NEW.payload = '\"bad\"' BEGIN SELECT RAISE(ABORT, 'not this'); END");
        db_.settle();
        static_cast<void>(take());
    }

    void run_sql(transaction& tx, const char* sql) { tx.sqlite().exec(sql); }
};

TEST_F(ObservedFailure, FailedOperationDoesNotHideTheOthers)
{
    const auto before = db_.start(queue_.enqueue("1"));
    const auto bad = db_.start(queue_.enqueue("\"bad\""));
    const auto after = db_.launch(queue_.enqueue("2"));
    EXPECT_TRUE(bad.has_failed());
    EXPECT_THAT(take(), ElementsAre("enqueued q#1 by program", "enqueued q#2 by program",
                                    "batch of 3, 1 failed, 0 ms, commit 0 ms"));
}

TEST_F(ObservedFailure, FailedEnqueueManyReportsNoneOfItsJobs)
{
    const std::array<new_job, 2> jobs{new_job{"1"}, new_job{"\"bad\""}};
    EXPECT_THROW(db_.run(queue_.enqueue_many(jobs)), error);
    EXPECT_THAT(take(), ElementsAre("batch of 1, 1 failed, 0 ms, commit 0 ms"));
}

TEST_F(ObservedFailure, ErrorCaughtInACallbackLeavesNothingToReport)
{
    const auto work = [&](transaction& tx) {
        queue_.enqueue(tx, "1");
        EXPECT_ANY_THROW(queue_.enqueue(tx, "\"bad\""));
    };
    EXPECT_THROW(transact(work), error);
    EXPECT_THAT(take_deeds(), ::testing::IsEmpty());
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live"), "0");
}

TEST_F(ObservedFailure, WorkUndoneByAUsersSavepointIsNotReported)
{
    transact([&](transaction& tx) {
        queue_.enqueue(tx, "1");
        run_sql(tx, "SAVEPOINT mine");
        queue_.enqueue(tx, "2");
        run_sql(tx, "SAVEPOINT inner");
        queue_.enqueue(tx, "3");
        run_sql(tx, "RELEASE inner");
        run_sql(tx, "ROLLBACK TO mine");
        queue_.enqueue(tx, "4");
        run_sql(tx, "RELEASE mine");
        run_sql(tx, "SAVEPOINT last");
        queue_.enqueue(tx, "5");
        run_sql(tx, "ROLLBACK TO last");
        run_sql(tx, "RELEASE last");
    });
    EXPECT_EQ(value("SELECT group_concat(payload) FROM _honker_live"), "1,4");
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#1 by program", "enqueued q#2 by program"));
}

TEST_F(ObservedFailure, RolledBackSavepointKeepsTheEventsOfEarlierOperations)
{
    transact([&](transaction& tx) { queue_.enqueue(tx, "1"); });
    const auto before = db_.start(queue_.enqueue("2"));
    const auto undoing = [&](transaction& tx) {
        run_sql(tx, "SAVEPOINT mine");
        queue_.enqueue(tx, "3");
        run_sql(tx, "ROLLBACK TO mine");
        run_sql(tx, "RELEASE mine");
    };
    const auto between = db_.start(db_.database().transaction(undoing));
    const auto after = db_.launch(queue_.enqueue("4"));
    EXPECT_EQ(value("SELECT group_concat(payload) FROM _honker_live"), "1,2,4");
    EXPECT_THAT(take(),
                ElementsAre("enqueued q#1 by program", "batch of 1, 0 failed, 0 ms, commit 0 ms",
                            "enqueued q#2 by program", "enqueued q#3 by program",
                            "batch of 3, 0 failed, 0 ms, commit 0 ms"));
}

TEST_F(ObservedFailure, FailedTransactionIsReportedForTheWholeBatch)
{
    other_.sql("CREATE TABLE t (v UNIQUE)");
    const auto before = db_.start(queue_.enqueue("1"));
    const auto ending = [&](transaction& tx) {
        run_sql(tx, "INSERT INTO t VALUES (1)");
        run_sql(tx, "INSERT OR ROLLBACK INTO t VALUES (1)");
    };
    const auto between = db_.launch(db_.database().transaction(ending));
    EXPECT_TRUE(before.has_failed());
    EXPECT_THAT(take(), ElementsAre("batch of 2 failed: " +
                                    make_error_code(errc::storage_failure).message() + " 2067"));
}

TEST_F(ObservedFailure, FailedCommitIsReportedForTheWholeBatch)
{
    sqlite3_commit_hook(handle_, [](void*) { return 1; }, nullptr);
    const auto enqueued = db_.start(queue_.enqueue("1"));
    const auto more = db_.launch(queue_.enqueue("2"));
    sqlite3_commit_hook(handle_, nullptr, nullptr);
    EXPECT_TRUE(enqueued.has_failed());
    EXPECT_TRUE(more.has_failed());
    EXPECT_THAT(take(), ElementsAre("batch of 2 failed: " +
                                    make_error_code(errc::storage_failure).message() + " 531"));
    enqueue("3");
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#1 by program"));
}

TEST_F(ObservedFailure, ClaimIsNotReportedUntilItSucceeds)
{
    enqueue("1");
    other_.sql("CREATE TRIGGER hold BEFORE UPDATE ON _honker_live"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    static_cast<void>(take());
    EXPECT_THROW(db_.run(queue_.try_claim()), error);
    EXPECT_THAT(take_deeds(), IsEmpty());
    other_.sql("DROP TRIGGER hold");
    const job claimed = claim({.worker = "w"});
    EXPECT_THAT(take_deeds(), ElementsAre("claimed q#1 attempt 1/3 by w after 0 s"));
}

class ObservedJobs : public on_file::observer_fixture {};

TEST_F(ObservedJobs, AreReportedWhenAWaitForTheirEndFindsThemDead)
{
    enqueue("null", {.expires_in = 10s});
    const auto wait = db_.launch(db_.database().results().wait(1));
    static_cast<void>(take());
    db_.advance(10s);
    EXPECT_TRUE(wait.is_done());
    EXPECT_THAT(take_deeds(), ElementsAre("died q#1 expired"));
}

TEST_F(ObservedJobs, JobsOfOtherWritersAreNotReported)
{
    support::manual_database another(db_.path(), support::manual_database::quick(),
                                     db_.clock_to_share());
    another.run(another.database().queue("q").enqueue("null"));
    other_.sql("INSERT INTO _honker_live (queue, payload, run_at) VALUES ('q', 'null', 0)");
    transact([](transaction& tx) {
        tx.sqlite().exec(
            "INSERT INTO _honker_live (queue, payload, run_at) VALUES ('q', 'null', 0)");
    });
    db_.settle();
    EXPECT_THAT(take_deeds(), IsEmpty());
    EXPECT_EQ(db_.run(queue_.claim_many_within(0s, 5, {.worker = "w"})).size(), 3U);
    EXPECT_THAT(take_deeds(), ::testing::SizeIs(3));
}

class ObservedCheckpoint : public on_file::observer_fixture {
protected:
    /// Writes more than the log holds before a checkpoint.
    void write_much()
    {
        transact([](transaction& tx) {
            tx.sqlite().exec("INSERT INTO t VALUES (randomblob(20000000))");
            tx.sqlite().exec("DELETE FROM t");
        });
    }

    void SetUp() override { other_.sql("CREATE TABLE t (v)"); }
};

TEST_F(ObservedCheckpoint, IsReportedWithItsPages)
{
    write_much();
    const std::vector<std::string> told = take();
    EXPECT_THAT(told, Contains(AllOf(StartsWith("checkpoint of "), EndsWith(" pages in 0 ms"))));
    EXPECT_THAT(told, Not(Contains("checkpoint of 0 pages in 0 ms")));
}

TEST_F(ObservedCheckpoint, ReportsWhenAReaderBlocksAWalRestart)
{
    other_.sql("BEGIN; SELECT * FROM t");
    write_much();
    EXPECT_THAT(take(), Contains(AllOf(StartsWith("checkpoint"), EndsWith(", not all"))));
    other_.sql("COMMIT");
}

TEST(ObservedUpgrade, IsReportedForExistingTables)
{
    const support::temporary_directory directory;
    sqlite::store::create_queue_format(support::plain_connection(directory / "old.db"),
                                       sqlite::store::queue_format::without_claimed_at);
    const conformance::observed watched;
    support::manual_database db(directory / "old.db", watched.options());
    const queue jobs = db.database().queue("q");
    EXPECT_EQ(db.run(jobs.counts()).pending, 0U);
    EXPECT_THAT(watched.observer_->take_deeds(), IsEmpty()) << "who only looks upgrades nothing";
    db.run(jobs.enqueue("1"));
    db.run(db.database().stream("s").publish("1"));
    EXPECT_THAT(watched.observer_->take_deeds(),
                ElementsAre("upgraded main in 0 ms", "enqueued q#1 by program", "event s@1"));
}

} // namespace
