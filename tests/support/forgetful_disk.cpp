#include "support/forgetful_disk.hpp"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <utility>

namespace skein::support {

namespace {

constexpr std::size_t sector = 512;

} // namespace

void forgetful_disk::lose_power(const std::filesystem::path& to, unsigned seed)
{
    std::filesystem::create_directories(to);
    std::mt19937 random(seed);
    const std::lock_guard lock(mutex_);
    // Now and then nothing was written since the last sync, or all of it.
    std::bernoulli_distribution is_written(std::uniform_int_distribution(0, 4)(random) / 4.0);
    for (const auto& [path, file] : contents_) {
        std::string left = file.synced;
        for (const change& pending_change : file.later) {
            if (pending_change.data.empty()) {
                if (is_written(random)) {
                    apply(pending_change, left);
                }
                continue;
            }
            std::size_t begin = 0;
            while (begin < pending_change.data.size()) {
                const std::size_t length = sector - (pending_change.offset + begin) % sector;
                if (is_written(random)) {
                    apply(
                        {pending_change.offset + begin, pending_change.data.substr(begin, length)},
                        left);
                }
                begin += length;
            }
        }
        std::ofstream out(to / std::filesystem::path(path).filename(), std::ios::binary);
        out.write(left.data(), static_cast<std::streamsize>(left.size()));
    }
}

void forgetful_disk::apply(const change& pending_change, std::string& to)
{
    if (pending_change.data.empty()) {
        to.resize(pending_change.offset);
        return;
    }
    to.resize(std::max(to.size(), pending_change.offset + pending_change.data.size()));
    std::ranges::copy(pending_change.data,
                      to.begin() + static_cast<std::ptrdiff_t>(pending_change.offset));
}

void forgetful_disk::note_open(const sqlite3_file* file, const char* name)
{
    const std::lock_guard lock(mutex_);
    paths_[file] = name != nullptr ? name : "";
    // Only before the first lock on a file: closing it here would release this process's locks.
    if (name != nullptr && !contents_.contains(name)) {
        std::ifstream existing(name, std::ios::binary);
        contents_[name].synced.assign(std::istreambuf_iterator<char>(existing), {});
    }
}

void forgetful_disk::note_write(const sqlite3_file* file, const void* data, int length,
                                sqlite3_int64 offset)
{
    const std::lock_guard lock(mutex_);
    const std::string& path = paths_[file];
    if (!path.empty()) {
        contents_[path].later.push_back(
            {static_cast<std::size_t>(offset),
             std::string(static_cast<const char*>(data), static_cast<std::size_t>(length))});
    }
}

void forgetful_disk::note_truncate(const sqlite3_file* file, sqlite3_int64 size)
{
    const std::lock_guard lock(mutex_);
    const std::string& path = paths_[file];
    if (!path.empty()) {
        contents_[path].later.push_back({static_cast<std::size_t>(size), {}});
    }
}

void forgetful_disk::note_sync(const sqlite3_file* file)
{
    const std::lock_guard lock(mutex_);
    const std::string& path = paths_[file];
    if (path.empty()) {
        return;
    }
    content& file_content = contents_[path];
    for (const change& pending_change : std::exchange(file_content.later, {})) {
        apply(pending_change, file_content.synced);
    }
}

void forgetful_disk::note_remove(const char* name)
{
    const std::lock_guard lock(mutex_);
    contents_.erase(name);
}

} // namespace skein::support
