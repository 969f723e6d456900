#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/platform/process.hpp"
#include "support/refusal.hpp"
#include "support/run_coroutine.hpp"

#include <skein/testing/manual_clock.hpp>

#include <future>
#include <latch>
#include <stop_token>
#include <thread>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;
using support::expect_refused;
using support::operation;
using ::testing::HasSubstr;

/// There is a table `orders` beside those of skein.
class PostgresTransaction : public support::postgres_fixture {
protected:
    template <class Function>
    auto run(const Function& work)
    {
        return sync_wait(db_.transaction(work));
    }

    PostgresTransaction()
    {
        sync_wait(db_.queue("q").sweep_expired()); // creates the schema
        run([](transaction& tx) {
            tx.execute("CREATE TABLE orders (id BIGINT PRIMARY KEY, customer TEXT,"
                       " total DOUBLE PRECISION, is_paid BOOLEAN)");
        });
    }

    static void add_order(transaction& tx, std::int64_t id)
    {
        tx.execute("INSERT INTO orders (id) VALUES ($1)", id);
    }

    std::int64_t count_orders()
    {
        return run([](transaction& tx) {
            return static_cast<std::int64_t>(tx.execute("SELECT FROM orders").size());
        });
    }

    /// The process of the server in which the transaction runs.
    static std::int64_t session_of(transaction& tx)
    {
        return tx.execute("SELECT pg_backend_pid()").one().get<std::int64_t>(0);
    }

    void end_session(std::int64_t session) const
    {
        other_.sql("SELECT pg_terminate_backend(" + std::to_string(session) + ", 60000)");
    }
};

/// The server logs the commit after it has sent its tag, and only then notices the cancellation.
TEST_F(PostgresTransaction, CommitThatIsCancelledTooLateSucceeds)
{
    run([](transaction& tx) {
        tx.execute("CREATE FUNCTION cancel() RETURNS TRIGGER LANGUAGE plpgsql AS 'BEGIN RETURN"
                   " CASE WHEN pg_cancel_backend(pg_backend_pid()) THEN NULL::orders END; END'");
        tx.execute("CREATE CONSTRAINT TRIGGER cancel AFTER INSERT ON orders INITIALLY DEFERRED"
                   " FOR EACH ROW EXECUTE FUNCTION cancel()");
    });
    const database logging = postgres::open(server_ + " options=-clog_min_duration_statement=0",
                                            {.postgres = {.schema = schema_}});
    const auto work = [](transaction& tx) { add_order(tx, 1); };
    const std::error_code code = code_of([&] { sync_wait(logging.transaction(work)); });
    EXPECT_EQ(count_orders(), code ? 0 : 1) << code.message();
}

TEST_F(PostgresTransaction, WorksIfTheServerReadsNoNullsInArrays)
{
    const database db =
        postgres::open(server_ + " options=-carray_nulls=off", {.postgres = {.schema = schema_}});
    const queue jobs = db.queue("q");
    sync_wait(db.transaction([&](transaction& tx) { jobs.enqueue(tx, "1"); }));
    sync_wait(jobs.enqueue("2", {.concurrency = {.key = "k"}}));
    EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));
    EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));
}

TEST_F(PostgresTransaction, TakesAndReturnsOtherTypesAsStrings)
{
    run([](transaction& tx) {
        const std::string uuid = "6f0b3c9e-1c7b-4d57-8b1c-1f0f5f6f7a01";
        const sql_row found = tx.execute("SELECT $1::uuid, $2::jsonb", uuid, R"({"a":1})").one();
        EXPECT_EQ(found.get<std::string>(0), uuid);
        EXPECT_EQ(found.get<std::string>(1), R"({"a": 1})");
    });
}

TEST_F(PostgresTransaction, ReadSeesTheStateAtItsStart)
{
    const auto look = [this](read_transaction& tx) {
        const auto add = [this] { run([](transaction& writer) { add_order(writer, 1); }); };
        std::async(std::launch::async, add).get();
        return tx.execute("SELECT id FROM orders").size();
    };
    EXPECT_EQ(sync_wait(db_.read(look)), 0U);
    EXPECT_EQ(count_orders(), 1);
}

TEST_F(PostgresTransaction, FailsAsAWholeAfterAFailedStatement)
{
    const auto work = [this](transaction& tx) {
        add_order(tx, 1);
        expect_refused(errc::storage_failure, "[23505]", [&] { add_order(tx, 1); });
        expect_refused(errc::storage_failure, "[23505]", [&] { add_order(tx, 2); });
        expect_refused(errc::storage_failure, "[23505]", [&] { db_.queue("q").enqueue(tx, "1"); });
    };
    expect_refused(errc::storage_failure, "[23505]", [&] { run(work); });
    EXPECT_EQ(count_orders(), 0);
}

