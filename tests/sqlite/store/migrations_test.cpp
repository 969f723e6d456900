#include "sqlite/store/locks.hpp"
#include "sqlite/store/notifications.hpp"
#include "sqlite/store/queue/schema.hpp"
#include "sqlite/store/rate_limits.hpp"
#include "sqlite/store/schedule/schema.hpp"
#include "sqlite/store/schema_module.hpp"
#include "sqlite/store/streams.hpp"
#include "sqlite/store/transport/schema.hpp"
#include "sqlite/store/workers.hpp"
#include "support/plain_connection.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <string>
#include <vector>

namespace {

using namespace skein::sqlite::store;
using skein::core::migration;
using skein::support::plain_connection;
using ::testing::ElementsAre;

/// A module, and how the library creates it if that takes more than `migrate_module`.
struct library_module {
    schema_module definition;
    std::function<void(skein::sqlite::connection)> create = nullptr;
};

/// Each module follows those that it requires.
std::vector<library_module> library_modules()
{
    const transport_names names("harel");
    return {{transport_module(names),
             [names](skein::sqlite::connection file) { create_transport(file, names); }},
            {message_metadata_tables(names)},
            {queue_module(), [](skein::sqlite::connection file) { create_queue(file, 0); }},
            {unique_job_tables()},
            {held_job_tables()},
            {stop_request_tables()},
            {job_metadata_tables()},
            {finished_job_tables()},
            {notification_tables()},
            {notification_header_tables()},
            {stream_tables()},
            {event_header_tables()},
            {lock_tables()},
            {worker_tables()},
            {rate_limit_tables()},
            {schedule_tables(), create_schedules},
            {scheduled_job_tables(), create_scheduled_jobs}};
}

TEST(Migrations, RunAsTheyAreAndGiveTheSchemaThatTheLibraryCreates)
{
    const plain_connection by_script(":memory:");
    const plain_connection by_library(":memory:");
    const skein::sqlite::connection connection(by_library.handle());
    const std::string schema = "SELECT type, name, sql FROM sqlite_schema"
                               " WHERE tbl_name <> '_skein_meta' ORDER BY name";
    for (const auto& [definition, create] : library_modules()) {
        SCOPED_TRACE(definition.name);
        int version = 0;
        for (const migration& script : definition.migrations) {
            EXPECT_EQ(script.version, ++version) << script.name;
            by_script.sql(std::string(script.text));
        }
        if (create) {
            create(connection);
        } else {
            migrate_module(connection, definition);
        }
        EXPECT_EQ(by_script.sql(schema), by_library.sql(schema));
        EXPECT_EQ(recorded_version(connection, definition), version);
        EXPECT_EQ(inspect_module(connection, definition), schema_state::complete);
    }
}

TEST(Migrations, CanBeRepeated)
{
    const plain_connection file(":memory:");
    const std::string schema = "SELECT type, name, sql FROM sqlite_schema ORDER BY name";
    const auto run_all = [&] {
        for (const library_module& entry : library_modules()) {
            for (const migration& script : entry.definition.migrations) {
                file.sql(std::string(script.text));
            }
        }
        return file.sql(schema);
    };
    const std::vector<std::string> after_first_run = run_all();
    EXPECT_EQ(run_all(), after_first_run);
}

/// A module whose migrations and repair log their runs.
class MigrationOrder : public ::testing::Test {
protected:
    static constexpr std::array<std::string_view, 3> first{
        "CREATE TABLE IF NOT EXISTS _skein_log (entry)",
        "CREATE INDEX IF NOT EXISTS _skein_old ON _skein_log (entry)",
        "INSERT INTO _skein_log VALUES ('first')"};
    static constexpr std::array<std::string_view, 2> second{
        "DROP INDEX IF EXISTS _skein_old", "INSERT INTO _skein_log VALUES ('second')"};
    static constexpr std::array<std::string_view, 1> repair{
        "INSERT INTO _skein_log VALUES ('repair')"};
    static constexpr std::array migrations{migration{1, "001", "", first},
                                           migration{2, "002", "", second}};

    static schema_module at_version(std::size_t version)
    {
        return {.name = "log", .migrations = {migrations.data(), version}, .repair = repair};
    }

    std::vector<std::string> log() const
    {
        return file_.sql("SELECT entry FROM _skein_log ORDER BY rowid");
    }

    plain_connection file_{":memory:"};
    skein::sqlite::connection connection_{file_.handle()};
};

TEST_F(MigrationOrder, RunsOnlyThoseAboveTheRecordedVersion)
{
    migrate_module(connection_, at_version(1));
    EXPECT_EQ(inspect_module(connection_, at_version(2)), schema_state::plain);
    migrate_module(connection_, at_version(2));
    EXPECT_EQ(inspect_module(connection_, at_version(2)), schema_state::complete);
    migrate_module(connection_, at_version(2));
    EXPECT_THAT(log(), ElementsAre("first", "second"));
    EXPECT_THAT(file_.sql("SELECT * FROM _skein_meta"), ElementsAre("log|2"));
}

TEST_F(MigrationOrder, RunsAllAgainAndThenTheRepairIfAnObjectIsMissing)
{
    migrate_module(connection_, at_version(1));
    file_.sql("DROP INDEX _skein_old");
    migrate_module(connection_, at_version(1));
    EXPECT_THAT(log(), ElementsAre("first", "first", "repair"));
}

} // namespace
