#include "sqlite/operations/fixtures.hpp"
#include "support/plain_connection.hpp"
#include "support/tables.hpp"

#include <skein/json.hpp>
#include <skein/schema.hpp>

#include <cstddef>
#include <functional>
#include <limits>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Adding : public on_file::schedule_fixture {
protected:
    std::vector<std::string> names()
    {
        std::vector<std::string> all;
        for (const schedule& listed : db_.run(scheduler_.list())) {
            all.push_back(listed.name);
        }
        return all;
    }
};

TEST_F(Adding, ScheduleGetsARowThatEveryProgramServes)
{
    add("s", " */5  *  * * MON-FRI ", {.priority = 7, .expires_in = 60s, .max_attempts = 9});
    EXPECT_THAT(other_.sql("SELECT name, queue, cron_expr, payload, priority, expires_s,"
                           " next_fire_at, enabled, max_attempts FROM _honker_scheduler_tasks"),
                ElementsAre("s|q|*/5 * * * 1-5|null|7|60|300|1|9"));
}

TEST_F(Adding, KeepsWhatOnlySkeinUnderstandsOutOfTheSharedTable)
{
    add("zone", "CRON_TZ=UTC 0 * * * *");
    add("end", "0 * * * *", {.ends_at = at(1'000'000)});
    add("runs", "0 * * * *", {.runs = 2});
    add("once", "0 * * * *", {.missed = missed_occurrences::once});
    add("skip", "0 * * * *", {.overlap = overlap_policy::skip});
    EXPECT_EQ(value("SELECT count(*) FROM _honker_scheduler_tasks"), "0");
    EXPECT_THAT(names(), ElementsAre("end", "once", "runs", "skip", "zone"));
}

TEST_F(Adding, SchedulesOfOtherProgramsAreListed)
{
    add("b", "CRON_TZ=UTC 0 * * * *");
    other_.sql("INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, next_fire_at)"
               " VALUES ('a', 'q', 'nonsense', 'no json', 50)");
    EXPECT_THAT(names(), ElementsAre("a", "b"));
    EXPECT_EQ(db_.run(scheduler_.next_due()), at(50));
}

TEST_F(Adding, ScheduleAgainRepairsAMalformedNextOccurrence)
{
    add("s", "@every 1h");
    other_.sql("UPDATE _honker_scheduler_tasks SET next_fire_at = 'soon'");
    EXPECT_EQ(find("s").next_at, std::nullopt);
    add("s", "@every 1h");
    EXPECT_EQ(find("s").next_at, at(3700));
}

TEST_F(Adding, FileWithoutTablesHasNoSchedules)
{
    support::manual_database empty;
    const scheduler other_scheduler = empty.database().scheduler();
    EXPECT_TRUE(empty.run(other_scheduler.list()).empty());
    EXPECT_FALSE(empty.run(other_scheduler.find("s")));
    EXPECT_FALSE(empty.run(other_scheduler.next_due()));
    const support::plain_connection file(empty.path());
    EXPECT_EQ(file.value("SELECT count(*) FROM sqlite_master"), "0");
}

class Changing : public on_file::schedule_fixture {
protected:
    bool update(std::string_view name, const schedule_change& change)
    {
        return db_.run(scheduler_.change(name, change));
    }

    int row_changes() { return std::stoi(value("SELECT count(*) FROM _honker_scheduler_tasks")); }
};

