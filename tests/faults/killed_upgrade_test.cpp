// The upgrade of a file happens completely or not at all, wherever it is killed.

#include "support/plain_connection.hpp"
#include "support/released_file.hpp"
#include "support/temporary_directory.hpp"
#include "support/test_name.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <gtest/gtest.h>
#include <sqlite3.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace {

using skein::support::plain_connection;

/// All definitions and rows.
std::vector<std::string> contents_of(const std::filesystem::path& path)
{
    const plain_connection file(path);
    std::vector<std::string> contents = file.sql("SELECT sql FROM sqlite_schema ORDER BY name");
    for (const std::string& table :
         file.sql("SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY name")) {
        const std::vector<std::string> rows = file.sql("SELECT * FROM " + table);
        contents.insert(contents.end(), rows.begin(), rows.end());
    }
    return contents;
}

int kill_at_statement(unsigned /*event*/, void* beginning, void* statement, void* /*text*/)
{
    const std::string_view text = sqlite3_sql(static_cast<sqlite3_stmt*>(statement));
    if (text.starts_with(*static_cast<const std::string*>(beginning))) {
        std::raise(SIGKILL);
    }
    return 0;
}

/// Upgrades the file, unless a statement with that beginning kills the process first.
[[noreturn]] void upgrade_and_exit(const std::filesystem::path& path, std::string fatal_beginning)
{
    skein::database_options options;
    options.sqlite.on_open = [&](SQLite::Database& connection, skein::connection_role /*role*/) {
        connection.exec("PRAGMA cache_size = 1"); // so that uncommitted pages reach the log
        sqlite3_trace_v2(connection.getHandle(), SQLITE_TRACE_STMT, kill_at_statement,
                         &fatal_beginning);
    };
    const skein::database db(path, options);
    skein::sync_wait(db.queue("unused").sweep_expired());
    std::_Exit(0);
}

/// The parameter is the release.
class KilledUpgradeDeathTest : public ::testing::TestWithParam<const char*> {};

TEST_P(KilledUpgradeDeathTest, LeavesTheFileAsItWas)
{
    const skein::support::temporary_directory directory;
    const std::filesystem::path killed = directory / "killed.db";
    const std::filesystem::path undisturbed = directory / "undisturbed.db";
    skein::support::restore_released_file(plain_connection(killed), GetParam());
    std::filesystem::copy_file(killed, undisturbed);
    const std::vector<std::string> before = contents_of(killed);

    std::vector<const char*> beginnings{"CREATE TABLE IF NOT EXISTS _skein_jobs",
                                        "INSERT INTO _skein_job_contents",
                                        "DROP TABLE IF EXISTS _skein_holds",
                                        "CREATE TRIGGER IF NOT EXISTS _skein_end_job",
                                        "INSERT INTO _skein_meta",
                                        "COMMIT"};
    if (std::string_view(GetParam()) >= "0.4") { // earlier releases had no capacities to repair
        beginnings.push_back("DELETE FROM _skein_bounded_jobs");
    }
    for (const char* const beginning : beginnings) {
        EXPECT_EXIT(upgrade_and_exit(killed, beginning), ::testing::KilledBySignal(SIGKILL), "")
            << beginning;
        EXPECT_EQ(contents_of(killed), before) << beginning;
    }
    EXPECT_EXIT(upgrade_and_exit(killed, "none"), ::testing::ExitedWithCode(0), "");
    EXPECT_EXIT(upgrade_and_exit(undisturbed, "none"), ::testing::ExitedWithCode(0), "");
    EXPECT_NE(contents_of(killed), before);
    EXPECT_EQ(contents_of(killed), contents_of(undisturbed));
}

INSTANTIATE_TEST_SUITE_P(Release, KilledUpgradeDeathTest,
                         ::testing::Values("0.1.0", "0.2.0", "0.3.0", "0.4.0", "1.0.0-rc.1"),
                         skein::support::named_by_text);

} // namespace
