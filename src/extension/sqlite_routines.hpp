#pragma once

struct sqlite3_api_routines;

namespace skein::extension {

/// Routes all calls to the SQLite library that loads the extension, for as long as the process
/// lives. Returns false if another SQLite came first: connections would be handed to the wrong
/// library. Thread-safety: safe from any thread.
[[nodiscard]] bool adopt_sqlite(const sqlite3_api_routines* routines) noexcept;

/// Whether there is a SQLite to call.
[[nodiscard]] bool has_sqlite() noexcept;

} // namespace skein::extension
