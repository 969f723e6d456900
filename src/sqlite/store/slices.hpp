#pragma once

#include "sqlite/c_api/connection.hpp"
#include "sqlite/c_api/session.hpp"
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

// Limits on how long one step may occupy the connection, since other operations wait meanwhile.

namespace skein::sqlite::store {

/// A page of a filtered list ends after skipping this many rows.
inline constexpr std::int64_t max_skipped_rows = 1000;

/// Throws if a statement has changed fewer rows than an index listed: the file is damaged, or a
/// user's trigger ignores the change. A caller that tried again would loop forever.
inline void require_changed(std::int64_t changed, std::size_t listed)
{
    if (std::cmp_less(changed, listed)) {
        throw sqlite::api_error(SQLITE_CORRUPT_INDEX,
                                "rows that an index lists cannot be changed: check your triggers, "
                                "and run PRAGMA integrity_check");
    }
}

/// Bounds a slice of work in bytes. SQLite keeps a copy in memory of each page that a transaction
/// changes, and it rewrites the whole payload of a row to change one column. So a limit in rows is
/// not enough.
class page_budget {
public:
    explicit page_budget(sqlite::connection connection) noexcept
        : connection_(connection), initial_pages_(page_io_count())
    {
    }

    [[nodiscard]] bool is_spent() const noexcept
    {
        constexpr std::uint32_t max_pages = 4096; // 16 MB, with SQLite's default size
        return page_io_count() - initial_pages_ >= max_pages;
    }

private:
    /// The number of pages read and written. The counters wrap around.
    [[nodiscard]] std::uint32_t page_io_count() const noexcept
    {
        std::uint32_t sum = 0;
        for (const int counter : {SQLITE_DBSTATUS_CACHE_MISS, SQLITE_DBSTATUS_CACHE_WRITE}) {
            int pages = 0;
            int highest = 0;
            sqlite3_db_status(connection_.handle(), counter, &pages, &highest, 0);
            sum += static_cast<std::uint32_t>(pages);
        }
        return sum;
    }

    sqlite::connection connection_;
    std::uint32_t initial_pages_;
};

struct slice_outcome {
    std::int64_t rows = 0;
    bool may_have_more = false;
};

/// Works on at most `limit` rows, and on fewer if they are large. `step(n)` works on the next n
/// rows, and returns how many there were.
template <class Step>
slice_outcome run_slice(sqlite::connection connection, std::int64_t limit, Step step)
{
    constexpr std::int64_t largest_step = 64;
    const page_budget budget(connection);
    slice_outcome slice{0, true};
    for (std::int64_t size = 2; slice.may_have_more && slice.rows < limit && !budget.is_spent();
         size = std::min(2 * size, largest_step)) {
        const std::int64_t step_size = std::min(size, limit - slice.rows);
        const std::int64_t step_rows = step(step_size);
        slice = {slice.rows + step_rows, step_rows >= step_size};
    }
    return slice;
}

/// Runs a slice within the session's `write_limits`, which allow fewer rows on a full disk.
template <class Step>
slice_outcome run_slice(session& db, std::int64_t limit, Step step)
{
    return run_slice(db.connection(), std::min(limit, db.limits.max_rows), std::move(step));
}

} // namespace skein::sqlite::store
