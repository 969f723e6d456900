#include "command/process/descriptors.hpp"

#include <asio/use_awaitable.hpp>

#include <poll.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <mutex>
#include <system_error>

namespace skein::command {

namespace {

[[noreturn]] void fail(const char* call)
{
    throw std::system_error(errno, std::generic_category(), call);
}

} // namespace

void file_descriptor::close() noexcept
{
    if (number_ >= 0) {
        ::close(std::exchange(number_, -1));
    }
}

file_descriptor memory_file(std::string_view text)
{
    file_descriptor file(::memfd_create("skein", MFD_CLOEXEC));
    if (file.number() < 0) {
        fail("memfd_create");
    }
    while (!text.empty()) {
        const ::ssize_t written = ::write(file.number(), text.data(), text.size());
        if (written < 0) {
            fail("memfd");
        }
        text.remove_prefix(static_cast<std::size_t>(written));
    }
    ::lseek(file.number(), 0, SEEK_SET);
    return file;
}

void log_without_blocking(std::string_view line)
{
    constexpr std::size_t max_bytes = 4000; // a pipe that can be written has room for a page
    static std::mutex mutex;
    static std::size_t dropped = 0;
    const std::scoped_lock lock(mutex);
    std::string text;
    if (dropped != 0) {
        text =
            "skein: warning: nobody read the log; lines dropped: " + std::to_string(dropped) + '\n';
    }
    text.append(line.substr(0, max_bytes)).push_back('\n');
    ::pollfd log{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
    const bool is_written = ::poll(&log, 1, 0) == 1 && log.revents == POLLOUT &&
                            ::write(log.fd, text.data(), text.size()) > 0;
    dropped = is_written ? 0 : dropped + 1;
}

readable_descriptors::readable_descriptors(const asio::any_io_executor& executor)
    : set_(executor, ::epoll_create1(EPOLL_CLOEXEC))
{
}

bool readable_descriptors::add(int descriptor)
{
    ::epoll_event event = {};
    event.events = EPOLLIN;
    if (::epoll_ctl(set_.native_handle(), EPOLL_CTL_ADD, descriptor, &event) == 0) {
        return true;
    }
    if (errno != EPERM) {
        throw std::system_error(errno, std::generic_category(), "epoll_ctl");
    }
    return false;
}

void readable_descriptors::remove(int descriptor) noexcept
{
    ::epoll_ctl(set_.native_handle(), EPOLL_CTL_DEL, descriptor, nullptr);
}

asio::awaitable<void> readable_descriptors::wait()
{
    return set_.async_wait(asio::posix::stream_descriptor::wait_read, asio::use_awaitable);
}

} // namespace skein::command