/// More than 64 of them would slow down every session of the server.
TEST_F(PostgresTransaction, UsesNoSubtransactions)
{
    run([this](transaction& tx) {
        for (std::int64_t id = 0; id != 3; ++id) {
            add_order(tx, id);
            db_.queue("q").enqueue(tx, "1");
        }
        sql_result writers =
            tx.execute("SELECT xmin::text FROM orders UNION SELECT xmin::text FROM skein_jobs");
        EXPECT_EQ(writers.size(), 1U);
    });
}

TEST_F(PostgresTransaction, RefusesACommitStatementInItsCallback)
{
    const auto work = [](transaction& tx) {
        add_order(tx, 1);
        tx.execute("DO $$ BEGIN COMMIT; END $$");
    };
    EXPECT_EQ(code_of([&] { run(work); }), errc::storage_failure);
    EXPECT_EQ(count_orders(), 0);
}

TEST_F(PostgresTransaction, KeepsThePlannerSettingsAndSearchPathOfTheRole)
{
    const database db =
        postgres::open(support::postgres_connection() + " options=-csearch_path=public",
                       {.postgres = {.schema = schema_}});
    sync_wait(db.transaction([](transaction& tx) {
        const sql_row found = tx.execute("SELECT current_setting('enable_seqscan'),"
                                         " 'public' = ANY (current_schemas(false))")
                                  .one();
        EXPECT_TRUE(found.get<std::string>(0) == "on");
        EXPECT_TRUE(found.get<bool>(1));
    }));
}

TEST_F(PostgresTransaction, RunsConcurrentlyWithAnotherTransaction)
{
    asio::io_context context;
    std::latch both{2};
    const auto work = [&](transaction& tx) {
        add_order(tx, session_of(tx));
        both.arrive_and_wait();
    };
    const database db = postgres::open(context.get_executor(), support::postgres_connection(),
                                       {.postgres = {.schema = schema_}});
    const operation<void> one(context, db.transaction(work));
    const operation<void> other(context, db.transaction(work));
    support::run_until(context, [&] { return one.is_done() && other.is_done(); });
    EXPECT_EQ(count_orders(), 2);
}

TEST_F(PostgresTransaction, CanBeCancelledUntilItBegins)
{
    const database db = open({.postgres = {.connections = 1}});
    asio::io_context context;
    std::latch has_begun{1};
    std::latch may_end{1};
    const auto first = [&](transaction&) {
        has_begun.count_down();
        may_end.wait();
    };
    const auto second = [](transaction&) { FAIL() << "it was cancelled"; };
    operation<void> running(context, db.transaction(first));
    operation<void> waiting(context, db.transaction(second));
    context.poll();
    has_begun.wait();
    running.cancel();
    waiting.cancel();
    support::run_until(context, [&] { return waiting.is_done(); });
    EXPECT_EQ(waiting.error(), support::operation_aborted);
    may_end.count_down();
    support::run_until(context, [&] { return running.is_done(); });
    EXPECT_FALSE(running.has_failed());
}

TEST_F(PostgresTransaction, DoesNothingWhenItsConnectionIsLostBeforeTheCommit)
{
    const auto work = [this](transaction& tx) {
        add_order(tx, 1);
        end_session(session_of(tx));
        EXPECT_EQ(code_of([&] { add_order(tx, 2); }), errc::unavailable);
        EXPECT_EQ(code_of([&] { db_.queue("q").enqueue(tx, "1"); }), errc::unavailable);
    };
    EXPECT_EQ(code_of([&] { run(work); }), errc::unavailable);
    EXPECT_EQ(count_orders(), 0);
}

TEST_F(PostgresTransaction, ConnectsAgainAfterTheServerHasEndedItsSession)
{
    end_session(run(&session_of));
    EXPECT_EQ(count_orders(), 0);
}

TEST_F(PostgresTransaction, SaysThatItsOutcomeIsUnknownWhenTheConnectionIsLostInTheCommit)
{
    run([](transaction& tx) {
        tx.execute("CREATE FUNCTION die() RETURNS TRIGGER LANGUAGE plpgsql AS $$ BEGIN"
                   " PERFORM pg_terminate_backend(pg_backend_pid()); RETURN NULL; END $$");
        tx.execute("CREATE CONSTRAINT TRIGGER die AFTER INSERT ON orders"
                   " DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION die()");
    });
    const auto work = [](transaction& tx) { add_order(tx, 1); };
    EXPECT_EQ(code_of([&] { run(work); }), errc::outcome_unknown);
}

TEST_F(PostgresTransaction, IsUndoneByAConstraintThatIsCheckedInTheCommit)
{
    run([](transaction& tx) {
        tx.execute("ALTER TABLE orders ADD UNIQUE (customer) DEFERRABLE INITIALLY DEFERRED");
    });
    const auto work = [this](transaction& tx) {
        tx.execute("INSERT INTO orders VALUES (1, 'ann'), (2, 'ann')");
        db_.queue("q").enqueue(tx, "1");
    };
    expect_refused(errc::storage_failure, "[23505]", [&] { run(work); });
    EXPECT_EQ(sync_wait(db_.queue("q").counts()).pending, 0U);
}

