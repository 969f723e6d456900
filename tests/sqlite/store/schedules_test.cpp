#include "core/error.hpp"
#include "sqlite/store/schedule_file.hpp"
#include "support/common_values.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

using namespace skein::core;
using namespace skein::sqlite::store;
using namespace skein::store_values;
using skein::missed_occurrences;
using skein::overlap_policy;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class Schedules : public schedule_file {
protected:
    static new_schedule hourly(std::string_view name)
    {
        return {.name = name, .queue = "q", .expression = "@hourly", .payload = "[1]"};
    }

    static new_schedule berlin(std::string_view name)
    {
        return {.name = name,
                .queue = "q",
                .expression = "CRON_TZ=Europe/Berlin 0 8 * * MON-FRI",
                .payload = "[1]"};
    }

    bool update(std::string_view name, const schedule_change& change, std::int64_t time = now)
    {
        return tables_.write([&] { return update_schedule(db_, name, change, time); });
    }

    std::string refusal(const new_schedule& added)
    {
        try {
            add(added, now);
            return "accepted";
        } catch (const std::exception& error) {
            return error.what();
        }
    }

    std::vector<std::string> rows(const std::string& table)
    {
        return file().sql("SELECT name, cron_expr FROM " + table + " ORDER BY name");
    }

    std::vector<std::string> shared() { return rows("_honker_scheduler_tasks"); }
    std::vector<std::string> own() { return rows("_skein_schedules"); }
};

TEST_F(Schedules, SharedRowHasAnExpressionOfNumbersOnly)
{
    add({.name = "a",
         .queue = "q",
         .expression = "0 8 * JAN 7",
         .payload = " [1,  2]",
         .priority = -4,
         .expires_in = 9,
         .max_attempts = 5},
        now);
    EXPECT_THAT(file().sql("SELECT * FROM _honker_scheduler_tasks"),
                ElementsAre("a|q|0 8 * 1 0| [1,  2]|-4|9|" + std::to_string(288000) + "|1|5"));
    EXPECT_THAT(own(), IsEmpty());
}

TEST_F(Schedules, ExtendedSchedulesAreStoredInSkeinsTable)
{
    add(berlin("zone"), now);
    new_schedule last_schedule = hourly("end");
    last_schedule.ends_at = 1'000'000;
    add(last_schedule, now);
    last_schedule = hourly("runs");
    last_schedule.runs = 3;
    add(last_schedule, now);
    last_schedule = hourly("once");
    last_schedule.missed = missed_occurrences::once;
    add(last_schedule, now);
    last_schedule = hourly("skip");
    last_schedule.missed = missed_occurrences::skip;
    last_schedule.grace = 5;
    add(last_schedule, now);
    last_schedule = hourly("overlap");
    last_schedule.overlap = overlap_policy::skip;
    add(last_schedule, now);
    add(hourly("plain"), now);
    EXPECT_THAT(shared(), ElementsAre("plain|0 * * * *"));
    EXPECT_THAT(own(), ElementsAre("end|0 * * * *", "once|0 * * * *", "overlap|0 * * * *",
                                   "runs|0 * * * *", "skip|0 * * * *",
                                   "zone|CRON_TZ=Europe/Berlin 0 8 * * 1-5"));
    EXPECT_EQ(find_schedule(db_, "end")->ends_at, 1'000'000);
    EXPECT_EQ(find_schedule(db_, "runs")->runs_left, 3);
    EXPECT_EQ(find_schedule(db_, "once")->missed, missed_occurrences::once);
    EXPECT_EQ(find_schedule(db_, "skip")->missed, missed_occurrences::skip);
    EXPECT_EQ(find_schedule(db_, "skip")->grace, 5);
    EXPECT_EQ(find_schedule(db_, "overlap")->overlap, overlap_policy::skip);
}

TEST_F(Schedules, RegisteringAgainKeepsAPauseAcrossTables)
{
    add(hourly("a"), now);
    EXPECT_TRUE(tables_.write([&] { return pause_schedule(db_, "a"); }));
    new_schedule changed = hourly("a");
    changed.queue = "another";
    changed.expression = "@every 5s";
    add(changed, 2000);
    EXPECT_EQ(find_schedule(db_, "a")->queue, "another");
    EXPECT_EQ(find_schedule(db_, "a")->next_fire_at, 2005);
    EXPECT_FALSE(find_schedule(db_, "a")->is_enabled);
    add(berlin("a"), now);
    EXPECT_FALSE(find_schedule(db_, "a")->is_enabled) << "in the other table";
    EXPECT_THAT(shared(), IsEmpty());
    EXPECT_EQ(own().size(), 1U);
    EXPECT_TRUE(tables_.write([&] { return enable_schedule(db_, "a"); }));
    add(hourly("a"), now);
    EXPECT_TRUE(find_schedule(db_, "a")->is_enabled);
    EXPECT_THAT(own(), IsEmpty());
}

