#pragma once

#include "web/http/guard.hpp"
#include "web/http/secrets.hpp"
#include "web/monitor/audit.hpp"
#include "web/monitor/bulk_task.hpp"
#include "web/monitor/sent_forms.hpp"

#include <skein/database.hpp>

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <asio/steady_timer.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::web {

/// A counter whose increments wake waiting coroutines on one thread. It must outlive its waiters.
class event_count {
public:
    /// Increments the counter, and wakes all waiters.
    void notify();

    /// Returns how often it was notified.
    [[nodiscard]] std::uint64_t count() const noexcept { return count_; }

    /// Waits until the counter exceeds `seen`, for at most `limit`.
    ///
    /// Returns: the counter.
    [[nodiscard]] asio::awaitable<std::uint64_t> wait(std::uint64_t seen,
                                                      std::chrono::milliseconds limit);

private:
    std::uint64_t count_ = 0;
    std::vector<asio::steady_timer*> waiters_;
};

/// Suspends the calling coroutine.
[[nodiscard]] asio::awaitable<void> sleep_for(std::chrono::steady_clock::duration length);

/// The shared state of a dashboard, and the coroutines that keep it current. Except for
/// `guard`, it is used only on the thread of its executor.
class monitor : public std::enable_shared_from_this<monitor> {
public:
    monitor(asio::any_io_executor executor, skein::database database, dashboard_options options);

    [[nodiscard]] const asio::any_io_executor& executor() const noexcept { return executor_; }

    /// Starts the coroutines, which run for as long as the executor's context.
    void start();

    /// Waits for the first inventory.
    ///
    /// Throws: `skein::error` if the last refresh has failed.
    [[nodiscard]] asio::awaitable<void> ready();

    /// Takes an inventory now, so that the next page shows what its viewer has just changed.
    [[nodiscard]] asio::awaitable<void> refresh();

    /// Returns all that `database::check` would find, in no particular order.
    [[nodiscard]] std::vector<finding> findings() const;

    /// Returns the finding that the file is locked, or null. Workers can then neither work nor
    /// report, so pages must not blame them.
    [[nodiscard]] const finding* lock() const;

    /// Returns whether the file is locked, or was until so lately that not all workers have
    /// reported since.
    [[nodiscard]] bool may_miss_reports() const;

    /// Starts a bulk task. Returns its id.
    std::int64_t begin(std::unique_ptr<bulk_task> task, bulk_task_actions actions);

    /// Finds a bulk task; null if it is unknown or was discarded.
    [[nodiscard]] bulk_task* find_task(std::int64_t id) const;

    /// Keeps the jobs that a question has counted. Returns the key that its answer must send.
    [[nodiscard]] std::string keep_question(std::vector<std::int64_t> ids);

    /// Removes and returns the jobs of a question; null if it is unknown, answered or discarded.
    [[nodiscard]] counted_ids take_question(std::string_view key);

    /// Keeps a sentence for the next page that the viewer gets. Returns its number.
    std::int64_t keep_notice(std::string text);
    [[nodiscard]] std::string notice(std::int64_t number) const;

    skein::database db; ///< replaced when the file is opened again
    const web::guard guard;
    folder_tickets tickets;
    sent_forms forms;
    std::optional<clock::wall_time> reopened_at; ///< when a replaced file was last opened
    std::optional<inventory> latest;             ///< absent until the first refresh
    std::vector<finding> work_findings;          ///< from the latest inventory
    std::vector<finding> storage_findings; ///< from the latest check, which may be minutes old
    bool is_checked = false;               ///< whether the first check has ended
    std::string last_error;                ///< why the last refresh failed; empty if it did not
    event_count updates;                   ///< notified when there is something new to show
    wrong_token_log wrong_tokens;
    std::map<access, std::size_t> open_streams; ///< of server-sent events

private:
    using pointer = std::shared_ptr<monitor>;
    using open_question = std::pair<std::string, counted_ids>;

    static asio::awaitable<void> commit_loop(pointer self);
    static asio::awaitable<void> refresh_loop(pointer self);
    static asio::awaitable<void> check_loop(pointer self);
    static asio::awaitable<void> run(pointer self, std::shared_ptr<bulk_task> task,
                                     bulk_task_actions actions);

    asio::any_io_executor executor_;
    event_count commits_;
    std::optional<std::chrono::steady_clock::time_point> unlocked_at_;
    bool must_reopen_ = false;
    bool is_refreshing_ = false;
    std::map<std::int64_t, std::shared_ptr<bulk_task>> tasks_;
    std::map<std::int64_t, std::string> notices_;
    std::deque<open_question> questions_; ///< the oldest first
    std::int64_t last_number_ = 0;
};

} // namespace skein::web
