#include "support/asio.hpp"
#include "support/topic_fixture.hpp"

#include <optional>
#include <set>
#include <variant>

#include SKEIN_ASIO_HEADER(experimental/awaitable_operators.hpp)

namespace {

using namespace std::chrono_literals;
using namespace skein;
using namespace asio::experimental::awaitable_operators;

using support::offsets_of;
using ::testing::ElementsAre;

class StreamSaving : public support::topic_fixture {
protected:
    consumer consume_automatically() { return consume("c", {.auto_save = true}); }
};

TEST_F(StreamSaving, SavesTheLastDeliveredOffset)
{
    publish_many(3);
    consumer who = consume();
    EXPECT_FALSE(db_.run(who.save())) << "nothing was handed out";
    db_.run(who.next());
    db_.run(who.next());
    EXPECT_TRUE(db_.run(who.save()));
    EXPECT_EQ(saved(), 2);
    EXPECT_FALSE(db_.run(who.save()));
    EXPECT_TRUE(db_.run(who.save(3)));
    EXPECT_FALSE(db_.run(who.save(1))) << "it never goes down";
    EXPECT_EQ(saved(), 3);
}

TEST_F(StreamSaving, StopInTheMiddleOfAPageSavesAutomaticallyAndEnds)
{
    publish_many(50);
    std::stop_source stopper;
    const auto read_three = [&]() -> asio::awaitable<int> {
        consumer who = co_await stream_.consumer("c", {.auto_save = true});
        int count = 0;
        while (const auto event = co_await until(stopper.get_token(), who.next())) {
            if (++count == 3) {
                stopper.request_stop();
            }
        }
        co_return count;
    };
    EXPECT_EQ(db_.run(read_three()), 3);
    EXPECT_EQ(saved(), 3);
}

TEST_F(StreamSaving, DroppedConsumerDoesNotSaveTheEventInProgress)
{
    publish_many(50);
    {
        consumer who = consume_automatically();
        db_.run(who.next());
        db_.run(who.next());
    }
    EXPECT_LT(saved(), 2);
}

TEST_F(StreamSaving, CoversOnlyEventsDeliveredBeforeTheCall)
{
    publish_many(3);
    consumer who = consume();
    db_.run(who.next());
    asio::awaitable<bool> save = who.save();
    db_.run(who.next());
    EXPECT_TRUE(db_.run(std::move(save)));
    EXPECT_EQ(saved(), 1);
}

TEST_F(StreamSaving, KeepsTheSavedOffsetIfNothingWasDelivered)
{
    publish_many(5);
    db_.run(consume().save(2));
    consumer ahead = consume("c", {.start = consumer_start::end});
    EXPECT_FALSE(db_.run(ahead.save()));
    EXPECT_EQ(saved(), 2);
}

TEST_F(StreamSaving, SavedOffsetMayBeAheadOfTheDeliveredEvents)
{
    publish_many(5);
    consumer who = consume();
    EXPECT_TRUE(db_.run(who.save(4)));
    EXPECT_THAT(drain(who), ElementsAre(1, 2, 3, 4, 5)) << "it goes on where it is";
    consumer next = consume();
    EXPECT_THAT(drain(next), ElementsAre(5));
}

TEST_F(StreamSaving, IsPossibleWhileACallWaits)
{
    publish();
    consumer who = consume();
    drain(who);
    auto wait = db_.launch(who.next());
    EXPECT_TRUE(db_.run(who.save()));
    EXPECT_EQ(saved(), 1);
    publish();
    EXPECT_EQ(wait.result().offset, 2);
}

TEST_F(StreamSaving, AutomaticSavePrecedesTheNextRead)
{
    publish_many(150);
    consumer who = consume_automatically();
    for (int iteration = 0; iteration < 100; ++iteration) {
        db_.run(who.next());
        ASSERT_EQ(saved(), 0) << "the same page";
    }
    EXPECT_EQ(db_.run(who.next()).offset, 101);
    EXPECT_EQ(saved(), 100);
    EXPECT_EQ(drain(who).size(), 49U);
    EXPECT_EQ(saved(), 150) << "also when there is nothing more";
}

TEST_F(StreamSaving, AutomaticSaveKeepsReadsSmall)
{
    publish_many(400);
    consumer who = consume_automatically();
    for (int index = 0; index <= 300; ++index) {
        db_.run(who.next());
        ASSERT_EQ(saved(), index / 100 * 100);
    }
}

TEST_F(StreamSaving, AutomaticSaveHappensBeforeItWaits)
{
    publish();
    consumer who = consume_automatically();
    db_.run(who.next());
    auto wait = db_.launch(who.next_within(5s));
    EXPECT_FALSE(wait.is_done());
    EXPECT_EQ(saved(), 1);
    db_.advance(5s);
    ASSERT_TRUE(wait.is_done());
    EXPECT_FALSE(wait.result());
}

TEST_F(StreamSaving, AutomaticSaveHasHappenedWhenTheWaitIsCancelled)
{
    publish();
    consumer who = consume_automatically();
    db_.run(who.next());
    auto wait = db_.launch(who.next());
    wait.cancel();
    db_.settle();
    EXPECT_EQ(wait.error(), support::operation_aborted);
    EXPECT_EQ(saved(), 1);
    publish();
    EXPECT_THAT(drain(who), ElementsAre(2));
}

TEST_F(StreamSaving, AutomaticSaveCoversEventsDeliveredBeforeALag)
{
    publish_many(2);
    consumer who = consume_automatically();
    drain(who);
    publish_many(5);
    EXPECT_EQ(db_.run(who.next()).offset, 3);
    EXPECT_THAT(offsets_of(db_.run(who.next_many(10))), ElementsAre(4, 5, 6, 7));
    publish_many(3);
    db_.run(stream_.prune({.keep = 1}));
    EXPECT_THROW(db_.run(who.next()), lagged);
    EXPECT_EQ(saved(), 7);
    EXPECT_THAT(drain(who), ElementsAre(10));
    EXPECT_EQ(saved(), 10);
    consumer again = consume_automatically();
    EXPECT_FALSE(db_.run(again.try_next())) << "it was told already, and has gone on";
}

TEST_F(StreamSaving, DroppedConsumerDoesNotSaveAutomatically)
{
    publish_many(2);
    {
        consumer who = consume_automatically();
        db_.run(who.next());
    }
    db_.settle();
    EXPECT_EQ(saved(), 0) << "nobody knows whether it was done with";
    consumer who = consume_automatically();
    EXPECT_EQ(db_.run(who.next()).offset, 1);
    EXPECT_TRUE(db_.run(who.save())) << "who knows it says so";
}

TEST_F(StreamSaving, CommitsTogetherWithItsEffect)
{
    publish_many(3);
    consumer who = consume();
    db_.run(who.next());
    const auto fail = [&](transaction& tx) {
        who.save(tx);
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(fail)), std::runtime_error);
    EXPECT_EQ(saved(), 0);
    const auto work = [&](transaction& tx) {
        who.save(tx);
        who.save(tx);
        who.save(tx, 1);
        who.save(tx, 2);
    };
    db_.run(db_.database().transaction(work));
    EXPECT_EQ(saved(), 2);
}

