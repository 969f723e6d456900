#include "sqlite/store/queue/dead_letters.hpp"

#include "core/page_size.hpp"
#include "core/saturating.hpp"
#include "sqlite/sql/queue/dead_letters.hpp"
#include "sqlite/store/slices.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace skein::sqlite::store {

namespace dead_letters_sql = sql::queue::dead_letters;

namespace {

dead_job read_dead_job(const sqlite::execution& row)
{
    using column = dead_letters_sql::find_columns;
    const time_cursor death = read_cursor(row, column::died_at, column::id);
    dead_job job;
    job.id = death.id;
    job.queue = row.text(column::queue);
    job.payload = row.text(column::payload);
    job.priority = row.integer(column::priority);
    job.run_at = row.integer(column::run_at);
    job.attempts = row.integer(column::attempts);
    job.max_attempts = row.integer(column::max_attempts);
    job.last_error = row.optional_text(column::last_error);
    job.created_at = row.integer(column::created_at);
    job.died_at = death.second;
    job.died_at_fraction = death.fraction;
    return job;
}

/// The position between the jobs that died before this second and those that died in it.
time_cursor start_of(std::int64_t second)
{
    return {.second = second};
}

/// The times of death that a filter selects.
struct death_range {
    explicit death_range(const core::dead_letter_filter& filter)
        : begin(filter.died_since ? start_of(*filter.died_since) : time_cursor()),
          end(filter.died_before ? start_of(*filter.died_before) : time_cursor::end())
    {
    }

    time_cursor begin;
    time_cursor end;
};

} // namespace

dead_letter_writer::dead_letter_writer(sqlite::connection connection)
    : select_used_ids_(connection, dead_letters_sql::select_used_ids),
      copy_from_live_(connection, dead_letters_sql::copy_from_live),
      delete_live_(connection, dead_letters_sql::delete_live),
      has_id_collision_(connection, dead_letters_sql::has_id_collision),
      renumber_(connection, dead_letters_sql::renumber),
      reserve_dead_ids_(connection, dead_letters_sql::reserve_dead_ids)
{
}

void dead_letter_writer::dead_letter(std::span<const std::int64_t> ids, std::string_view error,
                                     std::int64_t now)
{
    std::vector<std::int64_t> used_ids;
    select_used_ids_.visit(
        ids, [&](const sqlite::execution& row) { used_ids.push_back(row.integer(0)); });
    for (const std::int64_t id : used_ids) {
        resolve_id_collision(id);
    }
    copy_from_live_.run(ids, error, now);
    delete_live_.run(ids);
}

void dead_letter_writer::resolve_id_collision(std::int64_t id)
{
    const bool has_collision = has_id_collision_.start(id).step();
    if (has_collision) {
        renumber_.run(id);
        reserve_dead_ids_.run();
    }
}

dead_letters::dead_letters(sqlite::connection connection)
    : held_(connection), limits_(connection), unique_keys_(connection), metadata_(connection),
      oldest_first_(connection, dead_letters_sql::rows_of_queue),
      newest_first_(connection, dead_letters_sql::rows_of_queue, time_direction::descending),
      find_(connection, dead_letters_sql::find),
      matches_texts_(connection, dead_letters_sql::matches_texts),
      count_undated_(connection, dead_letters_sql::count_undated),
      find_nth_newest_(connection, dead_letters_sql::find_nth_newest),
      copy_to_live_(connection, dead_letters_sql::copy_to_live),
      remove_(connection, dead_letters_sql::remove)
{
}

std::optional<dead_job> dead_letters::find(std::int64_t id)
{
    sqlite::execution row = find_.start(id);
    if (!row.step()) {
        return std::nullopt;
    }
    return read_dead_job(row);
}

