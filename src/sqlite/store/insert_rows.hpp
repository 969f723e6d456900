#pragma once

#include "sqlite/c_api/query.hpp"

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <span>
#include <string_view>
#include <tuple>
#include <vector>

// Inserts many rows with one statement, in which a row costs a third to a half as much.
//
// The query is written for one row, as in `INSERT INTO t (a, b) VALUES (:a, :b)`, with all its
// parameters in their order. More clauses may follow. These functions need a write transaction.

namespace skein::sqlite::store {

/// The arguments of an INSERT for each of several rows.
class row_values {
public:
    /// `arguments_for(item)` returns the query's struct of parameters. Its texts are not copied.
    template <class Items, class ArgumentsFor>
    row_values(const Items& items, const ArgumentsFor& arguments_for)
        : rows_(std::size(items)),
          columns_(std::tuple_size_v<decltype(arguments_for(*std::begin(items)).values())>),
          values_(rows_ * columns_)
    {
        parameter* next = values_.data();
        for (const auto& item : items) {
            for (const parameter& value : arguments_for(item).values()) {
                *next++ = value;
            }
        }
    }

    [[nodiscard]] std::size_t rows() const noexcept { return rows_; }
    [[nodiscard]] std::size_t columns() const noexcept { return columns_; }

    /// The values of `count` rows, from the row `first` on.
    [[nodiscard]] std::span<const parameter> slice(std::size_t first, std::size_t count) const
    {
        return std::span(values_).subspan(first * columns_, count * columns_);
    }

private:
    std::size_t rows_;
    std::size_t columns_;
    std::vector<parameter> values_;
};

void insert_rows(session& db, const core::query_text& insert, const row_values& values);

std::int64_t insert_numbered(session& db, const core::query_text& insert,
                             std::span<const parameter> values);

std::vector<std::int64_t> insert_numbered(session& db, const core::query_text& insert,
                                          const row_values& values);

/// Inserts a row for each item, in their order. `arguments_for(item)` returns the arguments.
template <class Parameters, class Items, class ArgumentsFor>
void insert_rows(session& db, const query<Parameters, core::changes>& insert, const Items& items,
                 const ArgumentsFor& arguments_for)
{
    insert_rows(db, insert, row_values(items, [&](const auto& item) -> Parameters {
                    return arguments_for(item);
                }));
}

/// Inserts one row into a table with AUTOINCREMENT, and returns its number. Throws if a user's
/// trigger ignores the row.
template <class Parameters>
std::int64_t insert_numbered(session& db, const query<Parameters, core::changes>& insert,
                             const std::type_identity_t<Parameters>& arguments)
{
    return insert_numbered(db, static_cast<const core::query_text&>(insert), arguments.values());
}

/// Inserts a row for each item into a table with AUTOINCREMENT. Returns their numbers, in order.
/// Make the payload the last parameter: the others are bound only once if they are the same in all
/// rows.
template <class Parameters, class Items, class ArgumentsFor>
std::vector<std::int64_t> insert_numbered(session& db,
                                          const query<Parameters, core::changes>& insert,
                                          const Items& items, const ArgumentsFor& arguments_for)
{
    return insert_numbered(
        db, static_cast<const core::query_text&>(insert),
        row_values(items, [&](const auto& item) -> Parameters { return arguments_for(item); }));
}

} // namespace skein::sqlite::store
