#include "conformance/engines.hpp"
#include "support/refusal.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <random>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;

constexpr std::int64_t most_permits = std::numeric_limits<std::int64_t>::max();

using limit_waits = std::vector<support::operation<void>>;

template <class Engine>
class RateLimits : public conformance::engine_suite<Engine> {
protected:
    rate_limit windows(std::int64_t permits, duration per)
    {
        return this->engine().rate_limit("r", {.permits = permits, .per = per});
    }

    rate_limit paced(std::int64_t permits, duration per, std::int64_t burst = 1,
                     std::string_view name = "r")
    {
        return this->engine().rate_limit(
            name, {.permits = permits, .per = per, .is_paced = true, .burst = burst});
    }

    bool try_take(const rate_limit& limit) { return this->run(limit.try_take()); }

    /// Takes all permits that are available now, at most a hundred. Returns their number.
    int take_all(const rate_limit& limit)
    {
        int count = 0;
        while (count < 100 && try_take(limit)) {
            ++count;
        }
        return count;
    }

    limit_waits start_takes(const rate_limit& limit, int count)
    {
        limit_waits started;
        for (int each = 0; each < count; ++each) {
            started.emplace_back(this->context_, limit.take());
        }
        this->settle();
        return started;
    }

    static std::ptrdiff_t done(const limit_waits& started)
    {
        return std::ranges::count_if(started, [](const auto& each) { return each.is_done(); });
    }

    std::size_t prune(std::chrono::seconds older_than)
    {
        return this->run(this->engine().prune_rate_limits(older_than));
    }
};

TYPED_TEST_SUITE(RateLimits, conformance::lasting_engines, conformance::engine_names);

TYPED_TEST(RateLimits, WithWindowsGiveTheirPermitsInEach)
{
    const rate_limit limit = this->windows(3, 10s);
    EXPECT_EQ(this->take_all(limit), 3);
    this->advance(9999ms);
    EXPECT_EQ(this->take_all(limit), 0);
    this->advance(1ms);
    EXPECT_EQ(this->take_all(limit), 3);
}

TYPED_TEST(RateLimits, WithWindowsAreAlignedToTheEpoch)
{
    const rate_limit limit = this->windows(1, 7s);
    EXPECT_EQ(this->take_all(limit), 1);
    this->advance(5s);
    EXPECT_EQ(this->take_all(limit), 1) << "98 s + 7 s";
}

TYPED_TEST(RateLimits, WithWindowsShareACountWhereTwoBeginTogether)
{
    EXPECT_EQ(this->take_all(this->windows(2, 10s)), 2);
    EXPECT_EQ(this->take_all(this->windows(5, 20s)), 3);
    EXPECT_EQ(this->take_all(this->windows(5, 30s)), 5);
}

TYPED_TEST(RateLimits, WithWindowsCompareWhatIsCountedWithWhatEachAllows)
{
    EXPECT_EQ(this->take_all(this->windows(2, 10s)), 2);
    EXPECT_EQ(this->take_all(this->windows(1, 10s)), 0);
    EXPECT_EQ(this->take_all(this->windows(4, 10s)), 2);
}

TYPED_TEST(RateLimits, OfBothKindsHaveNothingToDoWithEachOther)
{
    EXPECT_EQ(this->take_all(this->windows(2, 10s)), 2);
    EXPECT_EQ(this->take_all(this->paced(1, 10s)), 1);
    EXPECT_EQ(this->take_all(this->windows(3, 10s)), 1);
}

TYPED_TEST(RateLimits, WithWindowsServeWaitersWithAllOfTheNextOne)
{
    const rate_limit limit = this->windows(3, 10s);
    EXPECT_EQ(this->take_all(limit), 3);
    const limit_waits waiting = this->start_takes(limit, 7);
    this->advance(9999ms);
    EXPECT_EQ(this->done(waiting), 0);
    this->advance(1ms);
    EXPECT_EQ(this->done(waiting), 3);
    this->advance(10s);
    EXPECT_EQ(this->done(waiting), 6);
    this->advance(10s);
    EXPECT_EQ(this->done(waiting), 7);
}

TYPED_TEST(RateLimits, WithAPaceGiveOneAtATime)
{
    const rate_limit limit = this->paced(4, 10s);
    EXPECT_EQ(this->take_all(limit), 1);
    this->advance(2500ms - 1us);
    EXPECT_EQ(this->take_all(limit), 0);
    this->advance(1us);
    EXPECT_EQ(this->take_all(limit), 1);
}

