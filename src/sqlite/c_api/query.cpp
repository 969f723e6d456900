#include "sqlite/c_api/query.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <stdexcept>

namespace skein::sqlite {

namespace {

int bind_parameter(sqlite3_stmt* handle, int index, const parameter& value, bool copies_text)
{
    switch (value.type) {
    case parameter::kind::integer:
        return sqlite3_bind_int64(handle, index, value.integer);
    case parameter::kind::real:
        return sqlite3_bind_double(handle, index, value.real);
    case parameter::kind::text:
        // A null pointer would bind NULL instead of an empty text.
        return sqlite3_bind_text64(
            handle, index, value.text.data() == nullptr ? "" : value.text.data(), value.text.size(),
            copies_text ? SQLITE_TRANSIENT : SQLITE_STATIC, SQLITE_UTF8);
    case parameter::kind::null:
        return sqlite3_bind_null(handle, index);
    case parameter::kind::ids:
        break;
    }
    throw std::logic_error("a query with a list of ids must be run to its end");
}

void require_bound(sqlite3_stmt* handle, int code)
{
    if (code != SQLITE_OK) {
        throw connection(sqlite3_db_handle(handle)).last_error();
    }
}

void bind_parameters(sqlite3_stmt* handle, std::span<const parameter> values, bool copies_texts)
{
    int index = 0;
    for (const parameter& value : values) {
        require_bound(handle, bind_parameter(handle, ++index, value, copies_texts));
    }
}

void step_to_end(execution& row, const std::function<void(const row_source&)>& on_row)
{
    while (row.step()) {
        if (on_row) {
            on_row(row);
        }
    }
}

// A query compares a list of ids in one of three forms. Consecutive ids cost least, and are the
// usual case: rows that were inserted together are claimed and finished together.

enum class id_form : std::uint8_t {
    single, ///< cheaper than a range, for which SQLite keeps a statement journal
    range,
    list,
};

constexpr std::size_t id_list_size = 32;

/// The ids that one execution handles.
struct id_chunk {
    id_form form;
    std::size_t size;
};

/// `ids` is not empty.
id_chunk first_chunk(array_of<std::int64_t> ids) noexcept
{
    // Starting an execution costs as much as changing one row; a list costs as much as ten.
    constexpr std::size_t min_range_size = 8;
    constexpr std::size_t min_list_size = 16;
    std::size_t consecutive = 1;
    while (consecutive != ids.size() && ids[consecutive - 1] < ids[consecutive] &&
           ids[consecutive - 1] == ids[consecutive] - 1) {
        ++consecutive;
    }
    if (consecutive >= min_range_size || ids.size() < min_list_size) {
        return {consecutive == 1 ? id_form::single : id_form::range, consecutive};
    }
    return {id_form::list, std::min(ids.size(), id_list_size)};
}

/// Replaces "IN ?n" by a comparison with the parameters from n on.
std::string text_for(id_form form, std::string_view text, std::size_t number)
{
    const auto nth = [number](std::size_t offset) { return '?' + std::to_string(number + offset); };
    std::string comparison = "= " + nth(0);
    if (form == id_form::range) {
        comparison = "BETWEEN " + nth(0) + " AND " + nth(1);
    } else if (form == id_form::list) {
        comparison = "IN (" + nth(0);
        for (std::size_t offset = 1; offset != id_list_size; ++offset) {
            comparison += ", " + nth(offset);
        }
        comparison += ')';
    }
    return substitute(text, "IN " + nth(0), comparison);
}

/// The parameters of a list that get no id stay NULL, which equals no id.
void bind_ids(sqlite3_stmt* handle, int index, id_form form, array_of<std::int64_t> ids)
{
    if (form == id_form::range) {
        require_bound(handle, sqlite3_bind_int64(handle, index, ids.front()));
        require_bound(handle, sqlite3_bind_int64(handle, index + 1, ids.back()));
        return;
    }
    for (const std::int64_t id : ids) {
        require_bound(handle, sqlite3_bind_int64(handle, index++, id));
    }
}

int run_for_ids(session& db, const core::query_text& query, std::span<const parameter> values,
                const std::function<void(const row_source&)>& on_row)
{
    int changed = 0;
    for (array_of<std::int64_t> ids = values.back().ids; !ids.empty();) {
        const id_chunk chunk = first_chunk(ids);
        statement& prepared = db.prepared(query, static_cast<std::size_t>(chunk.form), [&] {
            return text_for(chunk.form, query.text, values.size());
        });
        execution row = start(prepared, values.first(values.size() - 1));
        bind_ids(prepared.handle(), static_cast<int>(values.size()), chunk.form,
                 ids.first(chunk.size));
        step_to_end(row, on_row);
        changed += db.connection().changes();
        ids = ids.subspan(chunk.size);
    }
    return changed;
}

} // namespace

stored_time decode_time(const row_source& row, int column) noexcept
{
    switch (row.type(column)) {
    case SQLITE_INTEGER:
        return {.second = row.integer(column)};
    case SQLITE_FLOAT: {
        const double time = row.real(column);
        return {.second = row.integer(column),
                .fraction = std::isfinite(time) ? time - std::trunc(time) : 0};
    }
    default:
        return {.second = std::numeric_limits<std::int64_t>::max()};
    }
}

execution start(statement& prepared, std::span<const parameter> values, bool copies_texts)
{
    prepared.prepare();
    bind_parameters(prepared.handle(), values, copies_texts);
    return execution(prepared.handle());
}

int run(session& db, const core::query_text& query, std::span<const parameter> values,
        const std::function<void(const row_source&)>& on_row)
{
    if (!values.empty() && values.back().type == parameter::kind::ids) {
        return run_for_ids(db, query, values, on_row);
    }
    execution row = start(db.prepared(query), values);
    step_to_end(row, on_row);
    return db.connection().changes();
}

} // namespace skein::sqlite
