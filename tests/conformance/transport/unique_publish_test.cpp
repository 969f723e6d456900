#include "support/manual_fixture.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::Field;

class UniquePublish : public support::manual_fixture {
protected:
    published_message publish(const char* group, const message_unique_options& unique)
    {
        return db_.run(groups_.publish(group, "1", {.unique = unique}));
    }

    const transport groups_ = db_.database().transport();
};

TEST_F(UniquePublish, ReturnsTheNumberOfEachMessageAlsoWithoutAKey)
{
    auto first = db_.start(groups_.publish("g", "1"));
    auto others = db_.launch(
        groups_.publish_many({{"g", "2"}, {"g", "3", {.headers = {{"a", "b"}}}}, {"g", "4"}}));
    std::vector<published_message> results = others.result();
    results.insert(results.begin(), first.result());
    const list_page<message_info> stored = db_.run(groups_.messages("g"));
    ASSERT_EQ(stored.size(), 4U);
    for (const message_info& entry : stored) {
        const published_message& result = results.at(std::stoul(entry.payload) - 1);
        EXPECT_EQ(result.seq, entry.seq);
        EXPECT_TRUE(result.is_new);
    }
}

TEST_F(UniquePublish, OfADuplicateWritesNothingAndCreatesNoGroup)
{
    const published_message first = publish("g", {.key = "k"});
    const published_message second = publish("other", {.key = "k"});
    EXPECT_TRUE(first.is_new);
    EXPECT_FALSE(second.is_new);
    EXPECT_EQ(second.seq, first.seq);
    EXPECT_THAT(db_.run(groups_.groups()), ElementsAre(Field(&transport_group::name, "g")));
}

TEST_F(UniquePublish, KeepsItsKeyForADayWhateverBecomesOfTheMessage)
{
    for (const char* const key : {"acked", "failed", "purged"}) {
        publish(key, {.key = key});
    }
    db_.run(db_.run(groups_.claim()).ack());
    db_.run(db_.run(groups_.claim()).fail("broken", to_dead_letters{"q"}));
    db_.run(groups_.purge("purged"));
    db_.advance(24h - 1s);
    for (const char* const key : {"acked", "failed", "purged"}) {
        EXPECT_FALSE(publish("g", {.key = key}).is_new) << key;
    }
    db_.advance(1s);
    const published_message again = publish("g", {.key = "acked"});
    EXPECT_TRUE(again.is_new);
    EXPECT_EQ(publish("g", {.key = "acked"}).seq, again.seq);
}

TEST_F(UniquePublish, TakesAPeriod)
{
    publish("g", {.key = "short", .period = 10s});
    publish("g", {.key = "long", .period = forever});
    db_.advance(10s);
    EXPECT_TRUE(publish("g", {.key = "short"}).is_new);
    db_.advance(10'000h);
    EXPECT_FALSE(publish("g", {.key = "long"}).is_new);
    const auto refused = db_.launch(groups_.publish("g", "1", {.unique = {"k", 0s}}));
    EXPECT_EQ(refused.error(), errc::invalid_argument);
}

/// A key that is still stored would hold again once the clock is back in its period.
TEST_F(UniquePublish, RemovesExpiredKeysWithoutMaintenance)
{
    const clock::wall_time start = db_.now();
    publish("g", {.key = "short", .period = 10s});
    publish("g", {.key = "long", .period = 1h});
    db_.advance(20s);
    publish("g", {.key = "later"});
    db_.clock().set_wall(start + 5s);
    EXPECT_TRUE(publish("g", {.key = "short"}).is_new);
    EXPECT_FALSE(publish("g", {.key = "long"}).is_new);
}

TEST_F(UniquePublish, OfManyMessagesSkipsTheDuplicatesOneByOne)
{
    const published_message earlier = publish("g", {.key = "a"});
    const publish_options a{.unique = {.key = "a"}};
    const publish_options b{.unique = {.key = "b"}};
    const std::vector<published_message> results =
        db_.run(groups_.publish_many({{"g", "2", b}, {"g", "3", a}, {"g", "4"}, {"g", "5", b}}));
    const auto is_new = [](bool value) { return Field(&published_message::is_new, value); };
    ASSERT_THAT(results, ElementsAre(is_new(true), is_new(false), is_new(true), is_new(false)));
    EXPECT_EQ(results[1].seq, earlier.seq);
    EXPECT_EQ(results[3].seq, results[0].seq);
    const auto has = [](const char* payload) { return Field(&message_info::payload, payload); };
    EXPECT_THAT(db_.run(groups_.messages("g")), ElementsAre(has("1"), has("2"), has("4")));
}

TEST_F(UniquePublish, TakesNoKeyIfItsTransactionIsRolledBack)
{
    const auto undone = [&](transaction& tx) {
        EXPECT_TRUE(groups_.publish(tx, "g", "1", {.unique = {.key = "k"}}).is_new);
        EXPECT_FALSE(groups_.publish(tx, "g", "1", {.unique = {.key = "k"}}).is_new);
        throw std::runtime_error("undone");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    EXPECT_TRUE(publish("g", {.key = "k"}).is_new);
}

TEST_F(UniquePublish, IsNotHeldBackByAKeyThatAClockFarAheadHasWritten)
{
    const clock::wall_time now = db_.now();
    db_.clock().set_wall(now + 1000h);
    publish("g", {.key = "k"});
    db_.clock().set_wall(now);
    EXPECT_TRUE(publish("g", {.key = "k"}).is_new);
}

} // namespace
