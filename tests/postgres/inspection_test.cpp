#include "postgres/postgres_fixture.hpp"

namespace {

using namespace std::chrono_literals;
using skein::sync_wait;
using ::testing::Contains;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class PostgresInspection : public skein::support::postgres_fixture {
protected:
    PostgresInspection() { other_.sql("SET search_path = \"" + schema_ + '"'); }
};

TEST_F(PostgresInspection, CreatesNothing)
{
    const skein::inventory found = sync_wait(db_.inspect());
    EXPECT_EQ(found.engine, "PostgreSQL");
    EXPECT_GT(found.size, 0U);
    EXPECT_THAT(found.queues, IsEmpty());
    EXPECT_EQ(other_.sql("SELECT to_regclass('skein_parts') IS NULL"), "t");
}

TEST_F(PostgresInspection, HasTheTransportOfAnotherProgramWhereSkeinHasNoTables)
{
    other_.sql("CREATE SCHEMA \"" + schema_ + '"');
    other_.sql(
        "CREATE TABLE harel_transport_groups (group_id TEXT, locked_by TEXT, lock_expiry FLOAT8);"
        "CREATE TABLE harel_transport_messages (seq BIGSERIAL, group_id TEXT, event TEXT);"
        "INSERT INTO harel_transport_messages (group_id, event) VALUES ('g', '1')");
    EXPECT_EQ(sync_wait(db_.inspect()).transports["harel"].messages, 1U);
    EXPECT_EQ(other_.sql("SELECT to_regclass('skein_parts') IS NULL"), "t");
}

TEST_F(PostgresInspection, HasQueuesAndTransports)
{
    const skein::queue mails = db_.queue("mails");
    const skein::transport orders = db_.transport();
    sync_wait(mails.enqueue("1"));
    sync_wait(mails.enqueue("2", {.due = 60s}));
    sync_wait(db_.queue("resting").pause());
    sync_wait(orders.publish("a", "1"));
    sync_wait(orders.publish("a", "2"));
    const skein::inventory found = sync_wait(db_.inspect());
    ASSERT_THAT(found.queues, SizeIs(2));
    EXPECT_EQ(found.queues.at("mails").pending, 1U);
    EXPECT_EQ(found.queues.at("mails").scheduled, 1U);
    EXPECT_TRUE(found.paused_queues.contains("resting"));
    EXPECT_EQ(found.last_job, 2);
    ASSERT_THAT(found.transports, SizeIs(1));
    EXPECT_EQ(found.transports.at("harel").waiting, 2U);
    EXPECT_EQ(found.last_seqs.at("harel"), 2);
}

TEST_F(PostgresInspection, ListsObjectsOtherThanQueuesAndTransports)
{
    const skein::stream events = db_.stream("orders");
    sync_wait(events.publish("1"));
    sync_wait(events.publish("2"));
    sync_wait(events.consumer("reader"));
    sync_wait(db_.channel("news").notify("3"));
    sync_wait(db_.scheduler().add("daily", "mails", "@every 24h", "4"));
    const auto guard = sync_wait(db_.lock("reindex", 30s, "me").acquire());
    sync_wait(db_.rate_limit("fixed", skein::fixed_window(5, 60s)).take());
    const skein::rate_limit_options paced = skein::paced(1, 3600s, 3);
    sync_wait(db_.rate_limit("a paced one", paced).take());
    const skein::inventory found = sync_wait(db_.inspect());
    ASSERT_THAT(found.streams, SizeIs(1));
    EXPECT_EQ(found.streams.at("orders").first_offset, 1);
    EXPECT_EQ(found.streams.at("orders").last_offset, 2);
    EXPECT_EQ(found.streams.at("orders").consumers, 1U);
    EXPECT_EQ(found.channels.at("news"), 1U);
    EXPECT_EQ(found.active_schedules, 1U);
    EXPECT_TRUE(found.next_schedule_at);
    EXPECT_TRUE(found.locks.at("reindex").owner.starts_with("me#"));
    ASSERT_THAT(found.rate_limits, SizeIs(2));
    EXPECT_EQ(found.rate_limits[0].name, "fixed");
    EXPECT_EQ(found.rate_limits[1].name, "a paced one");
    EXPECT_EQ(found.rate_limits[1].pace.value().burst, 3);
    EXPECT_EQ(found.rate_limits[1].taken, 1);
}

TEST_F(PostgresInspection, CheckFindsAQueueWithoutWorkers)
{
    sync_wait(db_.queue("mails").enqueue("1"));
    other_.sql("UPDATE skein_jobs SET run_at = run_at - 100");
    EXPECT_THAT(sync_wait(db_.check()),
                Contains(Field(&skein::finding::what, HasSubstr("no registered worker"))));
}

TEST_F(PostgresInspection, NoticesEachCommit)
{
    sync_wait(db_.queue("mails").enqueue("1"));
    std::int64_t seen = sync_wait(db_.changed(0));
    EXPECT_NE(seen, 0);
    for (int iteration = 0; iteration < 3; ++iteration) {
        other_.sql("UPDATE skein_jobs SET priority = priority + 1");
        const std::int64_t next = sync_wait(db_.changed(seen));
        EXPECT_NE(next, seen);
        seen = next;
    }
}

} // namespace
