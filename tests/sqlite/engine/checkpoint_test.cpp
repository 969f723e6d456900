#include "support/failing_disk.hpp"
#include "support/running_queue.hpp"

#include <sqlite3.h>

#include <filesystem>

namespace {

using skein::support::operation;

constexpr std::uintmax_t megabyte = 1024 * 1024;

// A hook that runs inside each write to the database file: only a checkpoint writes there.
sqlite3_io_methods watched_methods;
int (*original_write)(sqlite3_file*, const void*, int, sqlite3_int64) = nullptr;
std::function<void()> during_write;

int watched_write(sqlite3_file* file, const void* bytes, int count, sqlite3_int64 offset)
{
    during_write();
    return original_write(file, bytes, count, offset);
}

void watch_writes(sqlite3* connection, std::function<void()> hook)
{
    sqlite3_file* file = nullptr;
    sqlite3_file_control(connection, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    watched_methods = *file->pMethods;
    original_write = watched_methods.xWrite;
    watched_methods.xWrite = &watched_write;
    during_write = std::move(hook);
    file->pMethods = &watched_methods;
}

class Checkpoint : public skein::support::running_queue {
protected:
    std::uintmax_t log_size() const
    {
        return std::filesystem::file_size(db_.path().string() + "-wal");
    }

    /// Writes some 30 MB in as many commits, and leaves the queue as it was.
    void work()
    {
        const std::string payload(8000, 'x');
        for (int iteration = 0; iteration < 700; ++iteration) {
            publish(payload);
            auto message = db_.run(queue_.claim());
            EXPECT_TRUE(db_.run(message.ack()));
        }
    }
};

TEST_F(Checkpoint, LetsSmallCommitsUseTheBeginningOfTheLogAgain)
{
    for (int iteration = 0; iteration < 1000; ++iteration) {
        publish("1");
    }
    EXPECT_LT(log_size(), 4 * megabyte);
    EXPECT_EQ(db_.run(queue_.counts()).messages, 1000U);
}

TEST_F(Checkpoint, KeepsTheLogFromGrowingWithoutBound)
{
    for (int iteration = 0; iteration < 3; ++iteration) {
        work();
        EXPECT_LT(log_size(), 20 * megabyte);
    }
}

TEST(LogSize, LimitsTheLogOfAnotherWriterWhileAClaimWaits)
{
    using namespace std::chrono_literals;
    skein::support::manual_database db(
        {.durability = skein::durability::off, .sqlite = {.log_size = megabyte / 4}});
    const auto waiting = db.launch(db.database().queue("idle").claim());
    const skein::support::plain_connection application(db.path());
    application.sql("PRAGMA synchronous = OFF; PRAGMA wal_autocheckpoint = 0; CREATE TABLE t (v)");
    for (int iteration = 0; iteration < 1000; ++iteration) {
        application.sql("INSERT INTO t VALUES (1)");
        db.advance(1ms);
    }
    EXPECT_LT(std::filesystem::file_size(db.path().string() + "-wal"), megabyte);
    EXPECT_FALSE(waiting.is_done());
}

TEST(LogSize, LimitsTheLog)
{
    skein::support::manual_database db(
        {.durability = skein::durability::off, .sqlite = {.log_size = megabyte / 4}});
    for (int iteration = 0; iteration < 300; ++iteration) {
        db.run(db.database().transport().publish("g", std::string(8000, 'x')));
        ASSERT_LT(std::filesystem::file_size(db.path().string() + "-wal"), megabyte / 2);
    }
}

TEST(FailedWrite, RestartsTheLogIfItWasForLackOfSpace)
{
    skein::support::failing_disk disk;
    skein::support::manual_database db;
    const skein::transport messages = db.database().transport();
    const auto log_size = [&] { return std::filesystem::file_size(db.path().string() + "-wal"); };
    const std::string payload(megabyte, 'x');
    db.run(messages.publish("g", payload));
    const std::uintmax_t size_at_failure = log_size();
    disk.refuse(skein::support::disk_call::write, 1, 1, SQLITE_FULL);
    EXPECT_THROW(db.run(messages.publish("g", "m")), skein::error);
    db.run(messages.publish("g", "m"));
    EXPECT_EQ(log_size(), size_at_failure);
}

TEST_F(Checkpoint, GoesOnOnceAReaderHasLeft)
{
    other_.sql("BEGIN; SELECT * FROM t");
    work();
    const std::uintmax_t pinned = log_size();
    EXPECT_GT(pinned, 12 * megabyte);
    other_.sql("COMMIT");
    work();
    work();
    EXPECT_LT(log_size(), pinned + 20 * megabyte);
    EXPECT_LT(std::filesystem::file_size(db_.path()), 4 * megabyte);
}

TEST_F(Checkpoint, DoesNotStartWhileAnotherIsRunning)
{
    skein::support::manual_database second(db_.path(), without_syncs({}), db_.clock_to_share());
    const skein::transport queue = second.database().transport();
    int writes = 0;
    int at_once = 0;
    bool is_nested = false;
    const auto hook = [&] {
        ++writes;
        at_once += is_nested ? 1 : 0;
        if (writes == 1) {
            is_nested = true;
            second.run(queue.publish("other", "m"));
            is_nested = false;
        }
    };
    watch_writes(handle_, hook);
    watch_writes(second.handle(), hook);
    work();
    EXPECT_GT(writes, 0) << "there was no checkpoint";
    EXPECT_EQ(at_once, 0);
    during_write = [] {};
}

class GrowingLog : public Checkpoint {
protected:
    GrowingLog() { db_.drop_database(); }

    void open() { grown_.emplace(db_.path()); }

    /// Commits some 4 MB.
    void grow()
    {
        const auto write = [](skein::transaction& tx) {
            tx.sqlite().exec("INSERT INTO t VALUES (randomblob(4000000))");
            tx.sqlite().exec("DELETE FROM t");
        };
        grown_->run(grown_->database().transaction(write));
    }

    /// While a checkpoint moves pages, another program tries to commit beside each of them.
    void write_beside_checkpoints()
    {
        writer_.sql("PRAGMA busy_timeout = 0; PRAGMA wal_autocheckpoint = 0; CREATE TABLE u (v)");
        watch_writes(grown_->handle(), [this] {
            try {
                writer_.sql("INSERT INTO u VALUES (1)");
                ++written_beside_;
            } catch (const std::runtime_error&) {
                ++refused_beside_;
            }
        });
    }

    skein::support::plain_connection writer_{db_.path()};
    int written_beside_ = 0;
    int refused_beside_ = 0;
    std::optional<skein::support::manual_database> grown_;
};

TEST_F(GrowingLog, IsReportedOncePerDoubling)
{
    open();
    other_.sql("BEGIN; SELECT * FROM t");
    for (int iteration = 0; iteration < 36; ++iteration) {
        grow();
    }
    ASSERT_EQ(grown_->warnings().size(), 2u) << "one from 64 MB on, one from twice as much on";
    EXPECT_NE(grown_->warnings()[0].find(db_.path().string() + ": "), std::string::npos);
    EXPECT_NE(grown_->warnings()[0].find(" 6"), std::string::npos) << grown_->warnings()[0];
    other_.sql("COMMIT");
}

TEST_F(GrowingLog, IsReportedWhenReadersTakeTurnsWithoutAPause)
{
    open();
    const skein::support::plain_connection* reading = &other_;
    const skein::support::plain_connection* next = &writer_;
    reading->sql("BEGIN; SELECT * FROM t");
    for (int iteration = 0; iteration < 36; ++iteration) {
        grow();
        next->sql("BEGIN; SELECT * FROM t");
        reading->sql("COMMIT");
        std::swap(reading, next);
    }
    EXPECT_EQ(grown_->warnings().size(), 2u);
    reading->sql("COMMIT");
}

TEST_F(GrowingLog, StaysBoundedBesideAWriterThatNeverPauses)
{
    open();
    write_beside_checkpoints();
    for (int iteration = 0; iteration < 40; ++iteration) {
        grow();
        EXPECT_LT(log_size(), 64 * megabyte);
    }
    EXPECT_GT(written_beside_, 0) << "it was kept waiting where that was not needed";
    EXPECT_GT(refused_beside_, 0);
    EXPECT_EQ(grown_->warnings().size(), 0u) << grown_->warnings()[0];
    during_write = [] {};
}

TEST_F(GrowingLog, LargeCheckpointAfterALongReadBlocksNoOtherWriter)
{
    open();
    other_.sql("BEGIN; SELECT * FROM t");
    for (int iteration = 0; iteration < 12; ++iteration) {
        grow();
    }
    other_.sql("COMMIT");
    write_beside_checkpoints();
    while (written_beside_ + refused_beside_ == 0) {
        grow();
    }
    EXPECT_EQ(refused_beside_, 0);
    during_write = [] {};
}

TEST_F(GrowingLog, CheckpointNeverCallsTheUsersBusyHandler)
{
    open();
    int waits = 0;
    const auto count = [](void* counted, int /*tries*/) {
        ++*static_cast<int*>(counted);
        return 0;
    };
    sqlite3_busy_handler(grown_->handle(), count, &waits);
    grow();
    other_.sql("BEGIN; SELECT * FROM t");
    for (int iteration = 0; iteration < 12; ++iteration) {
        grow();
    }
    EXPECT_EQ(waits, 0);
    other_.sql("COMMIT");
}

TEST_F(GrowingLog, IsNotReportedWhileCheckpointsKeepUp)
{
    open();
    for (int iteration = 0; iteration < 25; ++iteration) {
        grow();
    }
    EXPECT_EQ(grown_->warnings().size(), 0u);
}

TEST_F(Checkpoint, ComesAfterTheResultsHaveBeenDelivered)
{
    asio::io_context callers;
    operation<skein::published_message> large(callers,
                                              queue_.publish("g", std::string(20'000'000, 'x')));
    operation<skein::message> claim(callers, queue_.claim());
    int writes = 0;
    int late = 0;
    watch_writes(handle_, [&] {
        callers.restart();
        callers.poll();
        ++writes;
        late += large.is_done() && claim.is_done() ? 0 : 1;
    });
    callers.poll();
    db_.settle();
    EXPECT_GT(writes, 0) << "there was no checkpoint";
    EXPECT_EQ(late, 0);
    during_write = [] {};
}

} // namespace
