// How a database shares a process with the rest of a server.

#include "support/asio.hpp"
#include "support/failing_disk.hpp"
#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/temporary_directory.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <gmock/gmock.h>

#include <csignal>
#include <cstdlib>
#include <stdexcept>
#include <tuple>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::string stderr_after_a_drop(const database_options& options)
{
    ::testing::internal::CaptureStderr();
    {
        const database db(":memory:", options);
        sync_wait(db.queue("q").enqueue("1"));
        std::ignore = sync_wait(db.queue("q").claim()).payload();
    }
    return ::testing::internal::GetCapturedStderr();
}

TEST(Embedding, LogsWarningsToStandardErrorUnlessToldOtherwise)
{
    EXPECT_EQ(stderr_after_a_drop({}), "skein: warning: :memory:: job 1 of 'q' has failed in "
                                       "attempt 1 of 10: it was dropped before it was settled\n");
    EXPECT_EQ(stderr_after_a_drop({.log = {}}), "");
}

#ifdef __linux__
void block_and_await_sigterm()
{
    {
        const support::temporary_directory folder;
        const database db(folder / "app.db");
        sync_wait(db.queue("q").counts()); // starts a second thread
        sigset_t signals;
        sigemptyset(&signals);
        sigaddset(&signals, SIGTERM);
        pthread_sigmask(SIG_BLOCK, &signals, nullptr);
        kill(getpid(), SIGTERM);
        sigwaitinfo(&signals, nullptr);
    }
    std::_Exit(0);
}

TEST(EmbeddingDeathTest, LeavesSignalsToTheUsersThreads)
{
    EXPECT_EXIT(block_and_await_sigterm(), ::testing::ExitedWithCode(0), "");
}
#endif

TEST(Embedding, RefusesAContextWithoutLocking)
{
    asio::io_context io(SKEIN_DETAIL_ASIO_MACRO(CONCURRENCY_HINT_UNSAFE));
    EXPECT_THROW(database(io.get_executor(), ":memory:"), error);
    const database db(":memory:");
    const support::operation claiming(io, db.queue("q").claim());
    io.run();
    EXPECT_EQ(claiming.error(), errc::invalid_argument);
}

TEST(Embedding, LetsEachCompletionOfABatchThrowItsOwnException)
{
    asio::io_context io;
    const database db(io.get_executor(),
                      ":memory:", {.clock = std::make_shared<skein::testing::manual_clock>()});
    for (int count = 0; count != 3; ++count) {
        asio::co_spawn(
            io, db.transport().publish("g", "1"),
            [](const std::exception_ptr&, published_message) { throw std::range_error("own"); });
    }
    for (int count = 0; count != 3; ++count) {
        EXPECT_THROW(io.run(), std::range_error);
    }
}

TEST(Embedding, KeepsTheUsersLastInsertedRowId)
{
    const database db(":memory:");
    const auto insert = [&](transaction& tx) {
        tx.sqlite().exec("CREATE TABLE t (id INTEGER PRIMARY KEY); INSERT INTO t VALUES (77)");
        db.queue("q").enqueue(tx, "1");
        db.transport().publish(tx, "g", "1");
        return tx.sqlite().getLastInsertRowid();
    };
    EXPECT_EQ(sync_wait(db.transaction(insert)), 77);
}

TEST(Embedding, AdvancesAManualClockByALengthWithFractions)
{
    skein::testing::manual_clock time;
    time.advance(duration(1.5));
    EXPECT_EQ(time.wall_now(), support::at(100) + 1500ms);
    EXPECT_THROW(time.advance(forever), error);
}

TEST(Embedding, CommitsADecisionWhenTheExecutorOfAFileIsDestroyed)
{
    const support::temporary_directory folder;
    {
        asio::io_context io;
        const database db(io.get_executor(), folder / "app.db");
        const support::operation adding(io, db.queue("q").enqueue("1"));
        support::operation claiming(io, db.queue("q").claim());
        io.run();
        claiming.result().ack();
    }
    EXPECT_THAT(support::plain_connection(folder / "app.db").sql("SELECT id FROM _honker_live"),
                IsEmpty());
    EXPECT_EQ(sync_wait(database(folder / "app.db").inspect()).queue_totals["q"].finished, 1);
}

TEST(Embedding, PlainLoopOutlastsADiskThatIsFullOrFails)
{
    for (const int code : {SQLITE_FULL, SQLITE_IOERR_WRITE}) {
        support::failing_disk disk;
        support::manual_database db;
        const queue jobs = db.database().queue("q");
        db.run(jobs.enqueue("1"));
        db.run(jobs.enqueue("2"));
        db.run(db.database().transport().publish("g", "3"));
        job held = db.run(jobs.claim());

        disk.refuse_writes(code);
        auto acking = db.launch(held.ack());
        auto next_job = db.launch(jobs.claim());
        auto next_message = db.launch(db.database().transport().claim());
        db.pass(10s, 100ms);
        disk.recover();
        db.pass(10s, 100ms);
        EXPECT_TRUE(acking.result());
        EXPECT_EQ(next_job.result().payload(), "2");
        EXPECT_EQ(next_message.result().payload(), "3");
    }
}

