#include "sqlite/store/queue/inspect.hpp"

#include "sqlite/sql/queue/inspect.hpp"
#include "sqlite/store/queue/time_order.hpp"

#include <algorithm>
#include <utility>

namespace skein::sqlite::store {

namespace inspect_sql = sql::queue::inspect;

namespace {

live_job read_live_job(const sqlite::execution& row)
{
    using column = inspect_sql::find_live_columns;
    live_job job;
    job.id = row.integer(column::id);
    job.queue = row.text(column::queue);
    job.payload = row.text(column::payload);
    job.state = row.text(column::state);
    job.priority = row.integer(column::priority);
    job.run_at = read_second(row, column::run_at).value_or(0);
    job.worker_id = row.optional_text(column::worker_id);
    job.claim_expires_at = read_second(row, column::claim_expires_at);
    job.claimed_at = read_second(row, column::claimed_at);
    job.attempts = row.integer(column::attempts);
    job.max_attempts = row.integer(column::max_attempts);
    job.created_at = read_second(row, column::created_at).value_or(0);
    job.expires_at = read_second(row, column::expires_at);
    return job;
}

void add_pending(queue_counts& counts, sqlite::execution row)
{
    using column = inspect_sql::count_pending_columns;
    row.step();
    counts.pending = row.integer(column::count);
    counts.oldest_ready = row.optional_integer(column::oldest_due);
}

void add_scheduled(queue_counts& counts, sqlite::execution row)
{
    using column = inspect_sql::count_scheduled_columns;
    row.step();
    counts.scheduled = row.integer(column::not_due);
    counts.next_due = row.optional_integer(column::next_due);
    counts.held = row.integer(column::held);
    // A job that is due counts as pending, although only a claim changes its stored state.
    counts.pending += row.integer(column::due);
    if (const std::optional<std::int64_t> oldest = row.optional_integer(column::oldest_due)) {
        counts.oldest_ready = std::min(*oldest, counts.oldest_ready.value_or(*oldest));
    }
}

void add_processing(queue_counts& counts, sqlite::execution row)
{
    using column = inspect_sql::count_processing_columns;
    row.step();
    counts.processing = row.integer(column::count);
    counts.lapsed = row.integer(column::lapsed);
}

std::optional<std::string> read_name(sqlite::execution row)
{
    return row.step() ? row.optional_text(0) : std::nullopt;
}

std::optional<std::string> first_of(std::optional<std::string> a, std::optional<std::string> b)
{
    return !a || (b && *b < *a) ? std::move(b) : std::move(a);
}

} // namespace

queue_inspection::queue_inspection(sqlite::connection connection, const live_rows& rows)
    : is_legacy_(rows.is_legacy()), dead_letters_(connection), finished_(connection),
      held_(connection), find_live_(connection, rows.adapt(inspect_sql::find_live)),
      count_pending_(connection, rows.adapt(inspect_sql::count_pending)),
      count_scheduled_(connection, rows.adapt(inspect_sql::count_scheduled)),
      count_processing_(connection, rows.adapt(inspect_sql::count_processing)),
      count_ahead_(connection, rows.adapt(inspect_sql::count_ahead)),
      find_concurrency_key_(connection, inspect_sql::find_concurrency_key),
      count_dead_(connection, inspect_sql::count_dead),
      first_queue_(connection, rows.adapt(inspect_sql::first_queue)),
      next_queue_(connection, rows.adapt(inspect_sql::next_queue))
{
}

std::optional<live_job> queue_inspection::find_live(std::int64_t id)
{
    sqlite::execution row = find_live_.start(id);
    if (!row.step()) {
        return std::nullopt;
    }
    live_job job = read_live_job(row);
    if (job.state == "scheduled" && job.run_at == held_until) {
        job.held_run_at = held_.due_time(job.id);
    }
    return job;
}

found_job queue_inspection::find(std::int64_t id)
{
    if (std::optional<live_job> live = find_live(id)) {
        return *std::move(live);
    }
    if (std::optional<dead_job> dead = dead_letters_.find(id)) {
        return *std::move(dead);
    }
    if (std::optional<finished_job> finished = finished_.find(id)) {
        return *std::move(finished);
    }
    return {};
}

queue_counts queue_inspection::counts(std::string_view queue, std::int64_t now)
{
    queue_counts counts;
    add_pending(counts, count_pending_.start(queue, now));
    add_scheduled(counts, count_scheduled_.start(queue, now));
    add_processing(counts, count_processing_.start(queue, now));
    counts.finished = finished_.count(queue);
    counts.dead = count_dead_.start(queue).single_integer().value_or(0);
    return counts;
}

core::job_standing queue_inspection::standing(std::int64_t id, std::int64_t now)
{
    using column = inspect_sql::find_concurrency_key_columns;
    core::job_standing result;
    if (const std::optional<live_job> job = find_live(id)) {
        const std::int64_t run_at = job->held_run_at.value_or(job->run_at);
        result.jobs_ahead = count_ahead_.start(job->queue, job->priority, run_at, id, now)
                                .single_integer()
                                .value_or(0);
    }
    if (held_.has_tables()) {
        if (sqlite::execution row = find_concurrency_key_.start(id); row.step()) {
            result.concurrency_key = row.text(column::key);
            result.key_slots = row.integer(column::slots);
        }
    }
    return result;
}

std::optional<std::string> queue_inspection::first_name()
{
    return first_of(read_name(first_queue_.start(std::string_view())), finished_.first_name());
}

std::optional<std::string> queue_inspection::next_name(std::string_view after)
{
    return first_of(read_name(next_queue_.start(after)), finished_.next_name(after));
}

} // namespace skein::sqlite::store
