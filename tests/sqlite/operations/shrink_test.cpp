#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/statement_counter.hpp"
#include "support/temporary_directory.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <gmock/gmock.h>
#include <sqlite3.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>

namespace {

using namespace std::chrono_literals;

class Shrinking : public ::testing::Test {
protected:
    static constexpr std::uintmax_t small_file = 600'000;

    void open() { db_.emplace(path_, options_); }

    [[nodiscard]] skein::queue jobs() { return db_->database().queue("q"); }

    /// Each job takes a page.
    void add_jobs(const skein::queue& target, int count)
    {
        const auto add = [&](skein::transaction& tx) {
            for (int index = 0; index < count; ++index) {
                target.enqueue(tx, payload_);
            }
        };
        db_->run(db_->database().transaction(add));
    }

    /// Leaves free pages, and behind them the pages of some `jobs()`, which will have to move.
    void drain_backlog(int pages = 1200, int kept_jobs = 3)
    {
        const skein::queue backlog = db_->database().queue("backlog");
        add_jobs(backlog, pages);
        add_jobs(jobs(), kept_jobs);
        db_->run(backlog.cancel_many({.all = true}));
    }

    std::size_t shrink() { return db_->run(db_->database().maintain_once()).free_pages; }

    [[nodiscard]] std::uintmax_t size_with_log() const
    {
        const std::string log = path_.string() + "-wal";
        return std::filesystem::file_size(path_) +
               (std::filesystem::exists(log) ? std::filesystem::file_size(log) : 0);
    }

    [[nodiscard]] std::string pragma(const std::string& name) const
    {
        return skein::support::plain_connection(path_).value("PRAGMA " + name);
    }

    void expect_drained_backlog_is_given_back()
    {
        drain_backlog();
        EXPECT_GT(size_with_log(), 4'000'000U);
        const std::size_t free_pages = std::stoul(pragma("freelist_count"));
        EXPECT_EQ(shrink(), free_pages);
        EXPECT_LT(size_with_log(), small_file);
        EXPECT_EQ(pragma("integrity_check"), "ok");
        EXPECT_EQ(db_->run(jobs().claim()).payload(), payload_);
    }

    std::string advice_about_free_pages()
    {
        skein::support::plain_connection(path_).sql(
            "PRAGMA synchronous = OFF; PRAGMA secure_delete = OFF;"
            "CREATE TABLE scans AS SELECT zeroblob(68000000); DROP TABLE scans");
        for (const skein::finding& note : db_->run(db_->database().check())) {
            if (note.what.ends_with("MB of the file are free")) {
                return note.advice;
            }
        }
        return "";
    }

