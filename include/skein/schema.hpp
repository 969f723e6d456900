#pragma once

#include <skein/export.hpp>

#include <string>
#include <string_view>
#include <vector>

struct sqlite3;

/// The tables of a SQLite file as SQL. If you run your own migrations, take the statements from
/// here, and open databases with `database_options::create_schema = false`.
///
/// Run the statements in order, in one write transaction (`BEGIN IMMEDIATE`). They have no `;` at
/// the end and no parameters to bind. They include the triggers that skein otherwise installs only
/// when a feature such as unique keys is first used, and those triggers slow down every job.
namespace skein::schema::inline v1_0 {

/// The schemas that a file can have. Each is either complete or absent.
enum class tables {
    /// Queues, results, streams, notifications, schedules, locks, rate limits and workers.
    main,
    /// The messages and groups of one `skein::transport`, and workers.
    transport,
};

/// Returns the statements that create a schema in a file that has none of its tables.
///
/// `prefix`: the prefix of a transport, as in `transport_options`; ignored for the main schema.
/// Throws: `skein::error` with `errc::invalid_argument` for an invalid prefix, and for an invalid
/// value of `tables`.
[[nodiscard]] SKEIN_EXPORT std::vector<std::string> create(tables what,
                                                           std::string_view prefix = "harel");

/// Returns the statements that give this file the current schema, or none if it has that schema
/// already. It only reads the file, which honker, harel or an earlier skein may have written. Call
/// it inside the transaction that runs the statements, so that only one of several programs that
/// start together does the work.
///
/// The contents of the tables stay. If a honker release without the state `scheduled` has made the
/// file, stop its programs first: jobs that are due in the future, by SQLite's clock, become
/// scheduled, and pending jobs without attempts left become dead letters.
///
/// Throws: the same errors as `create`, also for a null connection; `errc::schema_too_new` if a
/// newer skein has made the tables incompatible with this version; and the errors of reading the
/// file.
/// Threads: no other thread may use the connection meanwhile.
[[nodiscard]] SKEIN_EXPORT std::vector<std::string> upgrade(sqlite3* connection, tables what,
                                                            std::string_view prefix = "harel");

} // namespace skein::schema::inline v1_0
