#include <skein/retry.hpp>

#include <gtest/gtest.h>

#include <chrono>
#include <cmath>
#include <limits>

namespace {

using namespace std::chrono_literals;
using skein::backoff;
using skein::duration;

constexpr std::int64_t last_attempt = std::numeric_limits<std::int64_t>::max();

TEST(Backoff, DoublesWithEachAttemptUpToItsMaximum)
{
    constexpr backoff pauses{.initial = 2s, .max = 15s};
    EXPECT_EQ(pauses.delay(1, 1.0), 2s);
    EXPECT_EQ(pauses.delay(2, 1.0), 4s);
    EXPECT_EQ(pauses.delay(3, 1.0), 8s);
    EXPECT_EQ(pauses.delay(4, 1.0), 15s);
    EXPECT_EQ(pauses.delay(5, 1.0), 15s);
    EXPECT_EQ(pauses.delay(last_attempt, 1.0), 15s);
}

TEST(Backoff, UsesTheInitialDelayForAttemptsBelowOne)
{
    constexpr backoff pauses{.initial = 2s, .max = 15s};
    EXPECT_EQ(pauses.delay(0, 1.0), 2s);
    EXPECT_EQ(pauses.delay(-1, 1.0), 2s);
    EXPECT_EQ(pauses.delay(std::numeric_limits<std::int64_t>::min(), 1.0), 2s);
}

TEST(Backoff, JitterSpansHalfToAllOfTheDelay)
{
    constexpr backoff pauses{.initial = 2s, .max = 15s};
    EXPECT_EQ(pauses.delay(3, 0), 4s);
    EXPECT_EQ(pauses.delay(3, 0.25), 5s);
    EXPECT_EQ(pauses.delay(3, 1), 8s);
    EXPECT_EQ(pauses.delay(3, -1), 4s);
    EXPECT_EQ(pauses.delay(3, 7), 8s);
}

TEST(Backoff, NeverShrinksNorOverflows)
{
    for (const backoff& pauses : {backoff{}, backoff{.initial = 1ns, .max = duration::max()},
                                  backoff{.initial = 1h, .max = 24h * 365 * 100}}) {
        duration last{0};
        for (std::int64_t attempt = 1; attempt < 10'000; ++attempt) {
            const duration cap = pauses.delay(attempt, 1.0);
            ASSERT_GE(cap, last) << attempt;
            ASSERT_LE(cap, pauses.max) << attempt;
            ASSERT_TRUE(std::isfinite(cap.count())) << attempt;
            last = cap;
        }
        EXPECT_EQ(last, pauses.max);
        EXPECT_EQ(pauses.delay(last_attempt, 1), pauses.max);
    }
}

TEST(Backoff, ZeroMeansNoDelay)
{
    constexpr backoff none{.initial = 0s, .max = 1h};
    EXPECT_EQ(none.delay(1, 1), 0s);
    EXPECT_EQ(none.delay(last_attempt, 1), 0s);
}

} // namespace
