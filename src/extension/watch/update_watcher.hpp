#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace skein::extension {

/// Small enough to add to the present time of any clock.
inline constexpr std::chrono::milliseconds max_watcher_interval = std::chrono::hours{24};

/// What a program wants watched, and how.
struct watcher_request {
    /// Absolute.
    std::string path;
    /// Whether to read the file when the system reports a write, and seldom otherwise. If not, it
    /// is read at the interval.
    bool uses_hints = false;
    std::chrono::milliseconds interval{1};
};

/// Makes a request from a program's arguments; the interval is in milliseconds. Throws
/// `core::invalid_argument`, also for a backend that this system lacks.
[[nodiscard]] watcher_request make_watcher_request(std::string_view path,
                                                   std::optional<std::string_view> backend,
                                                   std::optional<std::int64_t> interval);

enum class wait_result { changed, timed_out, ended };

/// An event that one thread sets and another waits for. Any number of wakes count as one until a
/// wait consumes them. Thread-safety: safe from any thread.
class wake_flag {
public:
    void wake() noexcept;

    /// No more wakes will come. A pending one can still be consumed.
    void end() noexcept;

    /// Like `end`, but also drops a pending wake.
    void close() noexcept;

    /// Consumes a wake, and waits for one until the timeout; zero only checks.
    [[nodiscard]] wait_result wait(std::chrono::milliseconds timeout);

private:
    std::mutex mutex_;
    std::condition_variable changed_;
    bool is_pending_ = false;
    bool is_over_ = false;
};

class file_watch;

/// Notifies a program that others have committed to a database file.
///
/// All watchers of a file in a process share one thread and one connection, which end with the last
/// of them. The file need not exist yet; when it is deleted or replaced, its watchers end.
///
/// In a child made by fork, the watchers of its parent have ended; it can open its own.
/// Thread-safety: safe from any thread.
class update_watcher {
public:
    /// Reports every commit that happens after the constructor has returned. Throws
    /// `sqlite::api_error` when the file cannot be read, and `std::system_error`.
    explicit update_watcher(const watcher_request& request);
    update_watcher(const update_watcher&) = delete;
    update_watcher& operator=(const update_watcher&) = delete;
    ~update_watcher();

    /// Waits until others have committed since the last report, or until the timeout; zero only
    /// checks. If several threads wait, one of them gets the report.
    [[nodiscard]] wait_result wait(std::chrono::milliseconds timeout);

    /// Ends all waits, current and future, with `wait_result::ended`.
    void close() noexcept;

private:
    [[nodiscard]] bool is_forked_child() const noexcept;

    std::shared_ptr<wake_flag> flag_;
    std::shared_ptr<file_watch> watch_;
    std::uint64_t forks_;
};

/// The codes that programs get: 1, 0 and -1.
[[nodiscard]] constexpr int code_of(wait_result result) noexcept
{
    switch (result) {
    case wait_result::changed:
        return 1;
    case wait_result::timed_out:
        return 0;
    case wait_result::ended:
        break;
    }
    return -1;
}

} // namespace skein::extension