TYPED_TEST(RateLimits, WithAPaceGiveNoTwoBurstsAtTheEdgeOfAWindow)
{
    const rate_limit limit = this->paced(10, 10s, 10);
    this->advance(9999ms);
    EXPECT_EQ(this->take_all(limit), 10);
    this->advance(1ms);
    EXPECT_EQ(this->take_all(limit), 0);
    this->advance(1s);
    EXPECT_EQ(this->take_all(limit), 1);
}

TYPED_TEST(RateLimits, WithAPaceSaveUpABurstAndNoMore)
{
    const rate_limit limit = this->paced(1, 1s, 3);
    EXPECT_EQ(this->take_all(limit), 3);
    this->advance(2s);
    EXPECT_EQ(this->take_all(limit), 2);
    this->advance(1h);
    EXPECT_EQ(this->take_all(limit), 3);
}

TYPED_TEST(RateLimits, WithAPaceSaveUpOneWhenNoBurstIsGiven)
{
    const rate_limit limit =
        this->engine().rate_limit("r", {.permits = 10, .per = 10s, .is_paced = true});
    this->advance(1h);
    EXPECT_EQ(this->take_all(limit), 1);
}

TYPED_TEST(RateLimits, WithAPaceServeOneWaiterAfterTheOther)
{
    const rate_limit limit = this->paced(10, 1s);
    const limit_waits waiting = this->start_takes(limit, 50);
    EXPECT_EQ(this->done(waiting), 1);
    for (int each = 2; each <= 50; ++each) {
        this->advance(100ms - 1us);
        EXPECT_EQ(this->done(waiting), each - 1);
        this->advance(1us);
        EXPECT_EQ(this->done(waiting), each);
    }
}

TYPED_TEST(RateLimits, WithAPaceServeABurstOfWaiters)
{
    const rate_limit limit = this->paced(1, 1s, 5);
    EXPECT_EQ(this->done(this->start_takes(limit, 9)), 5);
}

TYPED_TEST(RateLimits, WithAPaceCountApartFromAnotherPaceOfTheirName)
{
    const rate_limit strict = this->paced(1, 1h);
    const rate_limit loose = this->paced(1, 500ms);
    EXPECT_TRUE(this->try_take(strict));
    for (int each = 0; each != 10; ++each) {
        EXPECT_TRUE(this->try_take(loose));
        EXPECT_FALSE(this->try_take(loose));
        EXPECT_FALSE(this->try_take(strict));
        this->advance(500ms);
    }
    this->advance(1h - 5s);
    EXPECT_TRUE(this->try_take(strict));
}

TYPED_TEST(RateLimits, ArePrunedWhereThereAreNone)
{
    EXPECT_EQ(this->prune(1s), 0U);
}

TYPED_TEST(RateLimits, ArePrunedByTheAgeOfTheirWindows)
{
    const rate_limit limit = this->windows(1, 10s);
    EXPECT_TRUE(this->try_take(limit));
    this->advance(10s);
    EXPECT_TRUE(this->try_take(limit));
    this->advance(10s);
    EXPECT_EQ(this->prune(20s), 0U);
    EXPECT_EQ(this->prune(19s), 1U);
}

TYPED_TEST(RateLimits, ArePrunedWhenTheyHaveAllOfTheirBurst)
{
    EXPECT_TRUE(this->try_take(this->paced(1, 10s, 3, "idle")));
    EXPECT_EQ(this->take_all(this->paced(1, 10s, 3, "busy")), 3);
    this->advance(10s - 1us);
    EXPECT_EQ(this->prune(0s), 0U);
    this->advance(1us);
    EXPECT_EQ(this->prune(1h), 1U) << "the age is of windows";
}

TYPED_TEST(RateLimits, WithAPaceKeepTheirCountWhenPruned)
{
    const rate_limit limit = this->paced(1, 10s);
    EXPECT_TRUE(this->try_take(limit));
    this->prune(0s);
    EXPECT_FALSE(this->try_take(limit));
}

TYPED_TEST(RateLimits, ArePrunedEvenInTheWindowOfNow)
{
    this->advance(5s);
    const rate_limit limit = this->windows(1, 10s);
    EXPECT_TRUE(this->try_take(limit));
    const limit_waits waiting = this->start_takes(limit, 2);
    EXPECT_EQ(this->prune(0s), 1U);
    EXPECT_EQ(this->done(waiting), 1) << "its permit can be taken once more";
}

TYPED_TEST(RateLimits, AreNotPrunedByANegativeAge)
{
    for (const auto age : {-1s, std::chrono::seconds::min()}) {
        expect_refused("", [&] { return this->engine().prune_rate_limits(age); });
    }
}