    const std::string payload_ = '"' + std::string(3000, 'x') + '"';
    const skein::support::temporary_directory folder_;
    std::filesystem::path path_ = folder_ / "app.db";
    skein::database_options options_ = skein::support::manual_database::quick();
    std::optional<skein::support::manual_database> db_;
};

TEST_F(Shrinking, GivesBackTheFileAndTheLogOfADrainedBacklog)
{
    open();
    expect_drained_backlog_is_given_back();
}

TEST_F(Shrinking, WorksWithARollbackJournal)
{
    options_.sqlite.journal = skein::journal_mode::remove;
    open();
    expect_drained_backlog_is_given_back();
}

TEST_F(Shrinking, WorksForABackup)
{
    open();
    path_ = folder_ / "copy.db";
    db_->run(db_->database().backup(path_));
    open();
    expect_drained_backlog_is_given_back();
}

/// An authorizer for SQLite. `hook` points to a `std::function<void()>`.
int call_before_auto_vacuum(void* hook, int action, const char* name, const char* /*value*/,
                            const char* /*schema*/, const char* /*trigger*/)
{
    if (action == SQLITE_PRAGMA && std::string(name) == "auto_vacuum") {
        (*static_cast<std::function<void()>*>(hook))();
    }
    return SQLITE_OK;
}

TEST_F(Shrinking, WorksForAFileThatAnotherDatabaseCreatesAtTheSameTime)
{
    std::optional<skein::support::manual_database> rival;
    std::function<void()> overtake = [&] { rival.emplace(path_); };
    options_.sqlite.on_open = [&](SQLite::Database& opened, skein::connection_role role) {
        if (role == skein::connection_role::main) {
            sqlite3_set_authorizer(opened.getHandle(), &call_before_auto_vacuum, &overtake);
        }
    };
    open();
    sqlite3_set_authorizer(db_->handle(), nullptr, nullptr);
    EXPECT_TRUE(rival) << "both have found the file empty";
    expect_drained_backlog_is_given_back();
}

TEST_F(Shrinking, LeavesTheApplicationsFileAloneUntilItIsConverted)
{
    skein::support::plain_connection(path_).sql("CREATE TABLE orders (id)");
    open();
    drain_backlog();
    const std::uintmax_t size = size_with_log();
    EXPECT_EQ(shrink(), 0U);
    EXPECT_EQ(size_with_log(), size);
    EXPECT_EQ(pragma("auto_vacuum"), "0");

    db_.reset();
    skein::support::plain_connection(path_).sql("PRAGMA auto_vacuum = INCREMENTAL; VACUUM");
    open();
    expect_drained_backlog_is_given_back();
}

TEST_F(Shrinking, KeepsTheFullAutoVacuumOfTheApplication)
{
    skein::support::plain_connection(path_).sql("PRAGMA auto_vacuum = FULL");
    open();
    EXPECT_EQ(pragma("auto_vacuum"), "1");
}

TEST_F(Shrinking, KeepsAFewFreePagesForTheNextJobs)
{
    open();
    drain_backlog(40);
    EXPECT_EQ(shrink(), 0U) << "less than 256 KiB";
    drain_backlog(100, 1200);
    EXPECT_EQ(shrink(), 0U) << "less than a tenth";
}

TEST_F(Shrinking, LetsAClaimThroughBetweenItsSlices)
{
    open();
    drain_backlog(2200);
    const std::string all_free = pragma("freelist_count");
    auto pass = db_->start(db_->database().maintain_once());
    while (!pass.is_done() && pragma("freelist_count") == all_free) {
        db_->poll(1);
    }
    auto claimed = db_->start(jobs().claim());
    while (!claimed.is_done()) {
        db_->poll(1);
    }
    EXPECT_NE(pragma("freelist_count"), "0");
    EXPECT_TRUE(db_->run(claimed.result().ack()));
    EXPECT_LT(size_with_log(), small_file);
}

TEST_F(Shrinking, EndsASliceThatTakesLong)
{
    open();
    drain_backlog(100);
    skein::support::statement_counter statements(db_->handle());
    statements.when_finished("incremental_vacuum", [&] { db_->clock().advance(11ms); });
    const std::size_t pages = shrink();
    EXPECT_GT(pages, 90U);
    EXPECT_GT(statements.count("COMMIT"), pages);
}

TEST_F(Shrinking, IsFinishedByTheNextPassIfAReaderWasInTheWay)
{
    open();
    drain_backlog();
    db_->reopen(); // the backlog is in the file now, and the log stays short
    const skein::support::plain_connection reader(path_);
    reader.sql("BEGIN; SELECT count(*) FROM _honker_live");
    const auto maintaining = db_->launch(db_->database().maintain({.interval = 5s}));
    EXPECT_EQ(pragma("freelist_count"), "0");
    EXPECT_GT(size_with_log(), 4'000'000U);
    reader.sql("COMMIT");
    db_->advance(5s);
    EXPECT_LT(size_with_log(), small_file);
}

TEST_F(Shrinking, DoesNotFillTheLogBesideALongReader)
{
    options_.sqlite.log_size = 400'000;
    open();
    drain_backlog(1200, 1200);
    db_->reopen();
    const std::uintmax_t size = size_with_log();
    const skein::support::plain_connection reader(path_);
    reader.sql("BEGIN; SELECT count(*) FROM _honker_live");
    shrink();
    EXPECT_LT(size_with_log(), size + 1'000'000);
    db_->reopen();
    EXPECT_EQ(shrink(), 0U) << "a new process finds the reader before it moves a page";
    reader.sql("COMMIT");
    shrink();
    EXPECT_LT(size_with_log(), size - 4'000'000);
}

TEST_F(Shrinking, IsAdvisedByCheck)
{
    open();
    EXPECT_THAT(advice_about_free_pages(), ::testing::HasSubstr("skein prune"));
}

TEST_F(Shrinking, NeedsAConversionThatCheckAdvisesForTheApplicationsFile)
{
    skein::support::plain_connection(path_).sql("CREATE TABLE orders (id)");
    open();
    EXPECT_THAT(advice_about_free_pages(), ::testing::HasSubstr("INCREMENTAL; VACUUM"));
}

} // namespace
