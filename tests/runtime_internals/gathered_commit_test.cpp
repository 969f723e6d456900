#include "engine/gathered_commit.hpp"

#include "support/failing_disk.hpp"
#include "support/forgetful_disk.hpp"
#include "support/plain_connection.hpp"
#include "support/run_coroutine.hpp"
#include "support/temporary_directory.hpp"

#include <skein/database.hpp>
#include <skein/queue.hpp>

#include <asio/io_context.hpp>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <functional>
#include <ostream>
#include <string>

namespace {

using skein::engine::gathered_commit;
using namespace skein::support;

class counting_disk final : public disk_shim {
public:
    counting_disk() = default;
    explicit counting_disk(const char* name) : disk_shim(name) {}

    std::atomic<int> writes = 0;

private:
    void note_write(const sqlite3_file* /*file*/, const void* /*data*/, int /*length*/,
                    sqlite3_int64 /*offset*/) override
    {
        ++writes;
    }
};

/// A database with a log that has begun, and a table `t`.
struct logged_file : plain_connection {
    explicit logged_file(const std::filesystem::path& path, const std::string& settings = "")
        : plain_connection(path)
    {
        sql(settings + "; PRAGMA journal_mode = wal; PRAGMA wal_autocheckpoint = 0; "
                       "CREATE TABLE t (v); CREATE VIRTUAL TABLE words USING fts5 (v)");
    }

    [[nodiscard]] gathered_commit make_commit() const
    {
        return gathered_commit(skein::sqlite::connection(handle()));
    }
};

/// Rows of 1 kB each, of words that differ.
std::string insert(const std::string& table, int rows)
{
    return "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " +
           std::to_string(rows) + ") INSERT INTO " + table +
           " SELECT replace(hex(randomblob(500)), '0', ' ') FROM n;";
}

std::string state_of(const plain_connection& file)
{
    file.sql("INSERT INTO words (words) VALUES ('integrity-check')");
    return file.value("SELECT *, (SELECT count(*) FROM t), (SELECT count(*) FROM words) "
                      "FROM pragma_integrity_check");
}

struct transaction_case {
    const char* name;
    std::string settings;
    std::string work;
    std::string state;

    friend void PrintTo(const transaction_case& shown, std::ostream* to) { *to << shown.name; }
};

const transaction_case cases[] = {
    {"OfOnePage", "", insert("t", 1), "ok|1|0"},
    {"OfSeveralPieces", "", insert("t", 400), "ok|400|0"},
    {"WithTheSmallestPages", "PRAGMA page_size = 512", insert("t", 400), "ok|400|0"},
    {"WithTheLargestPages", "PRAGMA page_size = 65536", insert("t", 400), "ok|400|0"},
    {"ThatBeginsTheLogAgain", "", "COMMIT; PRAGMA wal_checkpoint; BEGIN;" + insert("t", 40),
     "ok|40|0"},
    // SQLite overwrites pages in the log, and then their checksums.
    {"WhosePagesWereWrittenBefore", "PRAGMA cache_size = 8",
     insert("t", 60) + "UPDATE t SET v = lower(v)", "ok|60|0"},
    // Both change pages inside the COMMIT.
    {"ThatFillsAnIndex", "PRAGMA cache_size = 8", insert("words", 60), "ok|0|60"},
    {"ThatShrinksTheFile", "PRAGMA auto_vacuum = full; PRAGMA cache_size = 8",
     insert("t", 200) + "DELETE FROM t WHERE rowid <= 100", "ok|100|0"},
};

class GatheredCommit : public ::testing::TestWithParam<transaction_case> {
protected:
    temporary_directory directory_;
    const std::filesystem::path path_ = directory_ / "file";
};

INSTANTIATE_TEST_SUITE_P(, GatheredCommit, ::testing::ValuesIn(cases),
                         [](const auto& each) { return each.param.name; });

TEST_P(GatheredCommit, IsWholeForOthersWithoutASync)
{
    const logged_file file(path_, GetParam().settings + "; PRAGMA synchronous = off");
    file.sql("BEGIN;" + GetParam().work);

    file.make_commit().run();

    EXPECT_EQ(state_of(plain_connection(path_)), GetParam().state);
}

TEST_P(GatheredCommit, SurvivesALossOfPower)
{
    forgetful_disk disk;
    const logged_file file(path_, GetParam().settings + "; PRAGMA synchronous = full");
    file.sql("BEGIN;" + GetParam().work);

    file.make_commit().run();

    disk.lose_power(directory_ / "left", 1);
    EXPECT_EQ(state_of(plain_connection(directory_ / "left" / "file")), GetParam().state);
}

TEST_P(GatheredCommit, IsPaddedWhereAWriteMayDamageItsSector)
{
    const logged_file file(path_, GetParam().settings + "; PRAGMA synchronous = full");
    const plain_connection padding("file:" + path_.string() + "?psow=0");
    padding.sql(GetParam().settings + "; BEGIN;" + GetParam().work);

    gathered_commit(skein::sqlite::connection(padding.handle())).run();

    EXPECT_EQ(state_of(file), GetParam().state);
}

/// Commits the case while one call to the disk fails. Returns false if there are not so many.
bool commit_with_failure(failing_disk& disk, disk_call what, int which,
                         const transaction_case& tried)
{
    const temporary_directory directory;
    const logged_file file(directory / "file", tried.settings + "; PRAGMA synchronous = off");
    gathered_commit commit = file.make_commit();
    file.sql("BEGIN;" + tried.work);
    const int refusals = disk.refusals();
    disk.refuse(what, which, 1, SQLITE_IOERR);
    std::string expected = tried.state;
    try {
        commit.run();
    } catch (const skein::sqlite::error&) {
        sqlite3_exec(file.handle(), "ROLLBACK", nullptr, nullptr, nullptr);
        expected = "ok|0|0";
    }
    disk.recover();

    file.sql("BEGIN; CREATE TABLE later (v)");
    commit.run();
    EXPECT_EQ(state_of(plain_connection(directory / "file")), expected) << "call " << which;
    return disk.refusals() != refusals;
}

TEST_P(GatheredCommit, IsWholeOrAbsentWhicheverCallFails)
{
    failing_disk disk;
    for (const disk_call what : {disk_call::write, disk_call::read}) {
        for (int which = 1; commit_with_failure(disk, what, which, GetParam()); ++which) {
        }
    }
    EXPECT_GT(disk.refusals(), 0);
}

/// Plays a COMMIT for which the cache is too small: it writes a frame that is not its last.
class EarlyFrame : public ::testing::Test {
protected:
    /// Then calls `go_on`, and fails the commit.
    void write_inside_commit(const std::function<void()>& go_on)
    {
        std::function<void()> inside = [&] {
            const std::string header(24, '\0');
            log_->pMethods->xWrite(log_, header.data(), 24, end_);
            log_->pMethods->xWrite(log_, page_.data(), 4096, end_ + 24);
            go_on();
        };
        const auto hook = [](void* work) {
            (*static_cast<std::function<void()>*>(work))();
            return 1;
        };
        file_.sql("BEGIN;" + insert("t", 1));
        sqlite3_file_control(file_.handle(), "main", SQLITE_FCNTL_JOURNAL_POINTER,
                             static_cast<void*>(&log_));
        log_->pMethods->xFileSize(log_, &end_);
        sqlite3_commit_hook(file_.handle(), hook, &inside);
        EXPECT_THROW(commit_.run(), skein::sqlite::error);
        sqlite3_commit_hook(file_.handle(), nullptr, nullptr);
    }

