#pragma once

#include "postgres/wire/rows.hpp"

#include <string>

namespace skein::postgres {

/// The one schema that a database uses for all its tables and functions.
struct schema_choice {
    std::string name; ///< empty while no schema of the search path exists
    /// Describes why the search path is ambiguous; empty if it is not.
    std::string ambiguity = {};
};

/// What resolves a `schema_choice::ambiguity`.
inline constexpr const char* ambiguity_remedy =
    "name one schema in the option `schema` (`--schema` of the command), or as the whole "
    "search_path";

/// Chooses the first schema of `search_path`, the result of `sql::schema::search_path`. Throws
/// `errc::invalid_argument` if only a later one has an installation: that may have this program's
/// jobs, or those of another tenant.
[[nodiscard]] schema_choice choose_schema(rows search_path);

} // namespace skein::postgres
