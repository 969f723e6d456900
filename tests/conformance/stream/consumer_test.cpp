#include "support/refusal.hpp"
#include "support/topic_fixture.hpp"

#include <limits>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;
using support::manual_database;

using support::offsets_of;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class StreamConsumer : public support::topic_fixture {};

TEST_F(StreamConsumer, HandsOutEachEventInItsOrder)
{
    publish_many(250);
    consumer who = consume();
    EXPECT_EQ(who.topic(), "orders");
    EXPECT_EQ(who.name(), "c");
    EXPECT_EQ(who.offset(), 0);
    const stream_event first = db_.run(who.next());
    EXPECT_EQ(first.offset, 1);
    EXPECT_EQ(first.payload, "1");
    EXPECT_EQ(first.created_at.time_since_epoch(), 100s);
    EXPECT_EQ(who.offset(), 1);
    const support::numbers rest = drain(who);
    ASSERT_EQ(rest.size(), 249U);
    for (std::size_t index = 0; index < rest.size(); ++index) {
        ASSERT_EQ(rest[index], static_cast<std::int64_t>(index) + 2);
    }
    EXPECT_EQ(who.offset(), 250);
    EXPECT_FALSE(db_.run(who.try_next()));
}

TEST_F(StreamConsumer, HandsOutNothingOfOtherTopics)
{
    consumer who = consume();
    publish();
    db_.run(db_.database().stream("order").publish("1"));
    db_.run(db_.database().stream("orders@").publish("1"));
    publish();
    EXPECT_THAT(drain(who), ElementsAre(1, 4));
}

TEST_F(StreamConsumer, HandsOutKeys)
{
    db_.run(stream_.publish("1", {.key = "customer-3"}));
    consumer who = consume();
    EXPECT_EQ(db_.run(who.next()).key, "customer-3");
}

TEST_F(StreamConsumer, NextManyReturnsEventsInBatches)
{
    publish_many(250);
    consumer who = consume();
    EXPECT_THAT(offsets_of(db_.run(who.next_many(3))), ElementsAre(1, 2, 3));
    EXPECT_EQ(who.offset(), 3);
    EXPECT_EQ(db_.run(who.next()).offset, 4);
    EXPECT_EQ(db_.run(who.next_many(1000)).size(), 96U) << "the rest of what was read before";
    EXPECT_EQ(db_.run(who.next_many(1000)).size(), 150U);
    EXPECT_THAT(db_.run(who.next_many_within(0s, 7)), IsEmpty());
}

TEST_F(StreamConsumer, ReadsAThousandAtOnceWhenThatIsWanted)
{
    publish_many(1200);
    consumer who = consume();
    EXPECT_EQ(db_.run(who.next_many(1000)).size(), 1000U);
    EXPECT_EQ(db_.run(who.next_many_within(0s, 1000)).size(), 200U);
}

TEST_F(StreamConsumer, ReadsMoreAtOnceWhileItIsBehind)
{
    consumer who = consume();
    const auto size_of_next_read = [&] {
        const std::int64_t before = who.offset();
        db_.run(who.next());
        // What is left of a read comes alone.
        while (db_.run(who.next_many(1000)).size() == 1000) {
        }
        return who.offset() - before;
    };
    publish_many(7250);
    for (const std::int64_t size : {100, 200, 400, 800, 1600, 2048, 2048, 54}) {
        EXPECT_EQ(size_of_next_read(), size);
    }
    publish_many(300);
    EXPECT_EQ(size_of_next_read(), 100) << "it had caught up";
}

