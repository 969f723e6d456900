#include "sqlite/operations/fixtures.hpp"
#include "support/asio.hpp"
#include "support/other_process.hpp"
#include "support/plain_connection.hpp"
#include "support/statement_cost.hpp"
#include "support/statement_counter.hpp"
#include "support/tables.hpp"

#include <SQLiteCpp/Database.h>

#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class Running : public on_file::schedule_fixture {};

TEST_F(Running, SchedulerMakesTheTablesOfQueuesToo)
{
    support::manual_database empty;
    const auto running = empty.start(empty.database().scheduler().run());
    empty.settle();
    const support::plain_connection file(empty.path());
    file.sql("INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, next_fire_at)"
             " VALUES ('a', 'q', '@every 10s', 'null', 100)");
    empty.advance(1ms);
    EXPECT_EQ(file.value("SELECT count(*) FROM _honker_live"), "1");
}

TEST_F(Running, SchedulerSeesSchedulesChangedByOtherPrograms)
{
    const auto running = serve();
    other_.sql("INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, next_fire_at)"
               " VALUES ('a', 'q', '@every10s', 'null', 105)");
    db_.advance(1ms);
    db_.advance(5s);
    EXPECT_EQ(jobs(), 1);
    other_.sql("UPDATE _honker_scheduler_tasks SET next_fire_at = 110");
    db_.advance(1ms);
    db_.advance(5s);
    EXPECT_EQ(jobs(), 2);
    other_.sql("UPDATE _honker_scheduler_tasks SET enabled = 0");
    db_.advance(1ms);
    db_.advance(1h);
    EXPECT_EQ(jobs(), 2);
}

TEST_F(Running, SchedulerWritesNothingWhenNothingIsDue)
{
    add("s", "@every 1h");
    const auto running = serve();
    const std::string before = value("PRAGMA data_version");
    for (int i = 0; i < 50; ++i) {
        db_.advance(1min);
    }
    EXPECT_EQ(value("PRAGMA data_version"), before);
}

class Failing : public on_file::failing_fixture {};

TEST_F(Failing, SchedulerLogsTheErrorAndRetries)
{
    add("s", "@every 10s");
    const auto running = serve();
    refuse_jobs();
    db_.advance(10s);
    ASSERT_EQ(db_.warnings().size(), 1U);
    EXPECT_THAT(db_.warnings().back(), HasSubstr("not now"));
    EXPECT_THAT(db_.warnings().back(), HasSubstr("the next try is in 1 s"));
    EXPECT_EQ(find("s").next_at, at(110));
    accept_jobs();
    db_.advance(1s);
    EXPECT_EQ(jobs(), 1);
    EXPECT_EQ(find("s").next_at, at(120));
    EXPECT_EQ(db_.warnings().size(), 1U);
}

TEST_F(Failing, SchedulerRetriesAfterGrowingPauses)
{
    add("s", "@every 10s");
    const auto running = serve();
    refuse_jobs();
    db_.advance(10s);
    const support::statement_counter statements(db_.handle());
    std::vector<int> pauses;
    while (pauses.size() < 8) {
        const std::size_t before = statements.count("BEGIN IMMEDIATE");
        for (int seconds = 1; statements.count("BEGIN IMMEDIATE") == before; ++seconds) {
            ASSERT_LE(seconds, 60);
            db_.advance(1s);
            if (statements.count("BEGIN IMMEDIATE") != before) {
                pauses.push_back(seconds);
            }
        }
    }
    EXPECT_THAT(pauses, ::testing::ElementsAre(1, 2, 4, 8, 16, 32, 60, 60));

    accept_jobs();
    db_.advance(60s);
    EXPECT_GT(jobs(), 0);
    refuse_jobs(); // after a success the pauses are short again
    db_.advance(10s);
    EXPECT_THAT(db_.warnings().back(), HasSubstr("the next try is in 1 s"));
}

TEST_F(Failing, SchedulerDoesNotRetrySoonerBecauseOthersCommit)
{
    add("s", "@every 10s");
    const auto running = serve();
    refuse_jobs();
    db_.advance(10s);
    for (int i = 0; i < 100; ++i) {
        other_.sql("UPDATE _honker_scheduler_tasks SET priority = priority + 1");
        db_.advance(1ms);
    }
    EXPECT_EQ(db_.warnings().size(), 1U);
}

