#include "sqlite/store/schedule_file.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

using namespace skein::core;
using namespace skein::sqlite::store;
using skein::missed_occurrences;
using skein::overlap_policy;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class ScheduleTick : public schedule_file {
protected:
    std::vector<std::string> jobs(const std::string& columns)
    {
        return file().sql("SELECT " + columns + " FROM _honker_live ORDER BY id");
    }

    std::vector<std::string> dead(const std::string& columns)
    {
        return file().sql("SELECT " + columns + " FROM _honker_dead ORDER BY id");
    }
};

TEST_F(ScheduleTick, EnqueuesOneJobRowPerOccurrence)
{
    add({.name = "a",
         .queue = "q",
         .expression = "@every 10s",
         .payload = " [1]",
         .priority = 3,
         .expires_in = 50,
         .max_attempts = 7},
        1000);
    EXPECT_THAT(tick(1009), IsEmpty());
    EXPECT_THAT(tick(1020, 5000),
                ElementsAre(schedule_fire{"a", "q", 1010, 1}, schedule_fire{"a", "q", 1020, 2}));
    const std::string job = "q| [1]|pending|3|5000|7|5000|5050|0";
    EXPECT_THAT(jobs("queue, payload, state, priority, run_at, max_attempts, created_at,"
                     " expires_at, attempts"),
                ElementsAre(job, job));
    EXPECT_THAT(tick(1020), IsEmpty());
    EXPECT_EQ(next_of("a"), 1030);
}

TEST_F(ScheduleTick, FiresInTheOrderOfNameAndTime)
{
    add_every("b", "5s");
    add_every("a", "7s");
    add({.name = "aa", .queue = "r", .expression = "CRON_TZ=UTC * * * * *", .payload = "1"}, 960);
    EXPECT_THAT(tick(1020),
                ElementsAre(schedule_fire{"a", "q", 1007, 1}, schedule_fire{"a", "q", 1014, 2},
                            schedule_fire{"aa", "r", 1020, 3}, schedule_fire{"b", "q", 1005, 4},
                            schedule_fire{"b", "q", 1010, 5}, schedule_fire{"b", "q", 1015, 6},
                            schedule_fire{"b", "q", 1020, 7}));
}

