#include "text/inventories.hpp"

#include <gtest/gtest.h>

#include <chrono>

namespace {

TEST(SumOfQueues, AddsTheCountsAndKeepsTheEarliestTimes)
{
    const skein::clock::wall_time early{std::chrono::seconds{100}};
    const skein::clock::wall_time late{std::chrono::seconds{107}};
    const skein::queue_counts sum = skein::text::sum_of({
        {"a", {1, 2, 3, 8, 4, 5, 6, 7, early, late}},
        {"b", {10, 20, 30, 80, 40, 50, 60, 70, late, early}},
        {"without times", {}},
    });
    EXPECT_EQ(sum.pending, 11U);
    EXPECT_EQ(sum.scheduled, 22U);
    EXPECT_EQ(sum.held, 33U);
    EXPECT_EQ(sum.suspended, 88U);
    EXPECT_EQ(sum.processing, 44U);
    EXPECT_EQ(sum.lapsed, 55U);
    EXPECT_EQ(sum.finished, 66U);
    EXPECT_EQ(sum.dead, 77U);
    EXPECT_EQ(sum.oldest_ready, early);
    EXPECT_EQ(sum.next_due, early);
}

} // namespace
