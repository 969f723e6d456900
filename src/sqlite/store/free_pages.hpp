#pragma once

#include "sqlite/c_api/connection.hpp"
#include "sqlite/store/slices.hpp"

#include <cstdint>
#include <functional>

// Deleted rows leave free pages in a file. SQLite's incremental auto-vacuum removes them a few at a
// time, by filling them with the last pages of the file. It needs pointer maps, which a file has
// only if that was decided before its first write.

namespace skein::sqlite::store {

/// Giving back fewer bytes than this is not worth the writes.
inline constexpr std::int64_t min_returned_bytes = std::int64_t{256} * 1024;

/// Switches on incremental auto-vacuum if nothing has been written to the file yet. That fixes the
/// page size, so call it after `sqlite_options::on_open`, but before setting the journal mode.
void make_shrinkable_if_new(sqlite::connection connection);

/// Whether the file has incremental auto-vacuum, no matter who has switched it on.
[[nodiscard]] bool is_shrinkable(sqlite::connection connection);

/// Whether the file has more free pages than ordinary work would soon use again.
[[nodiscard]] bool has_many_free_pages(sqlite::connection connection);

/// Removes at most `limit` free pages from a shrinkable file, inside a write transaction. With a
/// write-ahead log, the file itself becomes shorter at the next complete checkpoint.
///
/// SQLite may search the whole list of free pages for each one, so `limit` does not bound the time.
/// The slice also ends if `has_time` returns false after a page.
[[nodiscard]] slice_outcome remove_free_pages(sqlite::connection connection, std::int64_t limit,
                                              const std::function<bool()>& has_time);

} // namespace skein::sqlite::store