TEST_F(ScheduleTick, CatchesUpAtMostSixtyFourOccurrences)
{
    add_every("every", "1s");
    add({.name = "cron", .queue = "q", .expression = "* * * * *", .payload = "1"}, 1000);
    EXPECT_EQ(tick(1064).size(), 65U) << "and one at 1020";
    EXPECT_EQ(next_of("every"), 1065);
    EXPECT_EQ(tick(100'000).size(), 128U);
    EXPECT_EQ(next_of("every"), 100'001);
    EXPECT_EQ(next_of("cron"), 100'020);
    EXPECT_EQ(file().value("SELECT count(*) FROM _honker_live"), "193");
}

TEST_F(ScheduleTick, TakesTheWriteLockFirstAndWritesNothingWhenNothingIsDue)
{
    add_every("a", "10s");
    const skein::support::plain_connection other(directory_ / "test.db");
    const std::string before = other.value("PRAGMA data_version");
    EXPECT_THAT(tick(1009), IsEmpty());
    EXPECT_EQ(other.value("PRAGMA data_version"), before);
    other.sql("PRAGMA busy_timeout = 0");
    file().sql("BEGIN");
    EXPECT_THAT(tick_schedules(db_, 1009, 1009).fires, IsEmpty());
    EXPECT_THROW(other.sql("BEGIN IMMEDIATE"), std::runtime_error);
    file().sql("ROLLBACK");
}

TEST_F(ScheduleTick, InvalidPayloadBecomesDeadLetters)
{
    add_every("good", "10s");
    file().sql("INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, priority,"
               " next_fire_at, max_attempts, expires_s) VALUES"
               " ('bad', 'r', '@every 10s', 'no json', 4, 1010, 9, 5)");
    EXPECT_EQ(fired(1025).size(), 2U);
    EXPECT_THAT(
        dead("id, queue, payload, priority, run_at, attempts, max_attempts, created_at,"
             " died_at"),
        ElementsAre("1|r|no json|4|1010|0|9|1025|1025", "2|r|no json|4|1020|0|9|1025|1025"));
    EXPECT_THAT(dead("last_error"),
                ::testing::Each(AllOf(HasSubstr("schedule \"bad\""), HasSubstr("valid JSON"),
                                      HasSubstr("honker_scheduler_update"))));
    EXPECT_THAT(jobs("id, queue"), ElementsAre("3|q", "4|q"));
    EXPECT_EQ(next_of("bad"), 1030);
    EXPECT_EQ(tick(1'000'000).size(), 64U);
    EXPECT_EQ(dead("1").size(), 66U) << "the same number at most";
}

TEST_F(ScheduleTick, NeitherEnqueuesNorAdvancesWhenAJobIsRefused)
{
    add_every("a", "10s");
    add_every("b", "10s");
    file().sql(
        "CREATE TRIGGER t BEFORE INSERT ON _honker_live"
        " WHEN (SELECT count(*) FROM _honker_live) = 1 BEGIN SELECT RAISE(ABORT, 'no'); END");
    EXPECT_THROW(tick(1010), skein::sqlite::api_error);
    EXPECT_THAT(jobs("id"), IsEmpty());
    EXPECT_EQ(next_of("a"), 1010);
    file().sql("DROP TRIGGER t");
    EXPECT_EQ(tick(1010).size(), 2U);
}

TEST_F(ScheduleTick, FailsIfATriggerIgnoresTheAdvance)
{
    add_every("a", "10s");
    for (const std::string condition :
         {"", " WHEN NEW.next_fire_at <> OLD.next_fire_at", " WHEN NEW.next_fire_at > 1010"}) {
        file().sql("CREATE TRIGGER t BEFORE UPDATE ON _honker_scheduler_tasks" + condition +
                   " BEGIN SELECT RAISE(IGNORE); END");
        EXPECT_THROW(tick(1010), skein::sqlite::api_error) << condition;
        EXPECT_THAT(jobs("id"), IsEmpty());
        file().sql("DROP TRIGGER t");
    }
}

TEST_F(ScheduleTick, UpdatesTheScheduleRowOnce)
{
    add_every("a", "10s");
    file().sql("CREATE TABLE changes (next); CREATE TRIGGER t AFTER UPDATE ON"
               " _honker_scheduler_tasks BEGIN INSERT INTO changes VALUES (NEW.next_fire_at); END");
    EXPECT_EQ(tick(1010).size(), 1U);
    EXPECT_THAT(file().sql("SELECT next FROM changes"), ElementsAre("1020"));
}

TEST_F(ScheduleTick, RepeatsNoOccurrenceAfterTheClockIsSetBack)
{
    add_every("a", "10s");
    EXPECT_THAT(fired(1015), ElementsAre(1010));
    EXPECT_THAT(fired(500), IsEmpty());
    EXPECT_THAT(fired(1010), IsEmpty());
    EXPECT_EQ(next_of("a"), 1020);
    EXPECT_THAT(fired(1020), ElementsAre(1020));
}

TEST_F(ScheduleTick, ToleratesOddRowsOfOtherPrograms)
{
    file().sql("INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, next_fire_at,"
               " enabled) VALUES (NULL, 'q', ' 5/15  * * * * ', '1', 300, 1),"
               " ('later', 'q', '* * * * *', '1', 'never', 1),"
               " ('paused', 'q', 'nonsense', 'no json', 0, 0),"
               " ('old', 'q', '@every 1d', '1', -9223372036854775808, 2)");
    EXPECT_EQ(tick(1000).size(), 65U);
    EXPECT_THAT(file().sql("SELECT next_fire_at FROM _honker_scheduler_tasks"),
                ElementsAre("3900", "never", "0", "87400"));
}

/// Schedules of every 10 seconds, added at 1000, each with a policy of its own.
class SchedulePolicies : public schedule_file {
protected:
    static new_schedule every_ten()
    {
        return {.name = "a", .queue = "q", .expression = "@every 10s", .payload = "1"};
    }

    static new_schedule with(missed_occurrences missed)
    {
        new_schedule added = every_ten();
        added.missed = missed;
        return added;
    }
};

TEST_F(SchedulePolicies, SkipAdvancesEvenIfNothingFires)
{
    new_schedule added = with(missed_occurrences::skip);
    added.expression = "0 * * * *";
    add(added, 1000);
    EXPECT_THAT(fired(3661), IsEmpty()) << "a minute and a second late";
    EXPECT_EQ(next_of("a"), 7200);
    EXPECT_THAT(fired(7260), ElementsAre(7200)) << "a minute";
}

TEST_F(SchedulePolicies, SkipWithoutGraceFiresOnlyOnTime)
{
    new_schedule added = with(missed_occurrences::skip);
    added.grace = 0;
    add(added, 1000);
    EXPECT_THAT(fired(1011), IsEmpty());
    EXPECT_THAT(fired(1020), ElementsAre(1020));
}

TEST_F(SchedulePolicies, ExtendedScheduleKeepsItsPhaseAfterALongGap)
{
    new_schedule added = every_ten();
    added.overlap = overlap_policy::allow;
    added.ends_at = 1'000'000;
    add(added, 1000);
    EXPECT_EQ(tick(100'005).size(), 64U);
    EXPECT_EQ(next_of("a"), 100'010);
}

TEST_F(SchedulePolicies, UsedUpRunsAreResetByRegisteringButNotByAnUpdate)
{
    new_schedule added = every_ten();
    added.runs = 3;
    add(added, 1000);
    EXPECT_THAT(fired(1020), ElementsAre(1010, 1020));
    EXPECT_EQ(find_schedule(db_, "a")->runs_left, 1);
    EXPECT_THAT(fired(1060), ElementsAre(1030));
    EXPECT_EQ(find_schedule(db_, "a")->runs_left, 0);
    EXPECT_EQ(next_of("a"), std::nullopt);
    EXPECT_TRUE(tables_.write(
        [&] { return update_schedule(db_, "a", {.expression = "@every 5s"}, 2000); }));
    EXPECT_EQ(next_of("a"), std::nullopt) << "it has run as often as it was to";
    add(added, 2000);
    EXPECT_EQ(next_of("a"), 2010);
}

TEST_F(SchedulePolicies, SkippedOverlapDoesNotCountAsARun)
{
    new_schedule added = every_ten();
    added.runs = 2;
    added.overlap = overlap_policy::skip;
    add(added, 1000);
    EXPECT_THAT(fired(1050), ElementsAre(1010));
    EXPECT_EQ(find_schedule(db_, "a")->runs_left, 1);
    file().sql("DELETE FROM _honker_live");
    EXPECT_THAT(fired(1060), ElementsAre(1060));
    EXPECT_EQ(next_of("a"), std::nullopt);
}

TEST_F(SchedulePolicies, ZonedScheduleFollowsDaylightSavingTime)
{
    new_schedule added = every_ten();
    added.expression = "CRON_TZ=Europe/Berlin 30 2 * * *";
    // From 2026-03-28 12:00 UTC on; the clocks change on the 29th.
    add(added, 1774699200);
    EXPECT_THAT(fired(1774746000), ElementsAre(1774746000));
    EXPECT_EQ(next_of("a"), 1774830600);
}

} // namespace
