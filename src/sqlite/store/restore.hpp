#pragma once

#include "sqlite/c_api/session.hpp"

// Keeps a restored backup from repeating ids, offsets and fences; see sql/restore.sql.

namespace skein::sqlite::store {

/// Marks a file as a backup, unless it has none of skein's tables.
void mark_as_backup(sqlite::connection copy);

/// If the file has that mark, moves its sequences ahead, removes the mark and returns true. Needs
/// the write lock. If a statement fails, a later call does the rest.
bool skip_numbers_of_original(session& db);

} // namespace skein::sqlite::store
