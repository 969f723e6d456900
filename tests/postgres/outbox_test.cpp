#include "postgres/postgres_fixture.hpp"
#include "support/typed_payloads.hpp"

#include <skein/postgres/outbox.hpp>

#include <array>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class PostgresOutbox : public support::postgres_fixture {
protected:
    PostgresOutbox()
    {
        sync_wait(emails_.sweep_expired()); // makes the tables
        sync_wait(orders_.repair());
        sync_wait(events_.forget_consumer("none"));
    }

    const queue emails_ = db_.queue("emails");
    const transport orders_ = db_.transport();
    const stream events_ = db_.stream("orders");
    const postgres::outbox outbox_{other_.handle(), {.schema = schema_}};
};

TEST_F(PostgresOutbox, WritesWithTheTransactionOrNotAtAll)
{
    other_.sql("BEGIN");
    outbox_.enqueue("emails", "1");
    outbox_.publish("ann", "one");
    EXPECT_FALSE(sync_wait(emails_.try_claim()));
    other_.sql("ROLLBACK; BEGIN");
    const std::array<new_job, 2> both{new_job{"2", {.priority = 1}}, new_job{"3", {.priority = 2}}};
    EXPECT_EQ(outbox_.enqueue_many("emails", both).size(), 2U);
    outbox_.publish("ann", "two");
    other_.sql("COMMIT");
    EXPECT_EQ(sync_wait(emails_.claim()).payload(), "3");
    EXPECT_TRUE(sync_wait(orders_.peek("ann")).value().published_at);
    EXPECT_EQ(sync_wait(orders_.claim()).payload(), "two");
}

TEST_F(PostgresOutbox, PublishesEventsAndNotificationsWithTheTransactionOrNotAtAll)
{
    listener inbox = sync_wait(db_.channel("orders").listen());
    const headers about{{"tenant", "7"}};
    other_.sql("BEGIN");
    outbox_.notify("orders", "1");
    outbox_.publish_event("orders", "1");
    other_.sql("ROLLBACK; BEGIN");
    const std::int64_t id = outbox_.notify("orders", "2", {.headers = about});
    const std::int64_t first =
        outbox_.publish_event("orders", "2", {.headers = about, .key = "key"});
    const std::array<new_event, 2> both{new_event{"3"}, new_event{"4"}};
    const std::vector<std::int64_t> rest = outbox_.publish_events("orders", both);
    EXPECT_FALSE(sync_wait(inbox.try_next()));
    other_.sql("COMMIT");

    const notification note = sync_wait(inbox.next());
    EXPECT_EQ(note.id, id);
    EXPECT_EQ(note.payload, "2");
    EXPECT_EQ(note.headers, about);
    const std::vector<stream_event> found = sync_wait(events_.read_since(0));
    ASSERT_EQ(found.size(), 3U);
    EXPECT_EQ(found[0].offset, first);
    EXPECT_EQ(found[0].key, "key");
    EXPECT_EQ(found[0].headers, about);
    EXPECT_EQ((std::vector{found[1].offset, found[2].offset}), rest);
}

TEST_F(PostgresOutbox, TakesTheKindAndDefaultsOfAType)
{
    outbox_.enqueue("emails", support::resize{8});
    const job claimed = sync_wait(emails_.claim());
    EXPECT_EQ(claimed.kind(), "resize");
    EXPECT_EQ(claimed.max_attempts(), 7);
}

TEST_F(PostgresOutbox, WakesAClaimThatWaits)
{
    std::optional<job> claimed;
    std::thread waiting([&] { claimed = sync_wait(emails_.claim_within(1min)); });
    outbox_.enqueue("emails", "1");
    waiting.join();
    EXPECT_TRUE(claimed);
}

TEST_F(PostgresOutbox, RefusesWhatTheQueueRefuses)
{
    EXPECT_THROW(outbox_.enqueue("emails", "no json"), error);
    EXPECT_THROW(outbox_.publish("ann", "1", {.priority = 9}), error);
    EXPECT_THROW(outbox_.publish_event("orders", "no json"), error);
    EXPECT_THROW(outbox_.notify("orders", "no json"), error);
    EXPECT_THROW(postgres::outbox(nullptr), error);
    try {
        postgres::outbox(other_.handle(), {.schema = "elsewhere"}).enqueue("emails", "1");
        FAIL() << "there are no tables";
    } catch (const error& refusal) {
        EXPECT_EQ(refusal.code(), errc::storage_failure);
        EXPECT_THAT(refusal.what(), ::testing::HasSubstr("create tables"));
    }
}

} // namespace
