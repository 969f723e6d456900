#include "simulation/small_disk.hpp"

#include <algorithm>
#include <atomic>

namespace {

std::atomic<const skein::simulation::small_disk*> mounted_disk = nullptr;

} // namespace

#if defined(__linux__) && defined(__LP64__)
#include <dlfcn.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <string_view>
#include <utility>

// This takes the place of the C library's, for `std::filesystem::space`.
extern "C" int statvfs(const char* path, struct statvfs* status) noexcept
{
    const auto* const disk = mounted_disk.load();
    if (disk == nullptr || !std::string_view(path).starts_with(disk->folder().native())) {
        return reinterpret_cast<decltype(&statvfs)>(dlsym(RTLD_NEXT, "statvfs"))(path, status);
    }
    *status = {};
    status->f_bsize = status->f_frsize = 1;
    status->f_blocks = disk->capacity();
    status->f_bfree = status->f_bavail = disk->free_bytes();
    return 0;
}

namespace {

/// SQLite's temporary files have no name, and lie on another disk.
ssize_t write_if_room(int file, const void* data, size_t length, off_t offset)
{
    const auto* const disk = mounted_disk.load();
    struct stat status{};
    if (disk != nullptr && fstat(file, &status) == 0 && status.st_nlink != 0) {
        const off_t growth = offset + static_cast<off_t>(length) - status.st_size;
        if (growth > 0 && std::cmp_greater(growth, disk->free_bytes())) {
            errno = ENOSPC;
            return -1;
        }
    }
    return pwrite(file, data, length, offset);
}

bool intercept_writes()
{
    sqlite3_vfs* const files = sqlite3_vfs_find("unix-none");
    const char* const name =
        files->xGetSystemCall(files, "pwrite") != nullptr ? "pwrite" : "pwrite64";
    return files->xGetSystemCall(files, name) != nullptr &&
           files->xSetSystemCall(
               files, name, reinterpret_cast<sqlite3_syscall_ptr>(&write_if_room)) == SQLITE_OK;
}

} // namespace

#else

namespace {

bool intercept_writes()
{
    return false;
}

} // namespace

#endif

namespace skein::simulation {

bool small_disk::is_supported()
{
    static const bool are_writes_intercepted = intercept_writes();
    return are_writes_intercepted;
}

small_disk::small_disk(const std::filesystem::path& folder, std::uint64_t capacity)
    : folder_(folder), capacity_(capacity)
{
    mounted_disk = is_supported() ? this : nullptr;
}

small_disk::~small_disk()
{
    mounted_disk = nullptr;
}

std::uint64_t small_disk::free_bytes() const
{
    std::uint64_t used_bytes = foreign_bytes_;
    for (const auto& file : std::filesystem::directory_iterator(folder_)) {
        used_bytes += file.file_size();
    }
    return capacity_ - std::min(used_bytes, capacity_);
}

void small_disk::set_foreign_bytes(std::uint64_t bytes)
{
    foreign_bytes_ = std::min(bytes, foreign_bytes_ + free_bytes());
}

} // namespace skein::simulation
