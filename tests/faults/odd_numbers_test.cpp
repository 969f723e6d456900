// Another program can store anything in a column that skein computes with. The stored database of a
// release has every feature in use, so this test damages each of its numeric columns in turn. Only
// UndefinedBehaviorSanitizer notices an overflow; every build notices a crash or an endless loop.

#include "support/plain_connection.hpp"
#include "support/released_file.hpp"
#include "support/temporary_directory.hpp"

#include <skein/schema.hpp>
#include <skein/skein.hpp>
#include <skein/testing/manual_clock.hpp>

#include <SQLiteCpp/Database.h>
#include <gtest/gtest.h>
#include <sqlite3.h>

#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using skein::sync_wait;
using skein::support::plain_connection;

/// By then, the stored leases have lapsed, and the waiting list and the sleeping job are due.
constexpr skein::clock::wall_time two_hours_after_the_dump{1'800'000'000s + 2h};

constexpr unsigned seconds_until_a_use_counts_as_endless = 120;

/// Returns the result of a call, or an empty result if the library refuses the call.
template <class Result>
Result unless_refused(asio::awaitable<Result> call)
{
    try {
        return sync_wait(std::move(call));
    } catch (const skein::error&) {
        return Result();
    }
}

void use_stored_queue(const skein::database& db, const skein::queue& jobs)
{
    for (const skein::job_info& job : unless_refused(jobs.list())) {
        unless_refused(db.explain_job(job.id));
    }
    unless_refused(jobs.next_due());
    const skein::unique_options debounce{.key = "k", .moves_due_time = true, .max_wait = 1h};
    unless_refused(jobs.enqueue("1", {.unique = debounce, .concurrency = {.key = "k"}}));
    std::vector<skein::job> batch = unless_refused(jobs.claim_many_within(0s, 10));
    for (skein::job& job : batch) {
        unless_refused(job.retry(1s, "again"));
    }
}

[[noreturn]] void use_and_exit(const std::filesystem::path& path,
                               const std::vector<std::string>& queues)
{
    ::alarm(seconds_until_a_use_counts_as_endless);
    skein::database_options options;
    options.durability = skein::durability::off;
    options.clock = std::make_shared<skein::testing::manual_clock>(two_hours_after_the_dump);
    const skein::database db(path, options);
    unless_refused(db.inspect());
    unless_refused(db.check());
    unless_refused(db.workers());
    unless_refused(db.history({.span = skein::history_span::day}));
    for (const std::string& name : queues) {
        use_stored_queue(db, db.queue(name));
    }
    unless_refused(db.rate_limit("paced", skein::paced(1, 1h, 3)).try_take());
    unless_refused(db.maintain_once());
    std::_Exit(0);
}

class OddNumbersDeathTest : public ::testing::TestWithParam<const char*> {
protected:
    OddNumbersDeathTest()
    {
        const plain_connection file(sound_);
        skein::support::restore_released_file(file);
        std::string upgrade = "BEGIN;";
        for (const std::string& statement :
             skein::schema::upgrade(file.handle(), skein::schema::tables::main)) {
            upgrade += statement + ';';
        }
        file.sql(upgrade + "COMMIT");
    }

    std::vector<std::string> query(const std::string& statement) const
    {
        return plain_connection(sound_).sql(statement);
    }

    /// Returns the queues that the rows of a table belong to.
    std::vector<std::string> queues_in(const std::string& table) const
    {
        const auto links = query("SELECT name FROM pragma_table_info('" + table +
                                 "') WHERE name IN ('queue', 'job_id', 'id') ORDER BY name DESC");
        if (links.empty()) {
            return {};
        }
        const std::string values = "SELECT DISTINCT " + links.front() + " FROM " + table;
        return query(links.front() == "queue"
                         ? values
                         : "SELECT DISTINCT queue FROM _honker_live WHERE id IN (" + values + ")");
    }

    /// Returns a copy of the file with the parameter in a whole column.
    std::filesystem::path damaged_copy(const std::string& table, const std::string& column) const
    {
        const std::filesystem::path copy = directory_ / (table + '.' + column);
        std::filesystem::copy_file(sound_, copy);
        SQLite::Database file(copy.string(), SQLite::OPEN_READWRITE);
        sqlite3_db_config(file.getHandle(), SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, nullptr);
        file.exec("PRAGMA synchronous = off; PRAGMA ignore_check_constraints = on");
        file.exec("UPDATE OR IGNORE " + table + " SET " + column + " = " + GetParam());
        return copy;
    }

private:
    skein::support::temporary_directory directory_;
    const std::filesystem::path sound_ = directory_ / "sound.db";
};

TEST_P(OddNumbersDeathTest, CauseNoCrashInAnyTableOfSkein)
{
    const auto tables =
        query("SELECT name FROM sqlite_schema WHERE type = 'table' AND name GLOB '_skein_*'");
    ASSERT_FALSE(tables.empty());
    for (const std::string& table : tables) {
        const std::vector<std::string> queues = queues_in(table);
        for (const std::string& column : query("SELECT name FROM pragma_table_info('" + table +
                                               "') WHERE pk = 0 AND type IN ('INTEGER', 'REAL')")) {
            EXPECT_EXIT(use_and_exit(damaged_copy(table, column), queues),
                        ::testing::ExitedWithCode(0), "")
                << table << '.' << column;
        }
    }
}

// Text passes a constraint such as `> 0`, and is then read as zero.
INSTANTIATE_TEST_SUITE_P(, OddNumbersDeathTest,
                         ::testing::Values("'text'", "9223372036854775807",
                                           "-9223372036854775808"));

} // namespace
