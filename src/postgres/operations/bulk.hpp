#pragma once

#include "backend/bulk.hpp"
#include "postgres/engine/query.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

// The two kinds of query from which a `backend::bulk_step` is built.

namespace skein::postgres {

/// The result of a slice whose query returns how many rows it has changed or removed.
[[nodiscard]] inline backend::slice_result to_slice_result(std::int64_t count)
{
    return {.count = static_cast<std::size_t>(count), .has_more = count >= backend::slice_size};
}

/// The result of a slice whose query returns a `count`, and optionally the `time` and the `id` of
/// the last row.
template <core::generated_row Row>
[[nodiscard]] backend::slice_result to_slice_result(const Row& row)
{
    backend::slice_result slice = to_slice_result(row.count);
    if constexpr (requires { row.id; }) {
        slice.end = {.time = row.time, .id = row.id};
    }
    return slice;
}

/// One slice of a bulk operation, whose query returns what `to_slice_result` converts.
template <class Row>
[[nodiscard]] runtime::request<backend::slice_result> make_slice(shared_module schema,
                                                                 typed_call<core::one<Row>> request)
{
    return make_query(std::move(schema), std::move(request), [](const std::optional<Row>& row) {
        return to_slice_result(row.value_or(Row()));
    });
}

/// Finds the last row of a bulk operation. The query returns its `time` and its `id`; if there is
/// none, NULLs or no row.
template <class Row>
[[nodiscard]] runtime::request<backend::row_position> make_bound(shared_module schema,
                                                                 typed_call<core::one<Row>> request)
{
    return make_query(std::move(schema), std::move(request), [](const std::optional<Row>& row) {
        return row && row->id ? backend::row_position{.time = row->time, .id = *row->id}
                              : backend::row_position();
    });
}

} // namespace skein::postgres
