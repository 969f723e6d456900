#include "sqlite/engine/user_sql.hpp"

#include "sqlite/c_api/statement.hpp"
#include "sqlite/engine/errors.hpp"

#include <SQLiteCpp/Database.h>

#include <new>
#include <span>
#include <variant>

namespace skein::sqlite::engine {

namespace {

/// Returns SQLite's result code. The value must outlive the execution.
int bind_user_value(sqlite3_stmt* handle, int index, const sql_value::variant& value)
{
    if (const auto* const integer = std::get_if<std::int64_t>(&value)) {
        return sqlite3_bind_int64(handle, index, *integer);
    }
    if (const auto* const real = std::get_if<double>(&value)) {
        return sqlite3_bind_double(handle, index, *real);
    }
    if (const auto* const text = std::get_if<std::string>(&value)) {
        return sqlite3_bind_text64(handle, index, text->data(), text->size(), SQLITE_STATIC,
                                   SQLITE_UTF8);
    }
    if (const auto* const bytes = std::get_if<std::vector<std::byte>>(&value)) {
        // The null pointer of an empty vector would bind NULL.
        return bytes->empty() ? sqlite3_bind_zeroblob(handle, index, 0)
                              : sqlite3_bind_blob64(handle, index, bytes->data(), bytes->size(),
                                                    SQLITE_STATIC);
    }
    return sqlite3_bind_null(handle, index);
}

/// To SQLite, `$2` is a name, and its index depends on where it first appears.
void bind_by_number(sqlite3_stmt* handle, const std::vector<sql_value>& values)
{
    for (int index = 1; index <= sqlite3_bind_parameter_count(handle); ++index) {
        const char* const name = sqlite3_bind_parameter_name(handle, index);
        const std::string placeholder = name != nullptr ? name : "?";
        const std::size_t number = runtime::placeholder_number(placeholder);
        if (number == 0 || number > values.size()) {
            throw error(errc::invalid_argument, "sql: the statement has the placeholder '" +
                                                    placeholder + "'; use $1, $2 and so on");
        }
        if (const int code = bind_user_value(handle, index, values[number - 1].content());
            code != SQLITE_OK) {
            throw api_error(code, sqlite3_errstr(code));
        }
    }
}

sql_value read_user_value(const execution& cursor, int column)
{
    switch (cursor.type(column)) {
    case SQLITE_INTEGER:
        return cursor.integer(column);
    case SQLITE_FLOAT:
        return cursor.real(column);
    case SQLITE_TEXT:
        return cursor.text(column);
    case SQLITE_BLOB:
        return std::as_bytes(std::span<const char>(cursor.text(column)));
    default:
        return std::nullopt;
    }
}

runtime::statement_result read_user_rows(sqlite3_stmt* handle)
{
    runtime::statement_result result;
    execution cursor(handle);
    for (; cursor.step(); ++result.rows) {
        for (int column = 0; column != sqlite3_column_count(handle); ++column) {
            result.values.push_back(read_user_value(cursor, column));
        }
    }
    // The names come last, because the first step may find that the schema has changed.
    for (int column = 0; column != sqlite3_column_count(handle); ++column) {
        const char* const name = sqlite3_column_name(handle, column);
        if (name == nullptr) {
            throw std::bad_alloc();
        }
        result.columns.emplace_back(name);
    }
    return result;
}

/// After other statements, SQLite still reports the changes of an earlier one.
bool counts_its_changes(sqlite3_stmt* handle, std::string_view verb)
{
    return verb == "insert" || verb == "replace" || verb == "update" || verb == "delete" ||
           (verb == "with" && sqlite3_stmt_readonly(handle) == 0);
}

} // namespace

runtime::statement_result run_user_sql(const SQLite::Database& database, const std::string& file,
                                       runtime::callback_mode mode, std::string_view text,
                                       const std::vector<sql_value>& values)
{
    const std::string verb = runtime::check_statement(text, values, runtime::sql_dialect::sqlite);
    const sqlite::connection link(database.getHandle());
    try {
        // It is not kept for later calls, because `callback_guard` judges it when it is prepared.
        statement prepared(link, text);
        prepared.prepare();
        bind_by_number(prepared.handle(), values);
        runtime::statement_result result = read_user_rows(prepared.handle());
        if (counts_its_changes(prepared.handle(), verb)) {
            result.changed_rows = static_cast<std::size_t>(link.changes());
        }
        return result;
    } catch (const api_error& failure) {
        if (mode == runtime::callback_mode::reading && failure.primary_code() == SQLITE_AUTH) {
            throw runtime::write_in_read_error();
        }
        throw to_error(failure, file);
    }
}

} // namespace skein::sqlite::engine