TEST_F(Changing, ScheduleOptionsSpecificToSkeinCanBeSetAndCleared)
{
    add("s", "@every 1m");
    EXPECT_TRUE(update("s", {.ends_at = at(1000),
                             .runs = 4,
                             .missed = skip_after{5s},
                             .overlap = overlap_policy::skip}));
    EXPECT_EQ(row_changes(), 0);
    schedule found = find("s");
    EXPECT_EQ(found.ends_at, at(1000));
    EXPECT_EQ(found.runs_left, 4);
    EXPECT_EQ(found.missed, missed_occurrences::skip);
    EXPECT_EQ(found.grace, 5s);
    EXPECT_TRUE(found.skips_overlap);
    EXPECT_EQ(found.next_at, at(160));

    EXPECT_TRUE(update("s", {.expires_in = std::chrono::seconds::max(),
                             .ends_at = clock::wall_time::max(),
                             .runs = std::numeric_limits<std::int64_t>::max(),
                             .missed = missed_occurrences::all,
                             .overlap = overlap_policy::allow}));
    EXPECT_EQ(row_changes(), 1);
    found = find("s");
    EXPECT_EQ(found.expires_in, std::nullopt);
    EXPECT_EQ(found.ends_at, std::nullopt);
    EXPECT_EQ(found.runs_left, std::nullopt);
    EXPECT_EQ(found.next_at, at(160));
}

/// Keys and headers that a schedule gives to its jobs.
class ScheduledKeys : public on_file::schedule_fixture {
protected:
    static inline const unique_options report{.key = "report", .holds_while_running = true};
};

TEST_F(ScheduledKeys, KeepTheScheduleOutOfTheSharedTable)
{
    add("s", "@every 10s", {.concurrency = {.key = "c"}});
    EXPECT_EQ(value("SELECT count(*) FROM _honker_scheduler_tasks"), "0");
    EXPECT_TRUE(db_.run(scheduler_.change("s", {.concurrency = no_concurrency_key})));
    EXPECT_FALSE(find("s").concurrency_key);
    EXPECT_EQ(value("SELECT count(*) FROM _honker_scheduler_tasks"), "1");
}

TEST_F(ScheduledKeys, AreDroppedWhenAnotherProgramReplacesTheSchedule)
{
    add("s", "@every 10s", {.overlap = report});
    other_.sql("INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, next_fire_at)"
               " VALUES ('s', 'q', '@every10s', 'null', 110)");
    EXPECT_FALSE(find("s").unique_key);
    const auto running = serve();
    db_.advance(20s);
    EXPECT_EQ(jobs(), 2);
}

TEST_F(ScheduledKeys, WorkWithoutCreateSchemaOnceTheTablesExist)
{
    support::manual_database owned(support::manual_database::leaving_schema());
    const support::plain_connection file(owned.path());
    support::create(file, {schema::tables::main});
    const scheduler other_scheduler = owned.database().scheduler();
    owned.run(other_scheduler.add("s", "q", "@every 10s", "null", {.overlap = report}));
    EXPECT_TRUE(owned.run(other_scheduler.run_now("s"))->is_created());
    EXPECT_FALSE(owned.run(other_scheduler.run_now("s"))->is_created());
    owned.run(other_scheduler.add("t", "q", "@every 10s", "null", {.concurrency = {.key = "c"}}));
    EXPECT_TRUE(owned.run(other_scheduler.run_now("t"))->is_created());
}

TEST_F(ScheduledKeys, InstallNoTriggersButThoseForHeadersUnlessAScheduleHasThem)
{
    db_.run(db_.database().queue("other").enqueue("1", {.headers = {{"a", "b"}}}));
    add("s", "@every 10s", {.runs = 5});
    const std::string before = value("PRAGMA schema_version");
    EXPECT_TRUE(db_.run(scheduler_.run_now("s"))->is_created());
    EXPECT_EQ(value("PRAGMA schema_version"), before);
}

class LastJob : public on_file::with_schedule_tables<conformance::last_job_fixture> {};

