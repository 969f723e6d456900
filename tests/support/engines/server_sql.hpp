#pragma once

#include <skein/transaction.hpp>

#include <cstddef>
#include <string_view>

namespace skein::support {

/// Whether this program is linked with `skein::postgres`.
[[nodiscard]] bool has_postgres_engine() noexcept;

/// Calls `postgres::execute`, and returns the number of rows. A test that uses this function is
/// compiled once for the builds with and without PostgreSQL.
std::size_t execute_on_server(transaction& tx, std::string_view sql);

} // namespace skein::support
