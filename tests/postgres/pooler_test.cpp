// What works through pgbouncer. The whole conformance suite also runs through it.

#include "postgres/own_server.hpp"
#include "postgres/postgres_fixture.hpp"

#include <skein/postgres/outbox.hpp>
#include <skein/testing/manual_clock.hpp>

#include <atomic>
#include <future>
#include <stop_token>
#include <vector>

namespace {

using namespace skein;

class PostgresPooler : public support::postgres_fixture {
protected:
    /// `arguments`: the mode, and optionally the number of sessions.
    static support::own_server::started_by pooler_in(const std::string& arguments)
    {
        return {"pooler", support::paths::postgres_server + (' ' + arguments)};
    }
};

/// The clock stands still, so only a poll by the machine's clock can wake the claim.
TEST_F(PostgresPooler, ServesAWaiterWithoutAConnectionToListenOn)
{
    for (const char* const mode : {"session", "transaction"}) {
        const support::own_server pooler(pooler_in(mode));
        std::atomic<bool> is_polling = false;
        const auto log = [&](log_level, std::string_view line) {
            is_polling = is_polling || line.find("listen_connection") != std::string_view::npos;
        };
        const database pooled = postgres::open(
            pooler.connection(), {.log = log,
                                  .clock = std::make_shared<skein::testing::manual_clock>(),
                                  .postgres = {.schema = schema_}});
        const queue jobs = pooled.queue("q");
        auto claimed = std::async(std::launch::async, [&] { return sync_wait(jobs.claim()); });
        support::wait_until([&] { return is_polling.load(); });
        EXPECT_FALSE(sync_wait(jobs.try_claim()));
        sync_wait(db_.queue("q").enqueue("1", {.due = clock::wall_time()}));
        job held = claimed.get();
        const auto finish = [&](transaction& tx) { held.ack(tx); };
        EXPECT_NO_THROW(sync_wait(pooled.transaction(finish)));
    }
}

TEST_F(PostgresPooler, LetsAnAckAndTheNextClaimShareACommit)
{
    const support::own_server pooler(pooler_in("transaction"));
    const auto clock = std::make_shared<skein::testing::manual_clock>();
    const database pooled =
        postgres::open(pooler.connection(), {.clock = clock, .postgres = {.schema = schema_}});
    const queue jobs = pooled.queue("q");
    sync_wait(jobs.enqueue_many(std::vector<new_job>(100, new_job{"1"})));
    other_.sql("SET search_path TO \"" + schema_ + R"sql(";
        CREATE TABLE writes (action TEXT, transaction XID8);
        CREATE FUNCTION note() RETURNS TRIGGER LANGUAGE plpgsql AS $$ BEGIN
            INSERT INTO writes VALUES (TG_OP, pg_current_xact_id()); RETURN NULL;
        END $$;
        CREATE TRIGGER note AFTER UPDATE OR DELETE ON skein_jobs
        FOR EACH ROW EXECUTE FUNCTION note())sql");
    std::stop_source stopper;
    int left = 100;
    const auto handle = [&](job& /*held*/) -> asio::awaitable<void> {
        if (--left == 0) {
            stopper.request_stop();
        }
        co_return;
    };
    sync_wait(run(jobs, handle, {}, stopper.get_token()));
    EXPECT_EQ(other_.sql("SELECT count(*) FROM writes WHERE action = 'DELETE'"), "100");
    EXPECT_EQ(other_.sql("SELECT count(DISTINCT transaction) < count(*) FROM writes"), "t");
}

TEST_F(PostgresPooler, LeavesNothingInTheSessionThatOtherClientsGet)
{
    const support::own_server pooler(pooler_in("transaction 1"));
    const support::plain_server_connection neighbour(pooler.connection());
    const std::string describe_session =
        "SELECT concat_ws(' ', (SELECT string_agg(name || '=' || setting, ' ' ORDER BY name)"
        " FROM pg_settings WHERE name NOT LIKE 'plpgsql.%'), nullif(current_setting('skein.wakes', "
        "true), ''),"
        " nullif(current_setting('skein.commits_at_once', true), ''),"
        " (SELECT count(*) FROM pg_prepared_statements),"
        " (SELECT count(*) FROM pg_listening_channels()), (SELECT count(*) FROM pg_locks"
        " WHERE locktype = 'advisory' AND pid = pg_backend_pid()))";
    sync_wait(db_.queue("q").enqueue("0"));
    const std::string session = neighbour.sql(describe_session);
    for (const bool is_read_only : {false, true}) {
        const database pooled = postgres::open(pooler.connection() + " application_name=''",
                                               {.durability = durability::off,
                                                .read_only = is_read_only,
                                                .postgres = {.schema = schema_}});
        const queue jobs = pooled.queue("q");
        sync_wait(jobs.counts());
        if (!is_read_only) {
            sync_wait(pooled.stream("t").publish("1")); // creates tables
            sync_wait(pooled.transaction([&](transaction& tx) { jobs.enqueue(tx, "1"); }));
            EXPECT_TRUE(sync_wait(sync_wait(jobs.claim()).ack()));
        }
        EXPECT_EQ(neighbour.sql(describe_session), session);
    }
}

TEST_F(PostgresPooler, LetsATransactionChooseItsIsolationLevel)
{
    const support::own_server pooler(pooler_in("transaction"));
    const database pooled = postgres::open(pooler.connection(), {.postgres = {.schema = schema_}});
    sync_wait(pooled.transaction([&](transaction& tx) {
        tx.execute("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE");
        pooled.queue("q").enqueue(tx, "1");
    }));
    EXPECT_TRUE(sync_wait(db_.queue("q").try_claim()));
}

TEST_F(PostgresPooler, InTransactionModeServesAnOutbox)
{
    sync_wait(db_.queue("q").sweep_expired()); // makes the tables
    const support::own_server pooler(pooler_in("transaction"));
    const support::plain_server_connection first(pooler.connection());
    const support::plain_server_connection second(pooler.connection());
    for (const support::plain_server_connection* client : {&first, &second, &first}) {
        client->sql("BEGIN");
        postgres::outbox(client->handle(), {.schema = schema_}).enqueue("q", "1");
        client->sql("COMMIT");
    }
    EXPECT_EQ(sync_wait(db_.queue("q").counts()).pending, 3U);
}

} // namespace
