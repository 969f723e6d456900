// What two hosts do at the same moment. An open transaction makes that moment last.

#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/operation.hpp"
#include "support/run_coroutine.hpp"

#include <skein/postgres/outbox.hpp>
#include <skein/testing/drain.hpp>
#include <skein/testing/manual_clock.hpp>

#include <future>
#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class PostgresRace : public support::postgres_fixture {
protected:
    PostgresRace() { other_.sql("SET search_path TO \"" + schema_ + '"'); }

    /// Calls `work` on another thread. Returns once it has ended, or waits for `other_`.
    template <class Work>
    auto begin(Work work)
    {
        auto running = std::async(std::launch::async, work);
        while (running.wait_for(1ms) != std::future_status::ready &&
               other_.sql("SELECT count(*) FROM pg_locks WHERE NOT granted"
                          " AND pg_backend_pid() = ANY (pg_blocking_pids(pid))") == "0") {
        }
        return running;
    }

    const queue jobs_ = db_.queue("q");
};

/// It has read the clock, and its snapshot will not show how far the mark has come since.
TEST_F(PostgresRace, WatermarkHidesNoJobOfAnEnqueueThatWaitsForAKey)
{
    sync_wait(jobs_.enqueue("1"));
    other_.sql("BEGIN; INSERT INTO skein_job_keys VALUES ('q', 'a', 0, NULL, 0)");
    auto stalled = begin([&] {
        const support::plain_server_connection own(server_);
        const std::vector<new_job> two{{"2", {.unique = {.key = "a"}}}, {"2"}};
        own.sql("BEGIN ISOLATION LEVEL REPEATABLE READ");
        postgres::outbox(own.handle(), {.schema = schema_}).enqueue_many("q", two);
        own.sql("COMMIT");
    });
    other_.sql("SELECT pg_sleep(1)"); // the next jobs are of a later second
    for (int round = 0; round != 60; ++round) {
        sync_wait(jobs_.enqueue_many(std::vector<new_job>(50, new_job{"1"})));
        sync_wait(jobs_.ack_many(sync_wait(jobs_.claim_many(100))));
    }
    other_.sql("ROLLBACK");
    stalled.get();
    EXPECT_EQ(sync_wait(jobs_.claim_many_within(0s, 100)).size(), 2U);
}

TEST_F(PostgresRace, ClaimAndMoreUrgentJobKeepTheLimit)
{
    const std::int64_t first = sync_wait(jobs_.enqueue("1", {.concurrency = {.key = "k"}})).id;
    other_.sql("BEGIN; SELECT * FROM _skein_claim_jobs(NULL, '{q}', '{300}', '{1}', '{1}', '{w}')");
    auto urgent =
        begin([&] { sync_wait(jobs_.enqueue("2", {.priority = 1, .concurrency = {.key = "k"}})); });
    other_.sql("COMMIT");
    urgent.get();
    EXPECT_FALSE(sync_wait(jobs_.try_claim()));
    EXPECT_TRUE(sync_wait(sync_wait(jobs_.attach(job_fence(first, "w", 1))).value().ack()));
    EXPECT_TRUE(sync_wait(jobs_.try_claim()));
}

TEST_F(PostgresRace, ClaimAndUniqueEnqueueLoseNoRequest)
{
    for (const bool replaces_payload : {false, true}) {
        const enqueue_options options{.unique = {.key = "k", .replaces_payload = replaces_payload}};
        sync_wait(jobs_.enqueue("1", options));
        other_.sql(
            "BEGIN; SELECT * FROM _skein_claim_jobs(NULL, '{q}', '{300}', '{1}', '{1}', '{w}')");
        auto again = begin([&] { return sync_wait(jobs_.enqueue("2", options)); });
        other_.sql("COMMIT");
        const enqueued_job second = again.get();
        EXPECT_TRUE(second.is_created());
        EXPECT_TRUE(sync_wait(jobs_.cancel(second.id)));
    }
}

TEST_F(PostgresRace, SkippedEnqueueHoldsUpNeitherOtherJobsNorTheirAcks)
{
    const enqueue_options unique{.unique = {.key = "k"}, .concurrency = {.key = "c"}};
    sync_wait(jobs_.enqueue("1", {.concurrency = {.key = "c"}}));
    sync_wait(jobs_.enqueue("2", unique));
    sync_wait(jobs_.enqueue("3"));
    other_.sql("BEGIN");
    EXPECT_FALSE(postgres::outbox(other_.handle(), {.schema = schema_})
                     .enqueue("q", "2", unique)
                     .is_created());
    EXPECT_TRUE(sync_wait(sync_wait(jobs_.claim()).ack()));
    const job unrelated = sync_wait(jobs_.claim());
    EXPECT_EQ(unrelated.payload(), "3");
    other_.sql("COMMIT");
    EXPECT_EQ(sync_wait(jobs_.try_claim()).value().payload(), "2");
}

