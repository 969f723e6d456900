#pragma once

#include <skein/export.hpp>
#include <skein/sql.hpp>

#include <concepts>
#include <exception>
#include <string_view>
#include <vector>

namespace SQLite {
class Database;
}

namespace skein::runtime {
class open_read;
class open_transaction;
} // namespace skein::runtime

namespace skein::inline v1_0 {

/// The write transaction in which the callback of `database::transaction` runs.
///
/// Valid only in that callback, while it runs. The callback's own SQL statements and the functions
/// that take a transaction are committed together. All of them work on both engines, except
/// `sqlite()`.
///
/// A transaction is committed whole or not at all. If any function that takes it throws, the
/// transaction has failed, even if the callback catches the error: later calls and the commit throw
/// that error again. That includes a refused argument, a full queue and a lost lease.
///
/// On PostgreSQL, other transactions run at the same time, and see nothing of this one before its
/// commit. Each row that it has changed, each unique key that it has used, and each topic and
/// channel that it has published to stays locked until it ends. Only transactions that need the
/// same lock wait, for at most `postgres_options::timeout`. If two transactions wait for each
/// other, the server ends one of them with `errc::busy`.
class SKEIN_EXPORT transaction {
public:
    transaction(const transaction&) = delete;
    transaction& operator=(const transaction&) = delete;

    /// Runs one statement of your own, on either engine.
    ///
    ///     tx.execute("INSERT INTO orders (id, customer) VALUES ($1, $2)", 7, "ann");
    ///     for (const skein::sql_row& row : tx.execute("SELECT id FROM orders")) {
    ///         ship(row.get<std::int64_t>("id"));
    ///     }
    ///
    /// `sql`: reaches the database unchanged; no dialect is translated. PostgreSQL searches tables
    /// in the role's search path, and then in `postgres_options::schema`.
    /// `values`: for `$1`, `$2` and so on, which may appear in any order and more than once. See
    /// `sql_value` for the types, and pass a vector if their number varies. PostgreSQL infers the
    /// type of a placeholder from the statement; where nothing implies one, as in `SELECT $1`,
    /// write `CAST($1 AS BIGINT)`.
    /// Returns: all rows of the statement, and the number of rows that it has changed.
    /// Throws: `errc::invalid_argument`, before anything has run, unless there is exactly one
    /// statement and one value for each placeholder; for COPY, PREPARE and statements that begin or
    /// end a transaction or a savepoint; and for NaN and strings that are not UTF-8 or contain NUL.
    /// A statement that the database refuses throws the errors of a `database`, usually
    /// `errc::storage_failure` with an `error::sqlite_code` or an `error::sqlstate`. The
    /// transaction cannot commit after any error, so use `ON CONFLICT` for a duplicate that you
    /// expect. A statement that exceeds `postgres_options::timeout` ends the transaction with
    /// `errc::unavailable`.
    /// Cost: each call prepares its statement. On PostgreSQL, it takes one round trip.
    template <std::convertible_to<sql_value>... Values>
    sql_result execute(std::string_view sql, const Values&... values) const
    {
        std::vector<sql_value> converted;
        try {
            converted = std::vector<sql_value>{sql_value(values)...};
        } catch (...) {
            fail(std::current_exception()); // throws it again
        }
        return execute(sql, converted);
    }
    sql_result execute(std::string_view sql, const std::vector<sql_value>& values) const;

    /// Returns the connection to the file, for SQLiteCpp:
    ///
    ///     SQLite::Statement insert(tx.sqlite(), "INSERT INTO orders (id) VALUES (?)");
    ///
    /// Statements that would end the transaction (COMMIT, ROLLBACK and the like) are refused.
    ///
    /// Throws: `errc::invalid_argument` on PostgreSQL.
    [[nodiscard]] SQLite::Database& sqlite() const;

private:
    friend class runtime::open_transaction;

    explicit transaction(runtime::open_transaction& open) noexcept : open_(open) {}

    void fail(std::exception_ptr failure) const;

    runtime::open_transaction& open_;
};

/// The transaction in which a callback of `database::read` or `database::read_long` runs. All its
/// statements see the same state of the database. It is valid only while that callback runs.
class SKEIN_EXPORT read_transaction {
public:
    read_transaction(const read_transaction&) = delete;
    read_transaction& operator=(const read_transaction&) = delete;

    /// Runs one statement of your own, on either engine, as `transaction::execute` describes.
    ///
    /// Throws: the same errors as `transaction::execute`, and `errc::invalid_argument` for a
    /// statement that writes. On PostgreSQL, the whole read then fails, as it does after any error
    /// that the server reports.
    template <std::convertible_to<sql_value>... Values>
    sql_result execute(std::string_view sql, const Values&... values) const
    {
        return execute(sql, std::vector<sql_value>{sql_value(values)...});
    }
    sql_result execute(std::string_view sql, const std::vector<sql_value>& values) const;

    /// Returns the connection to the file, for SQLiteCpp. Because of the conversion, a callback may
    /// also declare its parameter as `const SQLite::Database&`.
    ///
    /// Throws: `errc::invalid_argument` on PostgreSQL.
    [[nodiscard]] const SQLite::Database& sqlite() const;
    operator const SQLite::Database&() const // NOLINT(google-explicit-constructor)
    {
        return sqlite();
    }

private:
    friend class runtime::open_read;

    explicit read_transaction(runtime::open_read& open) noexcept : open_(open) {}

    runtime::open_read& open_;
};

} // namespace skein::inline v1_0
