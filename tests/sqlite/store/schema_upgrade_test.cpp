// Creating, upgrading and repairing a schema, and reading a file whose schema is not current.

#include "sqlite/sql/locks.hpp"
#include "sqlite/store/schema_fixture.hpp"
#include "support/test_name.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace skein::sqlite::store {

namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::ThrowsMessage;

/// The parameter is the prefix of a transport, or empty for the main schema.
class EachSchema : public schema_fixture, public ::testing::WithParamInterface<std::string_view> {
protected:
    void create_with_all_triggers() const
    {
        run_upgrade(connection(), plan_upgrade(catalog(), target_, trigger_choice::all), 0);
    }

    const schema target_ = GetParam().empty() ? main_schema() : transport_schema(GetParam());
};

TEST_P(EachSchema, IsCurrentOnlyAfterUpgrade)
{
    EXPECT_FALSE(is_current(target_));
    EXPECT_THAT(definitions(), IsEmpty());
    upgrade(file_, target_);
    EXPECT_TRUE(is_current(target_));
    EXPECT_TRUE(is_current(worker_schema()));
    std::vector<std::string> records{target_.record.name, file_version().name,
                                     "revision of versions", "revision of workers"};
    if (GetParam().empty()) {
        records.insert(records.end(),
                       {"revision of capacities", "revision of job_ends", "revision of queues",
                        "revision of side_rows", "revision of steps"});
    }
    EXPECT_THAT(file_.sql("SELECT name FROM _skein_meta"),
                ::testing::UnorderedElementsAreArray(records));
}

TEST_P(EachSchema, SecondUpgradeWritesNothing)
{
    upgrade(file_, target_);
    const std::string state = "SELECT schema_version, total_changes() FROM pragma_schema_version";
    const std::string before = file_.value(state);
    upgrade(file_, target_);
    EXPECT_EQ(file_.value(state), before);
}

TEST_P(EachSchema, UpgradeRestoresAnyDroppedObject)
{
    file_.sql("PRAGMA synchronous = OFF");
    create_with_all_triggers();
    const std::vector<std::string> complete = definitions();
    const std::string versions = "SELECT * FROM _skein_meta ORDER BY name";
    const std::vector<std::string> recorded = file_.sql(versions);
    for (const std::string& object : file_.sql(
             "SELECT type || ' ' || name FROM sqlite_schema WHERE name NOT GLOB 'sqlite_*'")) {
        SCOPED_TRACE(object);
        file_.sql("DROP " + object);
        EXPECT_FALSE(is_current(target_));
        upgrade(file_, target_);
        EXPECT_EQ(definitions(), complete);
        EXPECT_EQ(file_.sql(versions), recorded);
    }
}

TEST_P(EachSchema, NewerVersionOfAnyPartIsRefused)
{
    create_with_all_triggers();
    for (const std::string& name :
         file_.sql("SELECT name FROM _skein_meta WHERE name NOT GLOB 'revision *'")) {
        file_.sql("BEGIN; UPDATE _skein_meta SET version = version + 1 WHERE name = '" + name +
                  "'");
        file_tables tables(connection());
        EXPECT_THAT([&] { static_cast<void>(tables.to_read(target_)); },
                    ThrowsMessage<schema_too_new>(HasSubstr(name)));
        EXPECT_THROW(tables.upgrade(target_, 0), schema_too_new) << name;
        file_.sql("ROLLBACK");
    }
}

TEST_P(EachSchema, ChangesOfNextReleaseSurviveRollbackAndSecondUpgrade)
{
    static constexpr std::array<std::string_view, 3> revised_workers{
        "CREATE TABLE IF NOT EXISTS _skein_workers (\n    region TEXT\n)",
        "CREATE INDEX IF NOT EXISTS _skein_message_errors_by_expiry ON _skein_message_errors (seq)",
        "CREATE TABLE IF NOT EXISTS _skein_regions (\n    name TEXT\n)"};
    schema next_release = target_;
    const auto workers = std::ranges::find(next_release.scripts, "workers", &script::name);
    ASSERT_NE(workers, next_release.scripts.end());
    workers->statements = revised_workers;
    ++workers->revision;
    upgrade(file_, target_);
    const std::vector<std::string> original = definitions();
    upgrade(file_, next_release);
    const std::vector<std::string> revised = definitions();
    ASSERT_NE(revised, original);

    EXPECT_TRUE(is_current(target_));
    EXPECT_TRUE(is_current(worker_schema()));
    upgrade(file_, target_);
    EXPECT_EQ(definitions(), revised);
    upgrade(file_, transport_schema("another")); // it includes the revised script
    EXPECT_TRUE(is_current(next_release));

    file_.sql("DROP TABLE _skein_history");
    EXPECT_THAT([&] { static_cast<void>(is_current(target_)); },
                ThrowsMessage<schema_too_new>(HasSubstr("_skein_history")));
}

