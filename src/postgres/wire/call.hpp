#pragma once

#include "postgres/wire/escaped_text.hpp"

#include <array>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// A call is a statement with its parameters, encoded as libpq sends them.

namespace skein::postgres {

/// PostgreSQL limits a field to 1 GiB, including its headers.
inline constexpr std::size_t max_text_bytes = 1'000'000'000;

/// Each connection prepares a statement with a name once, and one without a name for every call.
struct statement {
    std::string name;
    std::string sql;
};

[[nodiscard]] inline std::shared_ptr<const statement> make_statement(std::string name,
                                                                     std::string_view sql)
{
    return std::make_shared<statement>(statement{.name = std::move(name), .sql = std::string(sql)});
}

/// A parameter, in PostgreSQL's binary format unless `call` says otherwise. `nullopt` is NULL.
using parameter = std::optional<std::string>;

/// One statement with its parameters.
struct call {
    std::shared_ptr<const statement> prepared;
    std::vector<parameter> parameters;
    /// Whether the user wrote the statement. Its parameters are then in text format, so that the
    /// server infers their types, and neither they nor the result are escaped.
    bool is_user_sql = false;
    /// How long it waits for a lock, if not as long as its session does.
    std::optional<std::chrono::milliseconds> lock_timeout = {};
    /// Whether the server may work on it for minutes.
    bool is_slow = false;
    /// Whether it may come before the settings of a transaction, whose statement takes a snapshot.
    bool precedes_settings = false;
    /// Whether it shares its transaction with the next call. If either fails, both do.
    bool commits_with_next = false;
    /// The sources that it changes without raising a notice; these are added to `outcome::sources`.
    std::vector<std::string> sources = {};

    [[nodiscard]] std::size_t bytes() const noexcept
    {
        std::size_t sum = 0;
        for (const parameter& value : parameters) {
            sum += value ? value->size() : 0;
        }
        return sum;
    }
};

/// Views of parameters, as libpq takes them.
struct parameter_arrays {
    explicit parameter_arrays(const std::vector<parameter>& parameters, bool are_texts = false)
        : count(static_cast<int>(parameters.size())), formats(parameters.size(), are_texts ? 0 : 1)
    {
        for (const parameter& value : parameters) {
            values.push_back(value ? value->data() : nullptr);
            lengths.push_back(value ? static_cast<int>(value->size()) : 0);
        }
    }

    int count;
    std::vector<const char*> values;
    std::vector<int> lengths;
    std::vector<int> formats;
};

/// A call of an unnamed statement that is not a generated query, such as a migration.
[[nodiscard]] inline call make_call(std::string_view sql)
{
    return {make_statement({}, sql), {}};
}

/// Quotes a name for SQL.
[[nodiscard]] inline std::string quote_identifier(std::string_view name)
{
    std::string text = "\"";
    for (const char character : name) {
        text.append(character == '"' ? 2 : 1, character);
    }
    return text + '"';
}

namespace binary {

/// Appends the lowest `bytes` bytes in network byte order.
inline void add_number(std::string& buffer, std::uint64_t bits, std::size_t bytes)
{
    const auto byte = [bits](unsigned index) { return static_cast<char>(bits >> (8 * index)); };
    const std::array big_endian{byte(7), byte(6), byte(5), byte(4),
                                byte(3), byte(2), byte(1), byte(0)};
    buffer.append(big_endian.data() + big_endian.size() - bytes, bytes);
}

inline void add(std::string& buffer, std::int64_t value)
{
    add_number(buffer, static_cast<std::uint64_t>(value), 8);
}
inline void add(std::string& buffer, double value)
{
    std::uint64_t bits = 0;
    std::memcpy(&bits, &value, sizeof bits);
    add_number(buffer, bits, 8);
}
inline void add(std::string& buffer, bool value)
{
    buffer += value ? '\1' : '\0';
}
inline void add(std::string& buffer, std::string_view value)
{
    buffer += escaped(value);
}

// The OIDs of built-in types, which never change.
template <class Value>
inline constexpr std::uint64_t type_oid = 25; // text
template <>
inline constexpr std::uint64_t type_oid<std::int64_t> = 20;
template <>
inline constexpr std::uint64_t type_oid<double> = 701;
template <>
inline constexpr std::uint64_t type_oid<bool> = 16;

} // namespace binary

/// A view of an optional text.
[[nodiscard]] inline std::optional<std::string_view>
optional_view(const std::optional<std::string>& text) noexcept
{
    return text ? std::optional<std::string_view>(*text) : std::nullopt;
}

/// A single value as a parameter.
template <class Value>
[[nodiscard]] parameter value_of(const Value& value)
{
    std::string text;
    binary::add(text, value);
    return text;
}
template <class Value>
[[nodiscard]] parameter value_of(const std::optional<Value>& value)
{
    return value ? value_of(*value) : std::nullopt;
}

/// Builds an array parameter. `Value`: `std::int64_t`, `double`, `bool` or `std::string_view`.
///
/// Trailing NULLs are left out, so an unused column costs nothing. The server reads NULL
/// beyond the end of an array, both by a subscript and in an `unnest` of several.
template <class Value>
class array {
public:
    void add(const Value& value)
    {
        if constexpr (!std::same_as<Value, std::string_view>) {
            begin_element(sizeof value);
            binary::add(elements_, value);
        } else if (needs_escapes(value)) {
            add_escaped(escaped(value));
        } else {
            add_escaped(value);
        }
    }

    /// Adds a text that is already escaped.
    void add_escaped(std::string_view text)
    {
        begin_element(text.size());
        elements_ += text;
    }

    void add_null() noexcept { ++trailing_nulls_; }

    /// Adds NULL unless the server will read the value.
    void add_if(bool is_used, const Value& value) { is_used ? add(value) : add_null(); }

    void add_optional(const std::optional<Value>& value) { value ? add(*value) : add_null(); }

    [[nodiscard]] parameter encoded() const
    {
        std::string text;
        binary::add_number(text, 1, 4); // dimensions
        binary::add_number(text, 1, 4); // there may be NULLs
        binary::add_number(text, binary::type_oid<Value>, 4);
        binary::add_number(text, count_, 4);
        binary::add_number(text, 1, 4); // the first index
        text += elements_;
        return text;
    }

private:
    void begin_element(std::size_t length)
    {
        elements_.append(4 * trailing_nulls_, '\xFF'); // each has the length -1
        count_ += std::exchange(trailing_nulls_, 0) + 1;
        binary::add_number(elements_, length, 4);
    }

    std::string elements_;
    std::uint64_t count_ = 0;
    std::size_t trailing_nulls_ = 0; ///< after the last value
};

} // namespace skein::postgres
