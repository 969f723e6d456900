// The calls that POSIX has. linux.cpp has the others.

#include "platform/files.hpp"
#include "platform/local_time.hpp"
#include "platform/process.hpp"
#include "platform/sockets.hpp"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <system_error>
#include <utility>

namespace skein::platform {

namespace {

/// Blocks signals in this thread, and in those that it starts. Those of a crash stay unblocked,
/// since they would otherwise kill the process without calling its handlers.
class signals_blocked {
public:
    signals_blocked() noexcept
    {
        sigset_t blocked;
        sigfillset(&blocked);
        for (const int crash : {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV}) {
            sigdelset(&blocked, crash);
        }
        pthread_sigmask(SIG_SETMASK, &blocked, &previous_);
    }
    signals_blocked(const signals_blocked&) = delete;
    signals_blocked& operator=(const signals_blocked&) = delete;
    ~signals_blocked() { pthread_sigmask(SIG_SETMASK, &previous_, nullptr); }

private:
    sigset_t previous_{};
};

} // namespace

bool may_use_reserved_blocks() noexcept
{
    return ::geteuid() == 0;
}

bool can_create_files_for_owner_of(const std::string& name)
{
    struct stat file = {};
    struct stat folder = {};
    if (::stat(name.c_str(), &file) != 0 ||
        ::stat(std::filesystem::path(name).parent_path().c_str(), &folder) != 0) {
        return false;
    }
    // The owner is assumed to be a member of the file's group.
    const gid_t new_group = (folder.st_mode & S_ISGID) != 0 ? folder.st_gid : ::getegid();
    return ::geteuid() == 0 || ::geteuid() == file.st_uid || (file.st_mode & S_IWOTH) != 0 ||
           ((file.st_mode & S_IWGRP) != 0 && new_group == file.st_gid);
}

void sync_folder_of(const std::filesystem::path& file)
{
    const std::filesystem::path folder = std::filesystem::absolute(file).parent_path();
    if (const int descriptor = ::open(folder.c_str(), O_RDONLY | O_CLOEXEC); descriptor >= 0) {
        ::fsync(descriptor);
        ::close(descriptor);
    }
}

temporary_file::temporary_file(const std::string& prefix)
    : name_(prefix + std::string(suffix_length, 'X')), handle_(::mkostemp(name_.data(), O_CLOEXEC))
{
    if (handle_ < 0) {
        throw std::system_error(errno, std::generic_category());
    }
    ::flock(handle_, LOCK_EX);
}

temporary_file::~temporary_file()
{
    ::unlink(name_.c_str());
    ::close(handle_);
}

void temporary_file::rename_to(const std::filesystem::path& target) const
{
    if (::fsync(handle_) != 0 || ::rename(name_.c_str(), target.c_str()) != 0) {
        throw std::system_error(errno, std::generic_category());
    }
    sync_folder_of(target);
}

void temporary_file::remove_if_abandoned(const std::filesystem::path& file) noexcept
{
    const int descriptor = ::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (descriptor >= 0) {
        if (::flock(descriptor, LOCK_EX | LOCK_NB) == 0) {
            ::unlink(file.c_str());
        }
        ::close(descriptor);
    }
}

bool is_readable(int socket) noexcept
{
    pollfd request{socket, POLLIN, 0};
    return ::poll(&request, 1, 0) == 1;
}

bool is_writable(int socket) noexcept
{
    pollfd request{socket, POLLOUT, 0};
    return ::poll(&request, 1, 0) == 1;
}

void shut_down_socket(int socket) noexcept
{
    ::shutdown(socket, SHUT_RDWR);
}

int duplicate_socket(int socket) noexcept
{
    return ::fcntl(socket, F_DUPFD_CLOEXEC, 0);
}

void close_socket(int socket) noexcept
{
    ::close(socket);
}

std::string host_name()
{
    std::array<char, 256> name{};
    const bool has_name = ::gethostname(name.data(), name.size() - 1) == 0 && name.front() != '\0';
    return has_name ? name.data() : "localhost";
}

std::int64_t process_id() noexcept
{
    return ::getpid();
}

void add_fork_handlers(const fork_handlers& handlers)
{
    const int code = pthread_atfork(handlers.before, handlers.in_parent, handlers.in_child);
    if (code != 0) {
        throw std::system_error(code, std::generic_category(), "pthread_atfork");
    }
}

std::thread start_background_thread(const char* name, std::function<void()> work)
{
    const signals_blocked blocked;
    std::thread thread(std::move(work));
    pthread_setname_np(thread.native_handle(), name);
    return thread;
}

void reload_local_zone() noexcept
{
    ::tzset(); // localtime_r need not read TZ itself
}

std::optional<std::int64_t> local_offset_at(std::int64_t timestamp) noexcept
{
    const auto time = static_cast<std::time_t>(timestamp);
    std::tm fields{};
    if (!std::in_range<std::time_t>(timestamp) || ::localtime_r(&time, &fields) == nullptr) {
        return std::nullopt;
    }
    return fields.tm_gmtoff;
}

} // namespace skein::platform