/// The clock stands still, so the waiter does not ask again by itself.
TEST_F(PostgresRace, WaiterGetsTheJobWhenASkippedEnqueueRollsBack)
{
    const database db = open({.clock = std::make_shared<skein::testing::manual_clock>()});
    const queue jobs = db.queue("q");
    const enqueue_options unique{.unique = {.key = "k"}};
    asio::io_context context;
    support::operation first(context, jobs.claim()); // so that the database listens from now on
    context.poll();
    sync_wait(jobs_.enqueue("0", {.due = clock::wall_time(0s)}));
    support::run_until(context, [&] { return first.is_done(); });

    sync_wait(jobs.enqueue("1", unique));
    support::operation second(context, jobs.claim());
    const auto pass_over = [&] {
        context.restart();
        context.poll();
        EXPECT_FALSE(sync_wait(jobs.try_claim()));
    };
    const auto write = [&](transaction& tx) {
        EXPECT_FALSE(jobs.enqueue(tx, "1", unique).is_created());
        std::async(std::launch::async, pass_over).get();
        throw std::runtime_error("rolled back");
    };
    EXPECT_THROW(sync_wait(db.transaction(write)), std::runtime_error);
    support::run_until(context, [&] { return second.is_done(); });
    EXPECT_EQ(second.result().payload(), "1");
}

TEST_F(PostgresRace, AckAndWaiterLoseNoResult)
{
    const database one = open({.postgres = {.connections = 1}});
    const std::int64_t id = sync_wait(jobs_.enqueue("1")).id;
    EXPECT_FALSE(sync_wait(one.results().wait_within(0s, id))); // plans its statements
    other_.sql("BEGIN; LOCK skein_jobs; INSERT INTO skein_job_results SELECT id, '42', 0"
               " FROM skein_jobs; DELETE FROM skein_jobs");
    auto end = begin([&] { return sync_wait(one.results().wait(id)); });
    other_.sql("COMMIT");
    EXPECT_EQ(end.get().result, "42");
}

TEST_F(PostgresRace, AckAndOlderSnapshotHoldNoJobForever)
{
    sync_wait(jobs_.enqueue("1", {.concurrency = {.key = "k"}}));
    job running = sync_wait(jobs_.claim());
    other_.sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
    EXPECT_TRUE(sync_wait(running.ack()));
    const postgres::outbox late(other_.handle(), {.schema = schema_});
    late.enqueue("q", "2", {.concurrency = {.key = "k"}});
    late.enqueue("q", "3", {.concurrency = {.key = "k"}});
    late.enqueue("q", "4", {.concurrency = {.key = "new", .limit = 2}});
    other_.sql("COMMIT");
    EXPECT_EQ(sync_wait(jobs_.claim_many_within(0s, 9)).size(), 2U);
}

TEST_F(PostgresRace, AckAndRolledBackCancellationHoldNoJobForever)
{
    sync_wait(jobs_.enqueue("1", {.concurrency = {.key = "k"}}));
    const std::int64_t held = sync_wait(jobs_.enqueue("2", {.concurrency = {.key = "k"}})).id;
    job running = sync_wait(jobs_.claim());
    other_.sql("BEGIN; SELECT _skein_cancel('q', '{" + std::to_string(held) + "}', NULL)");
    EXPECT_TRUE(sync_wait(running.ack()));
    EXPECT_FALSE(sync_wait(jobs_.try_claim()));
    sync_wait(jobs_.enqueue("3", {.concurrency = {.key = "k"}}));
    EXPECT_TRUE(sync_wait(sync_wait(jobs_.try_claim()).value().ack()))
        << "it passes the locked one";
    other_.sql("ROLLBACK");
    EXPECT_TRUE(sync_wait(jobs_.try_claim()));
}

