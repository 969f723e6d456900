#include "sqlite/file/outbox_fixture.hpp"
#include "support/platform/utf8.hpp"
#include "support/refusal.hpp"
#include "support/typed_payloads.hpp"

#include <skein/json.hpp>

#include <sqlite3.h>

#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

/// What an outbox writes on the user's connection, as the database reads it.
class OutboxVerbs : public support::outbox_fixture {};

TEST_F(OutboxVerbs, EnqueueAddsAJobAsTheQueuesVerbDoes)
{
    outbox box = make();
    const std::int64_t id = box.enqueue("emails", R"({"to": "ann"})", {.priority = 3}).id;
    const auto found = db_.run(db_.database().queue("emails").find(id));
    ASSERT_TRUE(found);
    EXPECT_EQ(found->payload, R"({"to": "ann"})");
    EXPECT_EQ(found->priority, 3);
    EXPECT_EQ(found->max_attempts, 10);
    EXPECT_EQ(found->state, job_state::pending);
    EXPECT_EQ(found->created_at.time_since_epoch(), 100s);
}

TEST_F(OutboxVerbs, EnqueueTakesAllOptions)
{
    outbox box = make();
    box.enqueue("q", "1", {.due = 5s, .expires_in = 50s, .max_attempts = 7});
    box.enqueue("q", "2", {.due = clock::wall_time{200s}});
    EXPECT_EQ(value("SELECT group_concat(state || run_at || '/' || coalesce(expires_at, '-') ||"
                    " '/' || max_attempts) FROM _honker_live"),
              "scheduled105/150/7,scheduled200/-/10");
}

TEST_F(OutboxVerbs, EnqueueEndsNoDelayEarly)
{
    db_.advance(700ms);
    make().enqueue("q", "1", {.due = 1s, .expires_in = 2s});
    EXPECT_EQ(value("SELECT run_at || ' ' || expires_at FROM _honker_live"), "102 103");
}

TEST_F(OutboxVerbs, EnqueueTakesTheKindAndDefaultsOfAType)
{
    const std::vector<support::resize> values{{8}};
    outbox box = make();
    box.enqueue("q", values.front());
    box.enqueue("q", values.front(), {.priority = 0});
    box.enqueue_many("q", values);
    EXPECT_EQ(value("SELECT group_concat((payload ->> 'kind') || priority || '/' || max_attempts)"
                    " FROM _honker_live"),
              "resize4/7,resize0/7,resize4/7");
}

TEST_F(OutboxVerbs, EnqueueTakesHeaders)
{
    const headers about{{"tenant", "7"}};
    outbox box = make();
    begin();
    box.enqueue("q", "1", {.headers = about});
    roll_back();
    box.enqueue("q", "2", {.headers = about});
    const job claimed = db_.run(db_.database().queue("q").claim());
    EXPECT_EQ(claimed.payload(), "2");
    EXPECT_EQ(claimed.headers(), about);
}

TEST_F(OutboxVerbs, EnqueueManyReturnsTheNumbersInOrder)
{
    outbox box = make();
    const std::vector<new_job> jobs = {{"1"}, {"2", {.priority = 1}}, {"3"}};
    const std::vector<enqueued_job> enqueued = box.enqueue_many("q", jobs);
    ASSERT_EQ(enqueued.size(), 3U);
    EXPECT_EQ(enqueued[0].id, 1);
    EXPECT_EQ(enqueued[2].id, 3);
    EXPECT_EQ(db_.run(db_.database().queue("q").counts()).pending, 3U);
}

TEST_F(OutboxVerbs, PublishAppendsAMessage)
{
    outbox box = make();
    box.publish("group", "any text", {.priority = 2, .routing_key = "mail"});
    const std::vector<new_message> more = {{"group", "second"}, {"other", "third"}};
    box.publish_many(more);
    const skein::transport messages = db_.database().transport();
    EXPECT_TRUE(db_.run(messages.peek("group")).value().published_at);
    message first = db_.run(messages.claim({.min_priority = 2}));
    EXPECT_EQ(first.payload(), "any text");
    EXPECT_EQ(db_.run(messages.claim()).payload(), "third");
    EXPECT_TRUE(db_.run(first.ack()));
    EXPECT_EQ(db_.run(messages.claim({.min_priority = 2})).payload(), "second");
}

TEST_F(OutboxVerbs, PublishTakesTheTransportOfItsOptions)
{
    outbox box = make({.prefix = "orders", .fair_turns = true});
    box.publish("a", "1");
    box.publish("b", "2");
    const skein::transport orders = db_.database().transport({.prefix = "orders"});
    message first = db_.run(orders.claim());
    EXPECT_EQ(first.payload(), "1");
    EXPECT_EQ(db_.run(orders.claim()).payload(), "2");
}

TEST_F(OutboxVerbs, NotifyReachesAListener)
{
    listener who = db_.run(db_.database().channel("news").listen());
    outbox box = make();
    const std::int64_t id = box.notify("news", "[1]");
    db_.advance(1ms);
    const notification got = db_.run(who.next());
    EXPECT_EQ(got.id, id);
    EXPECT_EQ(got.payload, "[1]");
    EXPECT_EQ(got.created_at.time_since_epoch(), 100s);
}

