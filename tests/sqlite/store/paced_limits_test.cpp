#include "sqlite/store/family_file.hpp"
#include "sqlite/store/rate_limits.hpp"
#include "support/common_values.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

namespace {

using namespace skein::core;
using namespace skein::sqlite::store;
using namespace skein::store_values;
namespace sql = skein::sqlite::sql;
using skein::sqlite::session;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr std::int64_t one_second = 1'000'000;
constexpr std::int64_t now_in_us = 1000 * one_second;
constexpr std::int64_t year = 31'557'600 * one_second;

class PacedLimits : public ::testing::Test {
protected:
    bool try_take(const pace& rate, std::int64_t time = now_in_us, std::string_view name = "r")
    {
        const std::int64_t forecast = next_paced_permit(db_, name, rate, time).free_at;
        const permit_attempt attempt =
            tables_.write([&] { return take_paced_permit(db_, name, rate, time); });
        if (!attempt.is_taken) {
            EXPECT_EQ(attempt.free_at, forecast);
        }
        EXPECT_EQ(attempt.is_taken, forecast == time);
        next_ = attempt.free_at;
        return attempt.is_taken;
    }

    /// Takes all permits that are available now, at most a hundred. Returns their number.
    int take_all(const pace& rate, std::int64_t time = now_in_us)
    {
        int count = 0;
        while (count < 100 && try_take(rate, time)) {
            ++count;
        }
        return count;
    }

    std::int64_t sweep(std::int64_t max_count, std::int64_t time = now_in_us)
    {
        return tables_.write(
            [&] { return sql::rate_limits::prune_paced(db_, {.now = time, .limit = max_count}); });
    }

    /// One permit a second.
    void store(const std::string& arrival, const std::string& burst = "1")
    {
        tables_.file().sql("REPLACE INTO _skein_rate_limits VALUES ('r 1/1000000/" + burst + "', " +
                           arrival + ")");
    }

    [[nodiscard]] std::vector<std::string> rows() const
    {
        return tables_.file().sql("SELECT name, arrival FROM _skein_rate_limits ORDER BY name");
    }

