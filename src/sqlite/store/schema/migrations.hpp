#pragma once

#include "sqlite/store/schema/catalog.hpp"
#include "sqlite/store/schema/schema.hpp"

#include <string>
#include <vector>

// Chooses the statements of `sql/migrations` that a file needs; see "Migrations" in
// src/sqlite/README.md.

namespace skein::sqlite::store {

struct migration_plan {
    /// The file as it will be after the statements.
    catalog result;
    /// Empty if the file has the current format.
    std::vector<std::string> statements = {};
    std::vector<std::string> warnings = {};
    /// Those that the file has, if there are statements.
    std::vector<schema> schemas = {};
    bool converts_preview = false; ///< see `upgrade_plan`
    bool moves_rows = false;       ///< see `upgrade_plan`

    void add(std::string statement);
};

/// Only reads the file.
[[nodiscard]] migration_plan plan_migrations(const catalog& file);

} // namespace skein::sqlite::store
