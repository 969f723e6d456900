#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/platform/process.hpp"
#include "support/refusal.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/SQLiteCpp.h>
#include <gmock/gmock.h>

#include <sched.h>
#include <sqlite3.h>
#include <sys/mount.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <fstream>
#include <sstream>

namespace {

using skein::errc;
using skein::sync_wait;
using skein::support::manual_database;
using skein::support::plain_connection;
using ::testing::HasSubstr;

/// A file that belongs to an application, or to another user.
class SharedFile : public ::testing::Test {
protected:
    [[nodiscard]] std::string bytes() const
    {
        std::ostringstream all;
        all << std::ifstream(path_).rdbuf();
        return all.str();
    }

    [[nodiscard]] std::ptrdiff_t files() const
    {
        return std::ranges::distance(std::filesystem::directory_iterator(path_.parent_path()));
    }

    void enqueue_one(skein::journal_mode journal = skein::journal_mode::wal) const
    {
        const skein::database db(path_, {.sqlite = {.journal = journal}});
        sync_wait(db.queue("q").enqueue("1"));
        sync_wait(db.close());
    }

    skein::support::temporary_directory folder_;
    const std::filesystem::path path_ = folder_ / "app.db";
    skein::database_options options_ = manual_database::quick();
};

TEST_F(SharedFile, GetsTheSettingsOfTheApplicationOnEachConnection)
{
    plain_connection(path_).sql("CREATE TABLE customers (id INTEGER PRIMARY KEY);"
                                "CREATE TABLE orders (customer REFERENCES customers)");
    std::atomic<int> connections = 0;
    options_.sqlite.on_open = [&](SQLite::Database& opened, skein::connection_role) {
        ++connections;
        opened.exec("PRAGMA foreign_keys = ON");
    };
    const skein::database db(path_, options_);
    const auto order = [](skein::transaction& tx) {
        tx.sqlite().exec("INSERT INTO orders VALUES (7)");
    };
    EXPECT_ANY_THROW(sync_wait(db.transaction(order)));
    EXPECT_EQ(plain_connection(path_).value("SELECT count(*) FROM orders"), "0");

    const auto setting = [](const SQLite::Database& file) {
        SQLite::Statement query(file, "PRAGMA foreign_keys");
        query.executeStep();
        return query.getColumn(0).getInt();
    };
    EXPECT_EQ(sync_wait(db.read_long(setting)), 1);
    const int before = connections;
    sync_wait(db.backup(folder_ / "copy.db"));
    EXPECT_GT(connections, before) << "the copy needs the key, too";
}

TEST_F(SharedFile, IsNotOpenedWhenTheSettingsOfTheApplicationFail)
{
    options_.sqlite.on_open = [](SQLite::Database&, skein::connection_role) {
        throw std::domain_error("no key");
    };
    EXPECT_THROW(skein::database(path_, options_), std::domain_error);
}

TEST_F(SharedFile, FailsALongReadWhoseConnectionCannotBeSetUp)
{
    options_.sqlite.on_open = [](SQLite::Database& opened, skein::connection_role) {
        opened.exec("PRAGMA auto_vacuum = INCREMENTAL");
    };
    const skein::database db(path_, options_);
    bool has_run = false;
    const auto look = [&](const SQLite::Database&) { has_run = true; };
    skein::support::expect_refused(errc::storage_failure, "read-only, or calling on_open",
                                   [&] { sync_wait(db.read_long(look)); });
    EXPECT_FALSE(has_run) << "on the strand, it would have held up heartbeats";
    sync_wait(db.queue("q").enqueue("1"));
    EXPECT_EQ(skein::support::code_of([&] { sync_wait(db.queue("q").counts()); }),
              errc::storage_failure);
}

TEST_F(SharedFile, PassesTheRoleOfEachConnectionToTheApplication)
{
    using role = skein::connection_role;
    std::vector<role> roles; // each connection is opened while the test waits
    options_.sqlite.on_open = [&](SQLite::Database&, role opened) { roles.push_back(opened); };
    options_.sqlite.log_size = 100'000;
    const skein::database db(path_, options_);
    const std::string large = '"' + std::string(200'000, 'x') + '"';
    sync_wait(db.queue("q").enqueue(large));
    sync_wait(db.ping());
    sync_wait(db.backup(folder_ / "copy.db"));
    EXPECT_THAT(roles,
                ::testing::ElementsAre(role::main, role::checkpoint, role::reader, role::backup));
}

TEST_F(SharedFile, WarnsOnceWhileTheConnectionForCheckpointsCannotBeSetUp)
{
    bool has_key = false;
    options_.sqlite.on_open = [&](SQLite::Database&, skein::connection_role role) {
        if (role == skein::connection_role::checkpoint && !has_key) {
            throw std::domain_error("no key");
        }
    };
    options_.sqlite.log_size = 100'000;
    manual_database db(path_, options_);
    const std::string large(200'000, 'x');
    db.run(db.database().transport().publish("g", large));
    db.run(db.database().transport().publish("g", large));
    EXPECT_THAT(db.warnings(), ::testing::ElementsAre(HasSubstr("no key")));
    EXPECT_LT(std::filesystem::file_size(path_), large.size());
    has_key = true;
    db.run(db.database().transport().publish("g", large));
    EXPECT_GT(std::filesystem::file_size(path_), 3 * large.size());
}

TEST_F(SharedFile, IsCheckpointedAndReadInExclusiveLockingMode)
{
    options_.sqlite.on_open = [](SQLite::Database& opened, skein::connection_role) {
        opened.exec("PRAGMA locking_mode = EXCLUSIVE");
    };
    options_.sqlite.log_size = 100'000;
    const skein::database db(path_, options_);
    const std::string large(200'000, 'x');
    sync_wait(db.transport().publish("g", large));
    EXPECT_EQ(sync_wait(db.transport().counts()).messages, 1U);
    EXPECT_GT(std::filesystem::file_size(path_), large.size());
}

TEST_F(SharedFile, IsNotChangedByARead)
{
    options_.read_only = true;
    for (const auto journal : {skein::journal_mode::remove, skein::journal_mode::wal}) {
        enqueue_one(journal);
        const std::string before = bytes();
        {
            const skein::database db(path_, options_);
            EXPECT_EQ(sync_wait(db.inspect()).queues.size(), 1U);
            EXPECT_TRUE(sync_wait(db.scheduler().list()).empty());
            EXPECT_EQ(skein::support::code_of([&] { sync_wait(db.queue("q").enqueue("2")); }),
                      errc::storage_failure);
            sync_wait(db.close());
        }
        EXPECT_TRUE(bytes() == before);
        EXPECT_EQ(files(), 1);
    }
}

TEST_F(SharedFile, IsNotCreatedByARead)
{
    options_.read_only = true;
    EXPECT_THROW(skein::database(path_, options_), skein::error);
    EXPECT_EQ(files(), 0);
}

TEST_F(SharedFile, CanBeReadAndCopiedByAUserWhoMayNotWriteIt)
{
    using std::filesystem::perms;
    enqueue_one();
    const skein::support::temporary_directory target;
    std::filesystem::permissions((target / "").parent_path(), perms::all);
    std::filesystem::permissions(path_, static_cast<perms>(0444));
    std::filesystem::permissions(path_.parent_path(), static_cast<perms>(0555));
    options_.read_only = true;
    const auto look = [&] {
        constexpr uid_t nobody = 65534;
        if (::getuid() == 0 && ::setuid(nobody) != 0) {
            return -1;
        }
        manual_database db(path_, options_);
        db.run(db.database().backup(target / "copy.db"));
        return static_cast<int>(db.run(db.database().queue("q").counts()).pending);
    };
    EXPECT_EQ(skein::support::in_child(look), 1);
    std::filesystem::permissions(path_.parent_path(), perms::owner_all);
    EXPECT_EQ(files(), 1);
    EXPECT_EQ(plain_connection(target / "copy.db").value("SELECT payload FROM _honker_live"), "1");
}

TEST_F(SharedFile, IsNotWrittenIfMountedWithoutItsFolder)
{
    enqueue_one(skein::journal_mode::remove);
    const std::string before = bytes();
    const skein::support::temporary_directory container;
    const std::filesystem::path inside = container / "app.db";
    std::ofstream(inside).flush();
    constexpr int cannot_mount = 2;
    const int result = skein::support::in_child([&] {
        if (::unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0 ||
            ::mount(path_.c_str(), inside.c_str(), nullptr, MS_BIND, nullptr) != 0) {
            return cannot_mount;
        }
        skein::support::expect_refused(errc::storage_failure, "mount the folder",
                                       [&] { return skein::database(inside); });
        SQLite::Database own(inside.string(), SQLite::OPEN_READWRITE);
        skein::support::expect_refused(errc::storage_failure, "mount the folder",
                                       [&] { return skein::outbox(own); });
        EXPECT_EQ(bytes(), before);
        manual_database reader(inside, {.read_only = true});
        EXPECT_EQ(reader.run(reader.database().queue("q").counts()).pending, 1U);

        options_.sqlite.allow_unsafe_location = true;
        manual_database writer(inside, options_);
        EXPECT_EQ(writer.run(writer.database().queue("q").enqueue("2")).id, 2);
        EXPECT_THAT(writer.warnings(), ::testing::Contains(HasSubstr("without its folder")));
        return HasFailure() ? 1 : 0;
    });
    if (result == cannot_mount) {
        GTEST_SKIP() << "this system lets no process have mounts of its own";
    }
    EXPECT_EQ(result, 0);
}

TEST_F(SharedFile, OpensOrIsRefusedUnderALayerWithoutSharedMemory)
{
    enqueue_one(skein::journal_mode::remove);
    for (const auto journal : {skein::journal_mode::wal, skein::journal_mode::remove}) {
        std::ofstream(path_.string() + "-wal").flush();
        options_.sqlite.journal = journal;
        const auto open = [&] {
            sqlite3_vfs_register(sqlite3_vfs_find("unix-dotfile"), 1);
            try {
                manual_database db(path_, options_);
                return db.run(db.database().queue("q").counts()).pending == 1 ? 0 : 1;
            } catch (const skein::error&) {
                return journal == skein::journal_mode::wal ? 0 : 1;
            }
        };
        EXPECT_EQ(skein::support::in_child(open), 0);
    }
}

TEST_F(SharedFile, IsNeverCreatedFromAConnectionString)
{
    for (const char* name :
         {"host=db password=s3cret", "sslmode=disable password=s3cret", " password = s3cret",
          "postgresql://ann:s3cret@db/app", "mysql://ann:s3cret@db/app"}) {
        const std::string refusal =
            skein::support::refusal_of([&] { return skein::database(name, options_); });
        EXPECT_THAT(refusal, ::testing::StartsWith("path: "));
        EXPECT_THAT(refusal, ::testing::Not(HasSubstr("s3cret")));
        const skein::database db(path_, options_);
        skein::support::expect_refused("to: ", [&] { return db.backup(name); });
    }
    EXPECT_NO_THROW(skein::database(folder_ / "host=db", options_));
}

TEST_F(SharedFile, HasItsLargeJobsChangedInSlicesOfBoundedMemory)
{
    manual_database db(path_);
    const skein::queue jobs = db.database().queue("q");
    const std::string large = '"' + std::string(std::size_t{1} << 21U, 'x') + '"';
    for (int i = 0; i < 60; ++i) {
        db.run(jobs.enqueue(large));
    }
    const auto peak_of = [&](auto operation) {
        const sqlite3_int64 before = sqlite3_memory_used();
        sqlite3_memory_highwater(1);
        db.run(std::move(operation));
        return sqlite3_memory_highwater(0) - before;
    };
    const auto half = static_cast<sqlite3_int64>(30 * large.size());
    EXPECT_LT(peak_of(jobs.pause()), half);
    EXPECT_LT(peak_of(jobs.resume()), half);
    EXPECT_LT(peak_of(jobs.change_many({.all = true}, {.priority = 1})), half);
    EXPECT_LT(peak_of(jobs.cancel_many({.all = true})), half);
}

} // namespace