    int read_page(std::string& to)
    {
        return log_->pMethods->xRead(log_, to.data(), 4096, end_ + 24);
    }

    temporary_directory directory_;
    failing_disk disk_;
    const logged_file file_{directory_ / "file"};
    gathered_commit commit_ = file_.make_commit();
    const std::string page_ = std::string(4096, 'x');
    sqlite3_file* log_ = nullptr;
    sqlite3_int64 end_ = 0;
};

TEST_F(EarlyFrame, CanBeReadAgain)
{
    std::string found(4096, ' ');

    write_inside_commit([&] { EXPECT_EQ(read_page(found), SQLITE_OK); });

    EXPECT_EQ(found, page_);
}

TEST_F(EarlyFrame, ThatIsLostFailsTheRestOfItsCommit)
{
    std::string found(4096, ' ');
    disk_.refuse(disk_call::write, 1, 1, SQLITE_FULL);

    write_inside_commit([&] {
        EXPECT_EQ(read_page(found), SQLITE_FULL);
        EXPECT_EQ(log_->pMethods->xWrite(log_, page_.data(), 24, end_ + 24 + 4096), SQLITE_FULL);
    });
}

TEST_F(EarlyFrame, OfAFailedCommitDoesNotOverwriteTheNextWriter)
{
    write_inside_commit([] {});
    plain_connection(directory_ / "file").sql("INSERT INTO t VALUES (1)");

    file_.sql("BEGIN; CREATE TABLE later (v)");
    commit_.run();

    EXPECT_EQ(state_of(plain_connection(directory_ / "file")), "ok|1|0");
}

/// How often skein writes for an enqueue, once the tables are there.
int writes_of_an_enqueue(counting_disk& disk)
{
    const temporary_directory directory;
    asio::io_context context;
    const skein::database database(context.get_executor(), directory / "file");
    const skein::queue queue = database.queue("q");
    run_coroutine(context, queue.enqueue("1"));
    disk.writes = 0;
    run_coroutine(context, queue.enqueue("2"));
    const int writes = disk.writes;
    run_coroutine(context, database.close());
    return writes;
}

TEST(SmallCommit, IsOneWrite)
{
    counting_disk disk;
    EXPECT_EQ(writes_of_an_enqueue(disk), 1);
}

TEST(SharedCache, IsNotForTheConnectionOfADatabase)
{
    const temporary_directory directory;
    asio::io_context context;
    sqlite3_enable_shared_cache(1);
    const skein::database database(context.get_executor(), directory / "file");
    const plain_connection other(directory / "file");
    sqlite3_enable_shared_cache(0);
    run_coroutine(context, database.queue("q").enqueue("1"));

    // In a shared cache, this would lock the table.
    other.sql("BEGIN; SELECT * FROM _honker_live");

    EXPECT_EQ(run_coroutine(context, database.queue("q").enqueue("2")).id, 2);
}

TEST(SmallCommit, ReachesAnotherLayerAsSqliteWritesIt)
{
    counting_disk disk("encrypting");
    EXPECT_GE(writes_of_an_enqueue(disk), 4);
}

} // namespace
