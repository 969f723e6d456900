#include "support/older_queue_program.hpp"
#include "support/plain_connection.hpp"
#include "support/skein_process.hpp"
#include "support/temporary_directory.hpp"
#include "support/test_name.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

namespace {

using namespace skein;
using support::child;
using support::plain_connection;

class QueueAcrossProcesses : public ::testing::Test {
protected:
    /// Releases the processes at the same moment. Returns how often each line was printed.
    static std::map<std::string, int> let_go(const std::vector<child>& all)
    {
        support::let_go(all);
        return support::said_by(all);
    }

    support::temporary_directory directory_;
    std::filesystem::path path_ = directory_ / "test.db";
};

/// The numbers from `first` to `last`, as rows have them.
std::vector<std::string> numbers(int first, int last)
{
    std::vector<std::string> all;
    for (int index = first; index <= last; ++index) {
        all.push_back(std::to_string(index));
    }
    return all;
}

std::vector<std::string> both(std::vector<std::string> first_part,
                              const std::vector<std::string>& more)
{
    first_part.insert(first_part.end(), more.begin(), more.end());
    return first_part;
}

class QueueMigrationAcrossProcesses
    : public QueueAcrossProcesses,
      public ::testing::WithParamInterface<sqlite::store::queue_format> {
protected:
    /// This many processes, a quarter of them for each operation that may come first.
    static std::vector<child> start_openers(const std::filesystem::path& file, int count)
    {
        constexpr const char* operations[] = {"queue.enqueue", "queue.claim", "queue.save_result",
                                              "queue.look_for_result"};
        std::vector<child> all;
        for (int index = 0; index < count; ++index) {
            all.push_back(support::start_process(operations[index % 4], file));
        }
        return all;
    }

    /// Ten jobs, numbered from `first`.
    static void add_ten(const plain_connection& file, int first, const std::string& values)
    {
        file.sql("WITH RECURSIVE n (i) AS (SELECT " + std::to_string(first) +
                 " UNION ALL SELECT i + 1 FROM n LIMIT 10)"
                 " INSERT INTO _honker_live (id, queue, payload, state, run_at, worker_id,"
                 " claim_expires_at, attempts, max_attempts, created_at) SELECT i, 'q', i, " +
                 values + ", 7 FROM n");
    }

    /// Creates the older tables, with jobs of every kind in them, and a log of all changes to them.
    static void fill(const plain_connection& file)
    {
        sqlite::store::create_queue_format(file, GetParam());
        add_ten(file, 1, "'pending', 99999999999, NULL, NULL, 1, 3");
        add_ten(file, 11, "'pending', 0, NULL, NULL, 3, 3");
        add_ten(file, 21, "'pending', 99999999999, NULL, NULL, 3, 3");
        add_ten(file, 31, "'processing', 0, 'w', 99999999999, 1, 3");
        add_ten(file, 41, "'processing', 0, 'w', 1, 3, 3");
        add_ten(file, 51, "'processing', 0, 'w', 1, 1, 3");
        add_ten(file, 61, "'pending', 0, NULL, NULL, 0, 3");
        file.sql("CREATE TABLE log (what, id);"
                 "CREATE TRIGGER moves AFTER UPDATE ON _honker_live"
                 " WHEN OLD.state = 'pending' AND NEW.state = 'scheduled'"
                 " BEGIN INSERT INTO log VALUES ('moved', NEW.id); END;"
                 "CREATE TRIGGER deaths AFTER INSERT ON _honker_dead"
                 " BEGIN INSERT INTO log VALUES ('died', NEW.id); END");
    }

    /// Every change that the migration makes to a job has happened exactly once.
    static void expect_migrated(const plain_connection& file)
    {
        EXPECT_EQ(file.sql("SELECT id FROM log WHERE what = 'moved' ORDER BY id"),
                  both(numbers(1, 10), numbers(21, 30)));
        EXPECT_EQ(file.sql("SELECT id FROM log WHERE what = 'died' ORDER BY id"),
                  both(numbers(11, 30), numbers(41, 50)))
            << "those without attempts left, and those that claims have found lapsed";
        EXPECT_THAT(file.sql("SELECT DISTINCT last_error FROM _honker_dead"),
                    ::testing::UnorderedElementsAre(
                        "max attempts exceeded",
                        "max attempts exceeded: its worker died, or lost its lease"));
        EXPECT_EQ(file.sql("SELECT id FROM _honker_live WHERE state = 'scheduled' ORDER BY id"),
                  numbers(1, 10));
        EXPECT_EQ(file.sql("SELECT id FROM _honker_live WHERE state = 'processing'"
                           " AND worker_id = 'w' AND claim_expires_at = 99999999999"
                           " AND attempts = 1 AND claimed_at IS NULL ORDER BY id"),
                  numbers(31, 40));
    }

    /// Returns how many jobs were reported as done; expects that each is gone, and was reported
    /// once.
    static int count_done(const plain_connection& file, const std::map<std::string, int>& said)
    {
        const std::string done = "done ";
        int count = 0;
        for (const auto& [line, times] : said) {
            if (line.starts_with(done)) {
                EXPECT_EQ(times, 1) << line;
                EXPECT_EQ(file.value("SELECT count(*) FROM _honker_live WHERE id = " +
                                     line.substr(done.size())),
                          "0");
                ++count;
            } else {
                EXPECT_THAT(line,
                            ::testing::AnyOf(::testing::StartsWith("enqueued "), "saved", "live"));
            }
        }
        return count;
    }
};

TEST_P(QueueMigrationAcrossProcesses, IsDoneOnceByManyWhoOpenTheFileTogether)
{
    const plain_connection file(path_);
    fill(file);
    const auto said = let_go(start_openers(path_, 16));
    expect_migrated(file);
    EXPECT_EQ(count_done(file, said), 4);
    EXPECT_EQ(file.value("SELECT count(*) FROM _honker_live WHERE id BETWEEN 51 AND 70"), "16");
    EXPECT_EQ(file.value("SELECT count(*) FROM _honker_live WHERE payload = '\"new\"'"), "4");
    EXPECT_EQ(file.value("SELECT job_id, value FROM _honker_results"), "1|\"saved\"");
    EXPECT_EQ(file.value("PRAGMA integrity_check"), "ok");
}

TEST_P(QueueMigrationAcrossProcesses, ConcurrentMigrationsGiveTheSameResultAsOne)
{
    const std::filesystem::path other_path = directory_ / "alone.db";
    const plain_connection together(path_);
    const plain_connection alone(other_path);
    fill(together);
    fill(alone);
    let_go(start_openers(path_, 8));
    let_go(start_openers(other_path, 1));
    let_go(start_openers(other_path, 2)); // a claim finds lapsed leases, and installs triggers
    const std::string schema = "SELECT type, name, tbl_name, sql FROM sqlite_schema";
    EXPECT_EQ(together.sql(schema), alone.sql(schema));
    EXPECT_EQ(together.value("SELECT version FROM _skein_meta WHERE name = 'main'"), "2");
    // It counts changes of the schema.
    EXPECT_EQ(together.value("PRAGMA schema_version"), alone.value("PRAGMA schema_version"));
}

INSTANTIATE_TEST_SUITE_P(OfEveryOlderShape, QueueMigrationAcrossProcesses,
                         ::testing::Values(sqlite::store::queue_format::without_claimed_at,
                                           sqlite::store::queue_format::without_scheduled),
                         support::named({"without_claimed_at", "without_scheduled"}));

} // namespace
