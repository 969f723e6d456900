#pragma once

#include "core/exact_time.hpp"
#include "extension/call.hpp"
#include "extension/statements.hpp"
#include "sqlite/store/disk_space.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::extension {

/// A connection of the program that has loaded the extension, and its prepared statements.
class host_connection {
public:
    explicit host_connection(sqlite3* handle) : connection_(handle), space_(connection_) {}

    [[nodiscard]] sqlite::connection connection() const noexcept { return connection_; }

    /// Runs the body of a function. Calls nest when triggers on our tables call functions. Throws
    /// `bad_argument` when they nest too deep.
    template <class Body>
    void run_call(Body body)
    {
        enter();
        try {
            body();
        } catch (...) {
            leave(true);
            throw;
        }
        leave(false);
    }

    /// The statements of the current call. A nested call gets its own, since those of its caller
    /// are in use. Those of an outermost call are kept for later calls, until `release`.
    [[nodiscard]] prepared_statements& prepared();

    /// The session in which a function writes to the tables of the main schema. Call it under the
    /// write lock. It first adds what a file of honker or of an older skein lacks. Throws
    /// `bad_argument` for a file without the state 'scheduled', which needs `honker_bootstrap`.
    ///
    /// As the shared format demands, a missing table of that format stays missing, so that the
    /// function fails with "no such table".
    [[nodiscard]] sqlite::session& tables();

    /// The session in which a function reads the main schema. It never changes the file.
    [[nodiscard]] sqlite::session& tables_to_read();

    /// Finalizes the statements, which would keep the connection from closing. From now on, none
    /// is kept between calls.
    void release() noexcept;

    /// The result of `unixepoch()` in SQL, which programs may replace at any time.
    [[nodiscard]] std::int64_t read_clock() const;

    /// The current time, with microseconds. It has whole seconds if the program has replaced
    /// `unixepoch()` with another time. A function that writes must call it under the write lock,
    /// see `function_call::now`.
    [[nodiscard]] core::exact_time read_exact_time() const;

    /// The result of `read_exact_time` in fractional epoch seconds, as transports store it.
    [[nodiscard]] double read_exact_clock() const;

    /// Throws `bad_argument` where `atomically` does.
    void require_separate_select(const function_call& call);

    /// Runs `work` as a whole or not at all, in the caller's transaction or in a new one that takes
    /// the write lock at once. Throws `bad_argument` beside a write statement that has not ended,
    /// where SQLite opens no savepoint.
    template <class Work>
    auto atomically(const function_call& call, Work work)
    {
        const bool is_outermost = !connection_.in_transaction();
        begin(call);
        return finish(work, is_outermost);
    }

    /// Like `atomically`, but also works inside a write statement, which fails if `work` does.
    template <class Work>
    auto atomically_anywhere(Work work)
    {
        const bool is_outermost = !connection_.in_transaction();
        if (try_begin()) {
            return finish(work, is_outermost);
        }
        take_write_lock();
        return work();
    }

    /// Call it before any read, because SQLite may permanently refuse the write lock to a
    /// transaction that has read.
    void take_write_lock();

    /// Runs `work` under the write lock: if the transaction already has the lock, no savepoint is
    /// opened. So the data must be consistent after each statement of `work`.
    template <class Work>
    auto with_write_lock(Work work)
    {
        return connection_.has_write_lock() ? work() : atomically_anywhere(work);
    }

    /// Runs `work`, which adds events or notifications of about this many bytes, under the write
    /// lock. Throws `sqlite::api_error` instead if the disk is nearly full.
    template <class Work>
    auto add(std::size_t bytes, Work work)
    {
        return with_write_lock([&] {
            require_room(bytes);
            return work();
        });
    }

    /// Throws `sqlite::api_error` if the disk has no room to add `bytes`. Needs the write lock.
    void require_room(std::size_t bytes);

    /// Like `require_room`, for a job. A job that replaces the oldest of a `drop_oldest` queue is
    /// never refused.
    void require_room_for_job(std::string_view queue, std::size_t bytes);

    /// Sets the session's `write_limits` from the free disk space, and returns the session.
    [[nodiscard]] sqlite::session& with_limits(sqlite::session& db);

    /// When the last claim should be repeated, in epoch seconds; see `skein_next_claim_in`. Absent
    /// if time alone brings no work.
    std::optional<double> next_claim_at = 0.0;

private:
    struct reader_flag {
        bool& is_set;
        ~reader_flag() { is_set = false; }
    };

    template <class Work>
    auto finish(Work& work, bool is_outermost)
    {
        try {
            take_write_lock();
            auto result = run_beside_reader(work);
            prepared().savepoint.release();
            return result;
        } catch (const std::exception& failure) {
            undo(failure.what(), is_outermost);
            throw;
        }
    }

    /// Keeps a read statement active during `work`, so that a lack of memory can be rolled back.
    /// SQLite then refuses every statement, even ROLLBACK, until the calling one ends. But it does
    /// roll back when an active statement is reset.
    template <class Work>
    auto run_beside_reader(Work& work)
    {
        if (has_reader_) {
            return work();
        }
        const reader_flag flag{has_reader_ = true};
        sqlite::execution reader = prepared().begin_read.start();
        reader.step();
        auto result = work();
        // A change of the schema invalidates RELEASE. Prepare it again while a failure can be
        // undone.
        prepared().savepoint.begin();
        prepared().savepoint.release();
        return result;
    }

    void enter();
    void leave(bool has_failed) noexcept;
    [[nodiscard]] store::file_tables& checked_file();
    void begin(const function_call& call);
    [[nodiscard]] bool try_begin();
    void undo(const char* reason, bool is_outermost);
    void undo_once(bool is_outermost);

    sqlite::connection connection_;
    sqlite::store::disk_space space_;
    std::vector<std::unique_ptr<prepared_statements>> statements_; ///< one for each depth
    std::size_t depth_ = 0;                                        ///< calls that are running
    bool is_closing_ = false;
    bool has_reader_ = false; ///< see `run_beside_reader`
};

} // namespace skein::extension
