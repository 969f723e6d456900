#pragma once

#include "sqlite/c_api/connection.hpp"

namespace skein::sqlite::store {

/// Gives the connection of an outbox, or of a program that loads the extension, the protections
/// that skein's own connection has. Throws `api_error` if it could write to an unsafe location.
void protect_foreign_connection(sqlite::connection target);

} // namespace skein::sqlite::store
