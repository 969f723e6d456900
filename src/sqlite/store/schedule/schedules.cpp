#include "sqlite/store/schedule/schedules.hpp"

#include "core/cron_expression.hpp"
#include "core/error.hpp"
#include "core/saturating.hpp"
#include "sqlite/sql/schedule/jobs.hpp"
#include "sqlite/sql/schedule/read.hpp"
#include "sqlite/sql/schedule/write.hpp"
#include "sqlite/store/slices.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace skein::sqlite::store {

namespace {

schedule_row read_schedule(sql::schedule::read::stored_row&& row)
{
    schedule_row result;
    result.rowid = row.rowid;
    result.table = row.is_own ? schedule_table::own : schedule_table::shared;
    core::schedule& stored = result.stored;
    stored.name = std::move(row.name);
    stored.queue = std::move(row.queue);
    stored.expression = std::move(row.expression);
    stored.payload = std::move(row.payload);
    stored.priority = row.priority;
    stored.expires_in = row.expires_in;
    stored.max_attempts = row.max_attempts;
    stored.is_enabled = row.is_enabled;
    stored.next_fire_at = row.next_fire_at;
    stored.ends_at = row.ends_at;
    stored.runs_left = row.runs_left;
    stored.missed = core::missed_of(row.missed);
    stored.grace = row.grace;
    stored.overlap = core::overlap_of(row.overlap);
    stored.last_job = row.last_job;
    return result;
}

core::job_options read_job_options(sql::schedule::jobs::find_row&& row)
{
    core::job_options options;
    if (row.unique_key) {
        options.unique = {*std::move(row.unique_key), row.while_running, row.period,
                          core::conflict_of(row.on_conflict)};
    }
    if (row.limit_key) {
        options.limit = {*std::move(row.limit_key), row.concurrency};
    }
    options.headers = std::move(row.headers);
    return options;
}

/// Adds the last job of a schedule, and the options of its jobs.
///
/// A last job in our own table of schedules takes precedence. Keys and headers apply only to
/// schedules in that table, because other programs do not support them.
void add_job_details(session& db, schedule_row& row)
{
    auto jobs = sql::schedule::jobs::find(db, {.name = row.stored.name});
    if (!jobs) {
        return;
    }
    core::schedule& stored = row.stored;
    if (!stored.last_job) {
        stored.last_job = jobs->last_job;
    }
    if (stored.last_job == jobs->last_job) {
        stored.last_job_at = jobs->enqueued_at;
    }
    if (row.table == schedule_table::own) {
        stored.jobs = read_job_options(*std::move(jobs));
    }
}

schedule_row read_whole_schedule(session& db, sql::schedule::read::stored_row&& stored)
{
    schedule_row row = read_schedule(std::move(stored));
    add_job_details(db, row);
    return row;
}

bool needs_own_table(const core::schedule& schedule)
{
    const bool has_zone = schedule.expression.starts_with(core::zone_prefix);
    return has_zone || schedule.ends_at || schedule.runs_left || !schedule.next_fire_at ||
           schedule.missed != missed_occurrences::all ||
           schedule.overlap != overlap_policy::allow || schedule.jobs.any();
}

/// Throws if a trigger ignored a write. Otherwise the caller would rely on a schedule that does not
/// exist or that fires twice.
void require_written(bool is_written, std::string_view name)
{
    if (!is_written) {
        throw sqlite::api_error(SQLITE_CONSTRAINT_TRIGGER,
                                "a trigger ignores the write to " + core::describe_schedule(name));
    }
}

bool remove_from(session& db, schedule_table table, std::string_view name)
{
    const bool is_own = table == schedule_table::own;
    const auto& remove =
        is_own ? sql::schedule::write::remove_own : sql::schedule::write::remove_shared;
    const auto& exists =
        is_own ? sql::schedule::write::exists_own : sql::schedule::write::exists_shared;
    const bool has_removed = remove(db, {.name = name}) > 0;
    require_written(has_removed || !exists(db, {.name = name}), name);
    return has_removed;
}

void put_job_options(session& db, const core::schedule& schedule)
{
    const core::job_options& jobs = schedule.jobs;
    const core::job_keys keys = jobs.keys();
    const core::unique_key unique = keys.unique.value_or(core::unique_key());
    const core::job_limit limit = keys.limit.value_or(core::job_limit());
    const auto key_if = [](bool is_set, std::string_view key) {
        return is_set ? std::optional(key) : std::nullopt;
    };
    sql::schedule::jobs::put_options(db, {.name = schedule.name,
                                          .unique_key = key_if(keys.unique.has_value(), unique.key),
                                          .while_running = unique.while_running,
                                          .period = unique.period,
                                          .on_conflict = text_of(keys.on_conflict),
                                          .limit_key = key_if(keys.limit.has_value(), limit.key),
                                          .concurrency = limit.max_concurrent,
                                          .headers = jobs.headers});
}

void put_shared_schedule(session& db, const core::schedule& schedule)
{
    const int written =
        sql::schedule::write::put_shared(db, {.name = schedule.name,
                                              .queue = schedule.queue,
                                              .expression = schedule.expression,
                                              .payload = schedule.payload,
                                              .priority = schedule.priority,
                                              .expires_in = schedule.expires_in,
                                              .max_attempts = schedule.max_attempts,
                                              .is_enabled = schedule.is_enabled,
                                              .next_fire_at = schedule.next_fire_at});
    require_written(written > 0, schedule.name);
}

void put_own_schedule(session& db, const core::schedule& schedule)
{
    const int written =
        sql::schedule::write::put_own(db, {.name = schedule.name,
                                           .queue = schedule.queue,
                                           .expression = schedule.expression,
                                           .payload = schedule.payload,
                                           .priority = schedule.priority,
                                           .expires_in = schedule.expires_in,
                                           .max_attempts = schedule.max_attempts,
                                           .is_enabled = schedule.is_enabled,
                                           .next_fire_at = schedule.next_fire_at,
                                           .ends_at = schedule.ends_at,
                                           .runs_left = schedule.runs_left,
                                           .missed = core::text_of(schedule.missed),
                                           .grace = schedule.grace,
                                           .overlap = core::text_of(schedule.overlap),
                                           .last_job = schedule.last_job});
    require_written(written > 0, schedule.name);
}

void put_schedule(session& db, const core::schedule& schedule)
{
    if (needs_own_table(schedule)) {
        put_own_schedule(db, schedule);
        remove_from(db, schedule_table::shared, schedule.name);
    } else {
        put_shared_schedule(db, schedule);
        remove_from(db, schedule_table::own, schedule.name);
    }
    put_job_options(db, schedule);
}

} // namespace

