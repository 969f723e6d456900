// NOTIFY holds a lock of the whole server through the commit. See also sql_writers_test.py.

#include "postgres/own_server.hpp"
#include "postgres/postgres_fixture.hpp"
#include "support/manual_database.hpp"

#include <skein/postgres/outbox.hpp>

#include <set>
#include <string>

namespace {

using namespace skein;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Not;

/// On a server of its own, since a test stops all commits that notify.
class PostgresNotifications : private support::own_server, public support::postgres_fixture {
protected:
    PostgresNotifications() : postgres_fixture(connection())
    {
        sync_wait(db_.queue("q").try_claim()); // makes the tables
        other_.sql("SET search_path TO \"" + schema_ + "\"; LISTEN skein");
        other_.sql("LISTEN \"" + other_.sql("SELECT _skein_schema_channel()") + '"');
    }

    [[nodiscard]] support::test_storage storage_in(const std::string& schema) const
    {
        return support::test_storage(
            [this, schema](const asio::any_io_executor* executor, database_options options) {
                options.postgres.schema = schema;
                return postgres::open(*executor, server_, options);
            });
    }

    /// What is notified while `work` uses a database, until that is closed.
    template <class Work>
    std::set<std::string> notified_by(Work work) const
    {
        const database db = open();
        work(db.queue("q"));
        sync_wait(db.close());
        other_.sql("NOTIFY skein, 'end'");
        std::set<std::string> payloads;
        while (PGnotify* const next = PQnotifies(other_.handle())) {
            payloads.insert(next->extra);
            PQfreemem(next);
        }
        payloads.erase("end");
        return payloads;
    }
};

TEST_F(PostgresNotifications, WakeClaimsOnlyIfThereIsAJobForThem)
{
    const auto enqueue = [](const enqueue_options& options) {
        return [options](const queue& jobs) { sync_wait(jobs.enqueue("1", options)); };
    };
    const auto ack = [](const queue& jobs) {
        EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));
    };
    EXPECT_THAT(notified_by(enqueue({})), ElementsAre("queue q"));
    EXPECT_THAT(notified_by(ack), Not(Contains("queue q")));

    notified_by(enqueue({.concurrency = {.key = "k"}}));
    notified_by(enqueue({.concurrency = {.key = "k"}}));
    EXPECT_THAT(notified_by(ack), Contains("queue q")) << "its slot is free";
    EXPECT_THAT(notified_by(ack), Not(Contains("queue q")));
}

/// A notification that follows another one is delayed a little, so closing has to wait for it.
TEST_F(PostgresNotifications, AreSentAfterTheLastHandleIsDropped)
{
    const auto enqueue_and_leave = [&](const queue& /*jobs*/) {
        const database dropped = open({.durability = durability::off});
        for (int count = 0; count != 10; ++count) {
            sync_wait(dropped.queue("q").enqueue("1"));
        }
        sync_wait(dropped.queue("last").enqueue("1"));
    };
    for (int round = 0; round != 5; ++round) {
        EXPECT_THAT(notified_by(enqueue_and_leave), Contains("queue last"));
    }
}

/// The clock stands still, so the waiter never polls.
TEST_F(PostgresNotifications, EnqueueInSqlWakesAClaim)
{
    support::manual_database waiting(storage_in("fresh")); // it listens before its schema exists
    const queue jobs = waiting.database().queue("q");
    for (const std::string payload : {"1", "2", "3"}) { // a listener that starts also polls
        auto claim = waiting.launch(jobs.claim());
        other_.sql("SELECT fresh.skein_enqueue('q', '" + payload + "')");
        waiting.await_foreign_commit(claim);
        job claimed = claim.result();
        EXPECT_EQ(claimed.payload(), payload);
        EXPECT_TRUE(waiting.run(claimed.ack()));
    }
}

/// A prepared transaction does not notify. This one commits after the claim has looked.
TEST_F(PostgresNotifications, ClaimFindsAnEnqueueThatWasUncommittedWhenItsWaitBegan)
{
    const support::plain_server_connection writer(server_);
    writer.sql("BEGIN; SELECT \"" + schema_ +
               "\".skein_enqueue('q', '1'); PREPARE TRANSACTION 'a'");
    support::manual_database waiting(storage_in(schema_));
    auto claim = waiting.launch(waiting.database().queue("q").claim());
    std::set<std::string> reads;
    support::wait_until([&] {
        waiting.settle();
        reads.insert(other_.sql("SELECT max(query_start) FROM pg_stat_activity"
                                " WHERE query ~ '_skein_watch_wakes' AND state = 'idle'"));
        return reads.size() > 5;
    });
    writer.sql("COMMIT PREPARED 'a'");
    waiting.await_foreign_commit(claim);
    EXPECT_EQ(claim.result().payload(), "1");
}

/// The other transaction holds the lock of NOTIFY, as it does during a slow commit.
TEST_F(PostgresNotifications, DelayNoCommit)
{
    sync_wait(db_.close()); // so that nobody sleeps
    support::wait_until([&] {
        return other_.sql(
                   "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'skein'") ==
                   "0" &&
               other_.sql("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'") == "0";
    });
    const support::plain_server_connection slow(server_);
    slow.sql("SET synchronous_commit = local");
    slow.sql("ALTER SYSTEM SET synchronous_standby_names = 'nobody'");
    slow.sql("SELECT pg_reload_conf()");
    slow.sql("SET synchronous_commit = on");
    support::wait_until([&] {
        if (PQisBusy(slow.handle()) == 0) { // the server may not know yet that it has to wait
            while (PGresult* const result = PQgetResult(slow.handle())) {
                PQclear(result);
            }
            PQsendQuery(slow.handle(), "CREATE TABLE t (); DROP TABLE t; NOTIFY other");
        }
        PQconsumeInput(slow.handle());
        return other_.sql("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'") ==
               "1";
    });

    other_.sql("SET synchronous_commit = off; SELECT skein_enqueue('q', '0')");
    const database db = open({.durability = durability::off});
    const queue jobs = db.queue("q");
    EXPECT_TRUE(sync_wait(jobs.enqueue("1")).is_created());
    sync_wait(db.transaction([&](transaction& tx) { jobs.enqueue(tx, "2"); }));
    EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));
    other_.sql("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
}

TEST_F(PostgresNotifications, CanBeLeftOutByAnOutboxForATwoPhaseCommit)
{
    const auto write = [&](const queue& /*jobs*/) {
        const support::plain_server_connection own(server_);
        const postgres::outbox outbox(own.handle(), {.schema = schema_, .wakes_waiters = false});
        own.sql("BEGIN");
        outbox.enqueue("q", "1");
        outbox.enqueue("q", "2", {.concurrency = {.key = "k"}});
        own.sql("PREPARE TRANSACTION 'a'");
        own.sql("COMMIT PREPARED 'a'");
        EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_wakes"), "0");
    };
    EXPECT_THAT(notified_by(write), ElementsAre());
    EXPECT_EQ(sync_wait(db_.queue("q").counts()).pending, 2U);
}

} // namespace
