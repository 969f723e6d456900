#pragma once

#include <skein/asio.hpp>
#include <skein/database.hpp>
#include <skein/database_options.hpp>
#include <skein/export.hpp>

#include <string>

namespace skein::postgres::inline v1_0 {

/// Opens a PostgreSQL database, for services that have outgrown one host, and serves it on a thread
/// of its own. It connects at the first use. Link `skein::postgres` for it.
///
///     const skein::database db = skein::postgres::open("host=db.internal dbname=app");
///
/// `connection`: a connection string as PostgreSQL's own programs take it, such as "host=db
/// dbname=app user=service" or "postgresql://service@db/app". Passwords may come from `PGPASSWORD`
/// or `~/.pgpass`; none is ever logged. The database must have the encoding UTF8 or SQL_ASCII;
/// otherwise all operations fail with `errc::storage_failure`.
/// Throws: `errc::invalid_argument` for a malformed connection string, and for invalid options.
[[nodiscard]] SKEIN_EXPORT database open(std::string connection, database_options options = {});

/// Opens a PostgreSQL database, and serves it on a strand over the caller's executor. Nothing
/// blocks that executor, except that libpq looks up a host's name when it connects.
///
/// The database keeps the executor's context running for a second after its last wait has ended. It
/// works only while that context runs, so `io_context::stop` loses the acks that are not sent yet.
[[nodiscard]] SKEIN_EXPORT database open(const asio::any_io_executor& executor,
                                         std::string connection, database_options options = {});

} // namespace skein::postgres::inline v1_0
