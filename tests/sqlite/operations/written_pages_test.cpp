// Guards the figures of "Write less to flash" in the guide.

#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <gtest/gtest.h>
#include <sqlite3.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <utility>

namespace {

using namespace std::chrono_literals;

class WrittenPages : public ::testing::Test {
protected:
    explicit WrittenPages(
        skein::database_options options = skein::support::manual_database::quick())
        : db_(std::move(options))
    {
        db_.run(queue_.sweep_expired()); // creates the tables
    }

    /// How many pages have gone into the log since the last call.
    int take_count()
    {
        int total = 0;
        int highest = 0;
        sqlite3_db_status(db_.handle(), SQLITE_DBSTATUS_CACHE_WRITE, &total, &highest, 0);
        return total - std::exchange(counted_, total);
    }

    int count_in_ten_minutes_of(asio::awaitable<void> task)
    {
        auto running = db_.launch(std::move(task));
        take_count();
        db_.pass(10min, 5s);
        const int count = take_count();
        running.cancel();
        db_.settle();
        return count;
    }

    static asio::awaitable<void> finish(skein::job& /*job*/) { co_return; }

    skein::support::manual_database db_;
    const skein::queue queue_ = db_.database().queue("q");
    int counted_ = 0;
};

TEST_F(WrittenPages, AreOnlyThoseOfTheSharedFormatForAJob)
{
    take_count();
    db_.run(queue_.enqueue('"' + std::string(98, 'x') + '"'));
    EXPECT_EQ(take_count(), 3) << "the row, the index of ready jobs and the last id";
    skein::job claimed = db_.run(queue_.claim());
    EXPECT_EQ(take_count(), 3) << "the row, and the indexes of ready and of claimed jobs";
    EXPECT_TRUE(db_.run(claimed.ack()));
    EXPECT_EQ(take_count(), 2) << "the row, and the index of claimed jobs";
}

class WrittenPagesWithFastDeletes : public WrittenPages {
protected:
    WrittenPagesWithFastDeletes() : WrittenPages(options()) {}

    static skein::database_options options()
    {
        skein::database_options options = skein::support::manual_database::quick();
        options.sqlite.on_open = [](SQLite::Database& connection, skein::connection_role /*role*/) {
            connection.exec("PRAGMA secure_delete = FAST");
        };
        return options;
    }
};

TEST_F(WrittenPagesWithFastDeletes, HoldALargePayloadOnceForAClaimAndNotForAnAck)
{
    constexpr int payload_pages = 100;
    db_.run(queue_.enqueue('"' + std::string(payload_pages * 4'096, 'x') + '"'));
    take_count();
    skein::job claimed = db_.run(queue_.claim());
    EXPECT_LT(take_count(), payload_pages + 10);
    EXPECT_TRUE(db_.run(claimed.ack()));
    EXPECT_LT(take_count(), 10);
}

TEST_F(WrittenPages, HoldNoCheckpointWhenASmallFactOfTheJobChanges)
{
    const std::int64_t id = db_.run(queue_.enqueue("1")).id;
    skein::job claimed = db_.run(queue_.claim());
    EXPECT_TRUE(db_.run(claimed.save_checkpoint('"' + std::string(400'000, 'x') + '"')));
    take_count();
    claimed.set_progress(0.5, "half");
    EXPECT_TRUE(db_.run(claimed.extend(1min)));
    EXPECT_TRUE(db_.run(queue_.request_stop(id)));
    EXPECT_TRUE(db_.run(claimed.snooze(1'500ms)));
    EXPECT_LT(take_count(), 20) << "the checkpoint has 100 pages";
}

TEST_F(WrittenPages, LeaveNoFinishedPayloadInTheFileOrInItsBackup)
{
    for (const std::size_t size : {10U, 1'000U, 100'000U}) {
        for (int left = 20; left != 0; --left) {
            db_.run(queue_.enqueue('"' + std::string(size, 'x') + '"'));
        }
    }
    while (std::optional<skein::job> claimed = db_.run(queue_.try_claim())) {
        EXPECT_TRUE(db_.run(claimed->ack()));
    }
    const std::filesystem::path backup = db_.path().parent_path() / "backup.db";
    db_.run(db_.database().backup(backup));
    db_.run(db_.database().close());
    for (const std::filesystem::path& file : {db_.path(), backup}) {
        std::ostringstream content;
        content << std::ifstream(file, std::ios::binary).rdbuf();
        EXPECT_GT(content.str().size(), 100'000U);
        EXPECT_EQ(content.str().find("xxxxxxxx"), std::string::npos) << file;
    }
}

TEST_F(WrittenPages, AreOneAMinuteForAnIdleWorker)
{
    EXPECT_EQ(count_in_ten_minutes_of(skein::run(queue_, finish)), 10);
}

TEST_F(WrittenPages, AreFewerThanFiveOnAverageForAReportOfWork)
{
    constexpr int reports = 180;
    auto running = db_.launch(skein::run(queue_, finish));
    int pages = 0;
    for (int minute = 0; minute != reports; ++minute) {
        db_.run(queue_.enqueue(R"({"kind":"reading","payload":1})"));
        take_count();
        db_.advance(2s);
        pages += take_count();
        db_.advance(58s);
    }
    EXPECT_GE(pages, 3 * reports) << "the worker, the totals and the history";
    EXPECT_LT(pages, 5 * reports);
    running.cancel();
    db_.settle();
}

TEST_F(WrittenPages, AreNoneForAnIdleWorkerThatDoesNotRegister)
{
    EXPECT_EQ(count_in_ten_minutes_of(skein::run(queue_, finish, {.report_status = false})), 0);
}

TEST_F(WrittenPages, AreOnlyTheRenewalsOfItsLockForIdleMaintenance)
{
    EXPECT_EQ(count_in_ten_minutes_of(db_.database().maintain()), 6);
}

TEST_F(WrittenPages, AreNoneForASinglePassWithNothingToRemove)
{
    take_count();
    db_.run(db_.database().maintain_once());
    EXPECT_EQ(take_count(), 0);
}

TEST_F(WrittenPages, HaveTheSizeThatOnOpenSetsInAFileThatCanStillShrink)
{
    skein::database_options options = skein::support::manual_database::quick();
    options.sqlite.on_open = [](SQLite::Database& connection, skein::connection_role role) {
        if (role == skein::connection_role::main) {
            connection.exec("PRAGMA page_size = 1024");
        }
    };
    const skein::support::manual_database device(options);
    const skein::support::plain_connection file(device.path());
    EXPECT_EQ(file.value("PRAGMA page_size"), "1024");
    EXPECT_EQ(file.value("PRAGMA auto_vacuum"), "2");
}

} // namespace
