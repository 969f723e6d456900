#pragma once

#include "runtime/event_sink.hpp"
#include "runtime/operation.hpp"
#include "sqlite/c_api/connection.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/c_api/transaction.hpp"
#include "sqlite/engine/registry.hpp"
#include "sqlite/store/disk_space.hpp"
#include "sqlite/store/schema/schema.hpp"

#include <skein/clock.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace SQLite {
class Database;
}

namespace skein::sqlite::engine {

/// Holds the observer's events of the running batch until it is committed.
///
/// If a part of the batch fails, its events are discarded by their position in the log. But a
/// user's callback may also roll back to a savepoint of its own, which the engine does not see. The
/// number of the last event is therefore also written to a temporary table, which that rollback
/// restores: events with a greater number were undone.
class event_log {
public:
    /// A function that emits one event, or several of one kind.
    using event = std::function<void(runtime::event_sink&)>;

    /// Creates the temporary table. Call it once for each connection, before its first batch.
    static void prepare(sqlite::connection connection);

    event_log(runtime::event_sink& sink, sqlite::connection connection);

    [[nodiscard]] bool is_enabled() const noexcept { return sink_.has_observer(); }

    /// Records an event. Requires `is_enabled`. Whatever `emitter` refers to must live until the
    /// batch is complete.
    void add(event emitter);

    [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }

    /// Discards the events from position `first` on, because their work was undone.
    void discard_from(std::size_t first) noexcept;

    /// Runs a user's callback, which may undo parts of itself.
    template <class Callback>
    void run_callback(const Callback& callback)
    {
        const callback_end_guard at_end{*this};
        callback_begin_ = entries_.size();
        callback();
        if (entries_.size() != *callback_begin_) {
            discard_undone();
        }
    }

    /// Emits all events and clears the log.
    void flush();

private:
    struct entry {
        std::int64_t number = 0; ///< never reused
        event emitter;
    };

    struct callback_end_guard {
        event_log& log;
        ~callback_end_guard() { log.callback_begin_.reset(); }
    };

    void discard_undone();

    runtime::event_sink& sink_;
    sqlite::session db_;
    std::vector<entry> entries_;
    std::int64_t last_number_ = 0;
    std::optional<std::size_t> callback_begin_; ///< position of the running callback's first event
};

class file_engine;
class wait_list;

/// The open write transaction, as the operations in it see it.
class batch final : public runtime::open_transaction {
public:
    batch(file_engine& owner, SQLite::Database& database, const clock& time, wait_list& waiters,
          event_log& events);

    [[nodiscard]] const runtime::engine& owner() const noexcept override;
    [[nodiscard]] SQLite::Database& database() const noexcept override { return database_; }
    void run(const std::shared_ptr<runtime::operation>& op) override;
    [[nodiscard]] runtime::statement_result execute(std::string_view text,
                                                    const std::vector<sql_value>& values) override;

    [[nodiscard]] file_engine& engine() const noexcept { return owner_; }
    [[nodiscard]] sqlite::connection connection() const noexcept;

    /// The session in which the store writes. First creates or upgrades the schema if it is not
    /// current; with `create_schema` off, throws `store::outdated_schema` instead. A
    /// read-only database is never upgraded.
    [[nodiscard]] session& tables(const store::schema& target = store::main_schema());

    /// A session for an operation that only reads, and that must not change the schema.
    [[nodiscard]] session& tables_to_read(const store::schema& target = store::main_schema());

    /// The wall clock, read under the write lock.
    [[nodiscard]] clock::wall_time now() const noexcept { return time_.wall_now(); }

    /// Makes the waiters of `source` poll again: something may have become claimable, or its next
    /// due time has changed.
    void notify_waiters(const wait_source& source);

    /// Like `notify_waiters`, for the waiters whose `wait_key` starts with `prefix`.
    void notify_waiters_by_prefix(const std::string& prefix);

    /// Whether `source` has any waiters. If not, there is no need to notify them.
    [[nodiscard]] bool has_waiters(wait_source& source) const noexcept;

    /// Like `notify_waiters`, for all sources, because a user's own statements may write anything.
    void notify_all_waiters();

    /// Calls `check` after the current operation, unless that fails: inside the transaction, and
    /// after any rollback by the user to a savepoint. `check` may call `after_commit`, but not
    /// `at_end`.
    void at_end(std::function<void()> check) { checks_.push_back(std::move(check)); }

    /// Calls `action` after the commit, unless the current operation fails. It must not throw.
    void after_commit(std::function<void()> action) override
    {
        actions_.push_back(std::move(action));
    }

    /// Where the current operation notes whether it adds new work. If it does, it fails at its end
    /// unless it has left the reserve of the disk.
    [[nodiscard]] store::disk_space& space() const noexcept;

    /// Whether there is an observer. Call `record_event` only if there is.
    [[nodiscard]] bool is_observed() const noexcept { return events_.is_enabled(); }

    /// Emits `event` after the commit, unless the current operation is undone. Whatever it refers
    /// to must live until that operation is complete.
    void record_event(event_log::event event) { events_.add(std::move(event)); }

    // For the committer.
    [[nodiscard]] std::size_t actions() const noexcept { return actions_.size(); }
    void discard_actions_from(std::size_t first) { actions_.resize(first); }
    void run_actions() noexcept;
    void run_checks();
    void discard_checks() noexcept { checks_.clear(); }
    void set_limits(const write_limits& limits) noexcept { limits_ = limits; }

private:
    void upgrade(const store::schema& target);

    file_engine& owner_;
    SQLite::Database& database_;
    const clock& time_;
    wait_list& waiters_;
    event_log& events_;
    std::vector<std::function<void()>> checks_; ///< of the current operation
    write_limits limits_;                       ///< of the current operation
    std::vector<std::function<void()>> actions_;
};

} // namespace skein::sqlite::engine
