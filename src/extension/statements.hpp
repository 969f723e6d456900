// The prepared statements that the functions keep on a program's connection.

#pragma once

#include "sqlite/c_api/statement.hpp"
#include "sqlite/c_api/transaction.hpp"
#include "sqlite/sql/catalog.hpp"
#include "sqlite/sql/extension/host.hpp"
#include "sqlite/store/schema/file_tables.hpp"

#include <string>
#include <string_view>

namespace skein::extension {

namespace store = sqlite::store;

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
