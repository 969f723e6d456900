#include "sqlite/store/queue/time_order.hpp"

#include "sqlite/sql/queue/dead_letters.hpp"
#include "sqlite/sql/queue/list.hpp"
#include "sqlite/sql/queue/time_order.hpp"

#include <cstddef>
#include <optional>

namespace skein::sqlite::store {

namespace time_order_sql = sql::queue::time_order;

namespace {

/// The bounds and queries of one direction.
struct walk_plan {
    time_cursor begin;
    time_cursor end;
    /// The rows at the end of time where the walk begins.
    decltype(time_order_sql::earliest_asc)& near_end;
    /// The other rows with the cursor's time.
    decltype(time_order_sql::same_time_asc)& same_time;
    /// The rows with the times that follow.
    decltype(time_order_sql::later_asc)& following;
    /// The rows at the other end of time.
    decltype(time_order_sql::latest_asc)& far_end;
};

const walk_plan& plan_for(time_direction direction) noexcept
{
    static constexpr walk_plan ascending{.begin = time_cursor(),
                                         .end = time_cursor::end(),
                                         .near_end = time_order_sql::earliest_asc,
                                         .same_time = time_order_sql::same_time_asc,
                                         .following = time_order_sql::later_asc,
                                         .far_end = time_order_sql::latest_asc};
    static constexpr walk_plan descending{.begin = time_cursor::end(),
                                          .end = time_cursor(),
                                          .near_end = time_order_sql::latest_desc,
                                          .same_time = time_order_sql::same_time_desc,
                                          .following = time_order_sql::earlier_desc,
                                          .far_end = time_order_sql::earliest_desc};
    return direction == time_direction::ascending ? ascending : descending;
}

std::string_view select_of(timed_rows rows) noexcept
{
    switch (rows) {
    case timed_rows::dead:
        return sql::queue::dead_letters::rows_of_queue.text;
    case timed_rows::scheduled:
        return sql::queue::list::scheduled_rows.text;
    case timed_rows::pending:
        return sql::queue::list::pending_rows.text;
    case timed_rows::processing:
        break;
    }
    return sql::queue::list::processing_rows.text;
}

/// Runs one part of a walk. Returns false if the visitor ended the walk.
template <class Parameters, class Result>
bool visit_rows(session& db, timed_rows rows, const query<Parameters, Result>& part,
                const Parameters& arguments, const time_visitor& visit)
{
    static_assert(static_cast<std::size_t>(timed_rows::processing) < session::max_forms);
    statement& prepared = db.prepared(part, static_cast<std::size_t>(rows), [&] {
        return substitute(part.text, time_order_sql::placeholder.text, select_of(rows));
    });
    cursor<time_order_sql::position_row> positions(prepared, arguments.values());
    while (const std::optional<time_order_sql::position_row> row = positions.next()) {
        if (!visit(cursor_at(row->time, row->id))) {
            return false;
        }
    }
    return true;
}

} // namespace

bool walk_in_time_order(session& db, const time_order& order, const time_cursor& after,
                        const time_visitor& visit)
{
    const walk_plan& plan = plan_for(order.direction);
    const auto visit_end = [&](const auto& end_of_time, std::int64_t after_id) {
        return visit_rows(db, order.rows, end_of_time,
                          {.queue = order.queue, .priority = order.priority, .id = after_id},
                          visit);
    };
    if (after.second == plan.end.second) {
        return visit_end(plan.far_end, after.id);
    }
    const bool continues = after.second == plan.begin.second
                               ? visit_end(plan.near_end, after.id)
                               : visit_rows(db, order.rows, plan.same_time,
                                            {.queue = order.queue,
                                             .priority = order.priority,
                                             .second = after.second,
                                             .fraction = after.fraction,
                                             .id = after.id},
                                            visit);
    return continues &&
           visit_rows(db, order.rows, plan.following,
                      {.queue = order.queue,
                       .priority = order.priority,
                       .second = after.second,
                       .fraction = after.fraction},
                      visit) &&
           visit_end(plan.far_end, plan.begin.id);
}

} // namespace skein::sqlite::store
