#include <skein/inspection/finding.hpp>
#include <skein/inspection/job_explanation.hpp>
#include <skein/inspection/workflow_info.hpp>
#include <skein/job_info.hpp>
#include <skein/job_keys.hpp>
#include <skein/log.hpp>
#include <skein/queue_settings.hpp>

#include <gtest/gtest.h>

#include <format>
#include <string>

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

TEST(EnumNames, AreFormattedLikeStrings)
{
    EXPECT_EQ(std::format("{} {} {}", skein::job_state::dead, skein::live_state::held,
                          skein::job_outcome::gone),
              "dead held gone");
    EXPECT_EQ(std::format("{} {} {}", skein::hold_reason::pause, skein::enqueue_outcome::skipped,
                          skein::overflow_policy::refuse),
              "pause skipped refuse");
    EXPECT_EQ(std::format("{} {} {}", skein::step_kind::sleep, skein::reason_kind::not_due,
                          skein::finding_kind::backlog),
              "sleep not_due backlog");
    EXPECT_EQ(std::format("[{:>6}]", skein::log_level::info), "[  info]");
}

// skein claims no enum of its user's, which may have a formatter of its own.
enum class wool { merino };
[[maybe_unused]] std::string to_string(wool /*kind*/)
{
    return "merino";
}
static_assert(!std::formattable<wool, char>);

} // namespace
