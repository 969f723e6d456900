#include "sqlite/store/queue/list.hpp"

#include "core/envelope.hpp"
#include "sqlite/sql/queue/list.hpp"
#include "sqlite/store/queue/attempts.hpp"
#include "sqlite/store/queue/due_times.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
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

std::optional<std::string_view> stored_name(const std::optional<live_state>& state)
{
    if (!state) {
        return std::nullopt;
    }
    switch (*state) {
    case live_state::pending:
        return "pending";
    case live_state::scheduled:
        return "scheduled";
    case live_state::processing:
        break;
    }
    return "processing";
}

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
bool is_of_kind(session& db, std::int64_t id, std::string_view kind)
{
    const std::optional<std::string> payload = list_sql::select_payload(db, {.id = id});
    return payload && core::kind_of(*payload) == kind;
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

/// Of the jobs stored as scheduled, walks the due ones for a list of pending jobs, and the others
/// for a list of scheduled jobs.
bool walk_scheduled(session& db, std::string_view queue, const job_position& after,
                    live_state listed_state, core::exact_time now, const position_visitor& visit)
{
    // Between these two, only the exact due time of a job tells whether it is due.
    const time_cursor last_due{now.second, 0, std::numeric_limits<std::int64_t>::max()};
    const time_cursor last_undecided{now.rounded_up(), 0, last_due.id};
    const auto is_due = [&](const time_cursor& at) {
        return at <= last_due || (at <= last_undecided && has_fallen_due(db, at.id, now));
    };
    if (listed_state == live_state::scheduled) {
        return walk_state(
            db, queue, {after.state, 0, std::max(after.at, last_due)},
            [&](const job_position& position) { return is_due(position.at) || visit(position); });
    }
    bool is_beyond_due = false;
    const bool continues = walk_state(db, queue, after, [&](const job_position& position) {
        is_beyond_due = position.at > last_undecided;
        return !is_beyond_due && (!is_due(position.at) || visit(position));
    });
    return continues || is_beyond_due;
}

} // namespace

bool is_job_selected(session& db, std::string_view queue, std::int64_t id,
                     const core::job_filter& filter, std::optional<core::exact_time> now)
{
    if (!filter.ids.accepts(id)) {
        return false;
    }
    std::optional<std::int64_t> last_due_second;
    if (now && filter.state) {
        last_due_second = has_fallen_due(db, id, *now) ? now->rounded_up() : now->second;
    }
    const std::optional<list_sql::match_filter_row> job =
        list_sql::match_filter(db, {.id = id,
                                    .queue = queue,
                                    .state = stored_name(filter.state),
                                    .min_priority = filter.min_priority,
                                    .created_before = filter.created_before,
                                    .due_before = filter.due_before,
                                    .payload_part = filter.payload_part,
                                    .now = last_due_second});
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
           (!filter.kind || is_of_kind(db, id, *filter.kind));
}

std::int64_t last_live_job_id(session& db)
{
    return list_sql::last_id(db).value_or(std::numeric_limits<std::int64_t>::min());
}

job_slice next_job_slice(session& db, std::string_view queue, const core::job_filter& filter,
                         std::int64_t after, std::int64_t last, std::int64_t limit,
                         std::optional<core::exact_time> now)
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
                        const job_position& after, std::int64_t limit,
                        std::optional<core::exact_time> now)
{
    const bool filters_only_state = filter == core::job_filter{.state = filter.state};
    job_positions page;
    std::int64_t skipped = 0;
    const auto add_to_page = [&](const job_position& position) {
        page.next = position;
        if (filters_only_state || is_job_selected(db, queue, position.at.id, filter, now)) {
            page.jobs.push_back(position);
        } else {
            ++skipped;
        }
        return std::cmp_less(page.jobs.size(), limit) && skipped < max_skipped_rows;
    };

    const bool splits_scheduled = now && filter.state && filter.state != live_state::processing;
    for (const live_state state : std::span(std::ranges::find(states_in_list_order, after.state),
                                            states_in_list_order.end())) {
        const job_position start = state == after.state ? after : job_position{.state = state};
        bool continues = true;
        if (state == live_state::scheduled && splits_scheduled) {
            continues = walk_scheduled(db, queue, start, *filter.state, *now, add_to_page);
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
