#include "sqlite/store/queue/list.hpp"

#include "core/envelope.hpp"
#include "sqlite/sql/queue/list.hpp"
#include "sqlite/store/slices.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace skein::sqlite::store {

namespace list_sql = sql::queue::list;

namespace {

constexpr std::array states_in_list_order{core::job_state::scheduled, core::job_state::pending,
                                          core::job_state::processing};

std::optional<std::string_view> stored_name(const std::optional<core::job_state>& state)
{
    if (!state) {
        return std::nullopt;
    }
    switch (*state) {
    case core::job_state::pending:
        return "pending";
    case core::job_state::scheduled:
        return "scheduled";
    case core::job_state::processing:
        break;
    }
    return "processing";
}

/// Steps `row` to the next job with an irregular priority that comes after `after`.
std::optional<time_cursor> next_irregular(sqlite::execution& row, const time_cursor& after)
{
    using column = list_sql::select_irregular_priorities_columns;
    while (row.step()) {
        const time_cursor cursor = read_cursor(row, column::time, column::id);
        if (cursor > after) {
            return cursor;
        }
    }
    return std::nullopt;
}

} // namespace

job_selection::job_selection(sqlite::connection connection, const live_rows& rows)
    : connection_(connection), held_(connection), uncounted_(connection),
      match_filter_(connection, rows.adapt(list_sql::match_filter)),
      select_payload_(connection, list_sql::select_payload),
      has_unique_key_(connection, list_sql::has_unique_key),
      had_unique_key_(connection, list_sql::had_unique_key),
      has_concurrency_key_(connection, list_sql::has_concurrency_key),
      last_id_(connection, list_sql::last_id), scan_ids_(connection, list_sql::scan_ids)
{
}

bool job_selection::includes(std::string_view queue, std::int64_t id,
                             const core::job_filter& filter, std::optional<std::int64_t> now)
{
    using column = list_sql::match_filter_columns;
    if (!filter.ids.accepts(id)) {
        return false;
    }
    bool is_held = false;
    {
        sqlite::execution row =
            match_filter_.start(id, queue, stored_name(filter.state), filter.min_priority,
                                filter.created_before, filter.due_before, filter.payload_part, now);
        if (!row.step()) {
            return false;
        }
        const std::int64_t attempts = row.integer(column::ended_attempts);
        if (filter.is_retrying && (attempts <= 0 || attempts <= uncounted_.of(id))) {
            return false;
        }
        is_held = row.integer(column::is_held) != 0;
    }
    const bool is_due = !filter.due_before || !is_held ||
                        held_.due_time(id).value_or(held_until) < *filter.due_before;
    return is_due && (!filter.unique_key || has_unique_key(queue, id, *filter.unique_key)) &&
           (!filter.concurrency_key || has_concurrency_key(queue, id, *filter.concurrency_key)) &&
           (!filter.kind || is_of_kind(id, *filter.kind));
}

std::int64_t job_selection::last_id()
{
    return last_id_.start().single_integer().value_or(std::numeric_limits<std::int64_t>::min());
}

job_slice job_selection::next_slice(std::string_view queue, const core::job_filter& filter,
                                    std::int64_t after, std::int64_t last, std::int64_t limit,
                                    std::optional<std::int64_t> now)
{
    using column = list_sql::scan_ids_columns;
    job_slice slice{{}, after, true};
    std::int64_t scanned = 0;
    sqlite::execution row = scan_ids_.start(queue, after, last, limit);
    while (row.step()) {
        ++scanned;
        slice.end = row.integer(column::id);
        if (row.integer(column::is_in_queue) != 0 && includes(queue, slice.end, filter, now)) {
            slice.ids.push_back(slice.end);
        }
    }
    slice.is_last = scanned < limit || slice.end == last;
    return slice;
}

/// SQLite's JSON functions would not agree with a handler on every payload.
bool job_selection::is_of_kind(std::int64_t id, std::string_view kind)
{
    sqlite::execution row = select_payload_.start(id);
    return row.step() && core::kind_of(row.text(0)) == kind;
}

/// Checks for each table separately, because files of skein 0.1.0 have only the first.
bool job_selection::has_unique_key(std::string_view queue, std::int64_t id, std::string_view key)
{
    return (connection_.has_table("_skein_unique_jobs") &&
            has_unique_key_.start(id, queue, key).step()) ||
           (connection_.has_table("_skein_earlier_unique_jobs") &&
            had_unique_key_.start(id, queue, key).step());
}

bool job_selection::has_concurrency_key(std::string_view queue, std::int64_t id,
                                        std::string_view key)
{
    return connection_.has_table("_skein_limited_jobs") &&
           has_concurrency_key_.start(id, queue, key).step();
}

