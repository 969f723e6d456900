#pragma once

#include "postgres/wire/rows.hpp"

#include <string>

namespace skein::postgres {

/// The one schema that a database uses for all its tables and functions.
struct schema_choice {
    std::string name;     ///< empty while no schema of the search path exists
    bool is_first = true; ///< whether the search path begins with it
    /// Describes why the search path is ambiguous; empty if it is not.
    std::string ambiguity = {};
};

/// What resolves a `schema_choice::ambiguity`.
inline constexpr const char* ambiguity_remedy =
    "name one schema in postgres_options::schema, or as the whole search_path";

/// Chooses the first schema that has an installation of skein, or else the first one. `search_path`
/// is the result of `sql::schema::search_path`.
[[nodiscard]] schema_choice choose_schema(rows search_path);

} // namespace skein::postgres
