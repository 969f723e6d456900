#include "sqlite/store/queue/dead_letters.hpp"

#include "core/error.hpp"
#include "core/page_size.hpp"
#include "core/saturating.hpp"
#include "core/true_time.hpp"
#include "sqlite/store/queue/attempts.hpp"
#include "sqlite/store/queue/capacity.hpp"
#include "sqlite/store/queue/control.hpp"
#include "sqlite/store/queue/death_notices.hpp"
#include "sqlite/store/queue/due_times.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/queue/metadata.hpp"
#include "sqlite/store/queue/unique_keys.hpp"
#include "sqlite/store/slices.hpp"
#include "sqlite/store/transport/messages.hpp"
#include "sqlite/store/transport/publish.hpp"
#include "sqlite/store/workflow/dependencies.hpp"
#include "sqlite/store/workflow/steps.hpp"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <string>
#include <utility>

namespace skein::sqlite::store {

namespace dead_letters_sql = sql::queue::dead_letters;

namespace {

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

bool matches_dead_job(session& db, std::int64_t id, const core::dead_letter_filter& filter)
{
    if (!filter.ids.accepts(id)) {
        return false;
    }
    if (filter.needs_contents()) {
        const std::optional<dead_job> job = find_dead_job(db, id);
        if (!job || !filter.accepts(job->payload, job->last_error.value_or(""))) {
            return false;
        }
    }
    if (!filter.last_error && !filter.error_part && !filter.unique_key && !filter.concurrency_key) {
        return true;
    }
    return dead_letters_sql::matches_texts(db, {.id = id,
                                                .last_error = filter.last_error,
                                                .error_part = filter.error_part,
                                                .unique_key = filter.unique_key,
                                                .concurrency_key = filter.concurrency_key});
}

/// Adds the live job of a dead letter, which stays. Returns the id that both have.
std::int64_t revive_job(session& db, dead_job dead, std::int64_t now,
                        std::optional<std::string_view> new_payload)
{
    const std::int64_t allowed_attempts =
        find_attempt_history(db, dead.id, dead.attempts).max_attempts_of(dead.max_attempts);
    dead.id = resolve_id_collision(db, dead.id);
    restore_job_metadata(db, dead);
    restore_unique_key(db, dead.queue, dead.id, now);
    if (must_await_dependencies(db, dead.id)) {
        dead_letters_sql::copy_to_live(
            db,
            {.id = dead.id, .state = "scheduled", .run_at = held_until, .payload = new_payload});
        hold_new_job(db, dead.id, now, now);
    } else {
        dead_letters_sql::copy_to_live(
            db, {.id = dead.id, .state = "pending", .run_at = now, .payload = new_payload});
    }
    if (new_payload && *new_payload != dead.payload && !has_job_begun(db, dead.id)) {
        clear_job_progress(db, dead.id);
    }
    record_due_time(db, dead.id, {.run_at = now});
    dead_letters_sql::forget_removal(db, {.id = dead.id});
    renew_job_attempts(db, dead.id, std::max<std::int64_t>(allowed_attempts, 1));
    restore_concurrency_key(db, dead.queue, dead.id);
    return dead.id;
}

void publish_again(session& transport, const dead_letters_sql::find_message_row& message,
                   const dead_job& letter, std::int64_t now)
{
    publish_message(transport,
                    {.group_id = message.group_id,
                     .payload = message.payload ? *message.payload : letter.payload,
                     .priority = static_cast<int>(message.priority),
                     .routing_key = message.routing_key,
                     .headers = message.headers},
                    static_cast<double>(now));
}

} // namespace

std::string storable_last_error(const session& db, std::string_view error)
{
    constexpr std::size_t short_length = 80;
    if (db.limits.keeps_details || error.size() <= short_length) {
        return core::storable_error_text(error);
    }
    return core::storable_error_text(error, short_length) + "...";
}

void dead_letter_jobs(session& db, std::span<const std::int64_t> ids, std::string_view error,
                      std::int64_t now)
{
    for (const std::int64_t id : dead_letters_sql::select_used_ids(db, {.ids = ids})) {
        resolve_id_collision(db, id);
    }
    write_dead_letters(db, [&] {
        return dead_letters_sql::copy_from_live(db, {.error = error, .now = now, .ids = ids});
    });
    dead_letters_sql::delete_live(db, {.ids = ids});
}

std::int64_t resolve_id_collision(session& db, std::int64_t id)
{
    if (!dead_letters_sql::has_id_collision(db, {.id = id})) {
        return id;
    }
    const std::vector<std::int64_t> new_ids = dead_letters_sql::renumber(db, {.id = id});
    dead_letters_sql::reserve_dead_ids(db);
    return new_ids.empty() ? id : new_ids.front(); // a user's trigger may have prevented it
}

std::optional<dead_job> find_dead_job(session& db, std::int64_t id)
{
    return dead_letters_sql::find(db, {.id = id});
}

dead_letter_page list_dead_jobs(session& db, const core::dead_letter_filter& filter,
                                time_direction direction, const std::optional<time_cursor>& after,
                                std::int64_t limit)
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
        // In a damaged file, the index may list a row that `find_dead_job` cannot read.
        if (auto job = matches_dead_job(db, cursor.id, filter) ? find_dead_job(db, cursor.id)
                                                               : std::nullopt) {
            bytes += job->payload.size();
            page.jobs.push_back(*std::move(job));
        } else {
            ++skipped;
        }
        return std::cmp_less(page.jobs.size(), limit) && skipped < max_skipped_rows &&
               bytes < core::max_page_bytes;
    };

    const time_order order{.rows = timed_rows::dead, .queue = filter.queue, .direction = direction};
    const time_cursor requested = after.value_or(order.begin());
    const time_cursor start =
        is_ascending ? std::max(requested, range.begin) : std::min(requested, range.end);
    if (limit > 0 && walk_in_time_order(db, order, start, add_to_page)) {
        page.next.reset();
    }
    return page;
}

