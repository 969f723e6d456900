#include "conformance/rate_limit/rate_limit_fixture.hpp"
#include "support/refusal.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <random>
#include <string_view>
#include <type_traits>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using ::testing::HasSubstr;

static_assert(std::is_nothrow_move_constructible_v<rate_limit>);

class RateLimits : public conformance::rate_limit_fixture {
protected:
    std::size_t prune(std::chrono::seconds older_than)
    {
        return db_.run(db_.database().maintain_once({.rate_limits = older_than})).rate_limits;
    }
};

TEST_F(RateLimits, FixedWindowsGrantTheirPermitsInEachWindow)
{
    const rate_limit limit = windows(3, 10s);
    EXPECT_EQ(take_all(limit), 3);
    db_.advance(9999ms);
    EXPECT_EQ(take_all(limit), 0);
    db_.advance(1ms);
    EXPECT_EQ(take_all(limit), 3);
}

TEST_F(RateLimits, FixedWindowsAreAlignedToTheEpoch)
{
    const rate_limit limit = windows(1, 7s);
    EXPECT_EQ(take_all(limit), 1);
    db_.advance(5s);
    EXPECT_EQ(take_all(limit), 1) << "98 s + 7 s";
}

TEST_F(RateLimits, FixedWindowsWithTheSameStartShareACount)
{
    EXPECT_EQ(take_all(windows(2, 10s)), 2);
    EXPECT_EQ(take_all(windows(5, 20s)), 3);
    EXPECT_EQ(take_all(windows(5, 30s)), 5);
}

TEST_F(RateLimits, FixedWindowsCompareTheSharedCountWithTheirOwnLimit)
{
    EXPECT_EQ(take_all(windows(2, 10s)), 2);
    EXPECT_EQ(take_all(windows(1, 10s)), 0);
    EXPECT_EQ(take_all(windows(4, 10s)), 2);
}

TEST_F(RateLimits, FixedWindowsAndPacedLimitsAreIndependent)
{
    EXPECT_EQ(take_all(windows(2, 10s)), 2);
    EXPECT_EQ(take_all(paced(1, 10s)), 1);
    EXPECT_EQ(take_all(windows(3, 10s)), 1);
}

TEST_F(RateLimits, WaitersGetAllPermitsOfTheNextWindow)
{
    const rate_limit limit = windows(3, 10s);
    EXPECT_EQ(take_all(limit), 3);
    const waits waiting = start_takes(limit, 7);
    db_.advance(9999ms);
    EXPECT_EQ(done(waiting), 0);
    db_.advance(1ms);
    EXPECT_EQ(done(waiting), 3);
    db_.advance(10s);
    EXPECT_EQ(done(waiting), 6);
    db_.advance(10s);
    EXPECT_EQ(done(waiting), 7);
}

TEST_F(RateLimits, PacedLimitsGiveOneAtATime)
{
    const rate_limit limit = paced(4, 10s);
    EXPECT_EQ(take_all(limit), 1);
    db_.advance(2500ms - 1us);
    EXPECT_EQ(take_all(limit), 0);
    db_.advance(1us);
    EXPECT_EQ(take_all(limit), 1);
}

TEST_F(RateLimits, PacedLimitsGiveNoTwoBurstsAtTheEdgeOfAWindow)
{
    const rate_limit limit = paced(10, 10s, 10);
    db_.advance(9999ms);
    EXPECT_EQ(take_all(limit), 10);
    db_.advance(1ms);
    EXPECT_EQ(take_all(limit), 0);
    db_.advance(1s);
    EXPECT_EQ(take_all(limit), 1);
}

TEST_F(RateLimits, PacedLimitsSaveUpABurstAndNoMore)
{
    const rate_limit limit = paced(1, 1s, 3);
    EXPECT_EQ(take_all(limit), 3);
    db_.advance(2s);
    EXPECT_EQ(take_all(limit), 2);
    db_.advance(1h);
    EXPECT_EQ(take_all(limit), 3);
}

TEST_F(RateLimits, PacedLimitsSaveUpOneWhenNoBurstIsGiven)
{
    const rate_limit limit = db_.database().rate_limit("r", skein::paced(10, 10s));
    db_.advance(1h);
    EXPECT_EQ(take_all(limit), 1);
}

TEST_F(RateLimits, PacedLimitsServeOneWaiterAfterTheOther)
{
    const rate_limit limit = paced(10, 1s);
    const waits waiting = start_takes(limit, 50);
    EXPECT_EQ(done(waiting), 1);
    for (int index = 2; index <= 50; ++index) {
        db_.advance(100ms - 1us);
        EXPECT_EQ(done(waiting), index - 1);
        db_.advance(1us);
        EXPECT_EQ(done(waiting), index);
    }
}

TEST_F(RateLimits, PacedLimitsServeABurstOfWaiters)
{
    const rate_limit limit = paced(1, 1s, 5);
    EXPECT_EQ(done(start_takes(limit, 9)), 5);
}

TEST_F(RateLimits, DifferentPacesOfOneNameCountSeparately)
{
    const rate_limit strict = paced(1, 1h);
    const rate_limit loose = paced(1, 500ms);
    EXPECT_TRUE(try_take(strict));
    for (int iteration = 0; iteration != 10; ++iteration) {
        EXPECT_TRUE(try_take(loose));
        EXPECT_FALSE(try_take(loose));
        EXPECT_FALSE(try_take(strict));
        db_.advance(500ms);
    }
    db_.advance(1h - 5s);
    EXPECT_TRUE(try_take(strict));
}