TEST_F(Schedules, ForeignInsertReplacesSkeinsScheduleOfThatName)
{
    add(berlin("a"), now);
    file().sql("INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, next_fire_at)"
               " VALUES ('a', 'other', '* * * * *', '2', 60)");
    EXPECT_THAT(own(), IsEmpty());
    EXPECT_EQ(find_schedule(db_, "a")->queue, "other");
}

TEST_F(Schedules, InvalidScheduleIsRefusedAndNotStored)
{
    new_schedule bad = hourly("a");
    bad.expression = "5/15 * * * *";
    EXPECT_THAT(refusal(bad), HasSubstr("5-59/15"));
    bad.expression = "0 0 30 2 *";
    EXPECT_THAT(refusal(bad), HasSubstr("has no occurrence within 100 years"));
    bad.expression = "CRON_TZ=Europe/Nowhere 0 0 * * *";
    EXPECT_THAT(refusal(bad), HasSubstr("no zone \"Europe/Nowhere\""));
    bad = hourly("a");
    bad.payload = "{";
    EXPECT_THAT(refusal(bad), HasSubstr("payload must be valid JSON"));
    bad = hourly("a");
    bad.max_attempts = 0;
    EXPECT_THAT(refusal(bad), HasSubstr("max_attempts must be at least 1, got 0"));
    bad = hourly("a");
    bad.runs = 0;
    EXPECT_THAT(refusal(bad), HasSubstr("runs must be at least 1, got 0"));
    bad = hourly("a");
    bad.grace = -1;
    EXPECT_THAT(refusal(bad), HasSubstr("grace must not be negative, got -1"));
    bad = hourly("a");
    bad.ends_at = 3599;
    EXPECT_THAT(refusal(bad), HasSubstr("has no occurrence before the schedule ends"));
    bad.ends_at = 3600;
    EXPECT_EQ(refusal(bad), "accepted");
    EXPECT_EQ(list_schedules(db_).size(), 1U);
}

TEST_F(Schedules, UpdateChangesOnlyTheGivenFields)
{
    add(hourly("a"), now);
    const schedule before = find_schedule(db_, "a").value();
    EXPECT_FALSE(update("a", {}));
    EXPECT_TRUE(update("a", {.payload = "2"}, 9999));
    schedule expected = before;
    expected.payload = "2";
    EXPECT_EQ(find_schedule(db_, "a"), expected);
    EXPECT_TRUE(update("a", {.priority = 7, .expires_in = std::optional<std::int64_t>(8)}));
    expected.priority = 7;
    expected.expires_in = 8;
    EXPECT_EQ(find_schedule(db_, "a"), expected);
    EXPECT_TRUE(update("a", {.expires_in = std::optional<std::int64_t>(), .max_attempts = 1}));
    expected.expires_in = std::nullopt;
    expected.max_attempts = 1;
    EXPECT_EQ(find_schedule(db_, "a"), expected);
    EXPECT_TRUE(update("a", {.expression = "*/10 * * * *"}, 9999));
    expected.expression = "*/10 * * * *";
    expected.next_fire_at = 10200;
    EXPECT_EQ(find_schedule(db_, "a"), expected);
}

TEST_F(Schedules, NewExpressionMovesTheScheduleBetweenTables)
{
    add(hourly("a"), now);
    tables_.write([&] { pause_schedule(db_, "a"); });
    EXPECT_TRUE(update("a", {.expression = "CRON_TZ=UTC 0 9 * * *"}));
    EXPECT_THAT(shared(), IsEmpty());
    EXPECT_THAT(own(), ElementsAre("a|CRON_TZ=UTC 0 9 * * *"));
    EXPECT_FALSE(find_schedule(db_, "a")->is_enabled);
    EXPECT_TRUE(update("a", {.expression = "0 9 * * *"}));
    EXPECT_THAT(shared(), ElementsAre("a|0 9 * * *"));
    EXPECT_THAT(own(), IsEmpty());
}

TEST_F(Schedules, UpdateChecksItsArgumentsInTheOrderOfTheFormat)
{
    EXPECT_THROW(update("none", {.payload = "{", .max_attempts = 0}), invalid_argument);
    EXPECT_THROW(update("none", {.payload = "{"}), invalid_payload);
    EXPECT_FALSE(update("none", {.expression = "bad"}));
    add(hourly("a"), now);
    EXPECT_THROW(update("a", {.expression = "bad", .payload = "2"}), invalid_argument);
    EXPECT_EQ(find_schedule(db_, "a")->payload, "[1]");
}

TEST_F(Schedules, UpdateRepairsAnInvalidStoredExpression)
{
    file().sql("INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, next_fire_at)"
               " VALUES ('a', 'q', 'nonsense', 'no json', 60)");
    EXPECT_TRUE(update("a", {.payload = "1"}));
    EXPECT_EQ(find_schedule(db_, "a")->expression, "nonsense");
    EXPECT_TRUE(update("a", {.expression = "@daily"}));
    EXPECT_EQ(find_schedule(db_, "a")->next_fire_at, 86400);
}

} // namespace
