#pragma once

#include "sqlite/c_api/connection.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skein::sqlite {

/// One execution of a statement. Resets it at the end of the scope: an unfinished statement keeps
/// locks and blocks checkpoints.
class execution {
public:
    explicit execution(sqlite3_stmt* handle) noexcept : handle_(handle) {}
    execution(const execution&) = delete;
    execution& operator=(const execution&) = delete;
    ~execution();

    /// Moves to the next row. Returns false at the end. Throws `sqlite::api_error`.
    bool step();

    /// The storage class, such as `SQLITE_INTEGER`. Call it before reading the value.
    [[nodiscard]] int type(int column) const noexcept
    {
        return sqlite3_column_type(handle_, column);
    }
    [[nodiscard]] bool is_null(int column) const noexcept;
    [[nodiscard]] std::int64_t integer(int column) const noexcept;
    /// `nullopt` for NULL.
    [[nodiscard]] std::optional<std::int64_t> optional_integer(int column) const noexcept
    {
        return is_null(column) ? std::nullopt : std::optional(integer(column));
    }
    [[nodiscard]] double real(int column) const noexcept;
    /// The bytes as stored, including NULs; valid until the next step. Throws `std::bad_alloc` if
    /// SQLite has no memory for them.
    [[nodiscard]] std::string_view text(int column) const;

    /// For queries with a single value: step once and return it. `nullopt` for no row or NULL.
    [[nodiscard]] std::optional<std::int64_t> single_integer()
    {
        return step() ? optional_integer(0) : std::nullopt;
    }

private:
    sqlite3_stmt* handle_;
};

/// A statement, prepared at its first use and then kept: preparing costs ten times as much as
/// running a small one. Bound texts are not copied and must outlive the execution.
class statement {
public:
    statement(connection owner, std::string_view sql) : connection_(owner), sql_(sql) {}
    statement(const statement&) = delete;
    statement& operator=(const statement&) = delete;
    ~statement();

    /// Binds the values to ?1, ?2, … and starts an execution without stepping it.
    template <class... Values>
    [[nodiscard]] execution start(const Values&... values)
    {
        return start_with([&](const auto& bind_next) { bind_next(values...); });
    }

    /// Binds the values and runs to the end, ignoring rows. Returns the number of changed rows,
    /// which only means something for INSERT, UPDATE and DELETE.
    template <class... Values>
    int run(const Values&... values)
    {
        return run_with([&](const auto& bind_next) { bind_next(values...); });
    }

    /// Like `start`, for any number of values: `bind_all(bind_next)` passes them, in order and in
    /// as many calls as needed, to `bind_next(values...)`.
    template <class Bind>
    [[nodiscard]] execution start_with(const Bind& bind_all)
    {
        prepare();
        int index = 0;
        bind_all([&](const auto&... values) { (bind(++index, values), ...); });
        return execution(handle_);
    }

    /// Like `run`, for any number of values.
    template <class Bind>
    int run_with(const Bind& bind_all)
    {
        execution cursor = start_with(bind_all);
        while (cursor.step()) {
        }
        return connection_.changes();
    }

    /// Prepares the statement if it is not yet prepared. Call it in advance if memory may be short
    /// at the first use.
    void prepare();

    /// Null until the statement has been prepared.
    [[nodiscard]] sqlite3_stmt* handle() const noexcept { return handle_; }

    /// Prepares the statement again, as SQLite must after a schema change.
    void prepare_anew();

private:
    void bind(int index, std::int64_t value);
    void bind(int index, int value) { bind(index, std::int64_t{value}); }
    void bind(int index, double value);
    void bind(int index, std::string_view value);
    void bind(int index, std::nullopt_t);

    template <class Value>
    void bind(int index, const std::optional<Value>& value)
    {
        if (value) {
            bind(index, *value);
        } else {
            bind(index, std::nullopt);
        }
    }

    connection connection_;
    std::string sql_;
    sqlite3_stmt* handle_ = nullptr;
};

/// Prepares and runs a query with a single value. `nullopt` for no row or NULL.
[[nodiscard]] inline std::optional<std::int64_t> query_integer(connection owner,
                                                               std::string_view sql)
{
    return statement(owner, sql).start().single_integer();
}

/// Replaces each occurrence of `placeholder`, for the parts of a statement that cannot be bound.
[[nodiscard]] std::string substitute(std::string_view sql, std::string_view placeholder,
                                     std::string_view replacement);

} // namespace skein::sqlite
