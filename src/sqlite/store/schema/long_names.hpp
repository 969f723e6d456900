#pragma once

#include "sqlite/store/schema/catalog.hpp"
#include "sqlite/store/schema/migrations.hpp"

namespace skein::sqlite::store {

/// skein 0.1 to 0.3 accepted names and keys of any length. Adds the statements that shorten those
/// which are too long today, and a warning for each. It is no migration in SQL, because SQLite has
/// no SHA-256.
void plan_shorter_names(const catalog& file, migration_plan& plan);

} // namespace skein::sqlite::store
