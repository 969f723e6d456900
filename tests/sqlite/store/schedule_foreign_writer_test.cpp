#include "sqlite/store/schedule_file.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

using namespace skein::core;
using namespace skein::sqlite::store;
using skein::missed_occurrences;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

/// What other programs, triggers and people with a shell do to the tables of schedules.
class ScheduleForeignWriter : public schedule_file {
protected:
    void store(const std::string& name, const std::string& next)
    {
        file().sql("INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload,"
                   " next_fire_at) VALUES ('" +
                   name + "', 'q', '@every 10s', '1', " + next + ")");
    }

    void add_own(std::string_view name)
    {
        add({.name = name,
             .queue = "q",
             .expression = "@every 10s",
             .payload = "1",
             .missed = missed_occurrences::once},
            1000);
    }

    std::vector<std::string> names(const std::string& table)
    {
        return file().sql("SELECT name FROM " + table);
    }

    std::vector<std::string> shared() { return names("_honker_scheduler_tasks"); }
    std::vector<std::string> own() { return names("_skein_schedules"); }

    void ignore(const std::string& change, const std::string& table)
    {
        file().sql("DROP TRIGGER IF EXISTS t; CREATE TRIGGER t BEFORE " + change + " ON " + table +
                   " BEGIN SELECT RAISE(IGNORE); END");
    }
};

TEST_F(ScheduleForeignWriter, FractionalTimeIsRoundedUp)
{
    store("a", "1010.5");
    EXPECT_EQ(next_of("a"), 1011);
    EXPECT_EQ(soonest(), 1011);
    EXPECT_EQ(soonest_after(1010), 1011);
    EXPECT_EQ(soonest_after(1011), std::nullopt);
    EXPECT_EQ(count_due(1010), 0);
    EXPECT_EQ(count_due(1011), 1);
    EXPECT_THAT(fired(1010), IsEmpty());
    EXPECT_THAT(fired(1011), ElementsAre(1011)) << "else a loop that waits for it would spin";
    EXPECT_EQ(next_of("a"), 1021);
}

TEST_F(ScheduleForeignWriter, MalformedOrHugeTimeNeverFires)
{
    for (const std::string stored_value : {"'never'", "x'00'", "9e999", "9.3e18"}) {
        store("a", stored_value);
        EXPECT_EQ(soonest(), std::nullopt) << stored_value;
        EXPECT_EQ(soonest_after(0), std::nullopt) << stored_value;
        EXPECT_EQ(count_due(9'000'000'000'000'000'000), 0) << stored_value;
        EXPECT_EQ(next_of("a"), std::nullopt) << stored_value;
        EXPECT_THAT(fired(9'000'000'000'000'000'000), IsEmpty()) << stored_value;
        tables_.write([&] { update_schedule(db_, "a", {.payload = "2"}, 1000); });
        EXPECT_EQ(next_of("a"), std::nullopt) << stored_value << ", still";
        tables_.write([&] { update_schedule(db_, "a", {.expression = "@every 5s"}, 1000); });
        EXPECT_EQ(next_of("a"), 1005) << stored_value;
        tables_.write([&] { remove_schedule(db_, "a"); });
    }
}