TEST_F(Failing, SchedulerRetriesAtTheEndOfTheClocksRange)
{
    db_.clock().set_wall(clock::wall_time::max() - 60s);
    add("s", "@every 1s");
    const auto running = serve();
    refuse_jobs();
    const support::statement_counter statements(db_.handle());
    pass_seconds(40); // the last pause would end after it
    EXPECT_EQ(statements.count("COMMIT"), 6U);
    EXPECT_FALSE(running.is_done());
}

TEST_F(Failing, SchedulerOutlastsALockThatIsHeldForLong)
{
    add("s", "@every 10s");
    const auto running = serve();
    support::other_process other(db_.path());
    other.lock();
    for (int i = 0; i < 100; ++i) {
        db_.advance(200ms);
    }
    EXPECT_FALSE(running.is_done());
    ASSERT_FALSE(db_.warnings().empty());
    EXPECT_THAT(db_.warnings().front(), HasSubstr("busy_timeout"));
    other.unlock();
    for (int i = 0; i < 100; ++i) {
        db_.advance(200ms);
    }
    EXPECT_EQ(jobs(), 4); // of 40 s
}

TEST_F(Failing, SchedulerOutlastsAFullDisk)
{
    add("s", "@every 10s");
    const auto running = serve();
    const auto set_most = [&](const std::string& pages) {
        const auto limit = [&](skein::transaction& tx) {
            return tx.sqlite().execAndGet("PRAGMA max_page_count = " + pages).getInt();
        };
        return db_.run(db_.database().transaction(limit));
    };
    const int pages = std::stoi(value("PRAGMA page_count"));
    const std::string long_payload = '"' + std::string(100'000, 'x') + '"';
    db_.run(scheduler_.change("s", {.payload = long_payload}));
    set_most(std::to_string(pages + 30));
    db_.advance(10s);
    EXPECT_EQ(jobs(), 0);
    EXPECT_FALSE(running.is_done());
    ASSERT_FALSE(db_.warnings().empty());
    set_most("1000000");
    db_.advance(1s);
    EXPECT_EQ(jobs(), 1);
}

TEST_F(Failing, InvalidSchedulePayloadMakesDeadLetters)
{
    add_foreign("odd", "@every1s", 101);
    other_.sql("UPDATE _honker_scheduler_tasks SET payload = 'no json'");
    const auto running = serve();
    db_.advance(2s);
    EXPECT_EQ(jobs(), 0);
    EXPECT_EQ(value("SELECT count(*) FROM _honker_dead WHERE queue = 'q'"), "2");
    EXPECT_THAT(db_.warnings(), IsEmpty());
}

TEST_F(Failing, SchedulerWaitsUntilTheOwnerCreatesTheTables)
{
    support::manual_database empty(support::manual_database::leaving_schema());
    const auto running = empty.start(empty.database().scheduler().run());
    empty.settle();
    EXPECT_FALSE(running.is_done());
    ASSERT_EQ(empty.warnings().size(), 1U);
    EXPECT_THAT(empty.warnings().back(), HasSubstr("no such table"));

    const support::plain_connection file(empty.path());
    support::create(file, {schema::tables::main});
    file.sql("INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, next_fire_at)"
             " VALUES ('a', 'q', '@every1s', 'null', 100)");
    empty.advance(1s);
    EXPECT_EQ(file.value("SELECT count(*) FROM _honker_live"), "2");
}

class RefusedSchedule : public on_file::failing_fixture {};

TEST_F(RefusedSchedule, DoesNotDelayOtherSchedules)
{
    add("good", "@every 1s");
    add("own", "CRON_TZ=UTC * * * * * *");
    add_refused();
    const auto running = serve();
    for (int occurrence = 1; occurrence <= 100; ++occurrence) {
        db_.advance(1s);
        ASSERT_EQ(jobs(), 2 * occurrence);
    }
    // Warnings after 0, 1, 3, 7, 15, 31, and 63 s.
    EXPECT_EQ(db_.warnings().size(), 7U);
    EXPECT_THAT(db_.warnings().front(), HasSubstr("schedule \"bad\" is not served"));
    EXPECT_THAT(db_.warnings().front(), HasSubstr("61"));
    EXPECT_EQ(find("bad").next_at, at(101));
}

TEST_F(RefusedSchedule, IsServedOnceItIsRepaired)
{
    add_refused();
    const auto running = serve();
    db_.advance(20s);
    EXPECT_EQ(jobs(), 0);
    db_.run(scheduler_.change("bad", {.expression = "@every 1s"}));
    db_.advance(1s);
    EXPECT_EQ(jobs(), 1);
}

TEST_F(RefusedSchedule, IsRepairedByAnotherProgram)
{
    add_refused();
    const auto running = serve();
    db_.advance(2s);
    other_.sql("UPDATE _honker_scheduler_tasks SET cron_expr = '@every1s'");
    db_.advance(1ms);
    EXPECT_EQ(jobs(), 0);
    db_.advance(2s); // with the next try
    EXPECT_GT(jobs(), 0);
}

TEST_F(RefusedSchedule, DoesNotDelayOtherOverdueSchedules)
{
    add("resting", "@every 10s");
    db_.run(scheduler_.pause("resting"));
    add_refused();
    const auto running = serve();
    pass_seconds(40); // the next try is far away
    EXPECT_EQ(jobs(), 0);
    db_.run(scheduler_.resume("resting"));
    db_.settle();
    EXPECT_EQ(jobs(), 1);
    add_foreign("late", "@every 1h", 120);
    db_.advance(1ms);
    EXPECT_EQ(jobs(), 2);
}

TEST_F(RefusedSchedule, DoesNotDelayOtherSchedulesWhenTheClockIsSetBack)
{
    add_refused();
    const auto running = serve();
    pass_seconds(40);
    db_.clock().set_wall(at(50));
    add("s", "@every 5s");
    pass_seconds(5);
    EXPECT_EQ(jobs(), 1);
}

TEST_F(RefusedSchedule, IsNotTriedSoonerBecauseOthersCommit)
{
    add_refused();
    const auto running = serve();
    pass_seconds(40);
    const support::statement_counter counter(db_.handle());
    for (int commit = 0; commit < 50; ++commit) {
        other_.sql("UPDATE _honker_scheduler_tasks SET priority = priority + 1");
        db_.advance(1ms);
    }
    EXPECT_EQ(counter.count("BEGIN"), 0U);
}

TEST_F(RefusedSchedule, IsReportedInOneShortLineWhateverItsName)
{
    using namespace std::string_view_literals;
    add("new\nline\0and\xFF"sv, "@every 1s");
    add("z", "@every 1s");
    // Other programs can store names that skein does not accept.
    other_.sql("UPDATE _honker_scheduler_tasks"
               " SET name = name || hex(zeroblob(2500000)) WHERE name = 'z'");
    other_.sql(
        "UPDATE _honker_scheduler_tasks SET cron_expr = '@every a' || char(10, 13, 9) || 'b'");
    const auto running = serve();
    db_.advance(1s);
    ASSERT_EQ(db_.warnings().size(), 2U);
    EXPECT_THAT(db_.warnings().front(), HasSubstr("schedule \"new line"));
    for (const std::string& warning : db_.warnings()) {
        const auto is_control = [](unsigned char byte) { return byte < ' ' || byte == 0x7F; };
        EXPECT_TRUE(std::ranges::none_of(warning, is_control)) << warning;
        EXPECT_EQ(warning.find('\xFF'), std::string::npos);
        EXPECT_LT(warning.size(), 1000U);
    }
}

TEST_F(RefusedSchedule, WarningsBeyondTheFirstFiveAreSummarized)
{
    for (int number = 100; number < 115; ++number) {
        add_refused(std::to_string(number));
    }
    const auto running = serve();
    db_.advance(1s);
    ASSERT_EQ(db_.warnings().size(), 6U);
    EXPECT_THAT(db_.warnings().front(), HasSubstr("\"100\""));
    EXPECT_THAT(db_.warnings().back(),
                HasSubstr("10 more schedules are not served; the next try is in 1 s"));
    db_.advance(1s);
    EXPECT_EQ(db_.warnings().size(), 7U) << "the log omits the repeated ones";
}

class SchedulerCancellation
    : public on_file::with_schedule_tables<conformance::scheduler_cancellation_fixture> {};

TEST_F(SchedulerCancellation, StopsTheSchedulerAtEveryStepOfAFailure)
{
    other_.sql("CREATE TRIGGER refusal BEFORE INSERT ON _honker_live"
               " BEGIN SELECT RAISE(ABORT, 'not now'); END");
    cancel_at_every_step([&] { return scheduler_.run(); });
    cancel_at_every_step([&] { return run_unthrown(scheduler_); });
}

} // namespace