TEST_F(StreamSaving, WritesNothingInATransactionIfNothingWasDelivered)
{
    consumer who = consume("c", {.start = after_offset{7}});
    db_.run(stream_.forget_consumer("c"));
    const auto work = [&](transaction& tx) { who.save(tx); };
    db_.run(db_.database().transaction(work));
    EXPECT_FALSE(saved());
}

TEST_F(StreamSaving, OutlivesTheDatabaseObject)
{
    publish_many(3);
    db_.run(consume().save(2));
    db_.reopen();
    stream_ = db_.database().stream("orders");
    consumer who = consume();
    EXPECT_THAT(drain(who), ElementsAre(3));
}

TEST_F(StreamSaving, EventsAfterTheLastAutomaticSaveAreRepeated)
{
    publish_many(150);
    {
        consumer who = consume_automatically();
        EXPECT_EQ(db_.run(who.next_many(100)).size(), 100U);
        EXPECT_EQ(db_.run(who.next_many(7)).size(), 7U);
    }
    db_.reopen();
    stream_ = db_.database().stream("orders");
    consumer who = consume_automatically();
    EXPECT_EQ(db_.run(who.next()).offset, 101);
}

TEST_F(StreamSaving, CancelledCallStillSavesTheEarlierEvents)
{
    publish();
    consumer who = consume_automatically();
    db_.run(who.next());
    auto call = db_.start(who.next());
    call.cancel();
    db_.settle();
    EXPECT_EQ(call.error(), support::operation_aborted);
    EXPECT_EQ(saved(), 1);
}

TEST_F(StreamSaving, AutomaticSaveSkipsNoEventAtAnyCancellationPoint)
{
    publish_many(3);
    consumer who = consume_automatically();
    db_.run(who.next_many(3));
    publish_many(2);
    std::set<std::int64_t> when_cancelled;
    for (std::size_t steps = 0; who.offset() == 3 && steps < 100; ++steps) {
        auto call = db_.start(who.next());
        db_.poll(static_cast<int>(steps));
        call.cancel();
        db_.settle();
        if (call.has_failed()) {
            when_cancelled.insert(saved().value());
        }
        ASSERT_EQ(call.has_failed(), who.offset() == 3) << "in step " << steps;
    }
    EXPECT_THAT(when_cancelled, ElementsAre(3));
    EXPECT_EQ(saved(), 3);
    EXPECT_EQ(who.offset(), 4);
    EXPECT_THAT(drain(who), ElementsAre(5));
}

/// Does the same as `timer || next()`, with a timer that expires after this many turns of the
/// executor.
asio::awaitable<std::optional<std::int64_t>> race_consumer(consumer& who, int turns)
{
    const auto pass = [turns]() -> asio::awaitable<void> {
        for (int iteration = 0; iteration < turns; ++iteration) {
            co_await asio::post(asio::use_awaitable);
        }
    };
    const auto first = co_await (pass() || who.next());
    std::optional<std::int64_t> offset;
    if (first.index() == 1) {
        offset = std::get<1>(first).offset;
    }
    co_return offset;
}

TEST_F(StreamSaving, AutomaticSaveSkipsNoBufferedEventInARace)
{
    publish_many(40);
    consumer who = consume_automatically();
    support::numbers got;
    int lost_races = 0;
    for (int turns = 0; turns < 4; ++turns) {
        got.push_back(db_.run(who.next()).offset);
        const auto offset = db_.run(race_consumer(who, turns));
        lost_races += offset ? 0 : 1;
        if (offset) {
            got.push_back(*offset);
        }
        EXPECT_EQ(who.offset(), got.back());
    }
    for (const std::int64_t event_offset : drain(who)) {
        got.push_back(event_offset);
    }
    EXPECT_EQ(got, left());
    EXPECT_GT(lost_races, 0);
    EXPECT_LT(lost_races, 4);
}

} // namespace
