#include "extension/host_connection.hpp"
#include "support/manual_database.hpp"
#include "support/platform/utf8.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>

#include <filesystem>
#include <string>

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// An open file, and another with the same size and content that can take its name.
class OpenFile : public ::testing::Test {
protected:
    OpenFile()
    {
        db_.run(queue_.enqueue("1", {.due = 1h}));
        std::filesystem::copy_file(path_, directory_ / "copy.db");
    }

    void replace()
    {
        std::filesystem::rename(path_, directory_ / "old.db");
        std::filesystem::rename(directory_ / "copy.db", path_);
    }

    support::temporary_directory directory_;
    const std::filesystem::path path_ = directory_.path() / u8"\u0416\u961f.db";
    support::manual_database db_{path_};
    queue queue_ = db_.database().queue("q");
};

TEST_F(OpenFile, ReplacingItEndsWaitsAndRefusesWrites)
{
    const auto claim = db_.launch(queue_.claim());
    replace();
    db_.advance(1s);
    EXPECT_EQ(claim.error(), errc::file_replaced);
    EXPECT_EQ(db_.launch(queue_.enqueue("2")).error(), errc::file_replaced);
}

TEST_F(OpenFile, RefusesWritesAfterItIsRemoved)
{
    std::filesystem::remove(path_);
    EXPECT_EQ(db_.launch(queue_.enqueue("2")).error(), errc::file_replaced);
}

TEST_F(OpenFile, RefusesWritesAfterItsLogIsRemoved)
{
    std::filesystem::remove(std::filesystem::path(path_) += "-wal");
    EXPECT_EQ(db_.launch(queue_.enqueue("2")).error(), errc::file_replaced);
}

TEST_F(OpenFile, StillWorksAfterItIsRenamedBack)
{
    std::filesystem::rename(path_, directory_ / "away.db");
    std::filesystem::rename(directory_ / "away.db", path_);
    EXPECT_EQ(db_.run(queue_.enqueue("2")).id, 2);
}

TEST_F(OpenFile, ReplacingItEndsTheWatchersOfTheExtension)
{
    support::host_connection host(":memory:");
    ASSERT_EQ(host.load(), "");
    const std::string watcher =
        host.value("SELECT honker_update_watcher_open('" + support::utf8_of(path_) + "', NULL)");
    replace();
    EXPECT_EQ(host.value("SELECT honker_update_watcher_wait(" + watcher + ", 60000)"), "-1");
    EXPECT_EQ(host.value("SELECT honker_update_watcher_close(" + watcher + ")"), "1");
}

} // namespace
