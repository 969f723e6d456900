// What Linux adds to posix.cpp.

#include "platform/files.hpp"
#include "platform/linux_magic.hpp"
#include "platform/process.hpp"
#include "platform/sockets.hpp"

#include <absl/strings/str_split.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cinttypes>
#include <cstdio>
#include <fstream>
#include <vector>

namespace skein::platform {

namespace {

/// The type of the mount that holds a file, such as "fuse.sshfs"; just "fuse" if it is not listed.
std::string fuse_type_of(const std::string& name)
{
    const std::uint64_t device = look_up_file(name).id.value_or(file_id()).device;
    const std::string device_id =
        std::to_string(major(device)) + ':' + std::to_string(minor(device));
    std::ifstream mounts("/proc/self/mountinfo");
    for (std::string line; std::getline(mounts, line);) {
        const std::vector<std::string> fields = absl::StrSplit(line, ' ');
        const auto separator = std::ranges::find(fields, "-"); // the type follows it
        if (fields.end() - separator > 1 && fields.size() > 2 && fields[2] == device_id) {
            return separator[1];
        }
    }
    return "fuse";
}

} // namespace

file_lookup look_up_file(const std::string& name) noexcept
{
#ifdef STATX_INO
    // Request only the inode. After a file's timestamps were queried, newer versions of Linux
    // update them at the next write, which makes small synchronous commits a quarter slower.
    struct statx status = {};
    if (statx(AT_FDCWD, name.c_str(), 0, STATX_INO, &status) == 0) {
        return {file_id{makedev(status.stx_dev_major, status.stx_dev_minor), status.stx_ino},
                false};
    }
#endif
    // The C library may lack statx, and a sandbox may forbid it.
    struct stat plain = {};
    if (::stat(name.c_str(), &plain) != 0) {
        return {std::nullopt, errno == ENOENT || errno == ENOTDIR};
    }
    return {file_id{static_cast<std::uint64_t>(plain.st_dev), plain.st_ino}, false};
}

bool is_mapped_file_deleted(const volatile void* address)
{
    const auto position = reinterpret_cast<std::uintptr_t>(address);
    std::ifstream mappings("/proc/self/maps");
    for (std::string mapping; std::getline(mappings, mapping);) {
        std::uintptr_t begin = 0;
        std::uintptr_t end = 0;
        std::sscanf(mapping.c_str(), "%" SCNxPTR "-%" SCNxPTR, &begin, &end);
        if (begin <= position && position < end) {
            return mapping.ends_with(" (deleted)");
        }
    }
    return false;
}

std::optional<remote_file_system> network_file_system_of(const std::string& name)
{
    struct statfs status = {};
    if (statfs(name.c_str(), &status) != 0) {
        return std::nullopt;
    }
    // The kernel's number has 32 bits, but f_type is signed and may be wider.
    const auto magic = static_cast<std::uint32_t>(status.f_type);
    return magic == fuse_magic ? fuse_file_system(fuse_type_of(name)) : network_file_system(magic);
}

/// Uses no descriptor: closing one would drop the locks that another thread has taken meanwhile.
void create_private_file(const std::string& name) noexcept
{
    ::mknod(name.c_str(), S_IFREG | 0640, 0);
}

bool is_mounted_alone([[maybe_unused]] const std::string& name) noexcept
{
#ifdef STATX_ATTR_MOUNT_ROOT
    struct statx status = {};
    return statx(AT_FDCWD, name.c_str(), 0, 0, &status) == 0 &&
           (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
#else
    return false;
#endif
}

bool has_peer_closed(int socket) noexcept
{
    pollfd request{socket, POLLRDHUP, 0};
    return ::poll(&request, 1, 0) == 1;
}

} // namespace skein::platform
