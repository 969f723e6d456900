#include "platform/file_events/file_events.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <system_error>

namespace skein::platform {

struct file_events::state {
    /// Ignores a file that is missing: the watch of the directory reports when it is created.
    void watch_files() const noexcept
    {
        for (const std::string& file : files) {
            inotify_add_watch(instance, file.c_str(), IN_MODIFY);
        }
    }

    [[nodiscard]] bool is_watched(const char* name) const noexcept
    {
        return std::ranges::find(names, name) != names.end();
    }

    int instance = -1;
    int directory_watch = -1;
    std::array<std::string, 3> files;
    std::array<std::string, 3> names;
};

file_events::file_events(const std::string& database) : state_(std::make_unique<state>())
{
    state_->files = {database, database + "-wal", database + "-journal"};
    std::ranges::transform(
        state_->files, state_->names.begin(),
        [](const std::filesystem::path& file) { return file.filename().native(); });
    const std::filesystem::path directory = std::filesystem::path(database).parent_path();
    state_->instance = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (state_->instance < 0) {
        throw std::system_error(errno, std::generic_category(), "inotify_init1");
    }
    // Writes are watched for each file, since the directory would report those of all its files.
    state_->directory_watch =
        inotify_add_watch(state_->instance, directory.c_str(),
                          IN_CREATE | IN_DELETE | IN_MOVED_FROM | IN_MOVED_TO | IN_ONLYDIR);
    if (state_->directory_watch < 0) {
        const int reason = errno;
        ::close(state_->instance);
        throw std::system_error(reason, std::generic_category(), "inotify_add_watch");
    }
    state_->watch_files();
}

file_events::~file_events()
{
    ::close(state_->instance);
}

bool file_events::take() noexcept
{
    alignas(inotify_event) std::array<char, 4096> bytes{};
    bool has_write = false;
    bool is_created_or_removed = false;
    ssize_t length = 0;
    while ((length = read(state_->instance, bytes.data(), bytes.size())) > 0) {
        for (ssize_t offset = 0; offset < length;) {
            inotify_event event{};
            std::memcpy(&event, bytes.data() + offset, sizeof event);
            const char* const name = bytes.data() + offset + sizeof event;
            if (event.wd == state_->directory_watch) {
                is_created_or_removed =
                    is_created_or_removed || (event.len > 0 && state_->is_watched(name));
            } else {
                has_write = true;
                is_created_or_removed = is_created_or_removed || (event.mask & IN_Q_OVERFLOW) != 0;
            }
            offset += static_cast<ssize_t>(sizeof event + event.len);
        }
    }
    if (is_created_or_removed) {
        state_->watch_files();
    }
    return has_write || is_created_or_removed;
}

struct interruptible_sleep::state {
    std::array<int, 2> pipe{-1, -1};
};

interruptible_sleep::interruptible_sleep() : state_(std::make_unique<state>())
{
    if (pipe2(state_->pipe.data(), O_CLOEXEC | O_NONBLOCK) != 0) {
        throw std::system_error(errno, std::generic_category(), "pipe");
    }
}

interruptible_sleep::~interruptible_sleep()
{
    ::close(state_->pipe[0]);
    ::close(state_->pipe[1]);
}

void interruptible_sleep::interrupt() noexcept
{
    // The write fails if the pipe is full, but then the sleep ends anyway.
    [[maybe_unused]] const ssize_t written = write(state_->pipe[1], "", 1);
}

void interruptible_sleep::sleep(std::chrono::nanoseconds timeout,
                                const file_events* events) noexcept
{
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(timeout);
    timespec limit{};
    limit.tv_sec = static_cast<std::time_t>(seconds.count());
    limit.tv_nsec = static_cast<long>((timeout - seconds).count());
    const int instance = events == nullptr ? -1 : events->state_->instance;
    std::array<pollfd, 2> descriptors{{{state_->pipe[0], POLLIN, 0}, {instance, POLLIN, 0}}};
    if (ppoll(descriptors.data(), descriptors.size(), &limit, nullptr) > 0 &&
        descriptors[0].revents != 0) {
        std::array<char, 64> bytes{};
        [[maybe_unused]] const ssize_t drained = read(state_->pipe[0], bytes.data(), bytes.size());
    }
}

} // namespace skein::platform
