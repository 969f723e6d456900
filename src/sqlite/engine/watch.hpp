#pragma once

#include "core/poll_pacer.hpp"
#include "platform/file_events/wal_hint.hpp"
#include "runtime/engine.hpp"
#include "runtime/fork_detector.hpp"
#include "sqlite/c_api/connection.hpp"
#include "sqlite/c_api/data_version.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/engine/registry.hpp"

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/database_options.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace skein::sqlite::engine {

using platform::wal_hint;

/// Watches the write-ahead log. The connection must already have read its database, because from
/// then on the log stays the same file. Returns null, and sets `reason`, if there is no write-ahead
/// log or the system cannot provide hints.
[[nodiscard]] std::unique_ptr<wal_hint> make_wal_hint(const asio::any_io_executor& executor,
                                                      sqlite::connection connection,
                                                      std::string& reason);

struct configured_hint {
    std::unique_ptr<wal_hint> hint; ///< may be null
    bool is_refused = false;        ///< the system has no file events, or none to spare
};

/// Like `make_wal_hint`, if `mode` calls for a hint. Logs the reason if there is none.
[[nodiscard]] configured_hint make_configured_hint(const runtime::engine& owner, watch mode,
                                                   const asio::any_io_executor& executor,
                                                   sqlite::connection connection);

/// Detects commits by other connections, of this process or another, by polling SQLite's data
/// version. It polls only between `start` and `stop`, and never if no other connection can open the
/// database.
///
/// Without a `wal_hint` it polls at a fixed interval, and less often after a long quiet period.
/// With one, a `core::poll_pacer` decides when to poll. Hints that arrive faster than the fixed
/// interval cost more than they save; the watcher then returns to that interval until the database
/// is quiet.
///
/// Call `prepare` before the poll that may decide to wait, and `start` after it. No commit is then
/// missed.
class watcher {
public:
    /// `find_hint` is called by the first `start`. Everything runs on
    /// `strand`.
    watcher(sqlite::connection connection, const runtime::fork_detector& forks, clock& time,
            const asio::any_io_executor& strand, std::chrono::microseconds interval,
            std::function<configured_hint()> find_hint, std::function<void()> on_change);

    /// Records the current version, without a system call.
    void prepare() noexcept;

    /// Starts watching, unless it already does. Returns whether it may have missed a commit since
    /// `prepare`. Throws `sqlite::api_error`, even if the database is only busy.
    [[nodiscard]] bool start();

    void stop() noexcept;

    /// Call it after our own commit, so that its write is not mistaken for a hint. Returns whether
    /// other connections have committed too, instead of calling `on_change`.
    [[nodiscard]] bool on_own_commit();

private:
    void arm();
    void listen();
    void poll();
    void on_hint();
    void report(bool has_new_commit);
    [[nodiscard]] bool has_changed();
    [[nodiscard]] bool is_burst();
    void use_fixed_interval();

    sqlite::connection connection_;
    sqlite::data_version version_;
    const runtime::fork_detector& forks_;
    const clock& time_;
    std::unique_ptr<alarm> timer_;
    std::chrono::microseconds interval_;         ///< at the fixed pace
    std::chrono::microseconds quiet_interval_{}; ///< after a long quiet period without a hint
    std::function<configured_hint()> find_hint_; ///< null once called
    std::unique_ptr<wal_hint> hint_;
    std::function<void()> on_change_;
    bool has_others_;
    std::optional<std::int64_t> seen_version_; ///< set while it watches
    std::optional<unsigned int> prepared_at_;  ///< see `sqlite::known_version`

    /// Present while it listens for hints; absent while it polls at the fixed interval.
    std::optional<core::poll_pacer> pacer_;
    runtime::steady_time last_hint_{};
    int hints_in_a_row_ = 0;
    int quiet_polls_ = 0;
};

/// The commits of all connections, as a wait source.
class commit_source final : public wait_source, public statement_cache {
public:
    [[nodiscard]] std::int64_t number(sqlite::connection connection);

    void disconnect() noexcept override { number_.reset(); }

private:
    std::optional<sqlite::commit_number> number_;
};

/// Waits until the number of commits differs from `seen`, and returns it.
class commit_waiter final : public waiter {
public:
    /// The prefix of `wait_key()`. The engine notifies these waiters after every commit.
    static constexpr const char* key_prefix = "commits after ";

    commit_waiter(std::shared_ptr<commit_source> commits, std::int64_t seen);

    wait_source& origin() const noexcept override { return *commits_; }
    const std::string& wait_key() const noexcept override { return wait_key_; }
    poll_result poll(store::file_tables& file, clock::wall_time now) override;
    serve_result serve(std::span<waiter* const> waiters, batch* tx) override;

    std::int64_t result = 0;

private:
    std::shared_ptr<commit_source> commits_;
    std::int64_t seen_version_;
    std::string wait_key_;
};

} // namespace skein::sqlite::engine
