#pragma once

#include "sqlite/c_api/session.hpp"

namespace skein::sqlite::store {

/// skein 0.2 and 0.3 accepted names of any length. Throws `outdated_schema` if one of them has
/// written the file, and a name in use is now too long. `db` must have stand-ins for missing
/// tables.
void refuse_long_names(session& db);

} // namespace skein::sqlite::store