TEST_F(LastJob, StaysWhenTheScheduleMovesToTheOtherTable)
{
    const auto running = serve();
    db_.advance(10s);
    const std::optional<std::int64_t> id = last("shared").last_job_id;
    db_.run(scheduler_.change("shared", {.overlap = overlap_policy::skip}));
    EXPECT_EQ(value("SELECT count(*) FROM _honker_scheduler_tasks"), "0");
    EXPECT_EQ(last("shared").last_job_id, id);
    db_.run(scheduler_.change("shared", {.overlap = overlap_policy::allow}));
    EXPECT_EQ(value("SELECT count(*) FROM _honker_scheduler_tasks"), "1");
    EXPECT_EQ(last("shared").last_job_id, id);
    EXPECT_EQ(last("shared").last_job_at, at(110));
}

TEST_F(LastJob, IsForgottenWithTheScheduleWhoeverRemovesIt)
{
    const auto running = serve();
    db_.advance(10s);
    other_.sql("DELETE FROM _honker_scheduler_tasks WHERE name = 'shared'");
    db_.run(scheduler_.remove("own"));
    EXPECT_EQ(value("SELECT count(*) FROM _skein_scheduled_jobs"), "0");
    add("shared", "@every 10s");
    EXPECT_FALSE(find("shared").last_job_id);
}

TEST_F(LastJob, JobFromVersion01IsFoundById)
{
    // That version writes only the column.
    other_.sql("INSERT INTO _honker_live (queue, payload, run_at) VALUES ('q', 'null', 90);"
               "UPDATE _skein_schedules SET last_job = last_insert_rowid()");
    EXPECT_FALSE(last("own").last_job_end);
    EXPECT_TRUE(last("own").last_job_at) << "the job is still there to tell";
    EXPECT_TRUE(db_.run(db_.run(queue_.try_claim())->ack()));
    EXPECT_EQ(last("own").last_job_end->outcome, job_outcome::finished);
    EXPECT_FALSE(last("own").last_job_at);
}

class ScheduleList : public on_file::with_schedule_tables<conformance::schedule_list_fixture> {
protected:
    void add_many(int count)
    {
        other_.sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " +
                   std::to_string(count) +
                   ") INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload,"
                   " next_fire_at) SELECT 'many' || i, 'q', '@every 1h', '1', 900 FROM n");
    }
};

TEST_F(ScheduleList, PageEndsAfterManySkippedSchedulesAndTheNextContinues)
{
    add_many(2500);
    add("rare", "@hourly");
    const list_page<schedule> first = db_.run(scheduler_.list({.name_contains = "rare"}));
    EXPECT_THAT(first, IsEmpty());
    EXPECT_TRUE(first.next);
    EXPECT_THAT(pages(10, {.name_contains = "rare"}), ElementsAre("rare"));
}

TEST_F(ScheduleList, IsUnlimitedWithoutAFilterAndDefaultsToAHundredWithOne)
{
    add_many(150);
    EXPECT_EQ(db_.run(scheduler_.list()).size(), 150U);
    EXPECT_EQ(db_.run(scheduler_.list({})).size(), 100U);
}

class RunningNow : public on_file::schedule_fixture {};

TEST_F(RunningNow, RefusesAForeignScheduleWithInvalidPayloadOrAttempts)
{
    other_.sql("INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, next_fire_at,"
               " max_attempts) VALUES ('text', 'q', '@every10s', 'no json', 900, 3),"
               " ('never', 'q', '@every10s', 'null', 900, 0)");
    auto text = db_.start(scheduler_.run_now("text"));
    auto never = db_.launch(scheduler_.run_now("never"));
    EXPECT_EQ(text.error(), errc::invalid_payload);
    EXPECT_EQ(never.error(), errc::invalid_argument);
    EXPECT_EQ(jobs(), 0);
}

/// The contents of a file, as SQL.
std::vector<std::string> schema_of(const support::plain_connection& file)
{
    return file.sql("SELECT type, name, sql FROM sqlite_master WHERE tbl_name LIKE '%schedule%'"
                    " ORDER BY name");
}

