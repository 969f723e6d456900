// The update watchers of `watch/` as SQL functions, which know them by number.

#include "extension/functions/functions.hpp"

#include "extension/host.hpp"
#include "extension/watch/threads.hpp"
#include "extension/watch/update_watcher.hpp"
#include "sqlite/sql/extension/host.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

namespace skein::extension {

namespace {

struct numbered_watcher {
    std::shared_ptr<update_watcher> watcher;
    bool is_waited_for = false;
};

/// The open watchers of all connections of the process, by the id that SQL callers pass.
struct numbered_watchers {
    std::map<std::int64_t, numbered_watcher> by_id;
    std::int64_t last_id = 0;
};

per_process<numbered_watchers> watchers;

/// Reserves a watcher for one wait, because each watcher allows only one wait at a time.
class numbered_wait {
public:
    explicit numbered_wait(std::int64_t id) : id_(id)
    {
        const auto no_fork = hold_forks();
        auto& by_id = watchers.get().by_id;
        const auto entry = by_id.find(id);
        if (entry != by_id.end() && !std::exchange(entry->second.is_waited_for, true)) {
            watcher_ = entry->second.watcher;
        }
    }
    numbered_wait(const numbered_wait&) = delete;
    numbered_wait& operator=(const numbered_wait&) = delete;
    ~numbered_wait()
    {
        if (watcher_) {
            const auto no_fork = hold_forks();
            auto& by_id = watchers.get().by_id;
            if (const auto entry = by_id.find(id_); entry != by_id.end()) {
                entry->second.is_waited_for = false;
            }
        }
    }

    /// Null when there is no such watcher, or another wait for it is running.
    [[nodiscard]] update_watcher* watcher() const noexcept { return watcher_.get(); }

private:
    std::int64_t id_;
    std::shared_ptr<update_watcher> watcher_;
};

/// Throws if the connection was interrupted: while a statement runs, every other one then fails.
/// SQLite before 3.41 has no other way to find out.
void require_no_interrupt(const host_connection& host)
{
    sqlite::statement(host.connection(), std::string(sqlite::sql::extension::host::check_interrupt))
        .run();
}

/// Like `update_watcher::wait`, but fails when the program interrupts the connection.
wait_result wait_on(const host_connection& host, update_watcher& watcher,
                    std::chrono::milliseconds timeout)
{
    constexpr std::chrono::milliseconds interrupt_interval{100};
    auto result = watcher.wait(std::min(timeout, interrupt_interval));
    while (result == wait_result::timed_out && timeout > interrupt_interval) {
        require_no_interrupt(host);
        timeout -= interrupt_interval;
        result = watcher.wait(std::min(timeout, interrupt_interval));
    }
    return result;
}

/// Removes and returns the watcher; null for an unknown id. Do not destroy the result under
/// `hold_forks`.
std::shared_ptr<update_watcher> remove(std::int64_t id)
{
    const auto no_fork = hold_forks();
    auto node = watchers.get().by_id.extract(id);
    return node.empty() ? nullptr : std::move(node.mapped().watcher);
}

void open_watcher(function_call& call)
{
    const std::string_view path = call.text(0);
    const auto backend = call.text_or_null(1);
    const auto interval = call.count() > 2 ? call.integer_or_null(2) : std::nullopt;
    const auto watcher =
        std::make_shared<update_watcher>(make_watcher_request(path, backend, interval));
    const auto no_fork = hold_forks();
    numbered_watchers& numbered = watchers.get();
    numbered.by_id[++numbered.last_id].watcher = watcher;
    call.result(numbered.last_id);
}

void wait_for_watcher(function_call& call)
{
    const std::int64_t id = call.integer(0);
    const std::chrono::milliseconds timeout{std::max<std::int64_t>(call.integer(1), 0)};
    const numbered_wait current(id);
    auto result = wait_result::ended;
    if (update_watcher* const watcher = current.watcher()) {
        result = wait_on(call.host(), *watcher, timeout);
        if (result == wait_result::ended) {
            static_cast<void>(remove(id));
        }
    }
    call.result(std::int64_t{code_of(result)});
}

void close_watcher(function_call& call)
{
    if (const auto watcher = remove(call.integer(0))) {
        watcher->close();
    }
    call.result(true);
}

} // namespace

std::vector<function> watcher_functions()
{
    return {{"honker_update_watcher_open", {"path", "backend"}, open_watcher},
            {"honker_update_watcher_open", {"path", "backend", "interval_ms"}, open_watcher},
            {"honker_update_watcher_wait", {"id", "timeout_ms"}, wait_for_watcher},
            {"honker_update_watcher_close", {"id"}, close_watcher}};
}

} // namespace skein::extension
