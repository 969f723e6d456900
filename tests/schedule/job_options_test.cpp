#include "schedule/schedule_fixture.hpp"
#include "support/tables.hpp"

#include <skein/schema.hpp>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using support::refusal_of;
using ::testing::HasSubstr;

/// Keys and headers that a schedule gives to its jobs.
class ScheduledKeys : public support::schedule_fixture {
protected:
    static constexpr unique_options report{.key = "report", .holds_while_running = true};

    skein::queue queue_ = db_.database().queue("q");
};

TEST_F(ScheduledKeys, KeepTheScheduleOutOfTheSharedTable)
{
    add("s", "@every 10s", {.concurrency_key = "c"});
    EXPECT_EQ(value("SELECT count(*) FROM _honker_scheduler_tasks"), "0");
    EXPECT_TRUE(db_.run(scheduler_.update("s", {.removes_concurrency_key = true})));
    EXPECT_FALSE(find("s").concurrency_key);
    EXPECT_EQ(value("SELECT count(*) FROM _honker_scheduler_tasks"), "1");
}

TEST_F(ScheduledKeys, AreChecked)
{
    EXPECT_THAT(refusal_of([&] { add("s", "@every 10s", {.unique = {.key = "u", .period = 0s}}); }),
                HasSubstr("period"));
    EXPECT_THAT(refusal_of([&] {
                    add("s", "@every 10s", {.concurrency_key = "c", .concurrency_limit = 0});
                }),
                HasSubstr("limit"));
    EXPECT_FALSE(db_.run(scheduler_.find("s")));
}

TEST_F(ScheduledKeys, GoWhenAnotherProgramTakesTheScheduleOver)
{
    add("s", "@every 10s", {.unique = report});
    other_.sql("INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, next_fire_at)"
               " VALUES ('s', 'q', '@every10s', 'null', 110)");
    EXPECT_FALSE(find("s").unique_key);
    const auto running = run();
    db_.advance(20s);
    EXPECT_EQ(jobs(), 2);
}

TEST_F(ScheduledKeys, LeaveTheOtherSchedulesAloneWhenTheirTablesAreGone)
{
    add("keyed", "@every 10s", {.unique = report});
    add("plain", "@every 10s");
    other_.sql("DROP TABLE _skein_unique_jobs; DROP TRIGGER _skein_forget_unique_keys");
    const auto running = run();
    db_.advance(10s);
    EXPECT_EQ(jobs(), 1);
    add("keyed", "@every 10s", {.unique = report});
    db_.advance(1s);
    EXPECT_EQ(jobs(), 2) << "to add it again makes the tables again";
}

TEST_F(ScheduledKeys, WorkInTablesOfTheOwner)
{
    support::manual_database owned(support::manual_database::leaving_schema());
    const support::plain_connection file(owned.path());
    support::create(file, {schema::tables::queue, schema::tables::schedules,
                           schema::tables::unique_jobs, schema::tables::scheduled_jobs});
    const scheduler theirs = owned.database().scheduler();
    owned.run(theirs.add("s", "q", "@every 10s", "null", {.unique = report}));
    EXPECT_TRUE(owned.run(theirs.run_now("s"))->is_created);
    EXPECT_FALSE(owned.run(theirs.run_now("s"))->is_created);
    auto limited =
        owned.start(theirs.add("t", "q", "@every 10s", "null", {.concurrency_key = "c"}));
    owned.settle();
    EXPECT_FALSE(limited.has_failed());
    auto refused = owned.start(theirs.run_now("t"));
    owned.settle();
    EXPECT_EQ(refused.error(), errc::invalid_argument) << "the owner has no table for limits";
}

TEST_F(ScheduledKeys, GoWithTheTransaction)
{
    const auto undone = [&](transaction& tx) {
        scheduler_.add(tx, "s", "q", "@every 10s", "null", {.unique = report});
        throw std::runtime_error("undo");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    add("s", "@every 10s", {.unique = report});
    EXPECT_TRUE(db_.run(scheduler_.run_now("s"))->is_created);
}

TEST_F(ScheduledKeys, CostNothingWithoutThem)
{
    add("s", "@every 10s", {.runs = 5});
    EXPECT_EQ(value("SELECT count(*) FROM sqlite_schema WHERE name LIKE '_skein_scheduled_jobs'"
                    " OR name LIKE '_skein_unique%' OR name LIKE '_skein_limited%'"),
              "0");
}

} // namespace
