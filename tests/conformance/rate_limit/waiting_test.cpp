#include "conformance/rate_limit/rate_limit_fixture.hpp"

#include <skein/skein.hpp>

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <string_view>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::manual_database;

class EachRateLimit : public conformance::each_rate_limit {
protected:
    /// Lets this much time pass, a second at a time.
    void pass(std::chrono::seconds length)
    {
        for (auto left = length; left > 0s; left -= 1s) {
            db_.advance(1s);
        }
    }

    void step_back() { db_.clock().set_wall(db_.now() - 1h); }
};

TEST_P(EachRateLimit, SaysHowLongToWaitWhenATryFails)
{
    const rate_limit limit = make();
    EXPECT_EQ(db_.run(limit.try_take()).retry_after, 0s) << "it has taken a permit";
    db_.advance(2500ms);
    const waits waiting = start_takes(limit, 1);
    auto first = db_.start(limit.try_take());
    auto second = db_.start(limit.try_take());
    db_.settle();
    EXPECT_EQ(first.result().retry_after, 7500ms);
    EXPECT_EQ(second.result().retry_after, 7500ms);
    db_.advance(7499ms);
    EXPECT_EQ(done(waiting), 0);
    db_.advance(1ms);
    EXPECT_EQ(done(waiting), 1);
}

TEST_P(EachRateLimit, WakesAWaiterWhenTheNextPermitIsFreeNotEarlierNotLater)
{
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 1);
    db_.advance(10s - 1us);
    EXPECT_EQ(done(waiting), 0);
    db_.advance(1us);
    EXPECT_EQ(done(waiting), 1);
    EXPECT_FALSE(try_take(limit)) << "it was taken";
}

TEST_P(EachRateLimit, ServesWaitersInTheOrderOfArrival)
{
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 4);
    for (std::size_t index = 0; index < waiting.size(); ++index) {
        EXPECT_FALSE(waiting[index].is_done());
        db_.advance(10s);
        EXPECT_TRUE(waiting[index].is_done());
        EXPECT_EQ(done(waiting), static_cast<std::ptrdiff_t>(index) + 1);
    }
}

TEST_P(EachRateLimit, EqualHandlesServeTheirWaitersInOneOrder)
{
    const rate_limit first = make_empty();
    const rate_limit second = make();
    auto one = db_.launch(first.take());
    auto two = db_.launch(second.take());
    auto three = db_.launch(first.take());
    db_.settle();
    db_.advance(10s);
    EXPECT_TRUE(one.is_done());
    EXPECT_FALSE(two.is_done());
    db_.advance(10s);
    EXPECT_TRUE(two.is_done());
    EXPECT_FALSE(three.is_done());
}

TEST_P(EachRateLimit, DoesNotAffectAnotherName)
{
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 1);
    EXPECT_TRUE(try_take(make("another")));
    db_.run(make("third").take());
    EXPECT_EQ(done(waiting), 0);
}

TEST_P(EachRateLimit, ServesWaitersBeforeTryTake)
{
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 1);
    db_.clock().advance(10s); // the alarm and the try coincide
    auto attempt = db_.launch(limit.try_take());
    db_.settle();
    EXPECT_EQ(done(waiting), 1);
    EXPECT_FALSE(attempt.result());
}

TEST_P(EachRateLimit, TriesDoNotDelayWaiters)
{
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 1);
    for (int iteration = 0; iteration < 9; ++iteration) {
        db_.advance(1s);
        EXPECT_FALSE(try_take(limit));
    }
    db_.advance(1s);
    EXPECT_EQ(done(waiting), 1);
}

TEST_P(EachRateLimit, WaiterStillGetsAPermitAfterTheClockIsSetBack)
{
    db_.advance(100'000s);
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 1);
    db_.advance(1s);
    step_back();
    // The alarm was set for the end of the ten seconds. It then reads the row, and at the latest
    // ten seconds later there is a permit.
    pass(9s);
    pass(10s);
    EXPECT_EQ(done(waiting), 1);
}

