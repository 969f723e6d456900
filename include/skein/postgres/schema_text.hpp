#pragma once

#include <skein/export.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace skein::postgres::inline v1_0 {

/// Returns the SQL that creates or upgrades skein's tables and functions, for services that run
/// their own migrations and set `database_options::create_schema` to false.
///
/// It is a single statement. Run it with the schema of your choice first in the `search_path`:
///
///     PGOPTIONS='-c search_path=jobs' psql -v ON_ERROR_STOP=1 --file=skein.sql app
///
/// It changes no other schema, and fails if only a later schema of the path has an installation. It
/// can be run again, and keeps all rows. The role of your service then needs `USAGE` of the schema
/// and its sequences, `SELECT`, `INSERT`, `UPDATE` and `DELETE` on its tables, and `EXECUTE` on its
/// functions. Objects that a later run adds are granted to the same roles.
///
/// The script upgrades the schema of any earlier release. It fails if a newer release has upgraded
/// the schema, and an upgrade fails if `prefixes` leaves out a transport that the schema has.
///
/// `prefixes`: the prefixes of the transports that you use; see `transport_options`.
/// Throws: `errc::invalid_argument` for an invalid prefix.
[[nodiscard]] SKEIN_EXPORT std::string schema_text(const std::vector<std::string_view>& prefixes = {
                                                       "harel"});

} // namespace skein::postgres::inline v1_0
