#include "extension/table_functions.hpp"

#include "core/format.hpp"
#include "extension/host.hpp"
#include "sqlite/sql/extension/host.hpp"

#include <absl/strings/str_replace.h>

#include <new>
#include <span>
#include <string>

namespace skein::extension {

namespace {

/// A function on one connection. SQLite owns it.
struct table_definition {
    table_function signature;
    std::shared_ptr<host_connection> host;
};

/// The virtual table behind a table function. SQLite connects it when a statement first names the
/// function.
struct function_table : sqlite3_vtab {
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init): the base is value-initialized
    function_table(table_definition target, std::string_view schema)
        : sqlite3_vtab(), function(std::move(target)), is_temporary(schema == "temp")
    {
    }

    table_definition function;
    bool is_temporary;
};

struct row_cursor : sqlite3_vtab_cursor {
    result_rows rows;
    std::size_t position = 0;
};

/// The names of the hidden columns cannot clash with those of a table in the same statement.
std::string declaration_of(const table_function& signature)
{
    std::string text = "CREATE TABLE t (";
    for (const std::string_view column : signature.columns) {
        text.append("\"").append(column).append("\",");
    }
    for (const std::string_view parameter : signature.parameters) {
        text.append("\"argument ").append(parameter).append("\" HIDDEN,");
    }
    text.back() = ')';
    return text;
}

/// The second of `names` is that of the table's schema.
int connect_table(sqlite3* handle, void* data, int /*count*/, const char* const* names,
                  sqlite3_vtab** result, char** /*error*/) noexcept
{
    const auto& target = *static_cast<const table_definition*>(data);
    try {
        int code = sqlite3_declare_vtab(handle, declaration_of(target.signature).c_str());
        if (code == SQLITE_OK && target.signature.writes) {
            code = sqlite3_vtab_config(handle, SQLITE_VTAB_DIRECTONLY);
        }
        if (code == SQLITE_OK) {
            *result = new function_table(target, names[1]);
        }
        return code;
    } catch (const std::bad_alloc&) {
        return SQLITE_NOMEM;
    }
}

int disconnect_table(sqlite3_vtab* table) noexcept
{
    delete static_cast<function_table*>(table);
    return SQLITE_OK;
}

int disconnect_close_hook(sqlite3_vtab* table) noexcept
{
    static_cast<function_table*>(table)->function.host->release();
    return disconnect_table(table);
}

/// Accepts only a plan in which all arguments are known.
int choose_plan(sqlite3_vtab* table, sqlite3_index_info* plan) noexcept
{
    const table_function& signature = static_cast<function_table*>(table)->function.signature;
    bool has_arguments = false;
    for (int index = 0; index != plan->nConstraint; ++index) {
        const auto& constraint = plan->aConstraint[index];
        const int parameter = constraint.iColumn - static_cast<int>(signature.columns.size());
        if (parameter < 0 || constraint.op != SQLITE_INDEX_CONSTRAINT_EQ) {
            continue;
        }
        if (constraint.usable == 0) {
            return SQLITE_CONSTRAINT;
        }
        plan->aConstraintUsage[index] = {parameter + 1, 1};
        has_arguments = true;
    }
    // The cost makes the function the outer loop of a join, so that it is not called repeatedly.
    // SQLite also asks about parts of a WHERE clause, without the arguments.
    plan->estimatedCost = has_arguments ? 1e12 : 1e30;
    plan->estimatedRows = 1;
    return SQLITE_OK;
}

int open_cursor(sqlite3_vtab* /*table*/, sqlite3_vtab_cursor** result) noexcept
{
    *result = new (std::nothrow) row_cursor{};
    return *result == nullptr ? SQLITE_NOMEM : SQLITE_OK;
}

int close_cursor(sqlite3_vtab_cursor* cursor) noexcept
{
    delete static_cast<row_cursor*>(cursor);
    return SQLITE_OK;
}

result_rows run_table_function(const function_table& table, std::size_t count,
                               sqlite3_value** arguments)
{
    const table_function& signature = table.function.signature;
    host_connection& host = *table.function.host;
    if (count + signature.optional_count < signature.parameters.size()) {
        throw bad_argument(core::format("{}: the argument {} is missing", signature.name,
                                        signature.parameters[count]));
    }
    if (signature.writes && !table.is_temporary && !host.connection().has_write_lock()) {
        throw bad_argument(std::string(signature.name) +
                           ": the connection lacks the extension's temporary tables; load the"
                           " extension after PRAGMA temp_store, and outside a transaction");
    }
    function_call call(nullptr, signature.name, std::span(signature.parameters).first(count),
                       arguments, host);
    result_rows rows;
    host.run_call([&] { rows = signature.run(call); });
    return rows;
}

int call_table_function(sqlite3_vtab_cursor* base, int /*plan*/, const char* /*plan_name*/,
                        int count, sqlite3_value** arguments) noexcept
{
    auto& cursor = *static_cast<row_cursor*>(base);
    auto& table = *static_cast<function_table*>(cursor.pVtab);
    try {
        cursor.rows = run_table_function(table, static_cast<std::size_t>(count), arguments);
        cursor.position = 0;
        return SQLITE_OK;
    } catch (...) {
        const call_error error = current_error(table.function.signature.name);
        sqlite3_free(table.zErrMsg);
        table.zErrMsg =
            error.message.empty() ? nullptr : sqlite3_mprintf("%s", error.message.c_str());
        return error.code;
    }
}

int next_row(sqlite3_vtab_cursor* cursor) noexcept
{
    ++static_cast<row_cursor*>(cursor)->position;
    return SQLITE_OK;
}

int is_at_end(sqlite3_vtab_cursor* base) noexcept
{
    const auto& cursor = *static_cast<row_cursor*>(base);
    return cursor.position >= cursor.rows.size() ? 1 : 0;
}

int read_column(sqlite3_vtab_cursor* base, sqlite3_context* context, int number) noexcept
{
    const auto& cursor = *static_cast<row_cursor*>(base);
    const std::vector<column_value>& row = cursor.rows[cursor.position];
    const auto index = static_cast<std::size_t>(number);
    const column_value* const value = index < row.size() ? &row[index] : nullptr;
    if (const auto* const integer = std::get_if<std::int64_t>(value)) {
        sqlite3_result_int64(context, *integer);
    } else if (const auto* const real = std::get_if<double>(value)) {
        sqlite3_result_double(context, *real);
    } else if (const auto* const text = std::get_if<std::string>(value)) {
        sqlite3_result_text64(context, text->data(), text->size(), SQLITE_TRANSIENT, SQLITE_UTF8);
    }
    return SQLITE_OK;
}

int read_rowid(sqlite3_vtab_cursor* cursor, sqlite3_int64* rowid) noexcept
{
    *rowid = static_cast<sqlite3_int64>(static_cast<row_cursor*>(cursor)->position);
    return SQLITE_OK;
}

sqlite3_module make_module(int (*disconnect)(sqlite3_vtab*))
{
    sqlite3_module module{};
    module.xCreate = connect_table; // since both are the same, the table needs no CREATE statement
    module.xConnect = connect_table;
    module.xBestIndex = choose_plan;
    module.xDisconnect = disconnect;
    module.xDestroy = disconnect;
    module.xOpen = open_cursor;
    module.xClose = close_cursor;
    module.xFilter = call_table_function;
    module.xNext = next_row;
    module.xEof = is_at_end;
    module.xColumn = read_column;
    module.xRowid = read_rowid;
    return module;
}

void create_module(const sqlite3_module& module, const table_definition& target)
{
    const sqlite::connection connection = target.host->connection();
    // SQLite frees the definition, even when it refuses the module.
    auto owned = std::make_unique<table_definition>(target);
    const auto destroy = [](void* data) { delete static_cast<table_definition*>(data); };
    if (sqlite3_create_module_v2(connection.handle(), target.signature.name, &module,
                                 owned.release(), destroy) != SQLITE_OK) {
        throw connection.last_error();
    }
}

void create_temporary_table(sqlite::connection connection, const char* name)
{
    namespace statements = sqlite::sql::extension::host;
    const auto execute = [&](std::string_view statement) {
        connection.execute(absl::StrReplaceAll(std::string(statement), {{"<name>", name}}));
    };
    try {
        // A table of an earlier load would go on using the state of that load.
        if (sqlite::session db(connection);
            statements::has_temporary_function(db, {.name = name})) {
            execute(statements::drop_temporary_function);
        }
        execute(statements::create_temporary_function);
    } catch (const sqlite::api_error& failure) {
        // PRAGMA query_only or an authorizer must not keep a program from the other functions.
        if (failure.primary_code() != SQLITE_READONLY && failure.primary_code() != SQLITE_AUTH) {
            throw;
        }
    }
}

} // namespace

void define(const std::shared_ptr<host_connection>& host,
            const std::vector<table_function>& functions)
{
    static const sqlite3_module module = make_module(disconnect_table);
    for (const table_function& signature : functions) {
        create_module(module, {signature, host});
        if (signature.writes) {
            create_temporary_table(host->connection(), signature.name);
        }
    }
}

void release_at_close(const std::shared_ptr<host_connection>& host)
{
    static const sqlite3_module module = make_module(disconnect_close_hook);
    const table_function hook{.name = "skein_at_close",
                              .parameters = {},
                              .columns = {"unused"},
                              .run = [](function_call&) { return result_rows(); }};
    create_module(module, {hook, host});
    host->connection().execute(sqlite::sql::extension::host::connect_close_hook);
}

} // namespace skein::extension
