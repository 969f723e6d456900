#include "sqlite/store/schedule_file.hpp"
#include "support/common_values.hpp"
#include "support/statement_cost.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

namespace {

using namespace skein::sqlite::store;
using namespace skein::store_values;
using ::testing::HasSubstr;
using ::testing::Not;

/// Ten schedules that are due in each table, among this many that are not.
class schedule_measurement : public schedule_file {
public:
    explicit schedule_measurement(int others)
    {
        const std::string numbers = "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1"
                                    " FROM n LIMIT " +
                                    std::to_string(others + 10) + ") ";
        const std::string common =
            "'s' || i, 'q', '@every 1h', '1', 0, iif(i <= 10, 900, 100000 + i), 1, 3";
        file().sql("BEGIN");
        file().sql(numbers +
                   "INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, priority,"
                   " next_fire_at, enabled, max_attempts) SELECT " +
                   common + " FROM n");
        file().sql(
            numbers +
            "INSERT INTO _skein_schedules (name, queue, cron_expr, payload, priority,"
            " next_fire_at, enabled, max_attempts, missed, grace_s, overlap) SELECT 'own' || " +
            common + ", 'once', 60, 'skip' FROM n");
        // As many have ended, and as many are paused while they are due.
        file().sql(numbers +
                   "INSERT INTO _skein_schedules (name, queue, cron_expr, payload, priority,"
                   " next_fire_at, enabled, max_attempts, missed, grace_s, overlap)"
                   " SELECT 'ended' || i, 'q', '@every 1h', '1', 0, NULL, 1, 3, 'all', 60, 'allow'"
                   " FROM n");
        file().sql(numbers +
                   "INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload,"
                   " next_fire_at, enabled) SELECT 'paused' || i, 'q', '@every 1h', '1', 900, 0"
                   " FROM n");
        file().sql("COMMIT");
    }

    void TestBody() override {}

    template <class Work>
    void count(const std::string& name, Work&& work)
    {
        costs_[name] =
            skein::support::steps_of(file().handle(), [&] { tables_.write([&] { work(); }); });
    }

    void run()
    {
        count("soonest", [&] { EXPECT_EQ(soonest(), 900); });
        count("soonest after", [&] { EXPECT_EQ(soonest_after(900), 100011); });
        count("tick", [&] { EXPECT_EQ(tick_schedules(db_, now, now).fires.size(), 20U); });
        count("tick of nothing",
              [&] { EXPECT_EQ(tick_schedules(db_, now, now).fires.size(), 0U); });
        count("find", [&] { EXPECT_TRUE(find_schedule(db_, "owns50")); });
        count("page", [&] {
            EXPECT_EQ(list_schedules(db_, {.queue = "q"}, 10, "owns50").schedules.size(), 10U);
        });
        count("register", [&] {
            register_schedule(
                db_, {.name = "s50", .queue = "q", .expression = "@hourly", .payload = "1"}, now);
        });
        count("register ours", [&] {
            register_schedule(
                db_,
                {.name = "n", .queue = "q", .expression = "@hourly", .payload = "1", .runs = 2},
                now);
        });
        count("update", [&] { update_schedule(db_, "s50", {.priority = 4}, now); });
        count("move", [&] {
            EXPECT_TRUE(update_schedule(db_, "s50", {.runs = std::optional<std::int64_t>(4)}, now));
        });
        count("move back", [&] {
            EXPECT_TRUE(update_schedule(db_, "s50", {.runs = std::optional<std::int64_t>()}, now));
        });
        count("pause", [&] { pause_schedule(db_, "s50"); });
        count("resume", [&] { enable_schedule(db_, "s50"); });
        count("unregister", [&] { remove_schedule(db_, "s50"); });
        plans_ = skein::support::query_plans(file().handle());
    }

    std::size_t list_all()
    {
        const std::size_t count = list_schedules(db_).size();
        plans_ = skein::support::query_plans(file().handle());
        return count;
    }

    std::map<std::string, long> costs_;
    std::vector<std::string> plans_;
};

TEST(ScheduleFlatness, CostDependsOnlyOnTheDueSchedules)
{
    schedule_measurement few(100);
    schedule_measurement many(10'000);
    few.run();
    many.run();
    for (const auto& [name, steps] : few.costs_) {
        EXPECT_GT(steps, 0) << name;
        EXPECT_LE(many.costs_.at(name), steps + steps / 10) << name;
    }
    EXPECT_GE(many.plans_.size(), 10U);
    for (const std::string& plan : many.plans_) {
        EXPECT_THAT(plan, Not(HasSubstr("TEMP B-TREE")));
    }
    EXPECT_THAT(skein::support::scans_among(many.plans_), ::testing::IsEmpty());
}

TEST(ScheduleFlatness, ListsWithoutSorting)
{
    schedule_measurement small_case(100);
    EXPECT_EQ(small_case.list_all(), 440U);
    for (const std::string& plan : small_case.plans_) {
        EXPECT_THAT(plan, Not(HasSubstr("TEMP B-TREE")));
    }
}

} // namespace