TEST_F(PostgresTransaction, CanBeTriedAgainAfterADeadlock)
{
    run([](transaction& tx) {
        add_order(tx, 1);
        add_order(tx, 2);
    });
    std::latch both{2};
    const auto pay = [&](int first, int second) {
        const auto work = [&](transaction& tx) {
            tx.execute("UPDATE orders SET is_paid = true WHERE id = $1", first);
            both.arrive_and_wait();
            tx.execute("UPDATE orders SET is_paid = true WHERE id = $1", second);
        };
        return code_of([&] { run(work); });
    };
    auto other = std::async(std::launch::async, pay, 2, 1);
    const std::error_code one = pay(1, 2);
    const std::error_code two = other.get();
    EXPECT_NE(one == errc::busy, two == errc::busy);
}

TEST_F(PostgresTransaction, IsFinishedWhenTheDatabaseCloses)
{
    std::latch has_begun{1};
    std::latch may_end{1};
    const auto work = [&](transaction& tx) {
        has_begun.count_down();
        may_end.wait();
        add_order(tx, 1);
    };
    const database db = open();
    auto running = std::async(std::launch::async, [&] { sync_wait(db.transaction(work)); });
    has_begun.wait();
    auto closing = std::async(std::launch::async, [&] { sync_wait(db.close()); });
    while (code_of([&] { sync_wait(db.queue("q").counts()); }) != errc::closed) {
    }
    may_end.count_down();
    running.get();
    closing.get();
    EXPECT_EQ(count_orders(), 1);
}

TEST_F(PostgresTransaction, MayDropTheLastHandleOfItsDatabase)
{
    auto db = std::make_unique<database>(open());
    const auto work = [&](transaction& tx) {
        db.reset();
        add_order(tx, 1);
    };
    sync_wait(db->transaction(work));
    EXPECT_EQ(count_orders(), 1);
}

TEST_F(PostgresTransaction, IsWaitedForByAContextThatEnds)
{
    std::latch has_begun{1};
    bool has_ended = false;
    {
        asio::io_context context;
        const database db = postgres::open(context.get_executor(), support::postgres_connection(),
                                           {.postgres = {.schema = schema_}});
        const auto work = [&](transaction& tx) {
            has_begun.count_down();
            tx.execute("SELECT pg_sleep(0.1)");
            add_order(tx, 1);
            has_ended = true;
        };
        const operation<void> running(context, db.transaction(work));
        context.poll();
        has_begun.wait();
    }
    EXPECT_TRUE(has_ended);
    EXPECT_EQ(count_orders(), 1);
}

TEST_F(PostgresTransaction, LeavesItsSessionToTheParentAfterAFork)
{
    auto db = std::make_unique<database>(open());
    const std::int64_t before = sync_wait(db->transaction(&session_of));
    EXPECT_EQ(support::in_child([&] {
                  asio::io_context context;
                  const operation<std::int64_t> refused(context, db->transaction(&session_of));
                  context.run();
                  db.reset();
                  return refused.error() == errc::forked ? 0 : 1;
              }),
              0);
    EXPECT_EQ(sync_wait(db->transaction(&session_of)), before);
    sync_wait(db->queue("q").enqueue("1"));
}

TEST_F(PostgresTransaction, DoesNotHoldUpTheHeartbeatsOfOtherJobs)
{
    const auto time = std::make_shared<skein::testing::manual_clock>();
    const database db = open({.clock = time});
    const queue jobs = db.queue("q", {.visibility = 60s});
    const std::int64_t other = sync_wait(jobs.enqueue("1")).id;
    sync_wait(jobs.enqueue("2"));

    std::latch has_acked{1};
    std::latch may_end{1};
    std::stop_source stopper;
    const auto handle = [&](job& held) -> asio::awaitable<void> {
        const auto finish = [&](transaction& tx) {
            if (held.id() == other) {
                may_end.wait();
                return;
            }
            held.ack(tx);
            has_acked.count_down();
            may_end.wait();
        };
        co_await db.transaction(finish);
    };
    std::jthread worker(
        [&] { sync_wait(skein::run(jobs, handle, {.concurrency = 2}, stopper.get_token())); });
    has_acked.wait();
    time->advance(21s);
    const auto lease_end = [&] { return sync_wait(jobs.find(other))->leased_until; };
    while (lease_end() != time->wall_now() + 60s) { // or the test takes too long
    }
    may_end.count_down();
    stopper.request_stop();
    worker.join();
    EXPECT_EQ(sync_wait(jobs.counts()).pending, 0U);
}

} // namespace
