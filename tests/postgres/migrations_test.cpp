// The files in src/postgres/sql/migrations and src/postgres/sql/functions.

#include "postgres/postgres_fixture.hpp"
#include "support/paths.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <string>

namespace {

using namespace skein;

struct module_folder {
    const char* folder;
    const char* recorded_name;
};

constexpr std::array module_folders{
    module_folder{"common", "common"},
    module_folder{"queues", "queues"},
    module_folder{"locks", "locks"},
    module_folder{"rate_limits", "rate limits"},
    module_folder{"schedules", "schedules"},
    module_folder{"logs", "logs"},
    module_folder{"transport", "transport harel_"},
};

// One line for each object of the current schema.
constexpr const char* describe_schema = R"sql(
WITH own AS (SELECT oid FROM pg_namespace WHERE nspname = current_schema()),
relations AS (SELECT * FROM pg_class WHERE relnamespace = (TABLE own))
SELECT string_agg(line, E'\n' ORDER BY line) FROM (
    SELECT concat_ws(' ', relname, relkind, reloptions) FROM relations
    UNION ALL
    SELECT concat_ws(' ', table_name, ordinal_position, column_name, udt_name, collation_name,
        is_nullable, is_identity, column_default)
    FROM information_schema.columns WHERE table_schema = current_schema()
    UNION ALL SELECT pg_get_indexdef(oid) FROM relations WHERE relkind = 'i'
    UNION ALL SELECT pg_get_viewdef(oid) FROM relations WHERE relkind = 'v'
    UNION ALL SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgrelid IN (SELECT oid FROM relations)
    UNION ALL SELECT concat(pg_get_functiondef(oid), proacl) FROM pg_proc WHERE pronamespace = (TABLE own)
) AS objects (line))sql";

std::filesystem::path sql_folder()
{
    const std::filesystem::path tests =
        std::filesystem::path(support::paths::postgres_server_program).parent_path();
    return tests / "../src/postgres/sql";
}

/// In the order of their names.
std::set<std::filesystem::path> files_in(const char* kind, const module_folder& entry)
{
    return {std::filesystem::directory_iterator(sql_folder() / kind / entry.folder), {}};
}

class PostgresMigrations : public support::postgres_fixture {
protected:
    PostgresMigrations() { other_.sql("SET search_path = " + quoted_schema_); }

    void use_all_modules() const
    {
        sync_wait(db_.queue("q").enqueue("1"));
        sync_wait(db_.lock("l").try_acquire());
        sync_wait(db_.rate_limit("r", fixed_window(1, std::chrono::seconds(1))).try_take());
        sync_wait(db_.scheduler().pause("s"));
        sync_wait(db_.stream("t").publish("1"));
        sync_wait(db_.transport().publish("g", "1"));
    }

    /// Returns the exit status of psql.
    [[nodiscard]] int run_all_files() const
    {
        std::string command = "psql -X -q -o /dev/null -v ON_ERROR_STOP=1 --single-transaction '" +
                              server_ + "' -c 'SET client_min_messages = warning;" +
                              " SET search_path = " + quoted_schema_ + "'";
        const auto add = [&](const std::filesystem::path& file) {
            command += " -f '" + file.string() + "'";
        };
        add(sql_folder() / "prepare_migration.sql");
        add(sql_folder() / "constants.sql");
        for (const module_folder& entry : module_folders) {
            std::ranges::for_each(files_in("migrations", entry), add);
            std::ranges::for_each(files_in("functions", entry), add);
        }
        add(sql_folder() / "functions/interface/arguments.sql"); // the other files need these two
        add(sql_folder() / "functions/interface/options.sql");
        std::ranges::for_each(files_in("functions", {"interface", ""}), add);
        return std::system(command.c_str());
    }

    const std::string quoted_schema_ = '"' + schema_ + '"';
};

TEST_F(PostgresMigrations, RunInPsqlAndGiveTheSchemaThatTheLibraryMakes)
{
    use_all_modules();
    const std::string of_library = other_.sql(describe_schema);
    EXPECT_THAT(of_library, ::testing::HasSubstr("skein_harel_claim"));
    other_.sql("DROP SCHEMA " + quoted_schema_ + " CASCADE; CREATE SCHEMA " + quoted_schema_);

    ASSERT_EQ(run_all_files(), 0);
    EXPECT_EQ(other_.sql(describe_schema), of_library);
    ASSERT_EQ(run_all_files(), 0) << "they can run again";
    EXPECT_EQ(other_.sql(describe_schema), of_library);
}

TEST_F(PostgresMigrations, RecordTheNumberOfTheLastFileAsTheVersion)
{
    use_all_modules();
    for (const module_folder& entry : module_folders) {
        const int last = std::stoi(files_in("migrations", entry).rbegin()->filename().string());
        EXPECT_EQ(other_.sql("SELECT version FROM skein_parts WHERE name = '" +
                             std::string(entry.recorded_name) + "'"),
                  std::to_string(last));
    }
    EXPECT_EQ(other_.sql("SELECT count(*) FROM skein_parts"),
              std::to_string(module_folders.size()));
}

TEST_F(PostgresMigrations, RunOnlyAboveTheRecordedVersionAndThenRestoreAllFunctions)
{
    sync_wait(db_.stream("t").publish("1"));
    other_.sql("DROP TABLE skein_long_names, skein_lease_extensions; DROP FUNCTION skein_escaped;"
               "UPDATE skein_parts SET version = 2 WHERE name = 'common'");
    sync_wait(open().stream("t").publish("2"));
    EXPECT_EQ(other_.sql("SELECT to_regclass('skein_long_names')"), "") << "it is from migration 2";
    EXPECT_EQ(other_.sql("SELECT to_regclass('skein_lease_extensions')"), "skein_lease_extensions");
    EXPECT_EQ(other_.sql("SELECT skein_escaped('a')"), "a");
}

} // namespace