TEST_P(EachSchema, UpgradeThatOnlyRecordsARevisionIsNoticed)
{
    upgrade(file_, target_);
    schema next_release = target_;
    ++next_release.scripts.front().revision;
    file_tables tables(connection());
    file_.sql("BEGIN IMMEDIATE");
    EXPECT_FALSE(tables.is_current(next_release));
    tables.upgrade(next_release, 0);
    EXPECT_TRUE(tables.is_current(next_release));
    file_.sql("COMMIT");
}

TEST_P(EachSchema, RolledBackUpgradeIsNoticed)
{
    file_tables tables(connection());
    file_.sql("BEGIN IMMEDIATE");
    tables.upgrade(target_, 0);
    EXPECT_TRUE(tables.is_current(target_));
    file_.sql("ROLLBACK");
    tables.settle();
    EXPECT_FALSE(tables.is_current(target_));
    EXPECT_THAT(definitions(), IsEmpty());
}

TEST_P(EachSchema, UpgradeUndoneBySavepointIsNoticed)
{
    file_tables tables(connection());
    file_.sql("BEGIN IMMEDIATE; SAVEPOINT attempt");
    tables.upgrade(target_, 0);
    EXPECT_TRUE(tables.is_current(target_));
    file_.sql("ROLLBACK TO attempt");
    EXPECT_THROW(static_cast<void>(tables.to_write(target_)), outdated_schema);
    file_.sql("COMMIT");
}

TEST_P(EachSchema, RolledBackRepairIsNoticedAtSameSchemaVersion)
{
    upgrade(file_, target_);
    file_.sql("DROP INDEX _skein_message_errors_by_expiry");
    file_tables tables(connection());
    file_.sql("BEGIN IMMEDIATE");
    tables.upgrade(target_, 0);
    EXPECT_TRUE(tables.is_current(target_));
    const std::string version = file_.value("PRAGMA schema_version");
    file_.sql("ROLLBACK; CREATE TABLE unrelated (v)");
    ASSERT_EQ(file_.value("PRAGMA schema_version"), version);
    tables.settle();
    EXPECT_FALSE(tables.is_current(target_));
}

TEST_P(EachSchema, UpgradeByAnotherConnectionIsNoticed)
{
    file_tables tables(connection());
    EXPECT_FALSE(tables.is_current(target_));
    upgrade(support::plain_connection(path_), target_);
    EXPECT_TRUE(tables.is_current(target_));
}

TEST_P(EachSchema, ConcurrentUpgradesCreateItOnce)
{
    file_.sql("PRAGMA journal_mode = wal");
    upgrade_together(target_);
    EXPECT_TRUE(is_current(target_));
    const support::plain_connection alone(":memory:");
    upgrade(alone, target_);
    EXPECT_EQ(file_.value("PRAGMA schema_version"), alone.value("PRAGMA schema_version"));
}

INSTANTIATE_TEST_SUITE_P(MainAndTransports, EachSchema,
                         ::testing::Values(std::string_view(), std::string_view("harel"),
                                           std::string_view("My_harel")),
                         support::named({"main", "default_prefix", "other_prefix"}));

class MainSchema : public schema_fixture {
protected:
    MainSchema() { upgrade(file_); }

    [[nodiscard]] std::string first_value(const session& db, std::string_view query) const
    {
        return file_.value(db.adapted(query));
    }

    /// The triggers that run for every job that is added or acknowledged.
    [[nodiscard]] std::vector<std::string> triggers_of_every_job() const
    {
        return file_.sql("SELECT name FROM sqlite_schema WHERE type = 'trigger'"
                         " AND tbl_name = '_honker_live' AND sql NOT LIKE '%UPDATE OF%'");
    }

    file_tables tables_{connection()};
};

