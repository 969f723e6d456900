// A user's transaction that stays open. Only those may wait for it who need the same rows.

#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/operation.hpp"
#include "support/run_coroutine.hpp"

#include <skein/postgres/outbox.hpp>
#include <skein/testing/manual_clock.hpp>

#include <stop_token>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class PostgresOpenTransaction : public support::postgres_fixture {
protected:
    PostgresOpenTransaction() { other_.sql("SET search_path TO \"" + schema_ + '"'); }

    [[nodiscard]] postgres::outbox outbox() const
    {
        return postgres::outbox(other_.handle(), {.schema = schema_});
    }
};

TEST_F(PostgresOpenTransaction, LetsNoLeaseOfAJobLapse)
{
    const auto time = std::make_shared<skein::testing::manual_clock>();
    const database db = open({.clock = time});
    const queue jobs = db.queue("q", {.visibility = 60s});
    sync_wait(jobs.enqueue("1", {.concurrency = {.key = "k"}}));
    job held = sync_wait(jobs.claim());
    other_.sql("BEGIN; SELECT skein_cancel_job(1)");
    for (int heartbeat = 0; heartbeat != 3; ++heartbeat) {
        time->advance(40s);
        EXPECT_TRUE(sync_wait(held.extend(60s)));
    }
    other_.sql("ROLLBACK");
    time->advance(20s);
    EXPECT_FALSE(sync_wait(jobs.try_claim()));
    EXPECT_TRUE(sync_wait(held.ack()));
}

TEST_F(PostgresOpenTransaction, TransactionOfAnotherProgramLetsNoLeaseOfAGroupLapse)
{
    const auto time = std::make_shared<skein::testing::manual_clock>();
    const database db = open({.clock = time});
    const transport messages = db.transport({.visibility = 60s});
    sync_wait(messages.publish("g", "1"));
    message held = sync_wait(messages.claim());
    other_.sql("BEGIN; UPDATE harel_transport_groups SET priority = priority");
    time->advance(40s);
    EXPECT_TRUE(sync_wait(held.extend(60s)));
    time->advance(40s);
    other_.sql("COMMIT");
    EXPECT_FALSE(sync_wait(messages.try_claim()));
    time->advance(21s);
    EXPECT_TRUE(sync_wait(messages.try_claim())) << "the extension ends, too";
}

TEST_F(PostgresOpenTransaction, LetsARunningJobKeepItsUniqueKeyAndShortenItsLease)
{
    const auto time = std::make_shared<skein::testing::manual_clock>();
    const database db = open({.clock = time});
    const queue jobs = db.queue("q", {.visibility = 60s});
    const enqueue_options unique{.max_attempts = 1,
                                 .unique = {.key = "k", .holds_while_running = true}};
    sync_wait(jobs.enqueue("1", unique));
    job held = sync_wait(jobs.claim());
    other_.sql("BEGIN; SELECT FROM skein_jobs FOR UPDATE");
    EXPECT_TRUE(sync_wait(held.extend(1h)));
    time->advance(2min);
    other_.sql("COMMIT");
    EXPECT_FALSE(sync_wait(jobs.enqueue("2", unique)).is_created());
    EXPECT_TRUE(sync_wait(held.extend(1s)));
    time->advance(1min);
    EXPECT_TRUE(sync_wait(jobs.enqueue("2", unique)).is_created());
}

TEST_F(PostgresOpenTransaction, CallsThatWaitForItDoNotExhaustTheConnections)
{
    const database db = open({.postgres = {.connections = 1, .timeout = 10min}});
    const queue jobs = db.queue("q");
    sync_wait(jobs.enqueue("0"));
    sync_wait(db.stream("0").publish("0"));
    asio::io_context context;
    std::vector<support::operation<enqueued_job>> enqueues;
    std::vector<support::operation<std::int64_t>> publishes;
    other_.sql("BEGIN");
    for (int number = 0; number != 8; ++number) {
        const std::string name = std::to_string(number);
        outbox().enqueue("q", "1", {.unique = {.key = name}});
        outbox().publish_event(name, "1");
        enqueues.emplace_back(context, jobs.enqueue("2", {.unique = {.key = name}}));
        publishes.emplace_back(context, db.stream(name).publish("2"));
    }
    support::operation unrelated(context, jobs.enqueue("3"));
    support::run_until(context, [&] { return unrelated.is_done(); });
    EXPECT_TRUE(unrelated.result().is_created());
    EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));

    other_.sql("COMMIT");
    context.run();
    for (auto& enqueue : enqueues) {
        EXPECT_FALSE(enqueue.result().is_created());
    }
    for (auto& publish : publishes) {
        EXPECT_GT(publish.result(), 8);
    }
}