std::optional<time_cursor> newest_dead_job_but(session& db, std::string_view queue,
                                               std::int64_t kept)
{
    // The index does not order undated jobs by id, so only a walk can count among them.
    const std::int64_t undated = dead_letters_sql::count_undated(db, {.queue = queue}).value_or(0);
    std::optional<time_cursor> newest;
    if (kept < undated) {
        const time_order newest_first{
            .rows = timed_rows::dead, .queue = queue, .direction = time_direction::descending};
        walk_in_time_order(db, newest_first, newest_first.begin(), [&](const time_cursor& cursor) {
            newest = cursor;
            return kept-- > 0;
        });
        return newest;
    }
    const auto row =
        dead_letters_sql::find_nth_newest(db, {.queue = queue, .offset = kept - undated});
    if (row) {
        newest = cursor_at(row->died_at, row->id);
    }
    return newest;
}

time_cursor last_dead_job_to_prune(session& db, std::string_view queue,
                                   const core::retention_limits& limits, std::int64_t now)
{
    if (limits.older_than) {
        const std::int64_t before = core::saturating_subtract(now, *limits.older_than);
        return core::is_untrue_time(before, now) ? time_cursor() : start_of(before);
    }
    // Dead letters that a wrong clock has dated in the future must not take the places of the
    // newest.
    const std::int64_t kept =
        limits.keep
            ? core::saturating_add(
                  *limits.keep,
                  dead_letters_sql::count_future(db, {.queue = queue, .now = now}).value_or(0))
            : 0;
    return newest_dead_job_but(db, queue, kept).value_or(time_cursor());
}

dead_letter_slice next_dead_job_slice(session& db, const dead_letter_walk& walk, std::int64_t limit)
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
        if (matches_dead_job(db, cursor.id, walk.filter)) {
            slice.ids.push_back(cursor.id);
        }
        return !slice.is_last && --remaining > 0;
    };
    const time_order oldest_first{.rows = timed_rows::dead, .queue = walk.filter.queue};
    if (walk_in_time_order(db, oldest_first, std::max(walk.after, range.begin), add_to_slice)) {
        slice.is_last = true;
    }
    return slice;
}

bool advance_dead_job_walk(session& db, dead_letter_walk& walk, std::int64_t limit,
                           const std::function<void(std::int64_t)>& action)
{
    const auto step = [&](std::int64_t step_size) {
        const dead_letter_slice slice = next_dead_job_slice(db, walk, step_size);
        std::ranges::for_each(slice.ids, std::cref(action));
        walk.after = slice.end;
        return slice.is_last ? 0 : step_size;
    };
    return run_slice(db, limit, step).may_have_more;
}

std::optional<redriven_letter> redrive_letter(session& db, const transport_sessions& transports,
                                              std::string_view queue, std::int64_t id,
                                              std::int64_t now,
                                              std::optional<std::string_view> new_payload)
{
    std::optional<dead_job> dead = find_dead_job(db, id);
    if (!dead || dead->queue != queue) {
        return std::nullopt;
    }
    redriven_letter redriven{.id = id, .message = dead_letters_sql::find_message(db, {.id = id})};
    if (redriven.message) {
        if (new_payload) {
            redriven.message->payload = *new_payload;
        }
        publish_again(transports(redriven.message->transport), *redriven.message, *dead, now);
    } else {
        redriven.id = naming_full_queue(
            queue, [&] { return revive_job(db, *std::move(dead), now, new_payload); });
    }
    remove_dead_job(db, queue, redriven.id);
    return redriven;
}

bool remove_dead_job(session& db, std::string_view queue, std::int64_t id)
{
    return dead_letters_sql::remove(db, {.id = id, .queue = queue}) == 1;
}

} // namespace skein::sqlite::store
