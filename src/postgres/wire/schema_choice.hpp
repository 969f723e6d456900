#pragma once

#include "postgres/wire/rows.hpp"

#include <string>

namespace skein::postgres {

/// The one schema that a database uses for all its tables and functions.
struct schema_choice {
    std::string name; ///< empty while no schema of the search path exists
    /// Describes why the search path is ambiguous; empty if it is not.
    std::string ambiguity = {};
    /// Why skein must not be installed in it for the first time; empty if it may be.
    std::string objection = {};
    /// Names the user's tables that keep the schema first on the search path of the user's
    /// statements; empty if it comes last.
    std::string leading_tables = {};
};

/// What resolves a `schema_choice::ambiguity`.
inline constexpr const char* ambiguity_remedy =
    "name one schema in the option `schema` (`--schema` of the command), or as the whole "
    "search_path";

/// What resolves `schema_choice::leading_tables`.
inline constexpr const char* leading_tables_remedy =
    "compare each with any table of the same name that it hides, and move it to a schema of your "
    "own with ALTER TABLE ... SET SCHEMA";

/// Chooses the first schema of `search_path`, the result of `sql::schema::search_path`. Throws
/// `errc::invalid_argument` if only a later one has an installation: that may have this program's
/// jobs, or those of another tenant.
[[nodiscard]] schema_choice choose_schema(rows search_path);

/// The choice for a schema that the options name. `leading_tables` is the result of
/// `sql::schema::leading_tables`.
[[nodiscard]] schema_choice named_schema(const std::string& name, rows leading_tables);

} // namespace skein::postgres