TEST_F(PostgresOpenTransaction, CallsThatNeedItsRowsTimeOut)
{
    const database db = open({.postgres = {.timeout = 3s}});
    const queue jobs = db.queue("q");
    sync_wait(db_.queue("q").enqueue("0"));
    const enqueue_options unique{.unique = {.key = "k"}};
    // A call must reach its lock within half a second, or the server seems silent before the wait
    // ends. The first call of a session may take longer, since it compiles the functions.
    sync_wait(db.transaction([&](transaction& tx) { db.queue("first").enqueue(tx, "0", unique); }));
    other_.sql("BEGIN");
    outbox().enqueue("q", "1", unique);
    const error failure = support::error_of(jobs.enqueue("2", unique));
    EXPECT_EQ(failure.code(), errc::busy);
    EXPECT_THAT(failure.what(), ::testing::HasSubstr("another transaction"));
    EXPECT_THAT(failure.code().message(), ::testing::Not(::testing::HasSubstr("file")));
    const auto enqueue = [&](transaction& tx) { jobs.enqueue(tx, "2", unique); };
    const error in_transaction = support::error_of(db.transaction(enqueue));
    EXPECT_EQ(in_transaction.code(), errc::busy) << in_transaction.what();
    other_.sql("ROLLBACK");
    EXPECT_EQ(sync_wait(jobs.counts()).pending, 1U);
}

TEST_F(PostgresOpenTransaction, DelaysOnlyTheAckOfTheJobThatItHasLocked)
{
    const database db = open({.postgres = {.timeout = 10min}});
    const queue jobs = db.queue("q");
    const std::int64_t first =
        sync_wait(jobs.enqueue_many(std::vector<new_job>(50, new_job{"1"}))).front().id;
    const support::plain_server_connection locker(server_);
    const std::string locker_process = locker.sql("SELECT pg_backend_pid()");
    const auto handle = [&](job& held) -> asio::awaitable<void> {
        if (held.id() == first) {
            locker.sql("BEGIN; SELECT FROM \"" + schema_ +
                       "\".skein_jobs WHERE id = " + std::to_string(first) + " FOR UPDATE");
        }
        co_return;
    };
    std::stop_source stopper;
    std::jthread worker(
        [&] { sync_wait(run(jobs, handle, {.concurrency = 4}, stopper.get_token())); });
    support::wait_until([&] { return other_.sql("SELECT count(*) FROM skein_jobs") == "1"; });
    other_.sql("SELECT pg_terminate_backend(" + locker_process + ")");
    support::wait_until([&] { return other_.sql("SELECT count(*) FROM skein_jobs") == "0"; });
    stopper.request_stop();
}

TEST_F(PostgresOpenTransaction, DelaysOnlyTheScheduleThatItHasLocked)
{
    const auto time = std::make_shared<skein::testing::manual_clock>();
    const database db = open({.clock = time});
    for (const char* const name : {"locked", "other"}) {
        sync_wait(db.scheduler().add(name, name, "* * * * *", "1"));
    }
    other_.sql("BEGIN; SELECT FROM skein_schedules WHERE name = 'locked' FOR UPDATE");
    time->advance(1min);
    std::stop_source stopper;
    std::jthread ticker([&] { sync_wait(db.scheduler().run(stopper.get_token())); });
    EXPECT_TRUE(sync_wait(sync_wait(db.queue("other").claim()).ack()));
    EXPECT_EQ(sync_wait(db.queue("locked").counts()).pending, 0U);
    other_.sql("ROLLBACK");
    support::wait_until([&] {
        time->advance(10ms);
        return sync_wait(db.queue("locked").counts()).pending != 0;
    });
    stopper.request_stop();
}

TEST_F(PostgresOpenTransaction, IsNamedByCheck)
{
    sync_wait(db_.queue("q").try_claim());
    const std::string process = "server process " + other_.sql("SELECT pg_backend_pid()") + ' ';
    const auto names_it =
        ::testing::Contains(::testing::Field(&finding::what, ::testing::HasSubstr(process)));
    other_.sql("BEGIN; SELECT FROM skein_jobs");
    EXPECT_THAT(sync_wait(db_.check()), ::testing::Not(names_it)) << "a reader blocks nobody";
    outbox().enqueue("q", "1");
    EXPECT_THAT(sync_wait(db_.check()), names_it);
    other_.sql("LOCK skein_jobs");
    EXPECT_THAT(sync_wait(open({.postgres = {.timeout = 3s}}).check()), names_it);
    other_.sql("ROLLBACK");
}

} // namespace