TEST_P(EachRateLimit, TryTakeSucceedsWithinAPeriodAfterTheClockIsSetBack)
{
    db_.advance(100'000s);
    const rate_limit limit = make_empty();
    step_back();
    bool is_taken = try_take(limit);
    for (int iteration = 0; iteration < 10 && !is_taken; ++iteration) {
        db_.advance(1s);
        is_taken = try_take(limit);
    }
    EXPECT_TRUE(is_taken);
}

TEST_P(EachRateLimit, WaitersGetPermitsThoughTheClockIsSetBackRepeatedly)
{
    db_.advance(100'000s);
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 3);
    for (int index = 0; index < 3; ++index) {
        step_back();
        pass(20s);
        EXPECT_GE(done(waiting), index + 1);
    }
}

TEST_P(EachRateLimit, NoticesWithinAMinuteThatTheClockIsSetForward)
{
    const rate_limit limit =
        db_.database().rate_limit("r", conformance::either_algorithm(GetParam(), 1, 24h));
    EXPECT_TRUE(try_take(limit));
    const waits waiting = start_takes(limit, 1);
    db_.clock().set_wall(db_.now() + 24h);
    pass(60s);
    EXPECT_EQ(done(waiting), 1);
}

constexpr std::int64_t most_permits = std::numeric_limits<std::int64_t>::max();

TEST_P(EachRateLimit, MayBeArbitrarilyLarge)
{
    const std::vector<std::chrono::seconds> periods =
        GetParam() ? std::vector{1s, std::chrono::seconds{most_permits / 1'000'000},
                                 std::chrono::seconds::max()}
                   : std::vector<std::chrono::seconds>{1s, 24h * 32}; // the longest fixed window
    for (const auto per : periods) {
        for (const std::int64_t permits : {std::int64_t{1}, most_permits}) {
            const rate_limit limit = db_.database().rate_limit(
                std::to_string(permits) + ' ' + std::to_string(per.count()),
                conformance::either_algorithm(GetParam(), permits, per));
            EXPECT_TRUE(try_take(limit));
            auto waiting = db_.launch(limit.take_within(2s));
            db_.settle();
            db_.advance(1s);
            db_.advance(1s);
            ASSERT_TRUE(waiting.is_done());
            EXPECT_EQ(waiting.result(), per == 1s || permits == most_permits);
        }
    }
}

TEST_P(EachRateLimit, ProcessWithAClockFarAheadBlocksNobody)
{
    const rate_limit limit = make();
    {
        support::manual_database ahead(db_.storage());
        ahead.clock().set_wall(epoch(10'000'000s));
        const rate_limit other_limit =
            ahead.database().rate_limit("r", conformance::either_algorithm(GetParam(), 1, 10s));
        EXPECT_TRUE(ahead.run(other_limit.try_take()));
        EXPECT_FALSE(ahead.run(other_limit.try_take()));
    }
    const waits waiting = start_takes(limit, 1);
    pass(10s);
    EXPECT_EQ(done(waiting), 1);
}

TEST_P(EachRateLimit, WorksAtTheExtremesOfTheClock)
{
    // A clock of microseconds reaches further than the half of their range that a pace counts.
    constexpr int divisor = std::ratio_less_v<clock::wall_time::period, std::micro> ? 1 : 2;
    const clock::wall_time first(clock::wall_time::duration::min() / divisor +
                                 clock::wall_time::duration(divisor - 1));
    const clock::wall_time last(clock::wall_time::duration::max() / divisor);
    for (const auto due_time : {first, epoch(-1s), epoch(0s), last - 24h}) {
        db_.clock().set_wall(due_time);
        const rate_limit limit = make(std::to_string(due_time.time_since_epoch().count()));
        EXPECT_TRUE(try_take(limit));
        auto waiting = db_.launch(limit.take_within(30s));
        pass(30s);
        ASSERT_TRUE(waiting.is_done());
        EXPECT_TRUE(waiting.result());
    }
}

TEST_P(EachRateLimit, KeepsWaitingIfAnotherProcessTakesThePermit)
{
    const rate_limit limit = make_empty();
    const waits waiting = start_takes(limit, 1);
    manual_database second = db_.beside();
    db_.clock().advance(10s);
    EXPECT_TRUE(second.run(second.database()
                               .rate_limit("r", conformance::either_algorithm(GetParam(), 1, 10s))
                               .try_take()));
    db_.settle();
    EXPECT_EQ(done(waiting), 0);
    db_.advance(10s);
    EXPECT_EQ(done(waiting), 1);
}

INSTANTIATE_TEST_SUITE_P(Algorithms, EachRateLimit, ::testing::Bool(), conformance::algorithm_name);

/// Two databases on one file, with one clock.
class SharedPermits : public conformance::each_rate_limit {
protected:
    rate_limit make_there(std::string_view name = "r")
    {
        return second_.database().rate_limit(name,
                                             conformance::either_algorithm(GetParam(), 1, 10s));
    }

    void pass(std::chrono::nanoseconds length)
    {
        db_.clock().advance(length);
        db_.settle();
        second_.settle();
        db_.settle();
    }

    manual_database second_ = db_.beside();
};

TEST_P(SharedPermits, AreCountedTogether)
{
    EXPECT_TRUE(try_take(make()));
    EXPECT_FALSE(second_.run(make_there().try_take()));
    pass(10s);
    EXPECT_TRUE(second_.run(make_there().try_take()));
    EXPECT_FALSE(try_take(make()));
}

TEST_P(SharedPermits, GoToOneWaiterAcrossTwoDatabases)
{
    const rate_limit local_limit = make_empty();
    const rate_limit remote_limit = make_there();
    const waits waiting_here = start_takes(local_limit, 3);
    waits waiting_there;
    for (int iteration = 0; iteration < 3; ++iteration) {
        waiting_there.push_back(second_.start(remote_limit.take()));
    }
    second_.settle();
    for (int index = 1; index <= 6; ++index) {
        pass(10s);
        EXPECT_EQ(done(waiting_here) + done(waiting_there), index);
    }
}

INSTANTIATE_TEST_SUITE_P(Algorithms, SharedPermits, ::testing::Bool(), conformance::algorithm_name);

class DatedWaiting : public conformance::dated_waiting_fixture {};

TEST_F(DatedWaiting, LeavesNoTimerBehind)
{
    const skein::rate_limit limit = empty_limit(10s);
    auto cancelled = start(limit);
    EXPECT_NE(db_.clock().alarms(), 0U);
    cancelled.cancel();
    db_.settle();
    EXPECT_EQ(db_.clock().alarms(), 0U);
    const auto served = start(limit);
    db_.advance(10s);
    EXPECT_TRUE(served.is_done());
    EXPECT_EQ(db_.clock().alarms(), 0U);
    const auto later = start(limit);
    db_.advance(10s);
    EXPECT_TRUE(later.is_done());
}

TEST_F(DatedWaiting, LongWaitNoticesWithinAMinuteThatTheClockIsSetBack)
{
    const auto waiting = start(empty_limit(24h));
    step(-20h);
    pass(60s);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(DatedWaiting, KeepsToTheWallClockWhenThatIsSetBackALittle)
{
    const auto waiting = start(empty_limit(10s));
    step(-50ms);
    db_.advance(10s);
    EXPECT_FALSE(waiting.is_done());
    db_.advance(50ms - 1ns);
    EXPECT_FALSE(waiting.is_done());
    db_.advance(1ns);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(DatedWaiting, NoticesAStepForwardWithinAMinute)
{
    const auto waiting = start(empty_limit(24h));
    step(24h);
    pass(60s);
    EXPECT_TRUE(waiting.is_done());
}

} // namespace
