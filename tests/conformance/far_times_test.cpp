// A time beyond the clock's range is its farthest one, and does not wrap around.

#include "conformance/queue_fixture.hpp"

#include <skein/dead_letters.hpp>
#include <skein/schedule.hpp>
#include <skein/scheduler.hpp>
#include <skein/stream.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>

namespace {

using namespace skein;
using namespace std::chrono_literals;

class FarTimes : public conformance::queue_fixture {
protected:
    static constexpr std::chrono::sys_days last_day{9999y / 12 / 31};
    static constexpr std::chrono::sys_days first_day{1y / 1 / 1};
    static constexpr std::chrono::sys_days in_range{2262y / 1 / 1};

    static_assert(clamped_time(last_day) == clock::wall_time::max());
    static_assert(clamped_time(first_day) == clock::wall_time::min());
    static_assert(clamped_time(in_range) == in_range);
    static_assert(clamped_time(clock::wall_time::max() - 1ns) == clock::wall_time::max() - 1ns);
};

TEST_F(FarTimes, NeverMakeAJobDue)
{
    const std::optional<std::chrono::sys_seconds> perhaps = std::chrono::sys_seconds::max();
    const std::int64_t changed = enqueue();
    EXPECT_TRUE(db_.run(queue_.change(changed, {.due = last_day})));
    for (const std::int64_t id :
         {changed, enqueue("1", {.due = last_day}), enqueue("2", {.due = perhaps}),
          enqueue("3", {.due = std::chrono::sys_days::max()}),
          enqueue("4", {.due = clock::wall_time::max()})}) {
        EXPECT_EQ(state_of(id), "scheduled");
        EXPECT_GT(info_of(id).run_at, in_range);
    }
    EXPECT_TRUE(is_empty());
}

TEST_F(FarTimes, InThePastMakeAJobDueAtOnce)
{
    enqueue("1");
    enqueue("2", {.due = first_day});
    enqueue("3", {.due = std::chrono::sys_seconds::min()});
    EXPECT_THAT(serve(), ::testing::ElementsAre("2", "3", "1"));
}

TEST_F(FarTimes, SelectAllJobsOrNone)
{
    enqueue();
    EXPECT_EQ(db_.run(queue_.count({.created_before = last_day, .due_before = last_day})), 1U);
    EXPECT_EQ(db_.run(queue_.count({.created_since = first_day})), 1U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.created_since = last_day})), 0U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.created_before = first_day})), 0U);
}

TEST_F(FarTimes, SelectAllDeadLettersOrNone)
{
    enqueue();
    db_.run(claim().fail("broken"));
    const dead_letters letters = queue_.dead_letters();
    EXPECT_EQ(db_.run(letters.count({.died_before = last_day, .died_since = first_day})), 1U);
    EXPECT_EQ(db_.run(letters.purge_many({.died_since = last_day})), 0U);
    EXPECT_EQ(db_.run(letters.purge_many({.died_before = first_day})), 0U);
}

TEST_F(FarTimes, SelectAllEventsOrNone)
{
    const stream events = db_.database().stream("t");
    db_.run(events.publish("1"));
    EXPECT_EQ(db_.run(events.read_since(0, 9, {.created_since = first_day})).size(), 1U);
    EXPECT_EQ(db_.run(events.read_since(0, 9, {.created_since = last_day})).size(), 0U);
}

TEST_F(FarTimes, DoNotEndASchedule)
{
    const scheduler schedules = db_.database().scheduler();
    db_.run(schedules.add("added", "q", "@every 1h", "1", {.ends_at = last_day}));
    db_.run(schedules.add("changed", "q", "@every 1h", "1"));
    EXPECT_TRUE(db_.run(schedules.change("changed", {.ends_at = last_day})));
    EXPECT_EQ(db_.run(schedules.list({.has_ended = false})).size(), 2U);
    EXPECT_THAT(scheduler::occurrences("@daily", 3, last_day), ::testing::IsEmpty());
}

} // namespace
