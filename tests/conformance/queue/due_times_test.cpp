#include "conformance/queue_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/dead_letters.hpp>
#include <skein/error.hpp>
#include <skein/transaction.hpp>

#include <gmock/gmock.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace {

using namespace std::chrono_literals;
using namespace skein;

using ::testing::ElementsAre;

class DueTimes : public conformance::queue_fixture {
protected:
    std::size_t count_listed(live_state state)
    {
        return db_.run(queue_.list({.state = state})).size();
    }
};

TEST_F(DueTimes, CountInMilliseconds)
{
    db_.advance(700ms);
    enqueue("1");
    db_.run(claim().retry(500ms));
    enqueue("2");
    db_.run(claim().snooze(400ms));
    db_.run(queue_.change(enqueue("3"), {.due = 300ms}));
    enqueue("4", {.due = db_.now() + 200ms});
    db_.run(db_.database().transaction(
        [&](transaction& tx) { queue_.enqueue(tx, "5", {.due = 100ms}); }));

    for (const char* payload : {"5", "4", "3", "2", "1"}) {
        db_.advance(99ms);
        EXPECT_TRUE(is_empty()) << payload;
        db_.advance(1ms);
        EXPECT_THAT(serve(), ElementsAre(payload));
    }
}

TEST_F(DueTimes, EndTheWaitOfAClaim)
{
    auto waiting = db_.launch(queue_.claim());
    enqueue("1", {.due = 200ms});
    db_.advance(199ms);
    EXPECT_FALSE(waiting.is_done());
    db_.advance(1ms);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(DueTimes, KeepFullPrecisionUntilTheJobIsDue)
{
    const clock::wall_time start = db_.now();
    const std::int64_t first = enqueue("1", {.due = 200ms});
    enqueue("2", {.due = 600ms});
    EXPECT_EQ(info_of(first).run_at, start + 200ms);
    EXPECT_EQ(db_.run(queue_.next_due()), start + 200ms);

    db_.advance(200ms);
    EXPECT_EQ(state_of(first), "pending");
    EXPECT_EQ(info_of(first).run_at, start);
    const queue_counts counts = db_.run(queue_.counts());
    EXPECT_EQ(counts.pending, 1U);
    EXPECT_EQ(counts.oldest_ready, start);
    EXPECT_EQ(counts.next_due, start + 600ms);
    EXPECT_EQ(count_listed(live_state::pending), 1U);
    EXPECT_EQ(count_listed(live_state::scheduled), 1U);
}

TEST_F(DueTimes, StayExactThroughAPauseAndUnderAConcurrencyKey)
{
    enqueue("1", {.due = 200ms, .concurrency = {.key = "k"}});
    enqueue("2", {.due = 400ms, .concurrency = {.key = "k"}});
    db_.run(queue_.pause());
    db_.advance(200ms);
    EXPECT_TRUE(is_empty());
    db_.run(queue_.resume());
    EXPECT_THAT(serve(), ElementsAre("1"));
    db_.advance(200ms);
    EXPECT_THAT(serve(), ElementsAre("2"));
}

TEST_F(DueTimes, DebounceEndsAtItsMaximumWait)
{
    db_.advance(300ms);
    const clock::wall_time latest = db_.now() + 4500ms;
    const enqueue_options debounce{
        .due = 2s, .unique = {.key = "k", .moves_due_time = true, .max_wait = 4500ms}};
    const std::int64_t id = enqueue("1", debounce);
    for (int request = 0; request != 4; ++request) {
        db_.advance(1s);
        enqueue("1", debounce);
        EXPECT_EQ(info_of(id).run_at, std::min<clock::wall_time>(db_.now() + 2s, latest));
    }
    db_.advance(500ms);
    enqueue("1", debounce);
    EXPECT_EQ(serve().size(), 1U);

    const std::int64_t next = enqueue("2", debounce);
    EXPECT_EQ(info_of(next).run_at, db_.now() + 2s);
}

TEST_F(DueTimes, MaxWaitMustBePositiveAndRequiresMovesDueTime)
{
    EXPECT_THROW(
        support::throw_if_refused(queue_.enqueue("1", {.unique = {.key = "k", .max_wait = 1s}})),
        error);
    EXPECT_THROW(support::throw_if_refused(queue_.enqueue(
                     "1", {.unique = {.key = "k", .moves_due_time = true, .max_wait = 0s}})),
                 error);
}

class DueTimesUnderAWrongClock : public conformance::queue_fixture {
protected:
    static constexpr clock::wall_time true_time{
        std::chrono::sys_days{std::chrono::year{2030} / 1 / 1}};

    void set_clock(clock::wall_time time) { db_.clock().set_wall(time); }
};

TEST_F(DueTimesUnderAWrongClock, DoNotHoldBackJobsWithoutADelay)
{
    for (const std::chrono::seconds step : {1s, std::chrono::seconds(std::chrono::years{1})}) {
        set_clock(true_time - 10s);
        const std::int64_t redriven = enqueue("1");
        db_.run(claim().fail("refused"));
        enqueue("2");
        job retried = claim();
        enqueue("3", {.due = 10s});

        set_clock(true_time);
        db_.run(claim().release());
        db_.run(queue_.dead_letters().redrive(redriven));
        db_.run(retried.retry(0s));
        db_.run(queue_.change(enqueue("4", {.due = 1h}), {.due = 0s}));
        enqueue("5", {.concurrency = {.key = "k"}});
        enqueue("6", {.concurrency = {.key = "k"}});
        db_.run(queue_.pause());

        set_clock(true_time - step);
        db_.run(queue_.resume());
        EXPECT_THAT(serve(), ElementsAre("1", "2", "3", "4", "5", "6")) << step.count();
    }
}

TEST_F(DueTimesUnderAWrongClock, EndLateWhileTheClockIsBehind)
{
    set_clock(true_time);
    const std::int64_t id = enqueue("1", {.due = 1500ms});
    const auto waiting = db_.launch(queue_.claim());
    set_clock(true_time - 1h);
    db_.pass(1h, 1min);
    db_.advance(1s);
    EXPECT_FALSE(waiting.is_done());
    EXPECT_EQ(info_of(id).run_at, true_time + 1500ms);
    db_.advance(500ms);
    EXPECT_TRUE(waiting.is_done());
}

TEST_F(DueTimesUnderAWrongClock, EndWhenAnUnsetClockIsSet)
{
    const enqueue_options debounce{
        .due = 10s, .unique = {.key = "k", .moves_due_time = true, .max_wait = 1min}};
    enqueue("1", {.due = 10s});
    enqueue("2", debounce);
    enqueue("3");
    set_clock(true_time);
    enqueue("2", debounce);
    EXPECT_THAT(serve(), ElementsAre("3", "1", "2"));
}

} // namespace
