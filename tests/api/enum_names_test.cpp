#include <skein/job_info.hpp>
#include <skein/job_keys.hpp>
#include <skein/log.hpp>

#include <gtest/gtest.h>

namespace {

TEST(EnumNames, MatchTheEnumerators)
{
    EXPECT_EQ(to_string(skein::job_state::pending), "pending");
    EXPECT_EQ(to_string(skein::job_state::scheduled), "scheduled");
    EXPECT_EQ(to_string(skein::job_state::processing), "processing");
    EXPECT_EQ(to_string(skein::job_state::finished), "finished");
    EXPECT_EQ(to_string(skein::job_state::dead), "dead");
    EXPECT_EQ(to_string(skein::job_state::other), "other");

    EXPECT_EQ(to_string(skein::job_outcome::finished), "finished");
    EXPECT_EQ(to_string(skein::job_outcome::dead), "dead");
    EXPECT_EQ(to_string(skein::job_outcome::cancelled), "cancelled");
    EXPECT_EQ(to_string(skein::job_outcome::gone), "gone");
    EXPECT_EQ(to_string(skein::job_outcome::dropped), "dropped");
    EXPECT_EQ(to_string(skein::overflow_policy::drop_oldest), "drop_oldest");
    EXPECT_EQ(to_string(skein::job_outcome::unknown), "unknown");

    EXPECT_EQ(to_string(skein::enqueue_outcome::created), "created");
    EXPECT_EQ(to_string(skein::enqueue_outcome::changed), "changed");
    EXPECT_EQ(to_string(skein::enqueue_outcome::skipped), "skipped");

    EXPECT_EQ(to_string(skein::log_level::info), "info");
    EXPECT_EQ(to_string(skein::log_level::warning), "warning");
    EXPECT_EQ(to_string(skein::log_level::error), "error");
}

} // namespace
