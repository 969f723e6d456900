#include "stream/stream_fixture.hpp"

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::offsets_of;
using support::operation;
using support::statement_counter;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

using StreamWaiting = support::stream_fixture;

TEST_F(StreamWaiting, EndsWithAnEventOfATransaction)
{
    consumer who = consume();
    auto wait = db_.start(who.next_many(10));
    const auto publish = [&](transaction& tx) {
        stream_.publish(tx, "1");
        stream_.publish(tx, "2");
    };
    db_.run(db_.database().transaction(publish));
    ASSERT_TRUE(wait.is_done());
    EXPECT_THAT(offsets_of(wait.result()), ElementsAre(1, 2));
}

TEST_F(StreamWaiting, CostsNoStatementHoweverManyWaitAndOneQueryWakesThem)
{
    publish();
    std::vector<consumer> all;
    std::vector<operation<stream_event>> waits;
    for (int each = 0; each < 1000; ++each) {
        all.push_back(
            consume("c" + std::to_string(each), {.starts_at_end = true, .ignores_saved = true}));
        waits.push_back(db_.start(all.back().next()));
    }
    db_.settle();
    db_.advance(1ms);
    const statement_counter statements(db_.handle());
    for (int each = 0; each < 10; ++each) {
        db_.advance(6s);
    }
    EXPECT_EQ(statements.count("_honker_stream"), 0U);
    EXPECT_EQ(statements.count("BEGIN"), 0U);
    publish();
    for (auto& each : waits) {
        ASSERT_TRUE(each.is_done());
        EXPECT_EQ(each.result().offset, 2);
    }
    EXPECT_EQ(statements.count("FROM _honker_stream "), 1U);
}

TEST_F(StreamWaiting, IsNotDisturbedByOtherTopics)
{
    consumer who = consume();
    auto wait = db_.start(who.next());
    db_.settle();
    const stream other = db_.database().stream("payments");
    db_.run(other.publish("1"));
    const statement_counter statements(db_.handle());
    for (int each = 0; each < 10; ++each) {
        db_.run(other.publish("1"));
    }
    EXPECT_EQ(statements.count("FROM _honker_stream "), 0U);
    EXPECT_FALSE(wait.is_done());
}

TEST_F(StreamWaiting, MayBeginBeforeThereAreTables)
{
    support::manual_database other(db_.path(), support::manual_database::quick(),
                                   db_.clock_to_share());
    consumer who = consume();
    auto wait = db_.start(who.next());
    db_.settle();
    other.run(other.database().stream("orders").publish("1"));
    db_.advance(1ms);
    ASSERT_TRUE(wait.is_done());
    EXPECT_EQ(wait.result().offset, 1);
}

} // namespace