TYPED_TEST(RateLimits, AreKeptByTheLongestAge)
{
    EXPECT_TRUE(this->try_take(this->windows(1, 10s)));
    EXPECT_EQ(this->prune(std::chrono::seconds::max()), 0U);
}

// No stretch of length `per` grants more than `permits` plus the burst. In total, as many permits
// are granted as by a bucket that fills a drop at a time.
TYPED_TEST(RateLimits, WithAPaceGiveWhatABucketGives)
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
        const rate_limit limit = this->paced(permits, per, burst, name);
        const std::int64_t drop = (std::chrono::microseconds(per).count() - 1) / permits + 1;
        std::int64_t fill = drop * burst;
        std::int64_t now = 0;
        std::vector<std::int64_t> taken;
        for (int turn = 0; turn < 100; ++turn) {
            const bool has_permit = fill >= drop;
            ASSERT_EQ(this->try_take(limit), has_permit) << "in turn " << turn;
            if (has_permit) {
                fill -= drop;
                taken.push_back(now);
            }
            const std::int64_t passed = pick(pick(20) == 0 ? 20 * drop : drop);
            this->advance(std::chrono::microseconds(passed));
            now += passed;
            fill = std::min(fill + passed, drop * burst);
        }
        for (auto first = taken.begin(); first != taken.end(); ++first) {
            const std::int64_t end = *first + std::chrono::microseconds(per).count();
            ASSERT_LE(std::lower_bound(first, taken.end(), end) - first, permits + burst - 1);
        }
    }
}

TYPED_TEST(RateLimits, WithAPaceServeWaitersAsABucketDoesAndNoLater)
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
        const rate_limit limit = this->paced(permits, 1s, burst, name);
        const std::int64_t drop = 999'999 / permits + 1;
        const limit_waits waiting = this->start_takes(limit, 60);
        for (std::int64_t now = 0; now < 2'000'000; now += 10'000) {
            ASSERT_EQ(this->done(waiting), std::min<std::int64_t>(60, burst + now / drop)) << now;
            this->advance(10ms);
        }
    }
}

/// An engine, and one of the two ways in which limits count.
template <class Engine, bool IsPaced>
struct counting {
    using engine = Engine;
    static constexpr bool is_paced = IsPaced;
};

template <class... Engines>
::testing::Types<counting<Engines, false>..., counting<Engines, true>...>
    both_ways(::testing::Types<Engines...>);

using limited_engines = decltype(both_ways(conformance::lasting_engines()));

struct limited_engine_names {
    template <class Counting>
    static std::string GetName(int index)
    {
        return conformance::engine_names::GetName<typename Counting::engine>(index) +
               (Counting::is_paced ? "Paced" : "FixedWindow");
    }
};

/// A limit of one permit every ten seconds.
template <class Counting>
class EachRateLimit : public RateLimits<typename Counting::engine> {
protected:
    rate_limit make(std::string_view name = "r")
    {
        return this->engine().rate_limit(
            name, {.permits = 1, .per = 10s, .is_paced = Counting::is_paced});
    }

    /// A limit whose permit is taken; the next is available ten seconds later.
    rate_limit make_empty()
    {
        rate_limit limit = make();
        EXPECT_TRUE(this->try_take(limit));
        return limit;
    }

    /// Lets this much time pass, a second at a time.
    void pass(std::chrono::seconds length)
    {
        for (auto left = length; left > 0s; left -= 1s) {
            this->advance(1s);
        }
    }

    void step_back() { this->clock_->set_wall(this->now() - 1h); }
};

TYPED_TEST_SUITE(EachRateLimit, limited_engines, limited_engine_names);

TYPED_TEST(EachRateLimit, WakesAWaiterWhenTheNextPermitIsFreeNotEarlierNotLater)
{
    const rate_limit limit = this->make_empty();
    const limit_waits waiting = this->start_takes(limit, 1);
    this->advance(10s - 1us);
    EXPECT_EQ(this->done(waiting), 0);
    this->advance(1us);
    EXPECT_EQ(this->done(waiting), 1);
    EXPECT_FALSE(this->try_take(limit)) << "it was taken";
}

TYPED_TEST(EachRateLimit, ServesWaitersInTheOrderOfArrival)
{
    const rate_limit limit = this->make_empty();
    const limit_waits waiting = this->start_takes(limit, 4);
    for (std::size_t each = 0; each < waiting.size(); ++each) {
        EXPECT_FALSE(waiting[each].is_done());
        this->advance(10s);
        EXPECT_TRUE(waiting[each].is_done());
        EXPECT_EQ(this->done(waiting), static_cast<std::ptrdiff_t>(each) + 1);
    }
}