class ScheduleSchema : public on_file::schedule_fixture {
protected:
    /// The oldest table, as an older program has created it, with a schedule in it.
    static constexpr const char* oldest =
        "CREATE TABLE _honker_scheduler_tasks (name TEXT PRIMARY KEY, queue TEXT NOT NULL,"
        " cron_expr TEXT NOT NULL, payload TEXT NOT NULL, priority INTEGER NOT NULL DEFAULT 0,"
        " expires_s INTEGER, next_fire_at INTEGER NOT NULL);"
        "INSERT INTO _honker_scheduler_tasks VALUES ('s', 'q', '@every10s', 'null', 0, NULL, 110)";

    void upgrade_as_owner()
    {
        for (const std::string& statement : schema::upgrade(file_.handle(), schema::tables::main)) {
            file_.sql(statement);
        }
    }

    support::manual_database empty_;
    support::plain_connection file_{empty_.path()};
    scheduler there_ = empty_.database().scheduler();
    support::manual_database owned_{empty_.path(), support::manual_database::leaving_schema()};
};

TEST_F(ScheduleSchema, ExplicitCreationMatchesCreationByFirstUse)
{
    support::create(file_, {schema::tables::main});
    EXPECT_EQ(schema_of(file_), schema_of(other_));
}

TEST_F(ScheduleSchema, IsUpgradedByTheFirstUse)
{
    file_.sql(oldest);
    empty_.run(there_.add("t", "q", "CRON_TZ=UTC * * * * *", "null"));
    EXPECT_EQ(empty_.run(there_.list()).size(), 2U);
    const auto running = empty_.start(there_.run());
    empty_.settle();
    empty_.advance(10s);
    EXPECT_EQ(file_.value("SELECT count(*) FROM _honker_live"), "1");
}

TEST_F(ScheduleSchema, OlderTableIsReadWithoutAnUpgrade)
{
    file_.sql(oldest);
    const auto before = schema_of(file_);
    for (support::manual_database* db : {&empty_, &owned_}) {
        const scheduler other_scheduler = db->database().scheduler();
        EXPECT_EQ(db->run(other_scheduler.list()).size(), 1U);
        EXPECT_EQ(db->run(other_scheduler.list({.queue = "q"})).size(), 1U);
        EXPECT_EQ(db->run(other_scheduler.find("s"))->max_attempts, 3);
        EXPECT_EQ(db->run(other_scheduler.next_due()), support::at(110));
    }
    EXPECT_EQ(schema_of(file_), before);
}

TEST_F(ScheduleSchema, IsUpgradedByItsOwner)
{
    file_.sql(oldest);
    upgrade_as_owner();
    const scheduler other_scheduler = owned_.database().scheduler();
    owned_.run(other_scheduler.add("t", "q", "CRON_TZ=UTC * * * * *", "null"));
    EXPECT_EQ(owned_.run(other_scheduler.list()).size(), 2U);
    EXPECT_EQ(owned_.run(other_scheduler.find("s"))->max_attempts, 3);
}

TEST_F(ScheduleSchema, IsUpgradedFromEachShape)
{
    file_.sql(oldest);
    file_.sql("ALTER TABLE _honker_scheduler_tasks ADD COLUMN enabled INTEGER NOT NULL DEFAULT 1");
    upgrade_as_owner();
    EXPECT_THAT(schema::upgrade(file_.handle(), schema::tables::main), IsEmpty());
    EXPECT_EQ(empty_.run(there_.find("s"))->max_attempts, 3);
}

TEST_F(ScheduleSchema, RefusesWritesUntilItsOwnerHasUpgradedIt)
{
    file_.sql(oldest);
    const auto before = schema_of(file_);
    auto refused = owned_.start(owned_.database().scheduler().run_now("s"));
    owned_.settle();
    EXPECT_EQ(refused.error(), errc::storage_failure);
    EXPECT_EQ(schema_of(file_), before);

    upgrade_as_owner();
    EXPECT_TRUE(owned_.run(owned_.database().scheduler().run_now("s")));
}

} // namespace