job_lists::job_lists(sqlite::connection connection, const live_rows& rows)
    : selection_(connection, rows), scheduled_(connection, rows.adapt(list_sql::scheduled_rows)),
      pending_(connection, rows.adapt(list_sql::pending_rows)),
      processing_(connection, rows.adapt(list_sql::processing_rows)),
      select_irregular_priorities_(connection, rows.adapt(list_sql::select_irregular_priorities)),
      next_priority_(connection, rows.adapt(list_sql::next_priority))
{
}

job_positions job_lists::page(std::string_view queue, const core::job_filter& filter,
                              const job_position& after, std::int64_t limit,
                              std::optional<std::int64_t> now)
{
    const bool filters_only_state = filter == core::job_filter{.state = filter.state};
    job_positions page;
    std::int64_t skipped = 0;
    const auto add_to_page = [&](const job_position& position) {
        page.next = position;
        if (filters_only_state || selection_.includes(queue, position.at.id, filter, now)) {
            page.jobs.push_back(position);
        } else {
            ++skipped;
        }
        return std::cmp_less(page.jobs.size(), limit) && skipped < max_skipped_rows;
    };

    const bool splits_scheduled =
        now && filter.state && filter.state != core::job_state::processing;
    for (const core::job_state state : std::span(
             std::ranges::find(states_in_list_order, after.state), states_in_list_order.end())) {
        const job_position start = state == after.state ? after : job_position{.state = state};
        bool continues = true;
        if (state == core::job_state::scheduled && splits_scheduled) {
            continues = walk_scheduled(queue, start, *filter.state, *now, add_to_page);
        } else if (!filter.state || *filter.state == state) {
            continues = walk_state(queue, start, add_to_page);
        }
        if (!continues) {
            return page;
        }
    }
    page.next.reset();
    return page;
}

/// Walks the jobs that are stored with the state of `after`.
bool job_lists::walk_state(std::string_view queue, const job_position& after, const visitor& visit)
{
    if (after.state == core::job_state::pending) {
        return walk_pending(queue, after, visit);
    }
    time_order& order = after.state == core::job_state::scheduled ? scheduled_ : processing_;
    return order.walk(queue, 0, after.at,
                      [&](const time_cursor& cursor) { return visit({after.state, 0, cursor}); });
}

/// Of the jobs stored as scheduled, walks the due ones for a list of pending jobs, and the others
/// for a list of scheduled jobs.
bool job_lists::walk_scheduled(std::string_view queue, const job_position& after,
                               core::job_state listed_state, std::int64_t now, const visitor& visit)
{
    const time_cursor last_due{now, 0, std::numeric_limits<std::int64_t>::max()};
    if (listed_state == core::job_state::scheduled) {
        return walk_state(queue, {after.state, 0, std::max(after.at, last_due)}, visit);
    }
    bool is_beyond_due = false;
    const bool continues = walk_state(queue, after, [&](const job_position& position) {
        is_beyond_due = position.at > last_due;
        return !is_beyond_due && visit(position);
    });
    return continues || is_beyond_due;
}

bool job_lists::walk_pending(std::string_view queue, const job_position& after,
                             const visitor& visit)
{
    std::optional<std::int64_t> priority = after.priority;
    time_cursor start = after.at;
    while (priority) {
        const bool continues =
            walk_priority(queue, *priority, start, [&](const time_cursor& cursor) {
                return visit({after.state, *priority, cursor});
            });
        if (!continues) {
            return false;
        }
        priority = next_priority(queue, *priority);
        start = pending_.begin();
    }
    return true;
}

/// Merges in the jobs whose priority is not an integer, so that a position can hold an integer.
bool job_lists::walk_priority(std::string_view queue, std::int64_t priority,
                              const time_cursor& after, const time_order::visitor& visit)
{
    sqlite::execution irregular_rows = select_irregular_priorities_.start(queue, priority);
    std::optional<time_cursor> irregular = next_irregular(irregular_rows, after);
    const auto visit_irregular_before = [&](const time_cursor& end) {
        while (irregular && *irregular < end) {
            if (!visit(*irregular)) {
                return false;
            }
            irregular = next_irregular(irregular_rows, after);
        }
        return true;
    };
    const bool continues = pending_.walk(queue, priority, after, [&](const time_cursor& cursor) {
        return visit_irregular_before(cursor) && visit(cursor);
    });
    return continues && visit_irregular_before(time_cursor::end());
}

std::optional<std::int64_t> job_lists::next_priority(std::string_view queue, std::int64_t after)
{
    return next_priority_.start(queue, after).single_integer();
}

} // namespace skein::sqlite::store
