// The files in src/postgres/sql/tables and src/postgres/sql/functions.

#include "postgres/postgres_fixture.hpp"
#include "support/paths.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>

namespace {

using namespace skein;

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
std::set<std::filesystem::path> files_in(const std::string& folder)
{
    return {std::filesystem::directory_iterator(sql_folder() / folder), {}};
}

class PostgresCatalog : public support::postgres_fixture {
protected:
    PostgresCatalog() { other_.sql("SET search_path = " + quoted_schema_); }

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
        for (const char* const first :
             {"upgrade/prepare.sql", "constants.sql", "functions/common/installation.sql"}) {
            add(sql_folder() / first);
        }
        std::ranges::for_each(files_in("tables"), add);
        for (const std::string feature :
             {"common", "queues", "locks", "rate_limits", "schedules", "logs", "transport"}) {
            std::ranges::for_each(files_in("functions/" + feature), add);
        }
        add(sql_folder() / "functions/interface/arguments.sql"); // the other files need these two
        add(sql_folder() / "functions/interface/options.sql");
        std::ranges::for_each(files_in("functions/interface"), add);
        command += " -c 'SELECT _skein_grant_new_objects()'";
        return std::system(command.c_str());
    }

    const std::string quoted_schema_ = '"' + schema_ + '"';
};

TEST_F(PostgresCatalog, FilesRunInPsqlAndGiveTheSchemaThatTheLibraryMakes)
{
    use_all_modules();
    const std::string of_library = other_.sql(describe_schema);
    EXPECT_THAT(of_library, ::testing::HasSubstr("_skein_harel_claim"));
    other_.sql("DROP SCHEMA " + quoted_schema_ + " CASCADE; CREATE SCHEMA " + quoted_schema_);

    ASSERT_EQ(run_all_files(), 0);
    EXPECT_EQ(other_.sql(describe_schema), of_library);
    ASSERT_EQ(run_all_files(), 0) << "they can run again";
    EXPECT_EQ(other_.sql(describe_schema), of_library);
}

TEST_F(PostgresCatalog, AFunctionIsEitherDocumentedAndCommentedOrHasTheInternalPrefix)
{
    use_all_modules();
    std::string manual;
    std::getline(std::ifstream(sql_folder() / "../../../examples/reference/sql.md"), manual, '\0');
    // The server creates the constructors of a range type itself.
    EXPECT_EQ(other_.sql(R"sql(
        SELECT string_agg(proname, ' ') FROM pg_proc
        WHERE pronamespace = quote_ident(current_schema())::regnamespace
            AND proname NOT IN ('skein_range', 'skein_ranges') AND NOT starts_with(proname, '_skein_')
            AND (starts_with(obj_description(oid, 'pg_proc'), 'Public: ') IS NOT TRUE
                OR strpos($manual$)sql" +
                         manual + "$manual$, proname || '(') = 0)"),
              "");
}

TEST_F(PostgresCatalog, TheCommentOfEachTableSaysWhetherItIsPublic)
{
    use_all_modules();
    const std::string tables_whose_comment = R"sql(
        SELECT string_agg(relname, ' ' ORDER BY relname) FROM pg_class
        WHERE relnamespace = quote_ident(current_schema())::regnamespace AND relkind IN ('r', 'v')
            AND coalesce(obj_description(oid, 'pg_class'), '') )sql";
    EXPECT_EQ(other_.sql(tables_whose_comment + "~ '^Public: '"),
              "harel_transport_groups harel_transport_messages");
    EXPECT_EQ(other_.sql(tables_whose_comment + "!~ '^(Public|Internal): '"), "");
}

} // namespace
