#pragma once

#include "sqlite/c_api/connection.hpp"
#include "sqlite/store/schema/schema.hpp"

#include <cstdint>

namespace skein::sqlite::store {

/// Turns the tables `messages` and `groups` of the format's first versions, or `messages` alone,
/// into those of this transport, and upgrades them. Needs a write transaction with a savepoint.
///
/// Returns false if there are none, or if they do not have exactly the format's columns. Throws
/// `core::invalid_argument` if the transport has messages. Its empty tables are replaced, but the
/// numbers that they have used are not reused.
bool adopt_unprefixed(sqlite::connection connection, const schema& transport, std::int64_t now);

} // namespace skein::sqlite::store