TYPED_TEST(EachRateLimit, HasOneLineForAllHandlesThatAreEqual)
{
    const rate_limit first = this->make_empty();
    const rate_limit second = this->make();
    auto one = this->start(first.take());
    auto two = this->start(second.take());
    auto three = this->start(first.take());
    this->settle();
    this->advance(10s);
    EXPECT_TRUE(one.is_done());
    EXPECT_FALSE(two.is_done());
    this->advance(10s);
    EXPECT_TRUE(two.is_done());
    EXPECT_FALSE(three.is_done());
}

TYPED_TEST(EachRateLimit, DoesNotConcernAnotherName)
{
    const rate_limit limit = this->make_empty();
    const limit_waits waiting = this->start_takes(limit, 1);
    EXPECT_TRUE(this->try_take(this->make("another")));
    this->run(this->make("third").take());
    EXPECT_EQ(this->done(waiting), 0);
}

TYPED_TEST(EachRateLimit, ServesWaitersBeforeThoseWhoTry)
{
    const rate_limit limit = this->make_empty();
    const limit_waits waiting = this->start_takes(limit, 1);
    this->clock_->advance(10s); // the alarm and the try coincide
    auto attempt = this->start(limit.try_take());
    this->settle();
    EXPECT_EQ(this->done(waiting), 1);
    EXPECT_FALSE(attempt.result());
}

TYPED_TEST(EachRateLimit, IsNotHarmedByThoseWhoTry)
{
    const rate_limit limit = this->make_empty();
    const limit_waits waiting = this->start_takes(limit, 1);
    for (int each = 0; each < 9; ++each) {
        this->advance(1s);
        EXPECT_FALSE(this->try_take(limit));
    }
    this->advance(1s);
    EXPECT_EQ(this->done(waiting), 1);
}

TYPED_TEST(EachRateLimit, FreezesNoWaiterWhenTheClockIsSetBack)
{
    this->advance(100'000s);
    const rate_limit limit = this->make_empty();
    const limit_waits waiting = this->start_takes(limit, 1);
    this->advance(1s);
    this->step_back();
    // The alarm was set for the end of the ten seconds. It then reads the row, and at the latest
    // ten seconds later there is a permit.
    this->pass(9s);
    this->pass(10s);
    EXPECT_EQ(this->done(waiting), 1);
}

TYPED_TEST(EachRateLimit, FreezesNobodyWhoTriesWhenTheClockIsSetBack)
{
    this->advance(100'000s);
    const rate_limit limit = this->make_empty();
    this->step_back();
    bool is_taken = this->try_take(limit);
    for (int each = 0; each < 10 && !is_taken; ++each) {
        this->advance(1s);
        is_taken = this->try_take(limit);
    }
    EXPECT_TRUE(is_taken);
}

TYPED_TEST(EachRateLimit, FreezesNobodyWhenTheClockIsSetBackAgainAndAgain)
{
    this->advance(100'000s);
    const rate_limit limit = this->make_empty();
    const limit_waits waiting = this->start_takes(limit, 3);
    for (int each = 0; each < 3; ++each) {
        this->step_back();
        this->pass(20s);
        EXPECT_GE(this->done(waiting), each + 1);
    }
}

TYPED_TEST(EachRateLimit, NoticesWithinAMinuteThatTheClockIsSetForward)
{
    const rate_limit limit =
        this->engine().rate_limit("r", {.permits = 1, .per = 24h, .is_paced = TypeParam::is_paced});
    EXPECT_TRUE(this->try_take(limit));
    const limit_waits waiting = this->start_takes(limit, 1);
    this->clock_->set_wall(this->now() + 24h);
    this->pass(60s);
    EXPECT_EQ(this->done(waiting), 1);
}

TYPED_TEST(EachRateLimit, MayBeAsLargeAsOneLikes)
{
    for (const auto per :
         {1s, std::chrono::seconds{most_permits / 1'000'000}, std::chrono::seconds::max()}) {
        for (const std::int64_t permits : {std::int64_t{1}, most_permits}) {
            const rate_limit limit = this->engine().rate_limit(
                std::to_string(permits) + ' ' + std::to_string(per.count()),
                {.permits = permits, .per = per, .is_paced = TypeParam::is_paced});
            EXPECT_TRUE(this->try_take(limit));
            auto waiting = this->start(limit.take_within(2s));
            this->settle();
            this->advance(1s);
            this->advance(1s);
            ASSERT_TRUE(waiting.is_done());
            EXPECT_EQ(waiting.result(), per == 1s || permits == most_permits);
        }
    }
}

} // namespace
