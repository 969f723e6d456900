#pragma once

#include "runtime/event_sink.hpp"
#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/c_api/transaction.hpp"
#include "sqlite/engine/callback_guard.hpp"
#include "sqlite/engine/file_guard.hpp"
#include "sqlite/engine/operation.hpp"

#include <skein/asio.hpp>
#include <skein/error.hpp>

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

namespace skein::sqlite::engine {

class file_engine;

/// Runs reads on one connection, each in a snapshot of its own.
class reader {
public:
    reader(const file_engine& owner, SQLite::Database& database, store::file_tables& tables,
           callback_guard& guard);

    /// Runs one read and records its outcome; the strand completes it. Returns false, without
    /// running it, if another process prevents reading.
    bool run(read_op& op);

private:
    bool begin();

    const file_engine& owner_;
    const std::string file_;
    SQLite::Database& database_;
    store::file_tables& tables_;
    callback_guard& guard_;
    sqlite::connection connection_;
    sqlite::statement begin_;
    sqlite::statement take_snapshot_;
    sqlite::rollback rollback_;
};

using read_list = std::list<std::shared_ptr<read_op>>;

/// Runs reads one after the other, on a thread and a read-only connection of its own. With a
/// write-ahead log, readers and writers do not wait for each other.
///
/// The thread and the connection are created for the first read, and released after `idle_timeout`
/// without one. A read that cannot begin fails. It must not move to the strand, where it would
/// hold up heartbeats.
///
/// Used on the strand, which also completes the reads.
class read_thread {
public:
    /// `file` identifies the file that the strand has open. The thread calls `wake` when
    /// `take_ended` has something to return.
    read_thread(const file_engine& owner, sqlite::file_identity file, std::function<void()> wake,
                std::chrono::seconds idle_timeout);
    read_thread(const read_thread&) = delete;
    read_thread& operator=(const read_thread&) = delete;
    /// Requires `stop`. Waits for the running read.
    ~read_thread();

    /// Returns false after `stop`. Throws `std::system_error` if no thread can be started.
    [[nodiscard]] bool add(const std::shared_ptr<read_op>& op);

    /// Makes a cancelled read end soon. Returns false if this thread does not have it.
    bool cancel(const read_op& op);

    /// Returns the reads that have ended.
    [[nodiscard]] read_list take_ended() noexcept;

    /// Stops permanently: interrupts the running read, and fails all reads with `reason`.
    void stop(const error& reason) noexcept;

    void join() noexcept;

private:
    struct own_connection;

    static int should_interrupt(void* self);
    void work() noexcept;
    bool wait(std::unique_lock<std::mutex>& lock);
    void run(read_op& op) noexcept;
    void run_when_unlocked(read_op& op);
    void open();
    void close() noexcept;

    const file_engine& owner_;
    const sqlite::file_identity file_;
    const std::function<void()> wake_;
    const std::chrono::seconds idle_timeout_;

    std::mutex mutex_;
    std::condition_variable changed_;
    read_list waiting_;
    read_list running_; ///< one at most
    read_list ended_;
    std::optional<error> stop_reason_;
    bool is_alive_ = false;                  ///< the thread will check `waiting_` again
    std::unique_ptr<own_connection> opened_; ///< changed by the thread only, under the lock
    std::thread thread_;
};

/// Holds all reads until they are complete. Long ones run on a read thread if the file allows it,
/// the others on the strand. Used on the strand only.
class read_queue {
public:
    /// The strand's connection and its guards.
    struct strand_connection {
        SQLite::Database& database;
        store::file_tables& tables;
        callback_guard& guard;
        file_guard& files;
    };

    /// `wake` must wake the strand from any thread. Without `has_threads`, all reads run on the
    /// strand.
    read_queue(const file_engine& owner, const strand_connection& strand, runtime::event_sink& sink,
               asio::any_io_executor executor, bool has_threads, const std::function<void()>& wake);

    void add(const std::shared_ptr<read_op>& op);

    /// Removes a cancelled read. Returns false if a read thread has it; it then ends soon.
    [[nodiscard]] bool remove(const read_op& op);

    /// Completes the reads that have ended on other threads, then runs the strand's own for a
    /// limited time. Returns false if another process prevents reading.
    bool run_some();

    /// The reads that wait for the strand.
    [[nodiscard]] read_list& waiting() noexcept { return waiting_; }

    /// Fails the reads that wait for the strand.
    void fail_all(const error& reason);

    /// Fails the reads on other threads. Returns whether all of them have ended; if not, `wake` is
    /// called when they have.
    bool stop(const error& reason);

    /// Fails all reads, and waits for the running ones.
    void end(const error& reason) noexcept;

private:
    [[nodiscard]] read_thread* thread_for(const read_op& op) noexcept;
    [[nodiscard]] bool run_on_strand(read_op& op);
    void complete(read_op& op);
    void complete_ended();

    const file_engine& owner_;
    file_guard& files_;
    runtime::event_sink& sink_;
    sqlite3* const connection_;
    const bool is_in_memory_;
    reader reader_;
    read_list waiting_;
    const asio::any_io_executor executor_;
    asio::any_io_executor work_guard_; ///< keeps the context running while a thread has reads
    std::size_t on_threads_ = 0;       ///< the number of reads that the threads have
    /// Empty, or one thread for scans and one for reports, so that a scan never waits for a user's
    /// report.
    std::list<read_thread> threads_;
};

} // namespace skein::sqlite::engine
