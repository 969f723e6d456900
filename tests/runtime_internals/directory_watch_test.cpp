#include "engine/directory_watch.hpp"
#include "support/temporary_directory.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <thread>

namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

class DirectoryWatch : public ::testing::Test {
protected:
    DirectoryWatch()
    {
        fs::create_directory(folder_);
        std::ofstream(file_) << "old";
        std::ofstream(folder_ / "other") << "new";
    }

    /// A watch that never trusted a directory would make this wait forever.
    void await_trust()
    {
        while (!watch_.is_unchanged()) {
            std::this_thread::yield();
        }
    }

    skein::support::temporary_directory directory_;
    const fs::path folder_ = directory_ / "folder";
    const fs::path file_ = folder_ / "file";
    skein::engine::directory_watch watch_{file_.string()};
};

TEST_F(DirectoryWatch, SeesAFileReplacedDeletedAndCreated)
{
    await_trust();
    fs::rename(folder_ / "other", file_);
    EXPECT_FALSE(watch_.is_unchanged());
    await_trust();
    fs::remove(file_);
    EXPECT_FALSE(watch_.is_unchanged());
    await_trust();
    std::ofstream(file_) << "again";
    EXPECT_FALSE(watch_.is_unchanged());
}

TEST_F(DirectoryWatch, SeesChangesThatFollowEachOtherAtOnce)
{
    for (int each = 0; each != 200; ++each) {
        const auto begun = std::chrono::steady_clock::now();
        fs::rename(file_, folder_ / "away");
        ASSERT_FALSE(watch_.is_unchanged());
        // Older kernels would give the next change the same time.
        const bool is_trusted = watch_.is_unchanged();
        ASSERT_FALSE(is_trusted && std::chrono::steady_clock::now() - begun < 20ms);
        fs::rename(folder_ / "away", file_);
        ASSERT_FALSE(watch_.is_unchanged());
    }
}

/// As programs do that restore a backup.
TEST_F(DirectoryWatch, SeesAChangeWhoseTimeWasSetBack)
{
    await_trust();
    const fs::file_time_type before = fs::last_write_time(folder_);
    fs::rename(folder_ / "other", file_);
    fs::last_write_time(folder_, before);
    EXPECT_FALSE(watch_.is_unchanged());
}

TEST_F(DirectoryWatch, SeesTheDirectoryMovedAway)
{
    await_trust();
    fs::rename(folder_, directory_ / "away");
    EXPECT_FALSE(watch_.is_unchanged());
    EXPECT_FALSE(watch_.is_unchanged());
}

/// One that trusted forever would make this wait forever.
TEST_F(DirectoryWatch, DoubtsFromTimeToTime)
{
    await_trust();
    while (watch_.is_unchanged()) {
        std::this_thread::yield();
    }
    await_trust();
}

} // namespace
