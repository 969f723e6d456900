#pragma once

#include "support/disk_shim.hpp"

#include <cstddef>
#include <filesystem>
#include <map>
#include <mutex>
#include <random>
#include <string>
#include <vector>

namespace skein::support {

/// A disk that can lose its power. See `disk_shim`. What a file holds when it is first opened
/// counts as synced.
class forgetful_disk final : public disk_shim {
public:
    forgetful_disk() = default;

    /// Writes to the folder what would be on the disk if the power failed at this moment: what was
    /// synced, and of the later writes any part, each sector for itself. Work goes on. Callable
    /// from any thread.
    void lose_power(const std::filesystem::path& to, unsigned seed);

private:
    /// A write, or a truncation if there is no data.
    struct change {
        std::size_t offset = 0;
        std::string data;
    };

    struct content {
        std::string synced;
        std::vector<change> later;
    };

    static void apply(const change& pending_change, std::string& to);

    void note_open(const sqlite3_file* file, const char* name) override;
    void note_write(const sqlite3_file* file, const void* data, int length,
                    sqlite3_int64 offset) override;
    void note_truncate(const sqlite3_file* file, sqlite3_int64 size) override;
    void note_sync(const sqlite3_file* file) override;
    void note_remove(const char* name) override;

    std::mutex mutex_;
    std::map<std::string, content> contents_;          ///< by path
    std::map<const sqlite3_file*, std::string> paths_; ///< of open files; temporary ones have none
};

} // namespace skein::support
