#pragma once

#include "sqlite/c_api/query.hpp"
#include "sqlite/c_api/session.hpp"

#include <compare>
#include <cstdint>
#include <functional>
#include <limits>
#include <string_view>

// Walking rows in the order of a time column, whatever other programs have stored there; see
// `stored_time`.

namespace skein::sqlite::store {

/// The exact position of a row in the order of a time column, with the id as the tie-breaker. By
/// default, it is before every row.
struct time_cursor {
    std::int64_t second = std::numeric_limits<std::int64_t>::min(); ///< truncated toward zero
    double fraction = 0;                                            ///< the truncated part
    std::int64_t id = std::numeric_limits<std::int64_t>::min();

    friend auto operator<=>(const time_cursor&, const time_cursor&) = default;

    /// After every row.
    [[nodiscard]] static constexpr time_cursor end() noexcept
    {
        constexpr auto largest = std::numeric_limits<std::int64_t>::max();
        return {largest, 0, largest};
    }
};

/// The position of the row with this time and id.
[[nodiscard]] inline time_cursor cursor_at(const stored_time& time, std::int64_t id) noexcept
{
    return {.second = time.second, .fraction = time.fraction, .id = id};
}

enum class time_direction { ascending, descending };

/// The rows of a queue that can be walked, and the time that orders them.
enum class timed_rows {
    dead,       ///< by the time of death
    scheduled,  ///< by due time
    pending,    ///< those of one priority, by due time
    processing, ///< by the end of the lease
};

struct time_order {
    timed_rows rows;
    std::string_view queue;
    std::int64_t priority = 0; ///< of pending jobs
    time_direction direction = time_direction::ascending;

    /// The position before the first row.
    [[nodiscard]] time_cursor begin() const noexcept
    {
        return direction == time_direction::ascending ? time_cursor() : time_cursor::end();
    }
};

using time_visitor = std::function<bool(const time_cursor&)>;

/// Calls `visit` with the position of each row after `after`, until it returns false. Returns
/// whether the walk reached the end. The rows before `after` cost nothing; see time_order.sql. Only
/// reads. `visit` must not walk the same rows.
bool walk_in_time_order(session& db, const time_order& order, const time_cursor& after,
                        const time_visitor& visit);

} // namespace skein::sqlite::store
