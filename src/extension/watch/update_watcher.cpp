#include "extension/watch/update_watcher.hpp"

#include "core/error.hpp"
#include "extension/watch/file_watch.hpp"
#include "extension/watch/threads.hpp"
#include "platform/paths.hpp"
#include "sqlite/c_api/api.hpp"
#include "sqlite/c_api/file_identity.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <new>
#include <string>
#include <utility>

namespace skein::extension {

namespace {

std::string absolute(std::string_view path)
{
    if (path.empty() || path == ":memory:") {
        throw core::invalid_argument("a watcher needs the path of a database file; a database in"
                                     " memory has no other connections to watch");
    }
    if (path.starts_with("file:")) {
        throw core::invalid_argument("a watcher needs the path of a database file, not a URI; for "
                                     "a file of that name, write ./file:...");
    }
    if (path.contains('\0')) {
        throw core::invalid_argument("the path of a watcher contains a NUL");
    }
    return platform::to_utf8(std::filesystem::absolute(platform::from_utf8(path)));
}

/// Bindings written for honker expect "requires the" in the error for a backend that is missing.
bool uses_hints(std::string_view backend)
{
    if (backend.empty() || backend == "polling" || backend == "poll") {
        return false;
    }
    if (backend == "kernel" || backend == "kernel-watcher") {
        return true;
    }
    if (backend == "shm" || backend == "shm-fast-path") {
        throw core::invalid_argument("watcher backend 'shm' requires the shm-fast-path feature,"
                                     " which skein does not have; use 'polling', or 'kernel' to"
                                     " be notified sooner");
    }
    throw core::invalid_argument("unknown watcher backend \"" + std::string(backend) +
                                 "\"; valid: None, 'polling', 'kernel', 'shm'");
}

} // namespace

watcher_request make_watcher_request(std::string_view path, std::optional<std::string_view> backend,
                                     std::optional<std::int64_t> interval)
{
    watcher_request request;
    request.path = absolute(path);
    request.uses_hints = uses_hints(backend.value_or(""));
    if (interval) {
        if (*interval <= 0) {
            throw core::invalid_argument("watcher poll interval must be positive");
        }
        request.interval = std::min(std::chrono::milliseconds{*interval}, max_watcher_interval);
    }
    return request;
}

namespace {

/// Longer than anybody waits, but small enough to add to the present time of any clock.
constexpr std::chrono::milliseconds max_timeout = std::chrono::hours{24 * 3650};

} // namespace

void wake_flag::wake() noexcept
{
    const std::lock_guard lock(mutex_);
    is_pending_ = true;
    changed_.notify_one();
}

void wake_flag::end() noexcept
{
    const std::lock_guard lock(mutex_);
    is_over_ = true;
    changed_.notify_all();
}

void wake_flag::close() noexcept
{
    const std::lock_guard lock(mutex_);
    is_pending_ = false;
    is_over_ = true;
    changed_.notify_all();
}

wait_result wake_flag::wait(std::chrono::milliseconds timeout)
{
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, std::min(timeout, max_timeout),
                      [this] { return is_pending_ || is_over_; });
    if (is_pending_) {
        is_pending_ = false;
        return wait_result::changed;
    }
    return is_over_ ? wait_result::ended : wait_result::timed_out;
}

namespace {

/// The running watches, by the canonical names of their files.
using watches = std::map<std::string, std::weak_ptr<file_watch>>;

per_process<watches> all_watches;

/// Returns the watch of the file. Starts a new one if there is none, or if it is `ended`.
std::shared_ptr<file_watch> watch_of(const std::string& file,
                                     const std::shared_ptr<file_watch>& ended)
{
    const auto no_fork = hold_forks();
    watches& by_name = all_watches.get();
    std::shared_ptr<file_watch> watch = by_name[file].lock();
    if (!watch || watch == ended) {
        std::erase_if(by_name, [](const auto& entry) { return entry.second.expired(); });
        watch = std::make_shared<file_watch>(file);
        by_name[file] = watch;
    }
    return watch;
}

/// Resolves a path, so that all paths to one file share a watch.
std::string canonical_name(const std::string& path)
{
    const std::string name = sqlite::full_name(path);
    return name.empty() ? path : name;
}

void require_threads()
{
    if (sqlite3_threadsafe() == 0) {
        throw core::invalid_argument("a watcher has a thread of its own, and this SQLite was"
                                     " built without support for threads");
    }
}

std::shared_ptr<file_watch> join(const watcher_request& request,
                                 const std::shared_ptr<wake_flag>& flag)
{
    require_threads();
    const std::string file = canonical_name(request.path);
    std::shared_ptr<file_watch> watch = watch_of(file, nullptr);
    while (!watch->join(request, flag)) {
        watch = watch_of(file, watch);
    }
    return watch;
}

} // namespace

update_watcher::update_watcher(const watcher_request& request)
    : flag_(std::make_shared<wake_flag>()), watch_(join(request, flag_)), forks_(count_forks())
{
}

update_watcher::~update_watcher()
{
    if (is_forked_child()) {
        // Leaked: what the parent's threads had locked at the fork stays locked here forever.
        static_cast<void>(new (std::nothrow) std::shared_ptr(std::move(watch_)));
        static_cast<void>(new (std::nothrow) std::shared_ptr(std::move(flag_)));
    } else {
        watch_->leave(*flag_);
    }
}

wait_result update_watcher::wait(std::chrono::milliseconds timeout)
{
    return is_forked_child() ? wait_result::ended : flag_->wait(timeout);
}

void update_watcher::close() noexcept
{
    if (!is_forked_child()) {
        flag_->close();
    }
}

bool update_watcher::is_forked_child() const noexcept
{
    return forks_ != count_forks();
}

} // namespace skein::extension
