#include "sqlite/store/free_pages.hpp"

#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/c_api/statement.hpp"

#include <algorithm>

namespace skein::sqlite::store {

namespace {

std::int64_t count_free_pages(sqlite::connection connection)
{
    return query_integer(connection, "PRAGMA freelist_count").value_or(0);
}

} // namespace

/// If another program creates a file without pointer maps between the two statements, SQLite
/// ignores the second one.
void make_shrinkable_if_new(sqlite::connection connection)
{
    if (!database_file(connection).empty() && query_integer(connection, "PRAGMA page_count") == 0) {
        connection.execute("PRAGMA auto_vacuum = INCREMENTAL");
    }
}

bool is_shrinkable(sqlite::connection connection)
{
    constexpr std::int64_t incremental = 2;
    return query_integer(connection, "PRAGMA auto_vacuum") == incremental;
}

bool has_many_free_pages(sqlite::connection connection)
{
    const std::int64_t free_pages = count_free_pages(connection);
    const std::int64_t pages = query_integer(connection, "PRAGMA page_count").value_or(0);
    const std::int64_t page_size = query_integer(connection, "PRAGMA page_size").value_or(0);
    return free_pages * page_size >= min_returned_bytes && free_pages >= pages / 10;
}

slice_outcome remove_free_pages(sqlite::connection connection, std::int64_t limit,
                                const std::function<bool()>& has_time)
{
    const std::int64_t before = count_free_pages(connection);
    for (std::int64_t page = 0; page < std::min(before, limit); ++page) {
        connection.execute("PRAGMA incremental_vacuum(1)");
        if (!has_time()) {
            break;
        }
    }
    const std::int64_t left = count_free_pages(connection);
    return {.rows = before - left, .may_have_more = left != 0 && left < before};
}

} // namespace skein::sqlite::store