TEST_F(RateLimits, PruningWithoutLimitsRemovesNothing)
{
    EXPECT_EQ(prune(1s), 0U);
}

TEST_F(RateLimits, ArePrunedByTheAgeOfTheirWindows)
{
    const rate_limit limit = windows(1, 10s);
    EXPECT_TRUE(try_take(limit));
    db_.advance(10s);
    EXPECT_TRUE(try_take(limit));
    db_.advance(10s);
    EXPECT_EQ(prune(20s), 0U);
    EXPECT_EQ(prune(19s), 1U);
}

TEST_F(RateLimits, PacedLimitsArePrunedOnceTheirBurstIsRefilled)
{
    EXPECT_TRUE(try_take(paced(1, 10s, 3, "idle")));
    EXPECT_EQ(take_all(paced(1, 10s, 3, "busy")), 3);
    db_.advance(10s - 1us);
    EXPECT_EQ(prune(0s), 0U);
    db_.advance(1us);
    EXPECT_EQ(prune(1h), 1U) << "the age is of windows";
}

TEST_F(RateLimits, PacedLimitsKeepTheirCountWhenPruned)
{
    const rate_limit limit = paced(1, 10s);
    EXPECT_TRUE(try_take(limit));
    prune(0s);
    EXPECT_FALSE(try_take(limit));
}

TEST_F(RateLimits, PruningCanRemoveTheCurrentWindow)
{
    db_.advance(5s);
    const rate_limit limit = windows(1, 10s);
    EXPECT_TRUE(try_take(limit));
    const waits waiting = start_takes(limit, 2);
    EXPECT_EQ(prune(0s), 1U);
    EXPECT_EQ(done(waiting), 1) << "its permit can be taken once more";
}

TEST_F(RateLimits, AreNotPrunedByANegativeAge)
{
    for (const auto age : {-1s, std::chrono::seconds::min()}) {
        expect_refused("", [&] { return db_.database().maintain_once({.rate_limits = age}); });
    }
}

TEST_F(RateLimits, PruningByTheMaximumAgeRemovesNothing)
{
    EXPECT_TRUE(try_take(windows(1, 10s)));
    EXPECT_EQ(prune(std::chrono::seconds::max()), 0U);
}

// No stretch of length `per` grants more than `permits` plus the burst. In total, as many permits
// are granted as by a bucket that fills a drop at a time.
TEST_F(RateLimits, PacedLimitsMatchATokenBucket)
{
    for (unsigned seed = 1; seed != 5; ++seed) {
        SCOPED_TRACE(seed);
        const std::string name = std::to_string(seed);
        std::mt19937 chance(seed);
        const auto pick = [&](std::int64_t count) {
            return static_cast<std::int64_t>(chance()) % count;
        };
        const std::int64_t permits = 1 + pick(9);
        const std::int64_t burst = 1 + pick(5);
        const std::chrono::seconds per{1 + pick(4)};
        const rate_limit limit = paced(permits, per, burst, name);
        const std::int64_t drop = (std::chrono::microseconds(per).count() - 1) / permits + 1;
        std::int64_t fill = drop * burst;
        std::int64_t now = 0;
        std::vector<std::int64_t> taken;
        for (int turn = 0; turn < 100; ++turn) {
            const bool has_permit = fill >= drop;
            ASSERT_EQ(try_take(limit), has_permit) << "in turn " << turn;
            if (has_permit) {
                fill -= drop;
                taken.push_back(now);
            }
            const std::int64_t passed = pick(pick(20) == 0 ? 20 * drop : drop);
            db_.advance(std::chrono::microseconds(passed));
            now += passed;
            fill = std::min(fill + passed, drop * burst);
        }
        for (auto first = taken.begin(); first != taken.end(); ++first) {
            const std::int64_t end = *first + std::chrono::microseconds(per).count();
            ASSERT_LE(std::lower_bound(first, taken.end(), end) - first, permits + burst - 1);
        }
    }
}

TEST_F(RateLimits, PacedLimitsServeWaitersAsABucketDoesAndNoLater)
{
    for (unsigned seed = 1; seed != 5; ++seed) {
        SCOPED_TRACE(seed);
        const std::string name = std::to_string(seed);
        std::mt19937 chance(seed);
        const auto pick = [&](std::int64_t count) {
            return static_cast<std::int64_t>(chance()) % count;
        };
        const std::int64_t permits = 1 + pick(9);
        const std::int64_t burst = 1 + pick(5);
        const rate_limit limit = paced(permits, 1s, burst, name);
        const std::int64_t drop = 999'999 / permits + 1;
        const waits waiting = start_takes(limit, 60);
        for (std::int64_t now = 0; now < 2'000'000; now += 10'000) {
            ASSERT_EQ(done(waiting), std::min<std::int64_t>(60, burst + now / drop)) << now;
            db_.advance(10ms);
        }
    }
}

TEST_F(RateLimits, KeepNamesApart)
{
    const std::string with_nul("r\0x", 3);
    for (const std::string_view name : {std::string_view("r"), std::string_view(""),
                                        std::string_view("R"), std::string_view(with_nul)}) {
        EXPECT_EQ(take_all(windows(1, 10s, name)), 1) << name;
    }
}

} // namespace