dead_letter_page dead_letters::list(const core::dead_letter_filter& filter,
                                    time_direction direction,
                                    const std::optional<time_cursor>& after, std::int64_t limit)
{
    const bool is_ascending = direction == time_direction::ascending;
    const death_range range(filter);
    dead_letter_page page;
    std::int64_t skipped = 0;
    std::size_t bytes = 0;
    const auto add_to_page = [&](const time_cursor& cursor) {
        if (is_ascending ? cursor > range.end : cursor < range.begin) {
            page.next.reset();
            return false;
        }
        page.next = cursor;
        // In a damaged file, the index may list a row that `find` cannot read.
        if (auto job = matches(cursor.id, filter) ? find(cursor.id) : std::nullopt) {
            bytes += job->payload.size();
            page.jobs.push_back(*std::move(job));
        } else {
            ++skipped;
        }
        return std::cmp_less(page.jobs.size(), limit) && skipped < max_skipped_rows &&
               bytes < core::max_page_bytes;
    };

    time_order& order = is_ascending ? oldest_first_ : newest_first_;
    const time_cursor requested = after.value_or(order.begin());
    const time_cursor start =
        is_ascending ? std::max(requested, range.begin) : std::min(requested, range.end);
    if (limit > 0 && order.walk(filter.queue, 0, start, add_to_page)) {
        page.next.reset();
    }
    return page;
}

std::optional<time_cursor> dead_letters::newest_but(std::string_view queue, std::int64_t kept)
{
    using column = dead_letters_sql::find_nth_newest_columns;
    // The index does not order undated jobs by id, so only a walk can count among them.
    const std::int64_t undated = count_undated_.start(queue).single_integer().value_or(0);
    std::optional<time_cursor> newest;
    if (kept < undated) {
        newest_first_.walk(queue, 0, newest_first_.begin(), [&](const time_cursor& cursor) {
            newest = cursor;
            return kept-- > 0;
        });
        return newest;
    }
    sqlite::execution row = find_nth_newest_.start(queue, kept - undated);
    if (row.step()) {
        newest = read_cursor(row, column::time, column::id);
    }
    return newest;
}

time_cursor dead_letters::last_to_prune(std::string_view queue,
                                        const core::retention_limits& limits, std::int64_t now)
{
    const time_cursor by_count = newest_but(queue, limits.keep.value_or(0)).value_or(time_cursor());
    if (!limits.older_than) {
        return by_count;
    }
    const time_cursor by_age = start_of(core::saturating_subtract(now, *limits.older_than));
    return limits.keep ? std::max(by_count, by_age) : std::min(by_count, by_age);
}

dead_letter_slice dead_letters::next_slice(const dead_letter_walk& walk, std::int64_t limit)
{
    const death_range range(walk.filter);
    const time_cursor last = std::min(walk.last, range.end);
    dead_letter_slice slice{{}, walk.after, false};
    std::int64_t remaining = limit;
    const auto add_to_slice = [&](const time_cursor& cursor) {
        slice.is_last = cursor >= last;
        if (cursor > last) {
            return false;
        }
        slice.end = cursor;
        if (matches(cursor.id, walk.filter)) {
            slice.ids.push_back(cursor.id);
        }
        return !slice.is_last && --remaining > 0;
    };
    if (oldest_first_.walk(walk.filter.queue, 0, std::max(walk.after, range.begin), add_to_slice)) {
        slice.is_last = true;
    }
    return slice;
}

bool dead_letters::matches(std::int64_t id, const core::dead_letter_filter& filter)
{
    if (!filter.ids.accepts(id)) {
        return false;
    }
    if (filter.needs_contents()) {
        const std::optional<dead_job> job = find(id);
        if (!job || !filter.accepts(job->payload, job->last_error.value_or(""))) {
            return false;
        }
    }
    if (!filter.last_error && !filter.error_part && !filter.payload_part) {
        return true;
    }
    return matches_texts_.start(id, filter.last_error, filter.error_part, filter.payload_part)
        .step();
}

std::optional<std::int64_t> dead_letters::redrive(std::string_view queue, std::int64_t id,
                                                  std::int64_t now)
{
    std::optional<std::int64_t> new_id;
    {
        sqlite::execution row = copy_to_live_.start(id, queue, now);
        while (row.step()) {
            new_id = row.integer(0);
        }
    }
    if (new_id) {
        if (held_.has_tables()) {
            limits_.restore(queue, *new_id, id);
        }
        unique_keys_.restore(queue, *new_id, id, now);
        metadata_.restore(*new_id, id);
        remove(id);
    }
    return new_id;
}

void dead_letters::remove(std::int64_t id)
{
    remove_.run(id);
}

} // namespace skein::sqlite::store
