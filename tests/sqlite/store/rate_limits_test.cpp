#include "core/error.hpp"
#include "core/saturating.hpp"
#include "sqlite/store/family_file.hpp"
#include "sqlite/store/rate_limits.hpp"
#include "support/common_values.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace {

using namespace skein::core;
using namespace skein::sqlite::store;
using namespace skein::store_values;
using skein::sqlite::session;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr std::int64_t start = 1003;

class RateLimits : public ::testing::Test {
protected:
    bool try_take(std::int64_t limit, std::int64_t per, std::int64_t time = start,
                  std::string_view name = "r")
    {
        return tables_.write(
            [&] { return take_window_permit(db_, {name, limit, per}, time).is_taken; });
    }

    std::int64_t sweep(std::int64_t older_than, std::int64_t max_count = all,
                       std::int64_t time = start)
    {
        return tables_.write([&] { return prune_windows(db_, older_than, max_count, time); });
    }

    [[nodiscard]] std::vector<std::string> rows() const
    {
        return tables_.file().sql("SELECT name, window_start, count FROM _honker_rate_limits"
                                  " ORDER BY name, window_start");
    }

    skein::support::temporary_directory directory_;
    family_file tables_{directory_ / "test.db"};
    session db_{tables_.connection()};
};

TEST_F(RateLimits, TakeFailsIfATriggerIgnoresTheInsert)
{
    tables_.file().sql("CREATE TRIGGER t BEFORE INSERT ON _honker_rate_limits"
                       " BEGIN SELECT RAISE(IGNORE); END");
    EXPECT_THROW(try_take(2, 10), skein::sqlite::api_error);
}

TEST_F(RateLimits, WindowRowsAreAlignedToTheEpoch)
{
    EXPECT_TRUE(try_take(2, 10));
    EXPECT_TRUE(try_take(2, 10, 1009));
    EXPECT_FALSE(try_take(2, 10, 1009));
    EXPECT_TRUE(try_take(2, 10, 1010));
    EXPECT_THAT(rows(), ElementsAre("r|1000|2", "r|1010|1"));
}

TEST_F(RateLimits, RefusedTakeLeavesTheCountUnchanged)
{
    EXPECT_TRUE(try_take(1, 10));
    EXPECT_FALSE(try_take(1, 10));
    EXPECT_FALSE(try_take(1, 10));
    EXPECT_THAT(rows(), ElementsAre("r|1000|1"));
}

TEST_F(RateLimits, WindowsBeforeTheEpochRoundTowardsZero)
{
    for (const std::int64_t time : {-1, -9, -10, -11, -20}) {
        try_take(1, 10, time);
        const std::int64_t next = next_window_permit(db_, {"r", 1, 10}, time);
        EXPECT_FALSE(try_take(1, 10, next - 1)) << time;
        EXPECT_EQ(next_window_permit(db_, {"r", 9, 10}, next), next);
    }
    EXPECT_THAT(rows(), ElementsAre("r|-20|1", "r|-10|1", "r|0|1"));
    EXPECT_EQ(next_window_permit(db_, {"r", 1, 10}, -20), -19);
    EXPECT_EQ(next_window_permit(db_, {"r", 1, 10}, -5), 10);
}

TEST_F(RateLimits, ExtremeTimesAndLengthsDoNotOverflow)
{
    EXPECT_TRUE(try_take(most_positive, most_positive, most_positive));
    EXPECT_TRUE(try_take(1, most_positive, most_negative + 1));
    EXPECT_TRUE(try_take(1, 1, most_negative));
    EXPECT_TRUE(try_take(1, 10, most_positive));
    EXPECT_EQ(next_window_permit(db_, {"r", 1, 10}, most_positive), most_positive);
    EXPECT_EQ(next_window_permit(db_, {"r", 1, most_positive}, most_positive), most_positive);
    EXPECT_EQ(next_window_permit(db_, {"r", 1, 1}, most_negative), most_negative + 1);
}

TEST_F(RateLimits, LimitAndLengthMustBePositive)
{
    EXPECT_NO_THROW(require_rate_limit(1, 1));
    for (const std::int64_t wrong : {std::int64_t{0}, std::int64_t{-1}, most_negative}) {
        EXPECT_THROW(require_rate_limit(wrong, 1), invalid_argument);
        EXPECT_THROW(require_rate_limit(1, wrong), invalid_argument);
    }
    try {
        require_rate_limit(0, 5);
    } catch (const invalid_argument& error) {
        EXPECT_STREQ(error.what(), "limit and per must be positive, got 0 and 5");
    }
}

TEST_F(RateLimits, ForeignCountsMayBeOfAnyType)
{
    tables_.file().sql("INSERT INTO _honker_rate_limits VALUES ('r', 1000, 'many'),"
                       " ('r', 1010, -1), ('r', 1020, 9223372036854775807), ('r', 1030, 0.5)");
    EXPECT_FALSE(try_take(most_positive, 10, 1000));
    EXPECT_EQ(next_window_permit(db_, {"r", most_positive, 10}, 1000), 1010);
    EXPECT_TRUE(try_take(1, 10, 1010));
    EXPECT_TRUE(try_take(1, 10, 1010));
    EXPECT_FALSE(try_take(most_positive, 10, 1020));
    EXPECT_TRUE(try_take(1, 10, 1030));
    EXPECT_FALSE(try_take(1, 10, 1030));
}

TEST_F(RateLimits, OldWindowsArePrunedInSlices)
{
    for (int index = 0; index < 5; ++index) {
        try_take(1, 10, 1000 + 10 * index, index % 2 == 0 ? "r" : "another");
    }
    EXPECT_EQ(sweep(50, all, 1050), 0);
    EXPECT_EQ(sweep(20, 2, 1050), 2);
    EXPECT_EQ(sweep(20, 2, 1050), 1);
    EXPECT_EQ(sweep(20, 2, 1050), 0);
    EXPECT_THAT(rows(), ElementsAre("another|1030|1", "r|1040|1"));
    EXPECT_EQ(sweep(most_positive), 0);
    EXPECT_EQ(sweep(0, all, 1041), 2);
}

TEST_F(RateLimits, PruningByExtremeAgesDoesNotOverflow)
{
    try_take(1, 10);
    EXPECT_EQ(sweep(most_positive, all, most_negative), 0);
    EXPECT_EQ(sweep(most_negative, 0), 0);
    EXPECT_EQ(sweep(most_negative), 1);
    EXPECT_THAT(rows(), IsEmpty());
}

TEST(Saturating, DifferencesStopAtTheEndsOfTheRange)
{
    EXPECT_EQ(saturating_subtract(5, 7), -2);
    EXPECT_EQ(saturating_subtract(0, most_negative), most_positive);
    EXPECT_EQ(saturating_subtract(-1, most_negative), most_positive);
    EXPECT_EQ(saturating_subtract(-2, most_positive), most_negative);
    EXPECT_EQ(saturating_subtract(most_negative, most_negative), 0);
    EXPECT_EQ(saturating_subtract(most_positive, most_positive), 0);
}

} // namespace
