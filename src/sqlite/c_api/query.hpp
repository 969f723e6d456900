#pragma once

#include "core/query.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/c_api/statement.hpp"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// How the queries that the build generates from .sql files run; see "SQL files" in src/README.md.
// Every call throws `sqlite::api_error` if SQLite reports a failure.

namespace skein::sqlite {

/// The type of a parameter `int[]`, which must be the last parameter. A query compares it as in
/// `WHERE id IN :ids`. The ids must be in ascending order.
template <class Element>
using array_of = std::span<const Element>;

/// The value of one parameter. It does not own a text or a list.
struct parameter {
    enum class kind : std::uint8_t { null, integer, real, text, ids };

    kind type = kind::null;
    std::int64_t integer = 0;
    double real = 0;
    std::string_view text = {};
    array_of<std::int64_t> ids = {};

    /// Lists are not compared, because only INSERTs need this.
    [[nodiscard]] bool operator==(const parameter& other) const noexcept
    {
        if (type != other.type) {
            return false;
        }
        return type == kind::text ? text == other.text
                                  : integer == other.integer && real == other.real;
    }
};

[[nodiscard]] inline parameter encode(std::int64_t value) noexcept
{
    return {.type = parameter::kind::integer, .integer = value};
}
[[nodiscard]] inline parameter encode(bool value) noexcept
{
    return encode(std::int64_t{value ? 1 : 0});
}
[[nodiscard]] inline parameter encode(double value) noexcept
{
    return {.type = parameter::kind::real, .real = value};
}
[[nodiscard]] inline parameter encode(std::string_view value) noexcept
{
    return {.type = parameter::kind::text, .text = value};
}
[[nodiscard]] inline parameter encode(array_of<std::int64_t> value) noexcept
{
    return {.type = parameter::kind::ids, .ids = value};
}
template <class Value>
[[nodiscard]] parameter encode(const std::optional<Value>& value) noexcept
{
    return value ? encode(*value) : parameter();
}

using row_source = execution;

/// The type of a result column `time`: epoch seconds, where another program may have stored
/// anything. Numbers beyond the integers are clamped. SQLite sorts texts and BLOBs after all
/// numbers, so they read as the largest integer, a time that never comes.
struct stored_time {
    std::int64_t second = 0; ///< truncated toward zero
    double fraction = 0;     ///< the truncated part

    [[nodiscard]] std::int64_t rounded_up() const noexcept
    {
        return second + (fraction > 0 ? 1 : 0);
    }
};

[[nodiscard]] stored_time decode_time(const row_source& row, int column) noexcept;

/// Reads a column of the current row. Unless the type is optional, NULL reads as zero, false, an
/// empty string or a time that never comes. SQLite converts a value of another type, which another
/// program may have stored.
template <class Value>
[[nodiscard]] Value decode(const row_source& row, int column)
{
    if constexpr (std::same_as<Value, std::int64_t>) {
        return row.integer(column);
    } else if constexpr (std::same_as<Value, bool>) {
        return row.integer(column) != 0;
    } else if constexpr (std::same_as<Value, double>) {
        return row.real(column);
    } else if constexpr (std::same_as<Value, std::string>) {
        return std::string(row.text(column));
    } else if constexpr (std::same_as<Value, stored_time>) {
        return decode_time(row, column);
    } else {
        return row.is_null(column) ? Value() : decode<typename Value::value_type>(row, column);
    }
}

template <class Row>
[[nodiscard]] Row decode_row(const row_source& row)
{
    if constexpr (core::generated_row<Row>) {
        return Row::read(row);
    } else {
        return decode<Row>(row, 0);
    }
}

/// Binds the values to ?1, ?2, … and starts an execution without stepping it. The texts must
/// outlive the execution, unless `copies_texts` is set.
[[nodiscard]] execution start(statement& prepared, std::span<const parameter> values,
                              bool copies_texts = false);

/// Runs a query to its end, and calls `on_row`, if given, for each row. A query with a list of ids
/// may run several times, for a part of the list each. Returns the number of changed rows.
int run(session& db, const core::query_text& query, std::span<const parameter> values,
        const std::function<void(const row_source&)>& on_row = {});

/// The rows of a query, read one at a time. Until it is destroyed, the query cannot run again.
template <class Row>
class cursor {
public:
    cursor(statement& prepared, std::span<const parameter> values)
        : execution_(start(prepared, values, true))
    {
    }

    /// `nullopt` at the end. Do not call it again then.
    [[nodiscard]] std::optional<Row> next()
    {
        return execution_.step() ? std::optional(decode_row<Row>(execution_)) : std::nullopt;
    }

private:
    execution execution_;
};

/// A query of a .sql file, which is called like a function.
template <class Parameters, class Result>
struct query;

template <class Parameters>
struct query<Parameters, core::changes> : core::query_text {
    /// Returns the number of rows that an INSERT, UPDATE or DELETE has changed, without triggers.
    int operator()(session& db, const Parameters& arguments = {}) const
    {
        return run(db, *this, arguments.values());
    }
};

template <class Parameters>
struct query<Parameters, core::exists> : core::query_text {
    [[nodiscard]] bool operator()(session& db, const Parameters& arguments = {}) const
    {
        return start(db.prepared(*this), arguments.values()).step();
    }
};

template <class Parameters, class Row>
struct query<Parameters, core::one<Row>> : core::query_text {
    /// `nullopt` if there is no row. For a single value, also if the value is NULL.
    [[nodiscard]] std::optional<Row> operator()(session& db, const Parameters& arguments = {}) const
    {
        execution row = start(db.prepared(*this), arguments.values());
        if (!row.step() || (!core::generated_row<Row> && row.is_null(0))) {
            return std::nullopt;
        }
        return decode_row<Row>(row);
    }

    /// For a caller that keeps the query running, so that other queries see the same snapshot.
    [[nodiscard]] cursor<Row> open(session& db, const Parameters& arguments = {}) const
    {
        return {db.prepared(*this), arguments.values()};
    }
};

template <class Parameters, class Row>
struct query<Parameters, core::many<Row>> : core::query_text {
    [[nodiscard]] std::vector<Row> operator()(session& db, const Parameters& arguments = {}) const
    {
        std::vector<Row> rows;
        run(db, *this, arguments.values(),
            [&rows](const row_source& row) { rows.push_back(decode_row<Row>(row)); });
        return rows;
    }

    /// For a caller that may stop early, or that converts each row. It takes no list of ids.
    [[nodiscard]] cursor<Row> open(session& db, const Parameters& arguments = {}) const
    {
        return {db.prepared(*this), arguments.values()};
    }
};

} // namespace skein::sqlite
