// No checkpoint that skein can reach loses a commit to SQLite's "WAL-reset" bug.

#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/temporary_directory.hpp"
#include "support/test_name.hpp"
#include "support/wal_race.hpp"

#include <skein/observer.hpp>
#include <skein/outbox.hpp>

#include <gtest/gtest.h>
#include <sqlite3.h>

#include <cstddef>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>

namespace {

/// A batch is reported after its commit, and before its checkpoint.
struct checkpoint_observer : skein::observer {
    void on_storage(const skein::storage_event& event) override
    {
        using skein::storage_event;
        checkpoints +=
            std::holds_alternative<storage_event::checkpoint_finished>(event.what) ? 1 : 0;
        if (std::holds_alternative<storage_event::commit_finished>(event.what) &&
            after_next_commit) {
            std::exchange(after_next_commit, nullptr)();
        }
    }

    std::function<void()> after_next_commit;
    int checkpoints = 0;
};

/// The parameter is the size of the commit that makes a checkpoint due. After a log of twice the
/// usual size, the checkpoint asks for the write lock.
class WalReset : public ::testing::TestWithParam<std::size_t> {
protected:
    void cause_checkpoint()
    {
        db_.run(db_.database().transport().publish("g", std::string(GetParam(), 'x')));
    }

    const std::shared_ptr<checkpoint_observer> observer_ = std::make_shared<checkpoint_observer>();
    skein::support::manual_database db_{
        {.durability = skein::durability::off, .observer = observer_}};
    skein::support::wal_race race_{db_.path()};
};

TEST_P(WalReset, LosesNoCommitThatRestartsTheLogDuringACheckpoint)
{
    // After creating tables, the engine reads the file before its checkpoint, and so sees the
    // commit.
    db_.run(db_.database().transport().publish("g", "creates the tables"));
    observer_->after_next_commit = [this, victim = db_.handle()] { race_.prepare(victim); };
    cause_checkpoint();
    race_.expect_nothing_lost();
}

TEST_P(WalReset, BatchThatWritesNothingStartsNoCheckpoint)
{
    cause_checkpoint();
    EXPECT_EQ(observer_->checkpoints, 1);
    const auto write_nothing = [](skein::transaction&) {};
    db_.run(db_.database().transaction(write_nothing));
    EXPECT_EQ(observer_->checkpoints, 1);
}

INSTANTIATE_TEST_SUITE_P(, WalReset, ::testing::Values(18'000'000, 36'000'000),
                         skein::support::named({"BesideWriters", "WithTheWriteLock"}));

class OutboxCheckpoints : public ::testing::Test {
protected:
    OutboxCheckpoints() { own_.sql("PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF"); }

    void enqueue_pages(std::size_t count) const
    {
        skein::outbox box(own_.handle());
        own_.sql("BEGIN IMMEDIATE");
        box.enqueue("q", '"' + std::string(count * 4'096, 'x') + '"');
        own_.sql("COMMIT");
    }

    /// Only a checkpoint writes to the file itself.
    [[nodiscard]] bool has_checkpointed() const { return file_size(path_) > 100 * 4'096UL; }

    skein::support::temporary_directory directory_;
    const std::filesystem::path path_ = directory_ / "test.db";
    const skein::support::plain_connection own_{path_};
};

TEST_F(OutboxCheckpoints, LoseNoCommitThatRestartsTheLog)
{
    enqueue_pages(1);
    skein::support::wal_race race(path_);
    race.prepare_after_commit_of(own_.handle());
    enqueue_pages(1'100);
    race.expect_nothing_lost();
}

TEST_F(OutboxCheckpoints, KeepTheThresholdOfTheConnection)
{
    own_.sql("PRAGMA wal_autocheckpoint = 2000");
    enqueue_pages(1'100);
    EXPECT_FALSE(has_checkpointed());
    enqueue_pages(1'100);
    EXPECT_TRUE(has_checkpointed());
}

TEST_F(OutboxCheckpoints, LeaveAHookOfTheProgramAlone)
{
    int commits = 0;
    const auto count = [](void* counter, sqlite3* /*connection*/, const char* /*name*/,
                          int /*pages*/) { return ++*static_cast<int*>(counter), SQLITE_OK; };
    sqlite3_wal_hook(own_.handle(), count, &commits);
    enqueue_pages(1'100);
    EXPECT_EQ(commits, 1);
    EXPECT_FALSE(has_checkpointed());
}

TEST_F(OutboxCheckpoints, RunEvenIfNoSecondConnectionCanRead)
{
    own_.sql("PRAGMA locking_mode = EXCLUSIVE");
    enqueue_pages(1'100);
    EXPECT_TRUE(has_checkpointed());
}

} // namespace