TEST_F(StreamConsumer, HandsOutEveryEventOfLongPayloads)
{
    const std::string payload = '"' + std::string(400'000, 'x') + '"';
    for (int iteration = 0; iteration < 7; ++iteration) {
        publish(payload);
    }
    consumer who = consume();
    EXPECT_EQ(db_.run(who.next_many(10)).size(), 3U) << "a page ends at a mebibyte";
    EXPECT_THAT(drain(who), ElementsAre(4, 5, 6, 7));
}

TEST_F(StreamConsumer, RefusesToReadZeroOrTooManyEvents)
{
    consumer who = consume();
    for (const std::size_t max_count : {std::size_t{0}, std::size_t{1001}}) {
        EXPECT_EQ(code_of([&] { return who.next_many(max_count); }), errc::invalid_argument);
        EXPECT_EQ(code_of([&] { return who.next_many_within(0s, max_count); }),
                  errc::invalid_argument);
        EXPECT_EQ(code_of([&] { return who.next_many_within(1s, max_count); }),
                  errc::invalid_argument);
    }
}

TEST_F(StreamConsumer, NewConsumerStartsAtTheFirstEvent)
{
    publish_many(3);
    consumer who = consume();
    EXPECT_EQ(saved(), 0) << "it is known from the first moment on";
    EXPECT_THAT(drain(who), ElementsAre(1, 2, 3));
}

TEST_F(StreamConsumer, NewConsumerGetsNoLagErrorForEarlierRemovals)
{
    publish_many(5);
    db_.run(stream_.prune({.keep = 2}));
    consumer who = consume();
    EXPECT_EQ(who.offset(), 3);
    EXPECT_EQ(saved(), 3);
    consumer again = consume();
    EXPECT_THAT(drain(who), ElementsAre(4, 5));
    EXPECT_THAT(drain(again), ElementsAre(4, 5));
}

TEST_F(StreamConsumer, NewConsumerStartsAtTheEndIfAllEventsWereRemoved)
{
    publish_many(5);
    db_.run(stream_.prune({.keep = 0}));
    consumer who = consume();
    EXPECT_EQ(saved(), 5);
    publish();
    EXPECT_THAT(drain(who), ElementsAre(6));
}

TEST_F(StreamConsumer, NewConsumerMayStartAtTheEnd)
{
    publish_many(3);
    consumer who = consume("c", {.start = consumer_start::saved_or_end});
    EXPECT_EQ(saved(), 3);
    EXPECT_FALSE(db_.run(who.try_next()));
    publish();
    EXPECT_THAT(drain(who), ElementsAre(4));
}

TEST_F(StreamConsumer, ResumesAfterItsSavedOffset)
{
    publish_many(5);
    db_.run(consume().save(3));
    for (const auto start : {consumer_start::saved_or_first, consumer_start::saved_or_end}) {
        consumer who = consume("c", {.start = start});
        EXPECT_EQ(who.offset(), 3);
        EXPECT_THAT(drain(who), ElementsAre(4, 5));
    }
    EXPECT_EQ(saved(), 3) << "nobody has saved";
}

TEST_F(StreamConsumer, ExplicitStartLeavesTheSavedOffsetUnchanged)
{
    publish_many(5);
    db_.run(consume().save(3));
    consumer first = consume("c", {.start = consumer_start::first});
    consumer end = consume("c", {.start = consumer_start::end});
    consumer behind = consume("c", {.start = after_offset{1}});
    consumer ahead = consume("c", {.start = after_offset{4}});
    EXPECT_EQ(saved(), 3);
    EXPECT_THAT(drain(first), ElementsAre(1, 2, 3, 4, 5));
    EXPECT_THAT(drain(behind), ElementsAre(2, 3, 4, 5));
    EXPECT_THAT(drain(ahead), ElementsAre(5));
    EXPECT_FALSE(db_.run(end.try_next()));
    publish();
    EXPECT_THAT(drain(end), ElementsAre(6));
    EXPECT_EQ(saved(), 3);
}

TEST_F(StreamConsumer, NewConsumerIsRegisteredAtItsStartOffset)
{
    publish_many(5);
    consume("first", {.start = consumer_start::first});
    consume("end", {.start = consumer_start::end});
    consume("behind", {.start = after_offset{2}});
    EXPECT_EQ(db_.run(stream_.consumers()),
              (std::map<std::string, std::int64_t>{{"first", 0}, {"behind", 2}, {"end", 5}}));
}

TEST_F(StreamConsumer, MayStartAfterAnyOffset)
{
    publish_many(2);
    consumer low =
        consume("low", {.start = after_offset{std::numeric_limits<std::int64_t>::min()}});
    consumer high =
        consume("high", {.start = after_offset{std::numeric_limits<std::int64_t>::max()}});
    EXPECT_THAT(drain(low), ElementsAre(1, 2));
    EXPECT_FALSE(db_.run(high.try_next()));
    EXPECT_EQ(saved("high"), std::numeric_limits<std::int64_t>::max());
}

TEST_F(StreamConsumer, RefusesAnInvalidStart)
{
    const consumer_options options{.start = static_cast<consumer_start>(7)};
    support::expect_refused("start: ", [&] { return stream_.consumer("c", options); });
    EXPECT_THAT(db_.run(stream_.consumers()), IsEmpty());
}

TEST_F(StreamConsumer, TakesOneCallAtATime)
{
    consumer who = consume();
    auto first = db_.launch(who.next());
    auto second = db_.launch(who.try_next());
    EXPECT_EQ(second.error(), errc::invalid_argument);
    publish();
    EXPECT_EQ(first.result().offset, 1);
    publish();
    EXPECT_EQ(db_.run(who.next()).offset, 2);
}

TEST_F(StreamConsumer, TwoConsumersOfOneNameEachGetAllEvents)
{
    consumer one = consume();
    consumer two = consume();
    publish_many(3);
    EXPECT_THAT(drain(one), ElementsAre(1, 2, 3));
    EXPECT_TRUE(db_.run(one.save()));
    EXPECT_EQ(db_.run(two.next()).offset, 1);
    EXPECT_FALSE(db_.run(two.save())) << "the highest counts";
    EXPECT_EQ(saved(), 3);
    EXPECT_THAT(drain(two), ElementsAre(2, 3));
}

TEST_F(StreamConsumer, ReportsLagOnceAndContinues)
{
    publish_many(5);
    consumer who = consume();
    db_.run(stream_.prune({.keep = 2}));
    try {
        db_.run(who.next());
        ADD_FAILURE() << "not told";
    } catch (const lagged& told) {
        EXPECT_EQ(told.first(), 1);
        EXPECT_EQ(told.last(), 3);
    }
    EXPECT_EQ(who.offset(), 0);
    EXPECT_THAT(drain(who), ElementsAre(4, 5));
}

TEST_F(StreamConsumer, ReportsLagIfEventsAfterItsStartWereRemoved)
{
    publish_many(5);
    db_.run(consume().save(1));
    db_.run(stream_.prune({.keep = 2}));
    consumer resumed = consume();
    consumer from_offset = consume("another", {.start = after_offset{2}});
    for (consumer* who : {&resumed, &from_offset}) {
        EXPECT_THROW(db_.run(who->next()), lagged);
        EXPECT_THAT(drain(*who), ElementsAre(4, 5));
    }
    consumer up_to_date = consume("third", {.start = after_offset{3}});
    EXPECT_THAT(drain(up_to_date), ElementsAre(4, 5)) << "it has missed nothing";
}

TEST_F(StreamConsumer, ReportsLagEvenIfNoEventIsLeft)
{
    publish_many(5);
    consumer who = consume();
    db_.run(stream_.prune({.keep = 0}));
    EXPECT_THROW(db_.run(who.try_next()), lagged);
    EXPECT_FALSE(db_.run(who.try_next()));
    auto wait = db_.launch(who.next());
    publish();
    ASSERT_TRUE(wait.is_done());
    EXPECT_EQ(wait.result().offset, 6);
}

TEST_F(StreamConsumer, ForgottenConsumerStartsOver)
{
    publish_many(3);
    consumer who = consume();
    drain(who);
    db_.run(who.save());
    EXPECT_TRUE(db_.run(stream_.forget_consumer("c")));
    EXPECT_FALSE(db_.run(stream_.forget_consumer("c")));
    EXPECT_THAT(db_.run(stream_.consumers()), IsEmpty());
    EXPECT_TRUE(db_.run(who.save())) << "it is entered again";
    EXPECT_TRUE(db_.run(stream_.forget_consumer("c")));
    consumer again = consume();
    EXPECT_THAT(drain(again), ElementsAre(1, 2, 3));
}

TEST_F(StreamConsumer, KeepsItsPlacePerTopic)
{
    const stream other = db_.database().stream("payments");
    db_.run(other.publish("1"));
    publish();
    db_.run(consume().save(2));
    consumer other_consumer = db_.run(other.consumer("c"));
    EXPECT_EQ(db_.run(other_consumer.next()).offset, 1);
    EXPECT_EQ(db_.run(other.consumers()), (std::map<std::string, std::int64_t>{{"c", 0}}));
    EXPECT_EQ(saved(), 2);
}

class StreamWaiting : public support::topic_fixture {};

TEST_F(StreamWaiting, EndsWithTheDatabase)
{
    consumer who = consume();
    auto wait = db_.launch(who.next());
    db_.run(db_.database().close());
    EXPECT_EQ(wait.error(), errc::closed);
    auto after = db_.launch(who.next());
    auto saving = db_.launch(who.save(7));
    EXPECT_EQ(after.error(), errc::closed);
    EXPECT_EQ(saving.error(), errc::closed);
}

TEST_F(StreamWaiting, GoesOnWhenTheConsumerIsDropped)
{
    std::optional<consumer> who = consume();
    auto wait = db_.launch(who->next());
    who.reset();
    publish();
    ASSERT_TRUE(wait.is_done());
    EXPECT_EQ(wait.result().offset, 1);
}

TEST_F(StreamWaiting, EndsAtItsLimit)
{
    consumer who = consume();
    auto one = db_.launch(who.next_within(5s));
    db_.advance(4s);
    EXPECT_FALSE(one.is_done());
    db_.advance(1s);
    ASSERT_TRUE(one.is_done());
    EXPECT_FALSE(one.result());
    auto many = db_.launch(who.next_many_within(5s, 7));
    db_.advance(5s);
    ASSERT_TRUE(many.is_done());
    EXPECT_THAT(many.result(), IsEmpty());
    publish();
    EXPECT_EQ(db_.run(who.next_within(-1s))->offset, 1);
}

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

TEST_F(StreamWaiting, MayBeginBeforeThereAreTables)
{
    manual_database other = db_.beside();
    consumer who = consume();
    auto wait = db_.launch(who.next());
    other.run(other.database().stream("orders").publish("1"));
    db_.await_foreign_commit(wait);
    EXPECT_EQ(wait.result().offset, 1);
}

} // namespace