TEST_F(ScheduleForeignWriter, AncientTimeCatchesUpWithinBounds)
{
    for (const std::string stored_value : {"-62135596800", "-9223372036854775808", "-1e300", "0"}) {
        store("a", stored_value);
        EXPECT_EQ(tick(1'000'000'000).size(), 64U) << stored_value;
        EXPECT_EQ(next_of("a"), 1'000'000'010) << stored_value;
        tables_.write([&] { remove_schedule(db_, "a"); });
    }
    for (const auto missed :
         {missed_occurrences::all, missed_occurrences::skip, missed_occurrences::once}) {
        for (const std::string stored_value : {"-62135596800", "-9223372036854775808"}) {
            add({.name = "a",
                 .queue = "q",
                 .expression = "@every 1s",
                 .payload = "1",
                 .ends_at = 2'000'000'000,
                 .missed = missed},
                1000);
            file().sql("UPDATE _skein_schedules SET next_fire_at = " + stored_value);
            const std::size_t count = tick(1'000'000'000).size();
            EXPECT_EQ(count, missed == missed_occurrences::all    ? 64U
                             : missed == missed_occurrences::skip ? 61U
                                                                  : 1U);
            EXPECT_EQ(next_of("a"), 1'000'000'001) << stored_value;
        }
    }
}

TEST_F(ScheduleForeignWriter, LargestTimeDoesNotOverflow)
{
    store("a", "9223372036854775807");
    EXPECT_EQ(soonest(), 9223372036854775807);
    EXPECT_EQ(soonest_after(9223372036854775806), 9223372036854775807);
    EXPECT_EQ(soonest_after(9223372036854775807), std::nullopt);
    EXPECT_EQ(serve(9223372036854775807).refusals.size(), 1U) << "it has no further one";
}

TEST_F(ScheduleForeignWriter, ReplacesSkeinsScheduleWithEveryFormOfInsert)
{
    for (const std::string verb : {"INSERT", "REPLACE", "INSERT OR IGNORE"}) {
        add_own("a");
        file().sql(verb +
                   " INTO _honker_scheduler_tasks (name, queue, cron_expr, payload,"
                   " next_fire_at) VALUES ('a', 'other', '@every 10s', '2', 60)" +
                   (verb == "INSERT" ? " ON CONFLICT (name) DO UPDATE SET queue = 'third'" : ""));
        EXPECT_THAT(own(), IsEmpty()) << verb;
        EXPECT_EQ(find_schedule(db_, "a")->queue, "other") << verb;
    }
}

TEST_F(ScheduleForeignWriter, LeavesANameInBothTablesUntilItIsRegisteredAgain)
{
    add_every("a", "10s");
    file().sql("INSERT INTO _skein_schedules (name, queue, cron_expr, payload, priority,"
               " next_fire_at, enabled, max_attempts, missed, grace_s, overlap)"
               " VALUES ('a', 'r', '@every 10s', '2', 0, 1010, 1, 3, 'once', 60, 'allow')");
    EXPECT_THAT(tick(1010),
                ElementsAre(schedule_fire{"a", "q", 1010, 1}, schedule_fire{"a", "r", 1010, 2}));
    EXPECT_EQ(list_schedules(db_).size(), 2U);
    ASSERT_EQ(list_schedules(db_, {}, 10, std::nullopt).schedules.size(), 1U);
    EXPECT_EQ(list_schedules(db_, {}, 10, std::nullopt).schedules.front().queue, "r");
    EXPECT_EQ(list_schedules(db_, {.queue = "q"}, 10, std::nullopt).schedules.size(), 0U);
    EXPECT_EQ(find_schedule(db_, "a")->queue, "r");
    EXPECT_TRUE(tables_.write([&] { return pause_schedule(db_, "a"); }));
    EXPECT_THAT(tick(1020), IsEmpty()) << "both are paused";
    EXPECT_TRUE(tables_.write([&] { return update_schedule(db_, "a", {.priority = 1}, 1020); }));
    EXPECT_THAT(shared(), IsEmpty());
    add_every("a", "10s");
    EXPECT_THAT(own(), IsEmpty());
    EXPECT_EQ(shared().size(), 1U);
}

TEST_F(ScheduleForeignWriter, WritesFailIfATriggerIgnoresThem)
{
    const auto move = [&] { add_own("a"); };
    const auto move_back = [&] { add_every("a", "10s"); };
    ignore("INSERT", "_honker_scheduler_tasks");
    EXPECT_THROW(move_back(), skein::sqlite::api_error);
    ignore("INSERT", "_skein_schedules");
    EXPECT_THROW(move(), skein::sqlite::api_error);
    file().sql("DROP TRIGGER t");
    move_back();
    ignore("UPDATE", "_honker_scheduler_tasks");
    EXPECT_THROW(move_back(), skein::sqlite::api_error);
    ignore("DELETE", "_honker_scheduler_tasks");
    EXPECT_THROW(move(), skein::sqlite::api_error) << "it would fire twice";
    EXPECT_THROW(tables_.write([&] { remove_schedule(db_, "a"); }), skein::sqlite::api_error);
    EXPECT_THAT(own(), IsEmpty());
    file().sql("DROP TRIGGER t");
    move();
    ignore("DELETE", "_skein_schedules");
    EXPECT_THROW(move_back(), skein::sqlite::api_error);
    EXPECT_THAT(shared(), IsEmpty());
}

TEST_F(ScheduleForeignWriter, StoresNamesAndQueuesOfEveryKind)
{
    const std::string nul("a\0b", 3);
    const std::string huge(2'000'000, 'x');
    for (const std::string& name : {std::string(), nul, huge, std::string("\xFF")}) {
        for (const std::optional<std::int64_t> runs :
             {std::optional<std::int64_t>(), std::optional<std::int64_t>(5)}) {
            add({.name = name,
                 .queue = "",
                 .expression = "@every 10s",
                 .payload = "1",
                 .runs = runs},
                1000);
            const std::vector<schedule_fire> fires = tick(1010);
            ASSERT_EQ(fires.size(), 1U);
            EXPECT_EQ(fires.front().name, name);
            EXPECT_EQ(fires.front().queue, "");
            EXPECT_EQ(next_of(name), 1020);
            EXPECT_EQ(list_schedules(db_).size(), 1U);
            EXPECT_TRUE(tables_.write([&] { return pause_schedule(db_, name); }));
            EXPECT_TRUE(tables_.write([&] { return enable_schedule(db_, name); }));
        }
        EXPECT_EQ(next_of("a"), std::nullopt) << "another name";
        EXPECT_TRUE(tables_.write([&] { return remove_schedule(db_, name); }));
    }
}

} // namespace