TEST_F(PostgresRace, TwoPublishersOfOneUniqueKeyStoreOneMessage)
{
    const transport messages = db_.transport();
    EXPECT_FALSE(sync_wait(messages.try_claim()));
    for (const std::string end : {"ROLLBACK", "COMMIT"}) {
        const publish_options once{.unique = {.key = end}};
        other_.sql("BEGIN");
        const published_message first =
            postgres::outbox(other_.handle(), {.schema = schema_}).publish("a", "1", once);
        EXPECT_TRUE(first.is_new);
        auto racing = begin([&] { return sync_wait(messages.publish("b", "2", once)); });
        other_.sql(end);
        const published_message second = racing.get();
        EXPECT_EQ(second.is_new, end == "ROLLBACK");
        EXPECT_EQ(second.seq == first.seq, end == "COMMIT");
    }
    EXPECT_EQ(sync_wait(messages.counts()).messages, 2U);
}

TEST_F(PostgresRace, AckAndOpenPublisherLoseNoMessage)
{
    const transport messages = db_.transport();
    for (const std::string end : {"ROLLBACK", "COMMIT"}) {
        sync_wait(messages.publish("g", "1"));
        other_.sql("BEGIN");
        postgres::outbox(other_.handle(), {.schema = schema_}).publish("g", "2");
        EXPECT_TRUE(sync_wait(sync_wait(messages.claim()).ack()));
        EXPECT_FALSE(sync_wait(messages.try_claim()));
        other_.sql(end);
        EXPECT_EQ(sync_wait(messages.try_claim()).has_value(), end == "COMMIT");
        EXPECT_EQ(sync_wait(messages.counts()).ghosts, 0U);
    }
}

TEST_F(PostgresRace, AckWithAnOlderSnapshotAndPublisherLoseNoMessage)
{
    const transport messages = db_.transport();
    sync_wait(messages.publish("g", "1"));
    message first = sync_wait(messages.claim());
    const auto finish = [&](transaction& tx) {
        tx.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
        tx.execute("SELECT 1");
        postgres::outbox(other_.handle(), {.schema = schema_}).publish("g", "2");
        first.ack(tx);
    };
    sync_wait(db_.transaction(finish));
    EXPECT_EQ(sync_wait(messages.try_claim()).value().payload(), "2");
}

TEST_F(PostgresRace, EnqueueUsesReadCommittedWhateverTheDefaultIsolation)
{
    const database strict = postgres::open(
        support::postgres_connection() + " options=-cdefault_transaction_isolation=serializable",
        {.postgres = {.schema = schema_}});
    sync_wait(jobs_.sweep_expired()); // makes the tables
    other_.sql(
        "ALTER TABLE skein_jobs ADD level TEXT DEFAULT current_setting('transaction_isolation')");
    sync_wait(strict.queue("q").enqueue("1"));
    EXPECT_EQ(other_.sql("SELECT level FROM skein_jobs"), "read committed");
}

TEST_F(PostgresRace, EnqueuesLockKeysInNameOrder)
{
    const std::vector<new_job> limited{{"1", {.concurrency = {.key = "b"}}},
                                       {"2", {.concurrency = {.key = "a"}}}};
    const std::vector<new_job> unique{{"1", {.unique = {.key = "b"}}},
                                      {"2", {.unique = {.key = "a"}}}};
    const auto race = [&](const std::vector<new_job>& both, const std::string& table) {
        sync_wait(jobs_.enqueue_many(both));
        other_.sql("BEGIN; SELECT key FROM " + table + " WHERE key = 'a' FOR UPDATE");
        auto second = begin([&] { sync_wait(jobs_.enqueue_many(both)); });
        EXPECT_NO_THROW(
            other_.sql("SELECT key FROM " + table + " WHERE key = 'b' FOR UPDATE NOWAIT"));
        other_.sql("ROLLBACK");
        second.get();
    };
    race(limited, "skein_job_limits");
    race(unique, "skein_job_keys");
}

using PostgresSlowAcks = support::postgres_fixture;

TEST_F(PostgresSlowAcks, KeepAWorkerFromClaimingEverMoreJobs)
{
    const queue jobs = db_.queue("q");
    sync_wait(jobs.enqueue_many(std::vector<new_job>(20, new_job("1"))));
    other_.sql("SET search_path TO \"" + schema_ + R"sql(";
        CREATE FUNCTION delay() RETURNS TRIGGER LANGUAGE plpgsql
        AS 'BEGIN PERFORM pg_sleep(0.1); RETURN NULL; END';
        CREATE TRIGGER delay AFTER DELETE ON skein_jobs EXECUTE FUNCTION delay())sql");
    const auto handler = [&](job& /*held*/) -> asio::awaitable<void> {
        const queue_counts counts = co_await jobs.counts();
        EXPECT_LE(counts.processing, 2U) << "this job, and the one whose ack is under way";
    };
    sync_wait(skein::testing::drain(jobs, handler));
}

} // namespace
