#include "conformance/log_suites.hpp"
#include "support/refusal.hpp"

#include <asio/error.hpp>

#include <limits>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;
using support::numbers;
using support::offsets_of;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

template <class Engine>
class StreamConsumer : public conformance::stream_suite<Engine> {};

TYPED_TEST_SUITE(StreamConsumer, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(StreamConsumer, HandsOutEachEventInItsOrder)
{
    this->publish_many(250);
    consumer who = this->consume();
    EXPECT_EQ(who.topic(), "orders");
    EXPECT_EQ(who.name(), "c");
    EXPECT_EQ(who.offset(), 0);
    const stream_event first = this->run(who.next());
    EXPECT_EQ(first.offset, 1);
    EXPECT_EQ(first.payload, "1");
    EXPECT_EQ(first.created_at.time_since_epoch(), 100s);
    EXPECT_EQ(who.offset(), 1);
    const numbers rest = this->drain(who);
    ASSERT_EQ(rest.size(), 249U);
    for (std::size_t each = 0; each < rest.size(); ++each) {
        ASSERT_EQ(rest[each], static_cast<std::int64_t>(each) + 2);
    }
    EXPECT_EQ(who.offset(), 250);
    EXPECT_FALSE(this->run(who.try_next()));
}

TYPED_TEST(StreamConsumer, HandsOutNothingOfOtherTopics)
{
    consumer who = this->consume();
    this->publish();
    this->run(this->engine().stream("order").publish("1"));
    this->run(this->engine().stream("orders@").publish("1"));
    this->publish();
    EXPECT_THAT(this->drain(who), ElementsAre(1, 4));
}

TYPED_TEST(StreamConsumer, HandsOutKeys)
{
    this->run(this->stream_.publish("1", {.key = "customer-3"}));
    consumer who = this->consume();
    EXPECT_EQ(this->run(who.next()).key, "customer-3");
}

TYPED_TEST(StreamConsumer, HandsOutMany)
{
    this->publish_many(250);
    consumer who = this->consume();
    EXPECT_THAT(offsets_of(this->run(who.next_many(3))), ElementsAre(1, 2, 3));
    EXPECT_EQ(who.offset(), 3);
    EXPECT_EQ(this->run(who.next()).offset, 4);
    EXPECT_EQ(this->run(who.next_many(1000)).size(), 96U) << "the rest of what was read before";
    EXPECT_EQ(this->run(who.next_many(1000)).size(), 150U);
    EXPECT_THAT(this->run(who.next_many_within(0s, 7)), IsEmpty());
}

TYPED_TEST(StreamConsumer, ReadsAThousandAtOnceWhenThatIsWanted)
{
    this->publish_many(1200);
    consumer who = this->consume();
    EXPECT_EQ(this->run(who.next_many(1000)).size(), 1000U);
    EXPECT_EQ(this->run(who.next_many_within(0s, 1000)).size(), 200U);
}

TYPED_TEST(StreamConsumer, ReadsMoreAtOnceWhileItIsBehind)
{
    consumer who = this->consume();
    const auto size_of_next_read = [&] {
        const std::int64_t before = who.offset();
        this->run(who.next());
        // What is left of a read comes alone.
        while (this->run(who.next_many(1000)).size() == 1000) {
        }
        return who.offset() - before;
    };
    this->publish_many(7250);
    for (const std::int64_t size : {100, 200, 400, 800, 1600, 2048, 2048, 54}) {
        EXPECT_EQ(size_of_next_read(), size);
    }
    this->publish_many(300);
    EXPECT_EQ(size_of_next_read(), 100) << "it had caught up";
}

TYPED_TEST(StreamConsumer, HandsOutEveryEventOfLongPayloads)
{
    const std::string payload = '"' + std::string(400'000, 'x') + '"';
    for (int each = 0; each < 7; ++each) {
        this->publish(payload);
    }
    consumer who = this->consume();
    EXPECT_EQ(this->run(who.next_many(10)).size(), 3U) << "a page ends at a mebibyte";
    EXPECT_THAT(this->drain(who), ElementsAre(4, 5, 6, 7));
}

TYPED_TEST(StreamConsumer, RefusesNoneAndTooMany)
{
    consumer who = this->consume();
    for (const std::size_t most : {std::size_t{0}, std::size_t{1001}}) {
        EXPECT_EQ(code_of([&] { static_cast<void>(who.next_many(most)); }), errc::invalid_argument);
        EXPECT_EQ(code_of([&] { static_cast<void>(who.next_many_within(0s, most)); }),
                  errc::invalid_argument);
        EXPECT_EQ(code_of([&] { static_cast<void>(who.next_many_within(1s, most)); }),
                  errc::invalid_argument);
    }
}

TYPED_TEST(StreamConsumer, ThatIsNewStartsAtTheFirstEvent)
{
    this->publish_many(3);
    consumer who = this->consume();
    EXPECT_EQ(this->saved(), 0) << "it is known from the first moment on";
    EXPECT_THAT(this->drain(who), ElementsAre(1, 2, 3));
}

TYPED_TEST(StreamConsumer, ThatIsNewIsNotToldOfWhatWasRemovedBefore)
{
    this->publish_many(5);
    this->run(this->stream_.prune({.keep = 2}));
    consumer who = this->consume();
    EXPECT_EQ(who.offset(), 3);
    EXPECT_EQ(this->saved(), 3);
    consumer again = this->consume();
    EXPECT_THAT(this->drain(who), ElementsAre(4, 5));
    EXPECT_THAT(this->drain(again), ElementsAre(4, 5));
}

TYPED_TEST(StreamConsumer, ThatIsNewStartsBehindTheLastWhereAllAreGone)
{
    this->publish_many(5);
    this->run(this->stream_.prune({.keep = 0}));
    consumer who = this->consume();
    EXPECT_EQ(this->saved(), 5);
    this->publish();
    EXPECT_THAT(this->drain(who), ElementsAre(6));
}

TYPED_TEST(StreamConsumer, ThatIsNewMayStartBehindTheLast)
{
    this->publish_many(3);
    consumer who = this->consume("c", {.starts_at_end = true});
    EXPECT_EQ(this->saved(), 3);
    EXPECT_FALSE(this->run(who.try_next()));
    this->publish();
    EXPECT_THAT(this->drain(who), ElementsAre(4));
}

TYPED_TEST(StreamConsumer, ResumesBehindItsSavedOffset)
{
    this->publish_many(5);
    this->run(this->consume().save(3));
    for (const bool starts_at_end : {false, true}) {
        consumer who = this->consume("c", {.starts_at_end = starts_at_end});
        EXPECT_EQ(who.offset(), 3);
        EXPECT_THAT(this->drain(who), ElementsAre(4, 5));
    }
    EXPECT_EQ(this->saved(), 3) << "nobody has saved";
}

TYPED_TEST(StreamConsumer, StartsWhereItIsToldAndLeavesTheSavedOffsetAlone)
{
    this->publish_many(5);
    this->run(this->consume().save(3));
    consumer first = this->consume("c", {.ignores_saved = true});
    consumer end = this->consume("c", {.starts_at_end = true, .ignores_saved = true});
    consumer behind = this->consume("c", {.after = 1});
    consumer ahead = this->consume("c", {.after = 4});
    EXPECT_EQ(this->saved(), 3);
    EXPECT_THAT(this->drain(first), ElementsAre(1, 2, 3, 4, 5));
    EXPECT_THAT(this->drain(behind), ElementsAre(2, 3, 4, 5));
    EXPECT_THAT(this->drain(ahead), ElementsAre(5));
    EXPECT_FALSE(this->run(end.try_next()));
    this->publish();
    EXPECT_THAT(this->drain(end), ElementsAre(6));
    EXPECT_EQ(this->saved(), 3);
}

TYPED_TEST(StreamConsumer, ThatIsNewIsKnownByWhereItStarts)
{
    this->publish_many(5);
    this->consume("first", {.ignores_saved = true});
    this->consume("end", {.starts_at_end = true, .ignores_saved = true});
    this->consume("behind", {.after = 2});
    EXPECT_EQ(this->run(this->stream_.consumers()),
              (std::map<std::string, std::int64_t>{{"first", 0}, {"behind", 2}, {"end", 5}}));
}

TYPED_TEST(StreamConsumer, MayStartBehindAnyOffset)
{
    this->publish_many(2);
    consumer low = this->consume("low", {.after = std::numeric_limits<std::int64_t>::min()});
    consumer high = this->consume("high", {.after = std::numeric_limits<std::int64_t>::max()});
    EXPECT_THAT(this->drain(low), ElementsAre(1, 2));
    EXPECT_FALSE(this->run(high.try_next()));
    EXPECT_EQ(this->saved("high"), std::numeric_limits<std::int64_t>::max());
}

TYPED_TEST(StreamConsumer, RefusesAStartAndAnOffsetTogether)
{
    for (const consumer_options& both : {consumer_options{.starts_at_end = true, .after = 1},
                                         consumer_options{.ignores_saved = true, .after = 1}}) {
        support::expect_refused("after: ", [&] { return this->stream_.consumer("c", both); });
    }
    EXPECT_THAT(this->run(this->stream_.consumers()), IsEmpty());
}

TYPED_TEST(StreamConsumer, TakesOneCallAtATime)
{
    consumer who = this->consume();
    auto first = this->start(who.next());
    auto second = this->start(who.try_next());
    EXPECT_EQ(second.error(), errc::invalid_argument);
    this->publish();
    EXPECT_EQ(first.result().offset, 1);
    this->publish();
    EXPECT_EQ(this->run(who.next()).offset, 2);
}

TYPED_TEST(StreamConsumer, OfTwoUnderOneNameEachGetsEverything)
{
    consumer one = this->consume();
    consumer two = this->consume();
    this->publish_many(3);
    EXPECT_THAT(this->drain(one), ElementsAre(1, 2, 3));
    EXPECT_TRUE(this->run(one.save()));
    EXPECT_EQ(this->run(two.next()).offset, 1);
    EXPECT_FALSE(this->run(two.save())) << "the highest counts";
    EXPECT_EQ(this->saved(), 3);
    EXPECT_THAT(this->drain(two), ElementsAre(2, 3));
}

TYPED_TEST(StreamConsumer, IsToldOnceThatItHasLaggedAndGoesOn)
{
    this->publish_many(5);
    consumer who = this->consume();
    this->run(this->stream_.prune({.keep = 2}));
    try {
        this->run(who.next());
        ADD_FAILURE() << "not told";
    } catch (const lagged& told) {
        EXPECT_EQ(told.first(), 1);
        EXPECT_EQ(told.last(), 3);
    }
    EXPECT_EQ(who.offset(), 0);
    EXPECT_THAT(this->drain(who), ElementsAre(4, 5));
}

TYPED_TEST(StreamConsumer, IsToldWhenItStartsBehindAnOffsetThatHasLagged)
{
    this->publish_many(5);
    this->run(this->consume().save(1));
    this->run(this->stream_.prune({.keep = 2}));
    consumer resumed = this->consume();
    consumer given = this->consume("another", {.after = 2});
    for (consumer* who : {&resumed, &given}) {
        EXPECT_THROW(this->run(who->next()), lagged);
        EXPECT_THAT(this->drain(*who), ElementsAre(4, 5));
    }
    consumer up_to_date = this->consume("third", {.after = 3});
    EXPECT_THAT(this->drain(up_to_date), ElementsAre(4, 5)) << "it has missed nothing";
}

TYPED_TEST(StreamConsumer, IsToldAlsoWhereNothingIsLeft)
{
    this->publish_many(5);
    consumer who = this->consume();
    this->run(this->stream_.prune({.keep = 0}));
    EXPECT_THROW(this->run(who.try_next()), lagged);
    EXPECT_FALSE(this->run(who.try_next()));
    auto wait = this->start(who.next());
    this->publish();
    ASSERT_TRUE(wait.is_done());
    EXPECT_EQ(wait.result().offset, 6);
}

TYPED_TEST(StreamConsumer, IsForgotten)
{
    this->publish_many(3);
    consumer who = this->consume();
    this->drain(who);
    this->run(who.save());
    EXPECT_TRUE(this->run(this->stream_.forget_consumer("c")));
    EXPECT_FALSE(this->run(this->stream_.forget_consumer("c")));
    EXPECT_THAT(this->run(this->stream_.consumers()), IsEmpty());
    EXPECT_TRUE(this->run(who.save())) << "it is entered again";
    EXPECT_TRUE(this->run(this->stream_.forget_consumer("c")));
    consumer again = this->consume();
    EXPECT_THAT(this->drain(again), ElementsAre(1, 2, 3));
}

TYPED_TEST(StreamConsumer, KeepsItsPlacePerTopic)
{
    const stream other = this->engine().stream("payments");
    this->run(other.publish("1"));
    this->publish();
    this->run(this->consume().save(2));
    consumer there = this->run(other.consumer("c"));
    EXPECT_EQ(this->run(there.next()).offset, 1);
    EXPECT_EQ(this->run(other.consumers()), (std::map<std::string, std::int64_t>{{"c", 0}}));
    EXPECT_EQ(this->saved(), 2);
}

template <class Engine>
class StreamWaiting : public conformance::stream_suite<Engine> {};

TYPED_TEST_SUITE(StreamWaiting, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(StreamWaiting, EndsAtItsLimit)
{
    consumer who = this->consume();
    auto one = this->start(who.next_within(5s));
    this->advance(4s);
    EXPECT_FALSE(one.is_done());
    this->advance(1s);
    ASSERT_TRUE(one.is_done());
    EXPECT_FALSE(one.result());
    auto many = this->start(who.next_many_within(5s, 7));
    this->advance(5s);
    ASSERT_TRUE(many.is_done());
    EXPECT_THAT(many.result(), IsEmpty());
    this->publish();
    EXPECT_EQ(this->run(who.next_within(-1s))->offset, 1);
}

TYPED_TEST(StreamWaiting, EndsWithTheDatabase)
{
    consumer who = this->consume();
    auto wait = this->start(who.next());
    this->run(this->engine().close());
    EXPECT_EQ(wait.error(), errc::closed);
    auto after = this->start(who.next());
    auto saving = this->start(who.save(7));
    EXPECT_EQ(after.error(), errc::closed);
    EXPECT_EQ(saving.error(), errc::closed);
}

TYPED_TEST(StreamWaiting, GoesOnWhenTheConsumerIsDropped)
{
    std::optional<consumer> who = this->consume();
    auto wait = this->start(who->next());
    who.reset();
    this->publish();
    ASSERT_TRUE(wait.is_done());
    EXPECT_EQ(wait.result().offset, 1);
}

template <class Engine>
class StreamSaving : public conformance::stream_suite<Engine> {
protected:
    consumer consume_automatically() { return this->consume("c", {.saves_itself = true}); }
};

TYPED_TEST_SUITE(StreamSaving, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(StreamSaving, IsOfWhatWasHandedOut)
{
    this->publish_many(3);
    consumer who = this->consume();
    EXPECT_FALSE(this->run(who.save())) << "nothing was handed out";
    this->run(who.next());
    this->run(who.next());
    EXPECT_TRUE(this->run(who.save()));
    EXPECT_EQ(this->saved(), 2);
    EXPECT_FALSE(this->run(who.save()));
    EXPECT_TRUE(this->run(who.save(3)));
    EXPECT_FALSE(this->run(who.save(1))) << "it never goes down";
    EXPECT_EQ(this->saved(), 3);
}

TYPED_TEST(StreamSaving, IsOfWhatWasHandedOutBeforeTheCall)
{
    this->publish_many(3);
    consumer who = this->consume();
    this->run(who.next());
    asio::awaitable<bool> save = who.save();
    this->run(who.next());
    EXPECT_TRUE(this->run(std::move(save)));
    EXPECT_EQ(this->saved(), 1);
}

TYPED_TEST(StreamSaving, OfNothingSkipsNothingForWhoHasStartedAhead)
{
    this->publish_many(5);
    this->run(this->consume().save(2));
    consumer ahead = this->consume("c", {.starts_at_end = true, .ignores_saved = true});
    EXPECT_FALSE(this->run(ahead.save()));
    EXPECT_EQ(this->saved(), 2);
}

TYPED_TEST(StreamSaving, MayBeAheadOfWhatWasHandedOut)
{
    this->publish_many(5);
    consumer who = this->consume();
    EXPECT_TRUE(this->run(who.save(4)));
    EXPECT_THAT(this->drain(who), ElementsAre(1, 2, 3, 4, 5)) << "it goes on where it is";
    consumer next = this->consume();
    EXPECT_THAT(this->drain(next), ElementsAre(5));
}

TYPED_TEST(StreamSaving, IsPossibleWhileACallWaits)
{
    this->publish();
    consumer who = this->consume();
    this->drain(who);
    auto wait = this->start(who.next());
    EXPECT_TRUE(this->run(who.save()));
    EXPECT_EQ(this->saved(), 1);
    this->publish();
    EXPECT_EQ(wait.result().offset, 2);
}

TYPED_TEST(StreamSaving, ByItselfComesBeforeItReadsOn)
{
    this->publish_many(150);
    consumer who = this->consume_automatically();
    for (int each = 0; each < 100; ++each) {
        this->run(who.next());
        ASSERT_EQ(this->saved(), 0) << "the same page";
    }
    EXPECT_EQ(this->run(who.next()).offset, 101);
    EXPECT_EQ(this->saved(), 100);
    EXPECT_EQ(this->drain(who).size(), 49U);
    EXPECT_EQ(this->saved(), 150) << "also when there is nothing more";
}

TYPED_TEST(StreamSaving, ByItselfKeepsReadsSmall)
{
    this->publish_many(400);
    consumer who = this->consume_automatically();
    for (int each = 0; each <= 300; ++each) {
        this->run(who.next());
        ASSERT_EQ(this->saved(), each / 100 * 100);
    }
}

TYPED_TEST(StreamSaving, ByItselfHappensBeforeItWaits)
{
    this->publish();
    consumer who = this->consume_automatically();
    this->run(who.next());
    auto wait = this->start(who.next_within(5s));
    EXPECT_FALSE(wait.is_done());
    EXPECT_EQ(this->saved(), 1);
    this->advance(5s);
    ASSERT_TRUE(wait.is_done());
    EXPECT_FALSE(wait.result());
}

TYPED_TEST(StreamSaving, ByItselfHasHappenedWhenTheWaitIsCancelled)
{
    this->publish();
    consumer who = this->consume_automatically();
    this->run(who.next());
    auto wait = this->start(who.next());
    wait.cancel();
    this->settle();
    EXPECT_EQ(wait.error(), asio::error::operation_aborted);
    EXPECT_EQ(this->saved(), 1);
    this->publish();
    EXPECT_THAT(this->drain(who), ElementsAre(2));
}

TYPED_TEST(StreamSaving, ByItselfSavesWhatWasHandedOutBeforeALag)
{
    this->publish_many(2);
    consumer who = this->consume_automatically();
    this->drain(who);
    this->publish_many(5);
    EXPECT_EQ(this->run(who.next()).offset, 3);
    EXPECT_THAT(offsets_of(this->run(who.next_many(10))), ElementsAre(4, 5, 6, 7));
    this->publish_many(3);
    this->run(this->stream_.prune({.keep = 1}));
    EXPECT_THROW(this->run(who.next()), lagged);
    EXPECT_EQ(this->saved(), 7);
    EXPECT_THAT(this->drain(who), ElementsAre(10));
    EXPECT_EQ(this->saved(), 10);
    consumer again = this->consume_automatically();
    EXPECT_FALSE(this->run(again.try_next())) << "it was told already, and has gone on";
}

TYPED_TEST(StreamSaving, ByItselfDoesNotHappenWhenItIsDropped)
{
    this->publish_many(2);
    {
        consumer who = this->consume_automatically();
        this->run(who.next());
    }
    this->settle();
    EXPECT_EQ(this->saved(), 0) << "nobody knows whether it was done with";
    consumer who = this->consume_automatically();
    EXPECT_EQ(this->run(who.next()).offset, 1);
    EXPECT_TRUE(this->run(who.save())) << "who knows it says so";
}

} // namespace