TEST_F(OutboxVerbs, PublishEventAppendsToAStream)
{
    outbox box = make();
    EXPECT_EQ(box.publish_event("orders", "1"), 1);
    EXPECT_EQ(box.publish_event("orders", "2", {.key = "key"}), 2);
    const std::vector<new_event> more = {{"3"}, {"4", {.key = "k"}}};
    EXPECT_THAT(box.publish_events("orders", more), ElementsAre(3, 4));
    const auto events = db_.run(db_.database().stream("orders").read_since(0));
    ASSERT_EQ(events.size(), 4U);
    EXPECT_EQ(events[0].key, std::nullopt);
    EXPECT_EQ(events[1].key, "key");
    EXPECT_EQ(events[3].payload, "4");
    EXPECT_EQ(events[3].created_at.time_since_epoch(), 100s);
}

TEST_F(OutboxVerbs, TakeValues)
{
    outbox box = make();
    const std::vector<int> numbers = {1, 2};
    box.enqueue("q", numbers);
    box.publish("g", numbers);
    box.notify("c", numbers);
    box.publish_event("t", numbers);
    box.publish_event("t", numbers, {.key = "key"});
    EXPECT_EQ(value("SELECT payload FROM _honker_live"), "[1,2]");
    EXPECT_EQ(value("SELECT event FROM harel_transport_messages"), "[1,2]");
    EXPECT_EQ(value("SELECT payload FROM _honker_notifications"), "[1,2]");
    EXPECT_EQ(value("SELECT group_concat(payload, ' ') FROM _honker_stream"), "[1,2] [1,2]");
}

TEST_F(OutboxVerbs, TakeAConnectionOfTheCInterface)
{
    sqlite3* raw = nullptr;
    ASSERT_EQ(sqlite3_open(skein::support::utf8_of(db_.path()).c_str(), &raw), SQLITE_OK);
    {
        outbox box(raw);
        EXPECT_EQ(box.enqueue("q", "1").id, 1);
    }
    EXPECT_EQ(outbox(raw).enqueue("q", "2").id, 2);
    EXPECT_EQ(sqlite3_close(raw), SQLITE_OK) << "nothing was left unfinished";
}

TEST_F(OutboxVerbs, UseTheSystemClockByDefault)
{
    outbox(own_).enqueue("q", "1");
    EXPECT_EQ(value("SELECT created_at BETWEEN unixepoch() - 60 AND unixepoch() FROM _honker_live"),
              "1");
}

TEST_F(OutboxVerbs, PrepareTheirStatementsOnce)
{
    outbox box = make();
    const auto use = [&] {
        begin();
        box.enqueue("q", "1");
        box.publish("g", "1");
        box.notify("c", "1");
        box.publish_event("t", "1");
        commit();
        std::vector<sqlite3_stmt*> all;
        for (sqlite3_stmt* prepared = sqlite3_next_stmt(own_.getHandle(), nullptr);
             prepared != nullptr; prepared = sqlite3_next_stmt(own_.getHandle(), prepared)) {
            all.push_back(prepared);
        }
        return all;
    };
    use(); // makes the tables
    const auto before = use();
    const support::statement_counter counter(own_.getHandle());
    EXPECT_EQ(use(), before);
    EXPECT_EQ(counter.count("sqlite_schema"), 0U) << "looks for its tables each time";
}

TEST_F(OutboxVerbs, KeepTheUsersLastInsertRowid)
{
    outbox box = make();
    own_.exec("INSERT INTO orders VALUES (77)");
    box.enqueue("q", "1");
    box.enqueue("q", "2");
    EXPECT_EQ(own_.getLastInsertRowid(), 77);
}

TEST_F(OutboxVerbs, CanBeMoved)
{
    outbox first = make();
    first.enqueue("q", "1");
    outbox second = std::move(first);
    second.enqueue("q", "2");
    first = std::move(second);
    EXPECT_EQ(first.enqueue("q", "3").id, 3);
}

TEST_F(OutboxVerbs, WorkInsideACallbackOfTheDatabase)
{
    const auto work = [&](transaction& tx) {
        return outbox(tx.sqlite(), {.clock = db_.clock_to_share()}).enqueue("q", "1");
    };
    auto waiting = db_.start(db_.database().queue("q").claim());
    db_.settle();
    EXPECT_EQ(db_.run(db_.database().transaction(work)).id, 1);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(OutboxVerbs, AllTakeValues)
{
    const std::vector<int> value{7};
    outbox box = make();
    box.enqueue("q", value, {.priority = 1});
    box.publish("g", value, {.priority = 1});
    box.publish_event("t", value);
    box.publish_event("t", value, {.key = "key"});
    box.notify("c", value);
    EXPECT_THAT(support::plain_connection(db_.path())
                    .sql("SELECT payload FROM _honker_live UNION ALL SELECT event FROM "
                         "harel_transport_messages"
                         " UNION ALL SELECT payload FROM _honker_stream"
                         " UNION ALL SELECT payload FROM _honker_notifications"),
                ElementsAre("[7]", "[7]", "[7]", "[7]", "[7]"));
}

TEST(OutboxConnection, OverwritesWhatItDeletes)
{
    for (const auto& [before, after] : {std::pair("OFF", 1), std::pair("FAST", 2)}) {
        SQLite::Database own(":memory:", SQLite::OPEN_READWRITE);
        own.exec(std::string("PRAGMA secure_delete = ") + before);
        const skein::outbox protecting(own);
        EXPECT_EQ(own.execAndGet("PRAGMA secure_delete").getInt(), after);
    }
}

} // namespace
