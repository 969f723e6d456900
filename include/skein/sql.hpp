#pragma once

#include <skein/export.hpp>

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace skein::runtime {
struct statement_result;
}

namespace skein::inline v1_0 {

/// An integer type of up to 64 bits. `bool` and characters do not count as integers.
template <class Type>
concept sql_integer =
    std::integral<Type> && sizeof(Type) <= sizeof(std::int64_t) && !std::same_as<Type, bool> &&
    !std::same_as<Type, char> && !std::same_as<Type, wchar_t> && !std::same_as<Type, char8_t> &&
    !std::same_as<Type, char16_t> && !std::same_as<Type, char32_t>;

/// A value for a placeholder of `transaction::execute`, which converts its arguments to this type.
/// The value travels beside the statement, so it cannot change what the statement does.
class SKEIN_EXPORT sql_value {
public:
    /// NULL, an integer, a real number, a string or bytes. A `bool` is the integer 0 or 1.
    using variant =
        std::variant<std::monostate, std::int64_t, double, std::string, std::vector<std::byte>>;

    // NOLINTBEGIN(google-explicit-constructor)

    /// Copies a value. NULL is `std::nullopt` or an empty `std::optional`. Bytes are for columns of
    /// the types BLOB and BYTEA.
    ///
    /// Throws: `errc::invalid_argument` for an unsigned integer of 2^63 or more.
    sql_value(std::nullopt_t /*null*/) noexcept {}
    sql_value(std::nullptr_t) = delete;
    template <class Value>
        requires(sql_integer<Value> || std::same_as<Value, bool> || std::floating_point<Value> ||
                 std::convertible_to<const Value&, std::string_view> ||
                 std::convertible_to<const Value&, std::span<const std::byte>>)
    sql_value(const Value& value)
    {
        if constexpr (std::unsigned_integral<Value>) {
            content_.emplace<std::int64_t>(to_signed(value));
        } else if constexpr (std::integral<Value>) {
            content_.emplace<std::int64_t>(value);
        } else if constexpr (std::floating_point<Value>) {
            content_.emplace<double>(static_cast<double>(value));
        } else if constexpr (std::convertible_to<const Value&, std::string_view>) {
            content_.emplace<std::string>(std::string_view(value));
        } else {
            const std::span<const std::byte> bytes(value);
            content_.emplace<std::vector<std::byte>>(bytes.begin(), bytes.end());
        }
    }
    template <class Value>
    sql_value(const std::optional<Value>& value)
        : sql_value(value ? sql_value(*value) : sql_value(std::nullopt))
    {
    }

    // NOLINTEND(google-explicit-constructor)

    /// Returns the value as the database receives it.
    [[nodiscard]] const variant& content() const noexcept { return content_; }

private:
    [[nodiscard]] static std::int64_t to_signed(std::uint64_t number);

    variant content_;
};

/// One row of a `sql_result`. It is cheap to copy, and keeps all values of its result alive.
class SKEIN_EXPORT sql_row {
public:
    /// Returns the value in a column.
    ///
    ///     const auto note = row.get<std::optional<std::string>>("note");
    ///
    /// An integer type reads a whole number that fits it, `bool` reads a boolean, 0 or 1, and
    /// `double` reads any number. `std::string` reads a string, and `std::vector<std::byte>` reads
    /// a BLOB or BYTEA. A `std::optional` of one of these types also reads NULL.
    ///
    /// PostgreSQL's other types, such as UUID, JSONB and TIMESTAMP, are strings. A NUMERIC that is
    /// not a 64-bit integer is rounded to a `double`; cast it to TEXT to get every digit.
    ///
    /// `column`: counted from 0.
    /// `name`: compared without regard to the case of ASCII letters. Name a computed column with
    /// `AS`, because the engines choose different names.
    /// Throws: `errc::invalid_argument` if there is no such column, if several have the name, or if
    /// the type cannot read the value. Strings and numbers are never converted into each other.
    template <class Value>
    [[nodiscard]] Value get(std::size_t column) const
    {
        if constexpr (sql_integer<Value> || std::same_as<Value, bool>) {
            using limits = std::numeric_limits<Value>;
            return static_cast<Value>(integer(column, limits::min(), limits::max()));
        } else if constexpr (std::same_as<Value, double>) {
            return real(column);
        } else if constexpr (std::same_as<Value, std::string>) {
            return text(column);
        } else if constexpr (std::same_as<Value, std::vector<std::byte>>) {
            return bytes(column);
        } else {
            static_assert(
                requires {
                    requires std::same_as<Value, std::optional<typename Value::value_type>>;
                }, "a column is read as an integer type, bool, double, std::string, "
                   "std::vector<std::byte>, or a std::optional of one of them");
            return is_null(column) ? Value() : Value(get<typename Value::value_type>(column));
        }
    }
    template <class Value>
    [[nodiscard]] Value get(std::string_view name) const
    {
        return get<Value>(find(name));
    }

private:
    friend class sql_result;

    sql_row(std::shared_ptr<const runtime::statement_result> result, std::size_t index) noexcept;

    [[nodiscard]] std::size_t find(std::string_view name) const;
    [[nodiscard]] bool is_null(std::size_t column) const;
    [[nodiscard]] std::int64_t integer(std::size_t column, std::int64_t min,
                                       std::uint64_t max) const;
    [[nodiscard]] double real(std::size_t column) const;
    [[nodiscard]] std::string text(std::size_t column) const;
    [[nodiscard]] std::vector<std::byte> bytes(std::size_t column) const;

    std::shared_ptr<const runtime::statement_result> result_;
    std::size_t index_;
};

/// The rows that a statement of your own has returned, and the number of rows that it has changed.
/// It holds all rows in memory, so a callback may return it, and any thread may read it.
class SKEIN_EXPORT sql_result {
public:
    /// Makes a result without rows.
    sql_result() = default;

    /// Gives access to the returned rows, as a range of `sql_row`.
    [[nodiscard]] auto begin() const noexcept { return rows_.begin(); }
    [[nodiscard]] auto end() const noexcept { return rows_.end(); }
    [[nodiscard]] std::size_t size() const noexcept { return rows_.size(); }
    [[nodiscard]] bool empty() const noexcept { return rows_.empty(); }

    /// Returns the only row.
    ///
    /// Throws: `errc::invalid_argument` if there is no row, or more than one.
    [[nodiscard]] sql_row one() const;

    /// Returns how many rows an INSERT, UPDATE, DELETE or MERGE has changed in its table, without
    /// those that triggers and foreign keys have changed. It is 0 for other statements.
    [[nodiscard]] std::size_t changed_rows() const noexcept { return changed_rows_; }

private:
    friend class read_transaction;
    friend class transaction;

    explicit sql_result(runtime::statement_result found);

    std::vector<sql_row> rows_;
    std::size_t changed_rows_ = 0;
};

} // namespace skein::inline v1_0
