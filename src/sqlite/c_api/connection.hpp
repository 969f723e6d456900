#pragma once

#include "sqlite/c_api/api.hpp"
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>

namespace skein::sqlite {

/// An error reported by SQLite.
class api_error : public std::runtime_error {
public:
    api_error(int extended_code, const std::string& message)
        : std::runtime_error(message), extended_code_(extended_code)
    {
    }

    /// SQLite's extended result code, such as 517 for SQLITE_BUSY_SNAPSHOT.
    [[nodiscard]] int extended_code() const noexcept { return extended_code_; }

    /// The result code without its extension, such as SQLITE_BUSY.
    [[nodiscard]] int primary_code() const noexcept { return extended_code_ & 0xff; }

    /// Whether another connection holds a lock. The call had no effect, and a retry can succeed.
    [[nodiscard]] bool is_busy() const noexcept { return primary_code() == SQLITE_BUSY; }

private:
    int extended_code_;
};

/// A non-owning view of an open SQLite connection, which may belong to skein, to the user or to a
/// host program. Use it from one thread at a time.
class connection {
public:
    explicit connection(sqlite3* handle) noexcept : handle_(handle) {}

    [[nodiscard]] sqlite3* handle() const noexcept { return handle_; }

    /// Runs statements that return no rows. Throws `sqlite::api_error`.
    void execute(std::string_view sql) const;

    /// Rows that the last INSERT, UPDATE or DELETE changed itself, without triggers.
    [[nodiscard]] int changes() const noexcept { return sqlite3_changes(handle_); }

    /// Rows changed so far, including by triggers.
    [[nodiscard]] std::int64_t total_changes() const noexcept
    {
        return sqlite3_total_changes64(handle_);
    }

    [[nodiscard]] std::int64_t last_insert_rowid() const noexcept
    {
        return sqlite3_last_insert_rowid(handle_);
    }
    void set_last_insert_rowid(std::int64_t row) const noexcept
    {
        sqlite3_set_last_insert_rowid(handle_, row);
    }

    /// Whether a transaction is open. SQLite can end one on its own, whatever code it returns.
    [[nodiscard]] bool in_transaction() const noexcept
    {
        return sqlite3_get_autocommit(handle_) == 0;
    }

    /// Whether a transaction has begun to write to the main database.
    [[nodiscard]] bool has_write_lock() const noexcept
    {
        return sqlite3_txn_state(handle_, "main") == SQLITE_TXN_WRITE;
    }

    /// Whether the table exists, in the schema that the last statement saw. Runs no statement.
    [[nodiscard]] bool has_table(const char* name) const noexcept
    {
        return sqlite3_table_column_metadata(handle_, "main", name, nullptr, nullptr, nullptr,
                                             nullptr, nullptr, nullptr) == SQLITE_OK;
    }

    /// Resets all unfinished statements, since they would keep a transaction open.
    void reset_statements() const noexcept;

    /// Whether a deferred foreign key is violated now, so that a commit would fail.
    [[nodiscard]] bool has_violated_foreign_keys() const noexcept;

    /// After this, closing neither moves the write-ahead log into the file nor deletes it.
    void skip_checkpoint_on_close() const noexcept;

    /// The longest text or row accepted, in bytes.
    [[nodiscard]] std::size_t length_limit() const noexcept;

    /// The last error on this connection.
    [[nodiscard]] api_error last_error() const;

private:
    sqlite3* handle_;
};

/// Restores `last_insert_rowid` at the end of its scope, so that skein's own inserts do not hide
/// the row that the user has inserted before.
class last_rowid_guard {
public:
    explicit last_rowid_guard(connection owner) noexcept
        : connection_(owner), rowid_(owner.last_insert_rowid())
    {
    }
    last_rowid_guard(const last_rowid_guard&) = delete;
    last_rowid_guard& operator=(const last_rowid_guard&) = delete;
    ~last_rowid_guard() { connection_.set_last_insert_rowid(rowid_); }

private:
    connection connection_;
    std::int64_t rowid_;
};

} // namespace skein::sqlite