    skein::support::temporary_directory directory_;
    family_file tables_{directory_ / "test.db"};
    session db_{tables_.connection()};
    std::int64_t next_ = 0;
};

TEST_F(PacedLimits, NextPermitIsFreeAtOnceWithinABurst)
{
    const pace rate{.permits = 1, .per = one_second, .burst = 3};
    EXPECT_TRUE(try_take(rate));
    EXPECT_EQ(next_, now_in_us);
}

TEST_F(PacedLimits, IntervalIsRoundedUp)
{
    const pace rate{.permits = 3, .per = 10};
    EXPECT_TRUE(try_take(rate));
    EXPECT_EQ(next_, now_in_us + 4);
    const pace fastest{.permits = most_positive, .per = 1};
    EXPECT_TRUE(try_take(fastest, now_in_us, "fast"));
    EXPECT_FALSE(try_take(fastest, now_in_us, "fast"));
    EXPECT_TRUE(try_take(fastest, now_in_us + 1, "fast"));
}

TEST_F(PacedLimits, RefusedTakeLeavesTheRowUnchanged)
{
    EXPECT_TRUE(try_take({}));
    const auto before = rows();
    EXPECT_FALSE(try_take({}));
    EXPECT_EQ(rows(), before);
}

TEST_F(PacedLimits, SettingTheClockBackGrantsNoPermits)
{
    EXPECT_EQ(take_all({}), 1);
    int taken = 0;
    for (int index = 1; index <= 10; ++index) {
        taken += take_all({}, now_in_us - index * 10 * one_second);
    }
    EXPECT_EQ(taken, 0);
}

TEST_F(PacedLimits, SmallStepBackOfTheClockKeepsTheCount)
{
    const pace rate{.permits = 1, .per = one_second, .burst = 3};
    EXPECT_TRUE(try_take(rate));
    EXPECT_EQ(take_all(rate, now_in_us - one_second), 1);
}

TEST_F(PacedLimits, ArrivalFarInTheFutureIsPulledBack)
{
    for (const char* const far : {"9223372036854775807", "5000000000000", "1e300"}) {
        store(far);
        const permit_forecast before = next_paced_permit(db_, "r", {}, now_in_us);
        EXPECT_EQ(before.free_at, now_in_us + one_second);
        EXPECT_TRUE(before.must_pull_back);
        EXPECT_FALSE(try_take({}));
        EXPECT_THAT(rows(), ElementsAre("r 1/1000000/1|" + std::to_string(now_in_us + one_second)));
        EXPECT_TRUE(try_take({}, now_in_us + one_second));
    }
}

TEST_F(PacedLimits, ForecastReportsAnArrivalThatMustBePulledBack)
{
    EXPECT_FALSE(next_paced_permit(db_, "r", {}, now_in_us).must_pull_back) << "nobody has used it";
    EXPECT_TRUE(try_take({}));
    EXPECT_FALSE(next_paced_permit(db_, "r", {}, now_in_us).must_pull_back);
    EXPECT_TRUE(next_paced_permit(db_, "r", {}, now_in_us - 1).must_pull_back);
    EXPECT_EQ(next_paced_permit(db_, "r", {}, now_in_us - 1).free_at, now_in_us - 1 + one_second);
    EXPECT_FALSE(try_take({}, now_in_us - 1));
    EXPECT_FALSE(next_paced_permit(db_, "r", {}, now_in_us - 1).must_pull_back);
}

TEST_F(PacedLimits, TakeFailsIfATriggerIgnoresTheInsert)
{
    tables_.file().sql("CREATE TRIGGER t BEFORE INSERT ON _skein_rate_limits"
                       " BEGIN SELECT RAISE(IGNORE); END");
    EXPECT_THROW(try_take({}), skein::sqlite::api_error);
}

TEST_F(PacedLimits, OldOrMalformedArrivalGrantsTheFullBurst)
{
    const pace rate{.permits = 1, .per = one_second, .burst = 3};
    for (const char* const past : {"-9223372036854775808", "0", "'soon'", "-1e300", "x'00'"}) {
        store(past, "3");
        EXPECT_EQ(take_all(rate), 3) << past;
    }
}

TEST_F(PacedLimits, ExtremeTimesAndIntervalsDoNotOverflow)
{
    for (const std::int64_t per : {200 * year, 100'000 * year}) {
        for (const std::int64_t time :
             {now_in_us, std::int64_t{0}, -now_in_us, most_negative, most_positive}) {
            const std::string name = std::to_string(per) + " " + std::to_string(time);
            const pace rate{.permits = 1, .per = per};
            EXPECT_TRUE(take_paced_permit(db_, name, rate, time).is_taken);
            const permit_attempt again = take_paced_permit(db_, name, rate, time);
            EXPECT_FALSE(again.is_taken);
            EXPECT_GE(again.free_at, std::min(time, 100'000 * (year / 2)));
        }
    }
    const pace centuries{.permits = 1, .per = 200 * year};
    EXPECT_TRUE(try_take(centuries, now_in_us, "centuries"));
    EXPECT_EQ(next_, now_in_us + 200 * year);
}

TEST_F(PacedLimits, BurstIsKeptWithExtremeIntervalsAndSizes)
{
    EXPECT_EQ(take_all({.permits = 1, .per = 20'000 * year, .burst = 5}), 5);
    tables_.file().sql("DELETE FROM _skein_rate_limits");
    EXPECT_EQ(take_all({.permits = 1, .per = 1, .burst = 100'000 * year}), 100);
}

TEST_F(PacedLimits, LimitsWithAFullBurstArePrunedInSlices)
{
    const pace rate{.permits = 1, .per = one_second, .burst = 3};
    for (const char* const limit_name : {"a", "b", "c"}) {
        try_take(rate, now_in_us, limit_name);
    }
    try_take(rate, now_in_us, "c");
    EXPECT_EQ(sweep(all, now_in_us + one_second - 1), 0);
    EXPECT_EQ(sweep(1, now_in_us + one_second), 1);
    EXPECT_EQ(sweep(5, now_in_us + one_second), 1);
    EXPECT_THAT(rows(), ElementsAre("c 1/1000000/3|" + std::to_string(now_in_us + 2 * one_second)));
    EXPECT_EQ(sweep(all, most_negative), 0);
    EXPECT_EQ(sweep(all, most_positive), 1);
    EXPECT_THAT(rows(), IsEmpty());
}

/// However the clock jumps, a caller that waits as long as it was told gets a permit.
TEST(PacedLimitModel, PermitIsFreeAtTheReturnedRetryTime)
{
    for (unsigned seed = 1; seed <= 4; ++seed) {
        const skein::support::temporary_directory directory;
        family_file tables(directory / "test.db");
        session db(tables.connection());
        std::mt19937_64 chance(seed);
        for (int turn = 0; turn < 1000; ++turn) {
            const auto any = [&] { return static_cast<std::int64_t>(chance()) >> (chance() % 63); };
            const auto positive = [&] { return std::max<std::int64_t>(1, any()); };
            const pace rate{.permits = positive(), .per = positive(), .burst = positive()};
            if (!rate.is_valid()) {
                continue;
            }
            const std::int64_t time = any();
            const permit_attempt attempt = take_paced_permit(db, "r", rate, time);
            if (!attempt.is_taken && time < most_positive / 2) {
                ASSERT_GT(attempt.free_at, time);
                ASSERT_TRUE(take_paced_permit(db, "r", rate, attempt.free_at).is_taken) << turn;
            }
        }
    }
}

} // namespace
