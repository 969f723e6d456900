#include "extension/watch/file_watch.hpp"

#include "extension/watch/threads.hpp"
#include "platform/process.hpp"

#include <algorithm>
#include <cstdio>
#include <utility>

namespace skein::extension {

void watch_members::remove(const wake_flag& flag) noexcept
{
    std::erase_if(members_, [&](const watch_member& member) { return member.flag.get() == &flag; });
}

void watch_members::wake() const noexcept
{
    for (const watch_member& member : members_) {
        member.flag->wake();
    }
}

bool watch_members::end_lost() noexcept
{
    const auto is_lost = [](const watch_member& member) {
        if (member.file.is_replaced()) {
            member.flag->end();
            return true;
        }
        return false;
    };
    return std::erase_if(members_, is_lost) > 0;
}

bool watch_members::end_all() noexcept
{
    for (const watch_member& member : members_) {
        member.flag->end();
    }
    return !std::exchange(members_, {}).empty();
}

bool watch_members::find_file()
{
    for (watch_member& member : members_) {
        member.find_file();
    }
    return std::ranges::all_of(members_,
                               [](const watch_member& member) { return member.file.is_known(); });
}

bool watch_members::use_hints() const noexcept
{
    return std::ranges::any_of(
        members_, [](const watch_member& member) { return member.request.uses_hints; });
}

std::chrono::milliseconds watch_members::interval() const noexcept
{
    std::chrono::milliseconds shortest = max_watcher_interval;
    for (const watch_member& member : members_) {
        const watcher_request& request = member.request;
        if (!request.uses_hints) {
            shortest = std::min(shortest, request.interval);
        }
    }
    return shortest;
}

namespace {

/// How often the paths are checked for a deleted or replaced file.
constexpr std::chrono::milliseconds path_check_interval{100};

/// Writes to stderr, since a waiting program learns only that its watcher has ended.
void log_lost_file(const std::string& path) noexcept
{
    std::fprintf(stderr,
                 "skein: %s or its -wal or -shm has been deleted or replaced; its update watchers"
                 " have ended\n",
                 path.c_str());
}

} // namespace

file_watch::~file_watch()
{
    if (thread_.joinable()) {
        thread_.join();
    }
}

bool file_watch::join(const watcher_request& request, const std::shared_ptr<wake_flag>& flag)
{
    join_request joiner{watch_member(request, flag), false, nullptr};
    std::unique_lock lock(mutex_);
    if (is_over_) {
        return false;
    }
    joining_.push_back(&joiner);
    if (!thread_.joinable()) {
        try {
            thread_ = platform::start_background_thread("skein-watch", [this] { run(); });
        } catch (...) {
            joining_.clear();
            throw;
        }
    }
    pause_.interrupt();
    decided_.wait(lock, [&] { return joiner.is_decided; });
    if (joiner.failure) {
        std::rethrow_exception(joiner.failure);
    }
    return true;
}

void file_watch::leave(const wake_flag& flag) noexcept
{
    const std::lock_guard lock(mutex_);
    members_.remove(flag);
    pause_.interrupt();
}

void file_watch::run() noexcept
{
    std::unique_lock lock(mutex_);
    while (!joining_.empty() || !members_.is_empty()) {
        const join_requests joining = std::exchange(joining_, {});
        lock.unlock();
        run_round(joining);
        lock.lock();
        if (joining_.empty() && !members_.is_empty()) {
            sleep(lock);
        }
    }
    is_over_ = true;
    lock.unlock();
    const auto no_fork = hold_forks();
    file_.close();
}

/// Holds the lock, except while it reads the file.
void file_watch::run_round(join_requests joining) noexcept
{
    std::unique_lock lock(mutex_);
    prepare_hints(joining);
    const bool is_hinted = hints_ && hints_->take();
    try {
        const bool has_commit = poll_file(joining, lock);
        const auto now = std::chrono::steady_clock::now();
        if (has_commit) {
            members_.wake();
        }
        if (is_hinted) {
            pacer_.on_hint(has_commit, now);
        } else {
            pacer_.on_poll(has_commit, now);
        }
        if (has_lost_file(!joining.empty())) {
            joining_.insert(joining_.end(), joining.begin(), joining.end());
        } else {
            admit(joining);
        }
    } catch (...) {
        if (!lock.owns_lock()) {
            lock.lock();
        }
        members_.wake(); // there may have been a commit
        for (join_request* const joiner : joining) {
            decide(*joiner, std::current_exception());
        }
    }
}

/// Returns whether others have committed, or may have.
bool file_watch::poll_file(const join_requests& joining, std::unique_lock<std::mutex>& lock)
{
    const bool is_found = file_.is_open() || is_file_found(joining);
    if (!joining.empty()) {
        file_.retry_now();
    }
    lock.unlock();
    auto no_fork = hold_forks();
    bool has_commit = file_.poll();
    if (file_.is_open() && !is_found) {
        // The file has appeared since the paths were resolved: the next round resolves them first.
        file_.close();
        has_commit = false;
    }
    no_fork.unlock();
    lock.lock();
    return has_commit;
}

bool file_watch::is_file_found(const join_requests& joining)
{
    bool is_found = members_.find_file();
    for (join_request* const joiner : joining) {
        joiner->member.find_file();
        is_found = is_found && joiner->member.file.is_known();
    }
    return is_found;
}

/// Ends the members that have lost their file, or all when the write-ahead log is lost. Returns
/// whether the connection was closed, since no member is left.
bool file_watch::has_lost_file(bool is_forced) noexcept
{
    const auto now = std::chrono::steady_clock::now();
    if (now < next_check_ && !is_forced) {
        return false;
    }
    next_check_ = now + path_check_interval;
    const bool has_lost_log = file_.has_lost_log();
    const bool has_ended = has_lost_log ? members_.end_all() : members_.end_lost();
    if (has_ended) {
        log_lost_file(path_);
    }
    if (!has_lost_log && (!has_ended || !members_.is_empty())) {
        return false;
    }
    const auto no_fork = hold_forks();
    file_.close();
    return true;
}

/// Runs before the file is read, so that each later commit raises a hint. If the system provides no
/// hints, it refuses the requests that need them.
void file_watch::prepare_hints(join_requests& joining) noexcept
{
    const auto wants_hints = [](const join_request* joiner) {
        return joiner->member.request.uses_hints;
    };
    if (!members_.use_hints() && std::ranges::none_of(joining, wants_hints)) {
        hints_.reset();
    } else if (!hints_) {
        try {
            hints_.emplace(path_);
        } catch (...) {
            std::erase_if(joining, [&](join_request* joiner) {
                const bool is_refused = wants_hints(joiner);
                if (is_refused) {
                    decide(*joiner, std::current_exception());
                }
                return is_refused;
            });
        }
    }
}

void file_watch::admit(const join_requests& joining) noexcept
{
    for (join_request* const joiner : joining) {
        try {
            if (file_.failure()) {
                std::rethrow_exception(file_.failure());
            }
            if (file_.is_open()) {
                joiner->member.find_file();
            }
            members_.add(joiner->member);
            decide(*joiner);
        } catch (...) {
            decide(*joiner, std::current_exception());
        }
    }
}

/// Do not use `request` afterwards: it is on the stack of the thread that this wakes.
void file_watch::decide(join_request& request, std::exception_ptr failure) noexcept
{
    request.failure = std::move(failure);
    request.is_decided = true;
    decided_.notify_all();
}

void file_watch::sleep(std::unique_lock<std::mutex>& lock) noexcept
{
    std::chrono::microseconds pause = members_.interval();
    if (members_.use_hints()) {
        pause = std::min(pause, pacer_.pause());
    }
    lock.unlock();
    // The shortest pauses ignore hints, so that a busy writer does not cause even more polls.
    const bool heeds_hints = hints_ && pause > core::poll_pacer::shortest_pause;
    pause_.sleep(pause, heeds_hints ? &*hints_ : nullptr);
    lock.lock();
}

} // namespace skein::extension