TEST_F(MainSchema, MissingColumnReadsAsDefaultUntilUpgradeAddsIt)
{
    const std::vector<std::string> declared = columns("_honker_scheduler_tasks");
    file_.sql("ALTER TABLE _honker_scheduler_tasks DROP COLUMN max_attempts;"
              "INSERT INTO _honker_scheduler_tasks (name, queue, cron_expr, payload, next_fire_at)"
              " VALUES ('s', 'q', '@daily', '1', 5)");
    const std::string query = "SELECT name, max_attempts FROM _honker_scheduler_tasks";
    EXPECT_EQ(first_value(tables_.to_read(), query), "s|3");
    EXPECT_FALSE(is_current());
    upgrade(file_);
    EXPECT_EQ(columns("_honker_scheduler_tasks"), declared);
    EXPECT_EQ(file_.value(query), "s|3");
}

TEST_F(MainSchema, MissingTableReadsAsEmpty)
{
    file_.sql("INSERT INTO _honker_locks VALUES ('l', 'me', 5); DROP TABLE _skein_lock_fences");
    const std::vector<std::string> before = definitions();
    const auto lock = sql::locks::find(tables_.to_read(), {.name = "l"});
    ASSERT_TRUE(lock);
    EXPECT_EQ(lock->owner, "me");
    EXPECT_FALSE(lock->fence);
    EXPECT_EQ(definitions(), before);
}

TEST_F(MainSchema, UpgradeRebuildsAlteredIndex)
{
    const std::vector<std::string> complete = definitions();
    file_.sql("DROP INDEX _honker_live_ready; CREATE INDEX _honker_live_ready"
              " ON _honker_live (queue, priority, run_at, id) WHERE state = 'pending'");
    EXPECT_THAT(tables_.plan().altered_indexes, ElementsAre("_honker_live_ready"));
    upgrade(file_);
    EXPECT_EQ(definitions(), complete);
}

TEST_F(MainSchema, IndexWithOtherSpellingIsCurrent)
{
    file_.sql("DROP INDEX _honker_stream_topic;"
              "create index \"_honker_stream_topic\" on _honker_stream(topic ASC, \"offset\")");
    EXPECT_TRUE(is_current());
}

TEST_F(MainSchema, OptionalTriggersComeOnlyWhenInstalled)
{
    EXPECT_THAT(triggers_of_every_job(), IsEmpty());
    install_triggers(tables_.to_write(), optional_triggers::side_rows);
    EXPECT_THAT(triggers_of_every_job(), ElementsAre("_skein_end_job"));
    EXPECT_TRUE(is_current());

    file_.sql("DROP TABLE _skein_job_contents");
    upgrade(file_);
    EXPECT_THAT(triggers_of_every_job(), ElementsAre("_skein_end_job"));
}

TEST_F(MainSchema, RepairRemovesNotesOrphanedWhileTriggerWasMissing)
{
    install_triggers(tables_.to_write(), optional_triggers::side_rows);
    file_.sql("INSERT INTO _honker_live (id, queue, payload) VALUES (1, 'q', '1'), (2, 'q', '2');"
              "INSERT INTO _skein_job_contents (id) VALUES (1), (2);"
              "DROP TRIGGER _skein_end_job; DELETE FROM _honker_live WHERE id = 1");
    upgrade(file_);
    EXPECT_THAT(file_.sql("SELECT id FROM _skein_job_contents"), ElementsAre("2"));
}

TEST_F(MainSchema, InstallingTriggersRemovesNotesOrphanedWithoutThem)
{
    file_.sql("INSERT INTO _honker_live (id, queue, payload) VALUES (2, 'q', '2');"
              "INSERT INTO _skein_job_contents (id) VALUES (1), (2)");
    install_triggers(tables_.to_write(), optional_triggers::side_rows);
    EXPECT_THAT(file_.sql("SELECT id FROM _skein_job_contents"), ElementsAre("2"));
}

TEST_F(MainSchema, RepairOfOtherTablesKeepsLockFences)
{
    file_.sql("INSERT INTO _honker_locks VALUES ('l', 'me', 5); DROP INDEX _skein_dead_by_time");
    upgrade(file_);
    EXPECT_EQ(file_.value("SELECT fence FROM _skein_lock_fences"), "1");
}

} // namespace

} // namespace skein::sqlite::store
