// What macOS adds to posix.cpp.

#include "platform/files.hpp"
#include "platform/posix.hpp"
#include "platform/process.hpp"
#include "platform/sockets.hpp"

#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/mount.h>
#include <unistd.h>

namespace skein::platform {

file_lookup look_up_file(const std::string& name) noexcept
{
    return posix::stat_file(name);
}

bool is_mapped_file_deleted(const volatile void* /*address*/)
{
    return false;
}

std::optional<remote_file_system> network_file_system_of(const std::string& name)
{
    struct statfs status = {};
    if (statfs(name.c_str(), &status) != 0 || (status.f_flags & MNT_LOCAL) != 0) {
        return std::nullopt;
    }
    return remote_file_system{status.f_fstypename};
}

void create_private_file(const std::string& name) noexcept
{
    if (const int file = ::open(name.c_str(), O_CREAT | O_EXCL | O_CLOEXEC, 0640); file >= 0) {
        ::close(file);
    }
}

bool is_mounted_alone(const std::string& /*name*/) noexcept
{
    return false;
}

/// On macOS, `fsync` leaves the data in the drive's cache. Some file systems offer nothing better.
bool posix::flush_to_disk(int descriptor) noexcept
{
    return ::fcntl(descriptor, F_FULLFSYNC) == 0 || ::fsync(descriptor) == 0;
}

/// On macOS, a thread can name only itself.
void posix::name_thread(std::thread& /*thread*/, const char* /*name*/) noexcept {}

void keep_library_loaded() noexcept
{
    Dl_info library{};
    if (::dladdr(reinterpret_cast<const void*>(&keep_library_loaded), &library) != 0) {
        ::dlopen(library.dli_fname, RTLD_LAZY | RTLD_LOCAL | RTLD_NOLOAD | RTLD_NODELETE);
    }
}

/// There is no POLLRDHUP, but a reader gets POLLHUP as soon as the peer stops sending.
bool has_peer_closed(int socket) noexcept
{
    pollfd request{socket, POLLIN, 0};
    return ::poll(&request, 1, 0) == 1 && (request.revents & (POLLHUP | POLLERR | POLLNVAL)) != 0;
}

} // namespace skein::platform