void add_schedule(session& db, const core::new_schedule& definition, std::int64_t now)
{
    put_schedule(db, core::added_schedule(find_schedule(db, definition.name), definition, now));
}

void register_schedule(session& db, const core::new_schedule& definition, std::int64_t now)
{
    put_schedule(db, core::restarted_schedule(find_schedule(db, definition.name), definition, now));
}

bool update_schedule(session& db, std::string_view name, const core::schedule_change& change,
                     std::int64_t now)
{
    core::require_change(change);
    std::optional<core::schedule> existing = find_schedule(db, name);
    if (!existing || change.is_empty()) {
        return false;
    }
    core::apply_change(*existing, change, now);
    put_schedule(db, *existing);
    return true;
}

bool remove_schedule(session& db, std::string_view name)
{
    const bool was_shared = remove_from(db, schedule_table::shared, name);
    return remove_from(db, schedule_table::own, name) || was_shared;
}

bool pause_schedule(session& db, std::string_view name)
{
    const bool has_changed = sql::schedule::write::pause_shared(db, {.name = name}) > 0;
    return sql::schedule::write::pause_own(db, {.name = name}) > 0 || has_changed;
}

bool enable_schedule(session& db, std::string_view name)
{
    const bool has_changed = sql::schedule::write::resume_shared(db, {.name = name}) > 0;
    return sql::schedule::write::resume_own(db, {.name = name}) > 0 || has_changed;
}

bool resume_schedule(session& db, std::string_view name, std::int64_t now)
{
    const std::optional<schedule_row> row = find_schedule_row(db, name);
    if (row && !row->stored.is_enabled) {
        const core::schedule& paused = row->stored;
        const std::optional<std::int64_t> next = core::next_after_pause(paused, now);
        const auto& postpone = row->table == schedule_table::own
                                   ? sql::schedule::write::postpone_own
                                   : sql::schedule::write::advance_shared;
        if (next != paused.next_fire_at) {
            postpone(db, {.rowid = row->rowid, .next_fire_at = next});
        }
    }
    return enable_schedule(db, name);
}

std::optional<schedule_row> find_schedule_row(session& db, std::string_view name)
{
    auto rows = sql::schedule::read::find.open(db, {.name = name});
    std::optional<sql::schedule::read::stored_row> stored = rows.next();
    return stored ? std::optional(read_whole_schedule(db, *std::move(stored))) : std::nullopt;
}

std::optional<core::schedule> find_schedule(session& db, std::string_view name)
{
    std::optional<schedule_row> row = find_schedule_row(db, name);
    return row ? std::optional(std::move(row->stored)) : std::nullopt;
}

std::vector<core::schedule> list_schedules(session& db)
{
    std::vector<core::schedule> schedules;
    auto rows = sql::schedule::read::list.open(db);
    while (auto stored = rows.next()) {
        schedules.push_back(read_whole_schedule(db, *std::move(stored)).stored);
    }
    return schedules;
}

schedule_page list_schedules(session& db, const core::schedule_filter& filter, std::int64_t limit,
                             std::optional<std::string_view> after)
{
    schedule_page page;
    std::int64_t skipped = 0;
    auto rows =
        sql::schedule::read::list_from.open(db, {.first = after.value_or(""), .excluded = after});
    while (std::cmp_less(page.schedules.size(), limit) && skipped < max_skipped_rows) {
        std::optional<sql::schedule::read::stored_row> stored = rows.next();
        if (!stored) {
            page.next.reset();
            break;
        }
        schedule_row row = read_schedule(*std::move(stored));
        if (page.next == row.stored.name) {
            continue; // it is in both tables
        }
        page.next = row.stored.name;
        if (filter.includes(row.stored)) {
            add_job_details(db, row);
            page.schedules.push_back(std::move(row.stored));
        } else {
            ++skipped;
        }
    }
    return page;
}

std::vector<schedule_row> list_due_schedules(session& db, std::int64_t time)
{
    std::vector<schedule_row> due;
    auto rows = sql::schedule::read::list_due.open(db, {.now = time});
    while (auto stored = rows.next()) {
        due.push_back(read_whole_schedule(db, *std::move(stored)));
    }
    // Another program may have written a name into both tables.
    std::ranges::sort(due, {},
                      [](const schedule_row& row) { return std::tie(row.stored.name, row.table); });
    return due;
}

} // namespace skein::sqlite::store
