#include "text/workflows.hpp"

#include <gtest/gtest.h>

#include <chrono>

namespace {

using namespace std::chrono_literals;

TEST(RoughLength, UsesTheLargestUnitThatFitsTwice)
{
    EXPECT_EQ(skein::text::rough_length(300us), "<1 ms");
    EXPECT_EQ(skein::text::rough_length(1500ms), "1500 ms");
    EXPECT_EQ(skein::text::rough_length(90s), "90 s");
    EXPECT_EQ(skein::text::rough_length(24h), "24 h");
    EXPECT_EQ(skein::text::rough_length(7 * 24h), "7 days");
}

TEST(StatusOfAStep, DescribesEachStateOfASignalWait)
{
    const skein::clock::wall_time start{1000s};
    skein::step_info wait;
    wait.kind = skein::step_kind::signal;
    wait.began_at = start;
    wait.deadline = start + 5h;
    EXPECT_EQ(skein::text::status_of(wait, start), "not ended");
    EXPECT_FALSE(skein::text::length_of(wait, start));

    wait.is_awaited = true;
    EXPECT_EQ(skein::text::status_of(wait, start + 1h), "waiting, times out in 4 h");
    EXPECT_EQ(skein::text::status_of(wait, start + 5h), "due to continue");
    EXPECT_EQ(skein::text::length_of(wait, start + 1h), 1h);
    EXPECT_EQ(skein::text::length_of(wait, start - 1h), 0s) << "the clock was set back";

    wait.ended_at = wait.deadline;
    EXPECT_EQ(skein::text::status_of(wait, start + 6h), "timed out");
    wait.value = "null";
    EXPECT_EQ(skein::text::status_of(wait, start + 6h), "");
}

} // namespace
