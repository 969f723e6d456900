// SQLite's "WAL-reset" bug needs a commit at one instant of a checkpoint. These tests force it: if
// the log's header has changed, SQLite calls the file's `xUnfetch` right after it has read it.

#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/test_name.hpp"

#include <skein/observer.hpp>

#include <gtest/gtest.h>
#include <sqlite3.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>

namespace {

sqlite3_io_methods unfetch_methods;
int (*original_unfetch)(sqlite3_file*, sqlite3_int64, void*) = nullptr;
std::function<void()> at_next_unfetch;

int watched_unfetch(sqlite3_file* file, sqlite3_int64 offset, void* page)
{
    if (at_next_unfetch) {
        std::exchange(at_next_unfetch, nullptr)();
    }
    return original_unfetch(file, offset, page);
}

void watch_unfetch(sqlite3* connection)
{
    sqlite3_file* file = nullptr;
    sqlite3_file_control(connection, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    unfetch_methods = *file->pMethods;
    original_unfetch = std::exchange(unfetch_methods.xUnfetch, &watched_unfetch);
    file->pMethods = &unfetch_methods;
}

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
    WalReset() { other_.sql("PRAGMA wal_autocheckpoint = 0; CREATE TABLE orders (id)"); }

    void cause_checkpoint()
    {
        db_.run(db_.database().transport().publish("g", std::string(GetParam(), 'x')));
    }

    const std::shared_ptr<checkpoint_observer> observer_ = std::make_shared<checkpoint_observer>();
    skein::support::manual_database db_{
        {.durability = skein::durability::off, .observer = observer_}};
    const skein::support::plain_connection other_{db_.path()};
};

TEST_P(WalReset, LosesNoCommitThatRestartsTheLogDuringACheckpoint)
{
    // After creating tables, the engine reads the file before its checkpoint, and so sees the
    // commit.
    db_.run(db_.database().transport().publish("g", "creates the tables"));
    watch_unfetch(db_.handle());
    observer_->after_next_commit = [&] {
        other_.sql("INSERT INTO orders VALUES (1); PRAGMA wal_checkpoint");
        other_.sql("BEGIN IMMEDIATE; INSERT INTO orders VALUES (2)");
        at_next_unfetch = [&] { other_.sql("COMMIT"); };
    };
    cause_checkpoint();
    ASSERT_FALSE(std::exchange(at_next_unfetch, nullptr)) << "the instant was not reached";

    other_.sql("INSERT INTO orders VALUES (3); PRAGMA wal_checkpoint(TRUNCATE)");
    const skein::support::plain_connection reader(db_.path());
    EXPECT_EQ(reader.value("SELECT count(*) FROM orders"), "3");
    EXPECT_EQ(reader.value("PRAGMA integrity_check"), "ok");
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

} // namespace
