#pragma once

#include "sqlite/c_api/connection.hpp"

namespace skein::sqlite {

/// If this SQLite has the WAL-reset bug, replaces the automatic checkpoints of a program's own
/// connection with safe ones; engine/checkpoint_guard.hpp says why they are. Keeps their threshold.
/// Does nothing if the connection has none, or has a hook of its own.
void make_checkpoints_safe(connection target);

} // namespace skein::sqlite
