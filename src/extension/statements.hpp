// The prepared statements that the functions keep on a program's connection.

#pragma once

#include "sqlite/c_api/query.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/c_api/transaction.hpp"
#include "sqlite/sql/catalog.hpp"
#include "sqlite/sql/extension/host.hpp"
#include "sqlite/sql/extension/type_checks.hpp"
#include "sqlite/store/schema/file_tables.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace skein::extension {

namespace store = sqlite::store;
namespace type_checks = sqlite::sql::extension::type_checks;

/// Refuses rows whose values have other types than a function returns. `check` is one of
/// `type_checks`. Throws `sqlite::api_error`, "Invalid column type …".
///
/// The store reads the rows of other programs as well as it can, since one bad row must not stop a
/// service. SQL callers get an error instead, since they would take 0 or an empty result to mean
/// that there is nothing.
template <class Parameters, class Result>
void require_types(sqlite::session& db, const sqlite::query<Parameters, Result>& check,
                   const Parameters& arguments = {})
{
    if (const std::optional<std::string> mismatch = check(db, arguments)) {
        throw sqlite::api_error(SQLITE_MISMATCH, "Invalid column type " + *mismatch);
    }
}

/// The savepoint in which a function writes.
inline constexpr std::string_view savepoint_name = "skein_function";

/// The prepared statements of one connection, each prepared when it is first used.
struct prepared_statements {
    explicit prepared_statements(sqlite::connection connection)
        : tables(connection),
          take_write_lock(connection, sqlite::sql::extension::host::take_write_lock),
          begin_read(connection, sqlite::sql::catalog::begin_read),
          savepoint(connection, std::string(savepoint_name))
    {
    }

    store::file_tables tables;
    sqlite::statement take_write_lock;
    sqlite::statement begin_read;
    sqlite::savepoint savepoint;
};

} // namespace skein::extension
