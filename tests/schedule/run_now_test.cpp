#include "schedule/schedule_fixture.hpp"
#include "support/tables.hpp"

#include <skein/schema.hpp>

#include <stdexcept>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class RunningNow : public support::schedule_fixture {
protected:
    std::optional<enqueued_job> run_now(std::string_view name = "s")
    {
        return db_.run(scheduler_.run_now(name));
    }
};

TEST_F(RunningNow, WorksForASharedSchedule)
{
    add("s", "@every 10s");
    EXPECT_TRUE(run_now());
    EXPECT_EQ(find("s").next_at, at(110));
    EXPECT_EQ(value("SELECT next_fire_at FROM _honker_scheduler_tasks"), "110");
}

TEST_F(RunningNow, IsPartOfATransaction)
{
    add("s", "@every 10s");
    const auto undone = [&](transaction& tx) {
        EXPECT_TRUE(scheduler_.run_now(tx, "s"));
        EXPECT_FALSE(scheduler_.run_now(tx, "none"));
        throw std::runtime_error("undo");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(undone)), std::runtime_error);
    EXPECT_EQ(jobs(), 0);
    EXPECT_FALSE(find("s").last_job_id);
    const auto done = [&](transaction& tx) { return scheduler_.run_now(tx, "s")->id; };
    const std::int64_t id = db_.run(db_.database().transaction(done));
    ASSERT_TRUE(find("s").last_job_id);
    EXPECT_EQ(find("s").last_job_id, id);
    EXPECT_EQ(jobs(), 1);
}

TEST_F(RunningNow, IsRefusedInTheTransactionOfAnotherDatabase)
{
    support::manual_database another;
    const scheduler there = another.database().scheduler();
    const auto mix = [&](transaction& tx) {
        EXPECT_THAT(support::refusal_of([&] { there.run_now(tx, "s"); }), HasSubstr("tx:"));
    };
    db_.run(db_.database().transaction(mix));
}

TEST_F(RunningNow, RefusesWhatAnotherProgramHasStoredWrongly)
{
    other_.sql("INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, next_fire_at,"
               " max_attempts) VALUES ('text', 'q', '@every10s', 'no json', 900, 3),"
               " ('never', 'q', '@every10s', 'null', 900, 0)");
    auto text = db_.start(scheduler_.run_now("text"));
    auto never = db_.start(scheduler_.run_now("never"));
    db_.settle();
    EXPECT_EQ(text.error(), errc::invalid_payload);
    EXPECT_EQ(never.error(), errc::invalid_argument);
    EXPECT_EQ(jobs(), 0);
}

TEST_F(RunningNow, ThatIsCancelledBeforeItsBatchDoesNothing)
{
    add("s", "@every 10s");
    auto running = db_.start(scheduler_.run_now("s"));
    running.cancel();
    db_.settle();
    EXPECT_TRUE(running.has_failed());
    EXPECT_EQ(jobs(), 0);
}

TEST_F(RunningNow, NeedsNoAdditionsOfOurs)
{
    support::manual_database plain(support::manual_database::leaving_schema());
    const support::plain_connection file(plain.path());
    file.sql(
        "CREATE TABLE _honker_scheduler_tasks (name TEXT PRIMARY KEY, queue TEXT NOT NULL,"
        " cron_expr TEXT NOT NULL, payload TEXT NOT NULL, priority INTEGER NOT NULL DEFAULT 0,"
        " expires_s INTEGER, next_fire_at INTEGER NOT NULL, enabled INTEGER NOT NULL DEFAULT 1,"
        " max_attempts INTEGER NOT NULL DEFAULT 3);"
        "INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, next_fire_at)"
        " VALUES ('s', 'q', '@every10s', 'null', 110)");
    support::create(file, {schema::tables::queue});
    const std::string tables = file.value("SELECT count(*) FROM sqlite_schema");
    const scheduler theirs = plain.database().scheduler();
    EXPECT_TRUE(plain.run(theirs.run_now("s")));
    EXPECT_EQ(file.value("SELECT count(*) FROM _honker_live"), "1");
    EXPECT_EQ(file.value("SELECT count(*) FROM sqlite_schema"), tables);
    EXPECT_FALSE(plain.run(theirs.find("s"))->last_job_id) << "nobody keeps it there";
}

} // namespace
