#pragma once

#include "core/poll_pacer.hpp"
#include "extension/watch/threads.hpp"
#include "extension/watch/update_watcher.hpp"
#include "extension/watch/watched_file.hpp"
#include "platform/file_events/file_events.hpp"
#include "sqlite/c_api/file_identity.hpp"

#include <chrono>
#include <condition_variable>
#include <exception>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace skein::extension {

/// A watcher of one file: its request, and the file that its path led to.
struct watch_member {
    watch_member(watcher_request watched, std::shared_ptr<wake_flag> target)
        : request(std::move(watched)), file(request.path), flag(std::move(target))
    {
    }

    /// If the path has led nowhere so far, resolves it again.
    void find_file()
    {
        if (!file.is_known()) {
            file = sqlite::file_identity(request.path);
        }
    }

    watcher_request request;
    sqlite::file_identity file;
    std::shared_ptr<wake_flag> flag;
};

/// All watchers of one file. Not thread-safe.
class watch_members {
public:
    [[nodiscard]] bool is_empty() const noexcept { return members_.empty(); }
    void add(watch_member member) { members_.push_back(std::move(member)); }
    void remove(const wake_flag& flag) noexcept;

    void wake() const noexcept;

    /// Ends and removes members whose path now leads elsewhere. Returns whether there were any.
    bool end_lost() noexcept;

    /// Ends and removes all members. Returns whether there were any.
    bool end_all() noexcept;

    /// Returns whether all paths have led to a file.
    bool find_file();

    [[nodiscard]] bool use_hints() const noexcept;

    /// The longest pause between two polls that suits all members that do not use hints.
    [[nodiscard]] std::chrono::milliseconds interval() const noexcept;

private:
    std::vector<watch_member> members_;
};

/// Watches one file with one thread and one connection, for all members: they join, and leave
/// again. The thread begins with the first member and ends when there are none.
///
/// Must not be destroyed while it has members. Thread-safety: safe from any thread, but not in a
/// child made by fork.
class file_watch {
public:
    /// `path` is the file's canonical name, to which the paths of the requests lead.
    explicit file_watch(std::string path) : path_(std::move(path)), file_(path_) {}
    file_watch(const file_watch&) = delete;
    file_watch& operator=(const file_watch&) = delete;
    ~file_watch();

    /// Adds a member. From then on, its flag is woken after every commit, and ended when the path
    /// of the request leads to another file or to none. Returns false if the thread has already
    /// ended; then nothing has happened. Throws `sqlite::api_error`, but not for locks, and
    /// `std::system_error`.
    [[nodiscard]] bool join(const watcher_request& request, const std::shared_ptr<wake_flag>& flag);

    /// Removes a member. Its flag is not used after this returns.
    void leave(const wake_flag& flag) noexcept;

private:
    /// A caller that waits in `join`.
    struct join_request {
        watch_member member;
        bool is_decided = false;
        std::exception_ptr failure;
    };
    using join_requests = std::vector<join_request*>;

    void run() noexcept;
    void run_round(join_requests joining) noexcept;
    [[nodiscard]] bool poll_file(const join_requests& joining, std::unique_lock<std::mutex>& lock);
    [[nodiscard]] bool is_file_found(const join_requests& joining);
    [[nodiscard]] bool has_lost_file(bool is_forced) noexcept;
    void prepare_hints(join_requests& joining) noexcept;
    void admit(const join_requests& joining) noexcept;
    void decide(join_request& request, std::exception_ptr failure = nullptr) noexcept;
    void sleep(std::unique_lock<std::mutex>& lock) noexcept;

    std::mutex mutex_;
    std::condition_variable decided_;
    join_requests joining_;
    watch_members members_;
    bool is_over_ = false;
    std::thread thread_;
    platform::interruptible_sleep pause_;

    // Used by the thread only.
    std::string path_;
    watched_file file_;
    std::optional<platform::file_events> hints_;
    core::poll_pacer pacer_;
    std::chrono::steady_clock::time_point next_check_{};
};

} // namespace skein::extension
