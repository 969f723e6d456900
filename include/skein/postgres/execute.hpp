#pragma once

#include <skein/export.hpp>
#include <skein/transaction.hpp>

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

struct pg_result; // libpq's PGresult

namespace skein::postgres {

class sql_result;
class sql_value;

/// Runs one statement of your own in the callback of `database::transaction`, on PostgreSQL.
///
///     execute(tx, "INSERT INTO orders (id, customer) VALUES ($1, $2)", {7, "ann"});
///     auto found = execute(tx, "SELECT id FROM orders WHERE customer = $1", {"ann"});
///     while (found.next()) {
///         ship(found.integer(0));
///     }
///
/// `sql`: tables without a schema are searched in `postgres_options::schema`, then where the role
/// finds them anyway.
/// `values`: for `$1`, `$2` and so on. They get the types that the statement needs there; write
/// `$1::bigint` if PostgreSQL cannot tell.
/// Returns: its rows; none for a statement that returns none.
/// Throws: `errc::invalid_argument` for the transaction of a SQLite file, for a statement that
/// begins or ends a transaction or a savepoint, and for COPY; the errors of a `database`, with
/// an `error::sqlstate` such as "23505". After such an error the transaction can only roll back:
/// use `ON CONFLICT`, or a `DO` block with an `EXCEPTION` clause, for failures that you expect.
/// A statement that takes longer than `postgres_options::timeout` ends the transaction with
/// `errc::unavailable`.
/// Cost: one round trip.
SKEIN_EXPORT sql_result execute(transaction& tx, std::string_view sql,
                                const std::vector<sql_value>& values);
/// Runs a statement without values.
SKEIN_EXPORT sql_result execute(transaction& tx, std::string_view sql);

/// A value for a statement: a text, a number, a `bool`, or NULL. It is sent beside the statement,
/// and cannot change what that does.
class SKEIN_EXPORT sql_value {
public:
    /// Makes a value. NULL is `std::nullopt`, or an empty `std::optional`.
    sql_value(std::nullopt_t /*null*/) noexcept {} // NOLINT(google-explicit-constructor)
    template <class Value>
        requires(std::convertible_to<Value, std::string_view> ||
                 (std::is_arithmetic_v<Value> && !std::same_as<Value, char>))
    sql_value(const Value& value) // NOLINT(google-explicit-constructor)
    {
        if constexpr (std::convertible_to<Value, std::string_view>) {
            text_ = std::string_view(value);
        } else if constexpr (std::floating_point<Value>) {
            text_ = text_of(static_cast<double>(value));
        } else {
            text_ = std::to_string(value); // a boolean may be 1 or 0, too
        }
    }
    template <class Value>
    sql_value(const std::optional<Value>& value) // NOLINT(google-explicit-constructor)
    {
        if (value) {
            *this = *value;
        }
    }

private:
    friend sql_result execute(transaction&, std::string_view, const std::vector<sql_value>&);

    [[nodiscard]] static std::string text_of(double number);

    std::optional<std::string> text_;
};

/// The rows that a statement has returned. Cheap to copy.
class SKEIN_EXPORT sql_result {
public:
    /// Returns how many rows the statement has returned, inserted, changed or deleted.
    [[nodiscard]] std::size_t count() const noexcept;

    /// Returns how many columns the rows have.
    [[nodiscard]] int columns() const noexcept;

    /// Goes to the next row; the first call, to the first one.
    ///
    /// Returns: false if there is none.
    [[nodiscard]] bool next() noexcept;

    /// Returns whether a column of the current row is NULL. Columns are counted from 0.
    ///
    /// Throws, as do the functions below: `errc::invalid_argument` without a current row, and if
    /// there is no such column.
    [[nodiscard]] bool is_null(int column) const;

    /// Return the value in a column of the current row. `text` returns values of any type, as
    /// PostgreSQL writes them.
    ///
    /// Throws: `errc::invalid_argument` for NULL, and for a value of another kind.
    [[nodiscard]] std::string text(int column) const;
    [[nodiscard]] std::int64_t integer(int column) const;
    [[nodiscard]] double real(int column) const;
    [[nodiscard]] bool boolean(int column) const;

private:
    friend sql_result execute(transaction&, std::string_view, const std::vector<sql_value>&);

    explicit sql_result(std::shared_ptr<pg_result> found) noexcept : found_(std::move(found)) {}

    [[nodiscard]] std::string_view value(int column) const;
    template <class Number>
    [[nodiscard]] Number number(int column) const;

    std::shared_ptr<pg_result> found_;
    int row_ = -1;
};

} // namespace skein::postgres