TEST(Embedding, CreatesItsTablesAgainAfterAMigrationToolHasDroppedThem)
{
    support::manual_database db;
    const queue jobs = db.database().queue("q");
    const transport groups = db.database().transport();
    const support::plain_connection tool(db.path());
    const auto drop_tables = [&] {
        for (const std::string& table :
             tool.sql("SELECT name FROM sqlite_schema WHERE type = 'table' "
                      "AND name NOT LIKE 'sqlite%'")) {
            tool.sql("DROP TABLE " + table);
        }
    };
    auto next_job = db.launch(jobs.claim());
    auto next_message = db.launch(groups.claim());
    drop_tables();
    db.pass(1s, 100ms);
    db.run(jobs.enqueue("1"));
    db.run(groups.publish("g", "2"));
    EXPECT_TRUE(db.run(next_job.result().ack()));
    EXPECT_TRUE(db.run(next_message.result().ack()));

    drop_tables();
    EXPECT_EQ(db.run(jobs.counts()).pending, 0U);
    db.run(jobs.enqueue("3"));
    drop_tables();
    EXPECT_FALSE(db.run(jobs.try_claim()));
    drop_tables();
    db.run(jobs.enqueue("4"));
    EXPECT_EQ(db.run(jobs.claim()).payload(), "4");
}

/// Another connection holds the write lock, while one job is claimed and another one is due.
class LoopBesideALock : public ::testing::Test {
protected:
    LoopBesideALock()
    {
        db_.run(jobs_.enqueue("1"));
        db_.run(jobs_.enqueue("2"));
        held_ = db_.run(jobs_.claim());
        other_.sql("BEGIN IMMEDIATE");
    }

    void unlock_after(duration length)
    {
        db_.pass(length, 100ms);
        other_.sql("COMMIT");
        db_.pass(2s, 100ms);
    }

    bool is_acknowledged() { return other_.sql("SELECT 1 FROM _honker_live WHERE id = 1").empty(); }

    support::manual_database db_;
    const queue jobs_ = db_.database().queue("q");
    support::plain_connection other_{db_.path()};
    job held_;
};

TEST_F(LoopBesideALock, OutlastsTheBusyTimeout)
{
    auto acking = db_.launch(held_.ack());
    auto limited = db_.launch(jobs_.claim_within(8s));
    auto claiming = db_.launch(jobs_.claim());
    unlock_after(20s);
    EXPECT_TRUE(acking.result());
    EXPECT_FALSE(limited.result());
    EXPECT_EQ(claiming.result().id(), 2);
    EXPECT_THAT(db_.warnings(), Contains(HasSubstr("job 1 of 'q' is not recorded yet")));
    EXPECT_THAT(db_.warnings(), Contains(HasSubstr("a waiting call is trying again")));
}

TEST_F(LoopBesideALock, StoresAStepAsStubbornlyAsAnAck)
{
    auto step = db_.launch(held_.step("charge", [] { return std::string("paid"); }));
    unlock_after(20s);
    EXPECT_EQ(step.result(), "paid");
}

TEST_F(LoopBesideALock, DoesNotGiveAJobBackBeforeItsStepIsStored)
{
    auto step = db_.launch(held_.step("charge", [] {}));
    db_.pass(6s, 100ms);
    step.cancel();
    db_.settle();
    auto release = db_.launch(held_.release());
    unlock_after(8s);
    EXPECT_TRUE(release.result());
    EXPECT_EQ(db_.run(db_.database().find_workflow(1)).steps.size(), 1U);
}

TEST_F(LoopBesideALock, LosesNoAttemptToAWaitThatCannotBegin)
{
    auto nap = db_.launch(held_.sleep("nap", 1h));
    unlock_after(20s);
    EXPECT_THROW(nap.result(), error);
    held_ = job();
    db_.settle();
    EXPECT_EQ(db_.run(jobs_.find(1)).value().attempts, 0);
}

TEST_F(LoopBesideALock, LockWaitOfAStepDoesNotCountTowardTheTimeLimit)
{
    unlock_after(0s);
    const auto handler = [&](job& held) -> asio::awaitable<void> {
        other_.sql("BEGIN IMMEDIATE");
        co_await held.sleep("nap", 0s);
        other_.sql("BEGIN IMMEDIATE");
        co_await held.step("book", [](transaction& /*tx*/) {});
    };
    auto worker = db_.launch(skein::run(jobs_, handler, {.time_limit = 1s}));
    unlock_after(2s);
    unlock_after(0s);
    EXPECT_FALSE(db_.run(jobs_.find(2)));
    worker.cancel();
    db_.settle();
}

TEST_F(LoopBesideALock, StopsWaitingForAnAckThatIsStillCommitted)
{
    std::stop_source stopper;
    auto acking = db_.launch(until(stopper.get_token(), held_.ack()));
    stopper.request_stop();
    db_.settle();
    EXPECT_EQ(acking.result(), std::nullopt);
    unlock_after(1min);
    EXPECT_TRUE(is_acknowledged());
}

TEST_F(LoopBesideALock, GivesUpAnUnawaitedAckAfterFiveMinutes)
{
    held_.ack();
    unlock_after(6min);
    EXPECT_FALSE(is_acknowledged());
    EXPECT_THAT(db_.warnings(), Contains(HasSubstr("job 1 of 'q' was not recorded")));
}

TEST_F(LoopBesideALock, ClosesOnlyAfterItsAck)
{
    held_.ack();
    const auto closing = db_.launch(db_.database().close());
    EXPECT_FALSE(closing.is_done());
    unlock_after(3s);
    EXPECT_TRUE(closing.is_done());
    EXPECT_TRUE(is_acknowledged());
}

TEST_F(LoopBesideALock, ClosesAfterTheBusyTimeoutAtTheLatest)
{
    const auto acking = db_.launch(held_.ack());
    const auto closing = db_.launch(db_.database().close());
    db_.pass(6s, 100ms);
    EXPECT_TRUE(closing.is_done());
    EXPECT_EQ(acking.error(), errc::busy);
}

} // namespace
