#include "support/asio.hpp"
#include "support/manual_database.hpp"
#include "support/operation.hpp"
#include "support/plain_connection.hpp"
#include "support/refusal.hpp"
#include "support/temporary_directory.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <future>
#include <string>
#include <thread>

namespace {

using namespace skein;
using skein::errc;
using skein::sync_wait;
using skein::support::manual_database;
using skein::support::plain_connection;

class Backup : public ::testing::Test {
protected:
    /// Some megabytes of jobs.
    void add_jobs() const
    {
        plain_connection(path_).sql(
            "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 20000)"
            " INSERT INTO _honker_live (queue, payload) SELECT 'mails', printf('\"%01000d\"', i)"
            " FROM n");
    }

    /// How many copies have been begun and not finished.
    [[nodiscard]] std::ptrdiff_t partial_copies() const
    {
        return std::ranges::count_if(
            std::filesystem::directory_iterator(copy_.parent_path()), [](const auto& entry) {
                return entry.path().filename().string().starts_with("copy.db.part-");
            });
    }

    skein::support::temporary_directory folder_;
    const std::filesystem::path path_ = folder_ / "app.db";
    const std::filesystem::path copy_ = folder_ / "copy.db";
    const skein::database db_{path_, manual_database::quick()};
    const skein::queue mails_ = db_.queue("mails");
};

TEST_F(Backup, LeavesAnAttachedFileAloneAndThrowsOnlyOurErrors)
{
    std::string statement = "ATTACH '" + (folder_ / "other.db").string() + "' AS other";
    database_options options = manual_database::quick();
    options.sqlite.on_open = [&](SQLite::Database& file, connection_role) { file.exec(statement); };
    const skein::database attaching(folder_ / "new.db", options);
    sync_wait(attaching.queue("mails").enqueue("1"));
    sync_wait(attaching.backup(copy_));
    EXPECT_EQ(plain_connection(copy_).value("SELECT count(*) FROM _honker_live"), "1");
    statement = "nonsense";
    EXPECT_THROW(sync_wait(attaching.backup(copy_)), skein::error);
}

TEST_F(Backup, IsOneStateOfTheFileWhileOthersWrite)
{
    sync_wait(mails_.enqueue("1"));
    add_jobs();
    asio::io_context context;
    skein::support::operation<void> copying(context, db_.backup(copy_));
    context.poll();
    for (int iteration = 0; iteration < 20; ++iteration) {
        sync_wait(mails_.enqueue("2"));
    }
    context.run();
    copying.result();
    const plain_connection copy(copy_);
    EXPECT_EQ(copy.value("PRAGMA integrity_check"), "ok");
    EXPECT_GE(std::stoi(copy.value("SELECT count(*) FROM _honker_live")), 20001);
    EXPECT_EQ(partial_copies(), 0);
}

TEST_F(Backup, CarriesStepsWaitsAndSignals)
{
    sync_wait(mails_.enqueue("1"));
    {
        job held = sync_wait(mails_.claim());
        sync_wait(held.step("draft", [] { return std::string("first"); }));
        EXPECT_THROW(sync_wait(held.wait_for("approval", forever)), suspension);
        EXPECT_TRUE(sync_wait(held.release())) << "which suspends it";
    }
    EXPECT_TRUE(sync_wait(db_.signal("earlier", "1")));
    sync_wait(db_.backup(copy_));

    const skein::database restored(copy_, manual_database::quick());
    EXPECT_FALSE(sync_wait(restored.queue("mails").try_claim()));
    EXPECT_TRUE(sync_wait(restored.signal("approval", "2")));
    job resumed = sync_wait(restored.queue("mails").try_claim()).value();
    EXPECT_EQ(sync_wait(resumed.step("draft", [] { return std::string("second"); })), "first");
    EXPECT_EQ(sync_wait(resumed.wait_for("approval", forever)), "2");
    EXPECT_EQ(sync_wait(resumed.wait_for("earlier", forever)), "1");
}

TEST_F(Backup, DoesNotReplaceADatabaseInUse)
{
    sync_wait(mails_.enqueue("1"));
    {
        const skein::database other(copy_, manual_database::quick());
        sync_wait(other.queue("q").enqueue("2"));
        try {
            sync_wait(db_.backup(copy_));
            ADD_FAILURE() << "replaced";
        } catch (const skein::error& refused) {
            EXPECT_EQ(refused.code(), errc::storage_failure);
            EXPECT_THAT(refused.what(), ::testing::HasSubstr("copy.db-wal exists"));
        }
        EXPECT_EQ(sync_wait(other.queue("q").counts()).pending, 1U);
    }
    sync_wait(db_.backup(copy_)); // closed, it has no log
    EXPECT_EQ(plain_connection(copy_).value("SELECT queue FROM _honker_live"), "mails");
}

TEST_F(Backup, ReplacesAnEarlierOneAndKeepsThePermissions)
{
    using std::filesystem::perms;
    std::ofstream(copy_) << "an earlier one";
    std::filesystem::permissions(path_, perms::owner_read | perms::owner_write);
    sync_wait(mails_.enqueue("1"));
    sync_wait(db_.backup(copy_));
    EXPECT_EQ(plain_connection(copy_).value("SELECT count(*) FROM _honker_live"), "1");
    EXPECT_EQ(std::filesystem::status(copy_).permissions(),
              std::filesystem::status(path_).permissions());
}

TEST_F(Backup, LeavesNothingIfCancelled)
{
    sync_wait(mails_.enqueue("1"));
    add_jobs();
    asio::io_context context;
    skein::support::operation<void> copying(context, db_.backup(copy_));
    context.poll();
    while (partial_copies() == 0) {
        sync_wait(mails_.counts());
    }
    copying.cancel();
    context.run();
    EXPECT_EQ(copying.error(), support::operation_aborted);
    EXPECT_FALSE(std::filesystem::exists(copy_));
    EXPECT_EQ(partial_copies(), 0);
}

TEST_F(Backup, RefusesTheFileItselfAndNamesWhatCannotBeWritten)
{
    EXPECT_THROW(support::throw_if_refused(db_.backup(path_)), skein::error);
    try {
        sync_wait(db_.backup(folder_ / "missing" / "copy.db"));
        FAIL();
    } catch (const skein::error& refusal) {
        EXPECT_EQ(refusal.code(), errc::storage_failure);
        const std::string name = (std::filesystem::path("missing") / "copy.db").string();
        EXPECT_THAT(refusal.what(), ::testing::HasSubstr(name));
    }
}

TEST_F(Backup, OverlappingBackupsLeaveACompleteCopy)
{
    sync_wait(mails_.enqueue("1"));
    add_jobs();
    // The first one stops with its copy open, until the second has ended.
    std::promise<void> first_has_begun;
    std::promise<void> second_has_ended;
    skein::database_options options = manual_database::quick();
    options.sqlite.on_open = [&](SQLite::Database& /*opened*/, skein::connection_role role) {
        if (role == skein::connection_role::backup) {
            first_has_begun.set_value();
            second_has_ended.get_future().wait();
        }
    };
    const skein::database other(path_, options);
    auto first = std::async(std::launch::async, [&] { sync_wait(other.backup(copy_)); });
    first_has_begun.get_future().wait();
    sync_wait(db_.backup(copy_));
    EXPECT_EQ(plain_connection(copy_).value("SELECT count(*) FROM _honker_live"), "20001");
    EXPECT_EQ(partial_copies(), 1);
    second_has_ended.set_value();
    first.get();
    EXPECT_EQ(plain_connection(copy_).value("PRAGMA integrity_check"), "ok");
    EXPECT_EQ(plain_connection(copy_).value("SELECT count(*) FROM _honker_live"), "20001");
    EXPECT_EQ(partial_copies(), 0);
}

TEST_F(Backup, RemovesThePartialCopyOfAKilledBackup)
{
    std::ofstream(copy_.string() + ".part-AbC123") << "half of a copy";
    sync_wait(db_.backup(copy_));
    EXPECT_EQ(partial_copies(), 0);
}

TEST_F(Backup, NeverReplacesAFileThatBelongsToADatabase)
{
    sync_wait(mails_.enqueue("1"));
    std::ofstream(folder_ / "other.db").flush();
    for (const char* name :
         {"app.db-wal", "app.db-shm", "app.db-journal", "./app.db-wal", "other.db-wal"}) {
        skein::support::expect_refused("belongs to the database",
                                       [&] { sync_wait(db_.backup(folder_ / name)); });
    }
    EXPECT_EQ(plain_connection(path_).value("SELECT count(*) FROM _honker_live"), "1");
}

TEST_F(Backup, NeverReplacesAFileOfADatabaseThroughALink)
{
    sync_wait(mails_.enqueue("1"));
    std::error_code failure;
    std::filesystem::create_symlink(path_.string() + "-wal", folder_ / "link", failure);
    if (failure) {
        GTEST_SKIP() << "the platform makes no symbolic link: " << failure.message();
    }
    skein::support::expect_refused("belongs to the database",
                                   [&] { sync_wait(db_.backup(folder_ / "link")); });
}

TEST_F(Backup, VacuumIntoFinishesWhileWorkContinues)
{
    sync_wait(mails_.enqueue("1"));
    add_jobs();
    const std::jthread writer([&](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            sync_wait(mails_.enqueue("2"));
        }
    });
    plain_connection(path_).sql("VACUUM INTO '" + copy_.string() + "'");
    const skein::database restored(copy_, manual_database::quick());
    EXPECT_EQ(sync_wait(restored.queue("mails").claim()).payload(), "1");
}

} // namespace
