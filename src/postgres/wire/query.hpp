#pragma once

#include "core/immortal.hpp"
#include "core/query.hpp"
#include "postgres/wire/call.hpp"
#include "postgres/wire/rows.hpp"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// How the queries that the build generates from .sql files become calls, and how their results are
// read; see "SQL files" in src/README.md.

namespace skein::postgres {

/// The type of a parameter such as `int[]`.
template <class Element>
using array_of = array<Element>;

template <class Value>
[[nodiscard]] parameter encode(const Value& value)
{
    return value_of(value);
}
template <class Element>
[[nodiscard]] parameter encode(const array<Element>& values)
{
    return values.encoded();
}
template <class Element>
[[nodiscard]] parameter encode(const std::optional<array<Element>>& values)
{
    return values ? values->encoded() : std::nullopt;
}

using row_source = rows;

/// Reads a column of the current row. Unless the type is optional, NULL reads as zero, false or an
/// empty string.
template <class Value>
[[nodiscard]] Value decode(const row_source& row, int column)
{
    if constexpr (std::same_as<Value, std::int64_t>) {
        return row.integer(column);
    } else if constexpr (std::same_as<Value, std::size_t>) { // the type `index`
        return row.array_index();
    } else if constexpr (std::same_as<Value, bool>) {
        return row.flag(column);
    } else if constexpr (std::same_as<Value, double>) {
        return row.real(column);
    } else if constexpr (std::same_as<Value, std::string>) {
        return std::string(row.text(column));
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

// These functions read a whole result, as the signature of its query describes it.

inline void read_result(core::changes /*shape*/, const rows& /*result*/) {}

[[nodiscard]] inline bool read_result(core::exists /*shape*/, rows result)
{
    return result.next();
}

/// `nullopt` if there is no row. For a single value, also if the value is NULL.
template <class Row>
[[nodiscard]] std::optional<Row> read_result(core::one<Row> /*shape*/, rows result)
{
    if (!result.next() || (!core::generated_row<Row> && result.is_null(0))) {
        return std::nullopt;
    }
    return decode_row<Row>(result);
}

template <class Row>
[[nodiscard]] std::vector<Row> read_result(core::many<Row> /*shape*/, rows result)
{
    std::vector<Row> all;
    while (result.next()) {
        all.push_back(decode_row<Row>(result));
    }
    return all;
}

/// A call whose type says what its result is.
template <class Result>
struct typed_call : call {};

/// The name under which connections prepare a query, such as "skein_lock_acquire".
[[nodiscard]] std::string statement_name(const core::query_text& query);

/// A query of a .sql file, which is called like a function.
template <class Parameters, class Result>
struct query : core::query_text {
    /// Each connection prepares the statement once.
    [[nodiscard]] typed_call<Result> operator()(const Parameters& arguments = {}) const
    {
        // Every query has its own type of parameters, and so its own variable.
        static const core::immortal prepared(make_statement(statement_name(*this), text));
        return with(*prepared, arguments);
    }

    /// For a query that runs too seldom to stay prepared.
    [[nodiscard]] typed_call<Result> unprepared(const Parameters& arguments = {}) const
    {
        return with(make_statement({}, text), arguments);
    }

    /// For a statement that was made from this query by filling in its text.
    [[nodiscard]] static typed_call<Result> with(std::shared_ptr<const statement> prepared,
                                                 const Parameters& arguments)
    {
        auto values = arguments.values();
        return {{std::move(prepared),
                 {std::make_move_iterator(values.begin()), std::make_move_iterator(values.end())}}};
    }

    [[nodiscard]] static auto read(rows result) { return read_result(Result(), std::move(result)); }
};

} // namespace skein::postgres
