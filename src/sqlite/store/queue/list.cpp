#include "sqlite/store/queue/list.hpp"

#include "sqlite/sql/queue/list.hpp"
#include "sqlite/sql/queue/states.hpp"
#include "sqlite/store/queue/attempts.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/queue/inspect.hpp"
#include "sqlite/store/slices.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <span>
#include <string>
#include <utility>

namespace skein::sqlite::store {

namespace list_sql = sql::queue::list;

namespace {

constexpr std::array states_in_list_order{live_state::scheduled, live_state::pending,
                                          live_state::processing};

/// Reads on to the next job with an irregular priority that comes after `after`.
std::optional<time_cursor> next_irregular(cursor<list_sql::position_row>& rows,
                                          const time_cursor& after)
{
    while (const std::optional<list_sql::position_row> row = rows.next()) {
        const time_cursor position = cursor_at(row->time, row->id);
        if (position > after) {
            return position;
        }
    }
    return std::nullopt;
}

/// SQLite's JSON functions would not agree with a handler on every payload.
bool has_matching_payload(session& db, std::int64_t id, const core::job_filter& filter)
{
    const std::optional<std::string> payload = list_sql::select_payload(db, {.id = id});
    return payload && filter.accepts(*payload);
}

bool has_unique_key(session& db, std::string_view queue, std::int64_t id, std::string_view key)
{
    return list_sql::has_unique_key(db, {.id = id, .queue = queue, .key = key}) ||
           list_sql::had_unique_key(db, {.id = id, .queue = queue, .key = key});
}

// Each walk returns false if its visitor ended it.

using position_visitor = std::function<bool(const job_position&)>;

/// Merges in the jobs whose priority is not an integer, so that a position can hold an integer.
bool walk_priority(session& db, std::string_view queue, std::int64_t priority,
                   const time_cursor& after, const time_visitor& visit)
{
    auto irregular_rows =
        list_sql::select_irregular_priorities.open(db, {.queue = queue, .priority = priority});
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
    const time_order order{.rows = timed_rows::pending, .queue = queue, .priority = priority};
    const bool continues = walk_in_time_order(db, order, after, [&](const time_cursor& cursor) {
        return visit_irregular_before(cursor) && visit(cursor);
    });
    return continues && visit_irregular_before(time_cursor::end());
}

bool walk_pending(session& db, std::string_view queue, const job_position& after,
                  const position_visitor& visit)
{
    std::optional<std::int64_t> priority = after.priority;
    time_cursor start = after.at;
    while (priority) {
        const bool continues =
            walk_priority(db, queue, *priority, start, [&](const time_cursor& cursor) {
                return visit({after.state, *priority, cursor});
            });
        if (!continues) {
            return false;
        }
        priority = list_sql::next_priority(db, {.queue = queue, .priority = *priority});
        start = time_cursor();
    }
    return true;
}

/// Walks the jobs that are stored with the state of `after`.
bool walk_state(session& db, std::string_view queue, const job_position& after,
                const position_visitor& visit)
{
    if (after.state == live_state::pending) {
        return walk_pending(db, queue, after, visit);
    }
    const timed_rows rows =
        after.state == live_state::scheduled ? timed_rows::scheduled : timed_rows::processing;
    return walk_in_time_order(
        db, {.rows = rows, .queue = queue}, after.at,
        [&](const time_cursor& cursor) { return visit({after.state, 0, cursor}); });
}

bool walk_possibly_suspended(session& db, std::string_view queue, const job_position& after,
                             const position_visitor& visit)
{
    auto ids = sql::queue::states::list_possibly_suspended.open(
        db, {.queue = queue, .after_id = after.at.id});
    while (const std::optional<std::int64_t> id = ids.next()) {
        if (!visit({after.state, 0, {0, 0, *id}})) {
            return false;
        }
    }
    return true;
}

/// Of the jobs that are stored as scheduled, walks those that may be in `listed_state`.
bool walk_scheduled(session& db, std::string_view queue, const job_position& after,
                    live_state listed_state, core::exact_time now, const position_visitor& visit)
{
    const auto walk_between = [&](const time_cursor& begin, const time_cursor& end) {
        bool is_beyond_end = false;
        const job_position start{after.state, 0, std::max(after.at, begin)};
        const bool continues = walk_state(db, queue, start, [&](const job_position& position) {
            is_beyond_end = position.at > end;
            return !is_beyond_end && visit(position);
        });
        return continues || is_beyond_end;
    };
    const auto end_of = [](std::int64_t second) {
        return time_cursor{second, 0, time_cursor::end().id};
    };
    switch (listed_state) {
    case live_state::pending:
        return walk_between({}, end_of(now.rounded_up()));
    case live_state::scheduled:
        return walk_between(end_of(now.second), {held_until}) &&
               walk_between(end_of(held_until), time_cursor::end());
    case live_state::held:
        return walk_between({held_until}, end_of(held_until));
    case live_state::suspended:
        return walk_possibly_suspended(db, queue, after, visit);
    case live_state::processing:
        break;
    }
    return true;
}

} // namespace

bool is_job_selected(session& db, std::string_view queue, std::int64_t id,
                     const core::job_filter& filter, core::exact_time now)
{
    if (!filter.ids.accepts(id) || (filter.state && find_live_state(db, id, now) != filter.state)) {
        return false;
    }
    const std::optional<list_sql::match_filter_row> job =
        list_sql::match_filter(db, {.id = id,
                                    .queue = queue,
                                    .min_priority = filter.min_priority,
                                    .created_before = filter.created_before,
                                    .created_since = filter.created_since,
                                    .due_before = filter.due_before});
    if (!job) {
        return false;
    }
    const std::int64_t attempts = job->ended_attempts;
    if (filter.is_retrying && find_attempt_history(db, id, attempts).attempts_of(attempts) <= 0) {
        return false;
    }
    const bool is_due = !filter.due_before || !job->hides_due_time ||
                        sql::queue::held_jobs::find_due_time(db, {.id = id}).value_or(held_until) <
                            *filter.due_before;
    return is_due && (!filter.unique_key || has_unique_key(db, queue, id, *filter.unique_key)) &&
           (!filter.concurrency_key ||
            list_sql::has_concurrency_key(
                db, {.id = id, .queue = queue, .key = *filter.concurrency_key})) &&
           (!filter.needs_contents() || has_matching_payload(db, id, filter));
}

std::int64_t last_live_job_id(session& db)
{
    return list_sql::last_id(db).value_or(std::numeric_limits<std::int64_t>::min());
}

job_slice next_job_slice(session& db, std::string_view queue, const core::job_filter& filter,
                         std::int64_t after, std::int64_t last, std::int64_t limit,
                         core::exact_time now)
{
    job_slice slice{{}, after, true};
    std::int64_t scanned = 0;
    auto rows = list_sql::scan_ids.open(
        db, {.queue = queue, .after_id = after, .last_id = last, .limit = limit});
    while (const std::optional<list_sql::scan_ids_row> row = rows.next()) {
        ++scanned;
        slice.end = row->id;
        if (row->is_in_queue && is_job_selected(db, queue, slice.end, filter, now)) {
            slice.ids.push_back(slice.end);
        }
    }
    slice.is_last = scanned < limit || slice.end == last;
    return slice;
}

job_positions list_jobs(session& db, std::string_view queue, const core::job_filter& filter,
                        const job_position& after, std::int64_t limit, core::exact_time now)
{
    const bool filters_only_state = filter == core::job_filter{.state = filter.state};
    job_positions page;
    std::int64_t skipped = 0;
    const auto add_to_page = [&](const job_position& position) {
        page.next = position;
        const bool is_certain =
            filters_only_state && (!filter.state || position.state != live_state::scheduled);
        if (is_certain || is_job_selected(db, queue, position.at.id, filter, now)) {
            page.jobs.push_back(position);
        } else {
            ++skipped;
        }
        return std::cmp_less(page.jobs.size(), limit) && skipped < max_skipped_rows;
    };

    for (const live_state state : std::span(std::ranges::find(states_in_list_order, after.state),
                                            states_in_list_order.end())) {
        const job_position start = state == after.state ? after : job_position{.state = state};
        bool continues = true;
        if (state == live_state::scheduled && filter.state) {
            continues = walk_scheduled(db, queue, start, *filter.state, now, add_to_page);
        } else if (!filter.state || *filter.state == state) {
            continues = walk_state(db, queue, start, add_to_page);
        }
        if (!continues) {
            return page;
        }
    }
    page.next.reset();
    return page;
}

} // namespace skein::sqlite::store
