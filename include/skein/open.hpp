#pragma once

#include <skein/asio.hpp>
#include <skein/database.hpp>
#include <skein/database_options.hpp>
#include <skein/export.hpp>
#ifdef SKEIN_WITH_POSTGRES
#include <skein/postgres/open.hpp>
#endif

#include <string>
#include <string_view>
#include <utility>

// The target skein::postgres defines SKEIN_WITH_POSTGRES for whoever links it. So the caller's
// code refers to PostgreSQL, and libskein does not. Each variant has a namespace of its own, so
// that one program may contain both.
#ifdef SKEIN_WITH_POSTGRES
#define SKEIN_OPEN_NAMESPACE with_postgres
#else
#define SKEIN_OPEN_NAMESPACE without_postgres
#endif

namespace skein::inline v1_0 {

/// Returns the engine that `skein::open` uses for a name.
///
/// Returns: `engine_kind::postgres` for a URL that begins with "postgresql://" or "postgres://",
/// and for a list with one of libpq's keywords, such as "host=db dbname=app". Everything else is a
/// path; so is whatever begins with "./" or "/".
[[nodiscard]] SKEIN_EXPORT engine_kind engine_of(std::string_view name);

} // namespace skein::inline v1_0

namespace skein::detail {

/// Throws `errc::invalid_argument` if the name is that of a PostgreSQL server.
SKEIN_EXPORT void refuse_unlinked_postgres(std::string_view name);

namespace SKEIN_OPEN_NAMESPACE {

/// `executor`: one, or none for a thread of its own.
template <class... Executor>
database open(std::string_view name, database_options options, const Executor&... executor)
{
#ifdef SKEIN_WITH_POSTGRES
    if (engine_of(name) == engine_kind::postgres) {
        return postgres::open(executor..., std::string(name), std::move(options));
    }
#else
    refuse_unlinked_postgres(name);
#endif
    return database(executor..., std::u8string(name.begin(), name.end()), std::move(options));
}

} // namespace SKEIN_OPEN_NAMESPACE

} // namespace skein::detail

namespace skein::inline v1_0::inline SKEIN_OPEN_NAMESPACE {

/// Opens a SQLite file or a PostgreSQL database, depending on `name`, and serves it on a thread of
/// its own.
///
///     const skein::database db = skein::open(config.database);
///
/// `name`: the path of a SQLite file in UTF-8, as for `database`, or a PostgreSQL connection
/// string, as for `postgres::open`; see `engine_of`.
/// Throws: what the constructor of `database` or `postgres::open` throws, and
/// `errc::invalid_argument` for a connection string if the calling code is not linked with
/// `skein::postgres`.
[[nodiscard]] inline database open(std::string_view name, database_options options = {})
{
    return detail::SKEIN_OPEN_NAMESPACE::open(name, std::move(options));
}

/// Opens a SQLite file or a PostgreSQL database, depending on `name`, and serves it on a strand
/// over the caller's executor.
[[nodiscard]] inline database open(const asio::any_io_executor& executor, std::string_view name,
                                   database_options options = {})
{
    return detail::SKEIN_OPEN_NAMESPACE::open(name, std::move(options), executor);
}

} // namespace skein::inline v1_0::inline SKEIN_OPEN_NAMESPACE

#undef SKEIN_OPEN_NAMESPACE
