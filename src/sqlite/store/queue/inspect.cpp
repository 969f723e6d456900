#include "sqlite/store/queue/inspect.hpp"

#include "sqlite/sql/queue/control.hpp"
#include "sqlite/sql/queue/held_jobs.hpp"
#include "sqlite/sql/queue/inspect.hpp"
#include "sqlite/sql/queue/settings.hpp"
#include "sqlite/sql/queue/states.hpp"
#include "sqlite/store/queue/due_times.hpp"
#include "sqlite/store/queue/held_jobs.hpp"

#include <array>
#include <utility>

namespace skein::sqlite::store {

namespace inspect_sql = sql::queue::inspect;
namespace results_sql = sql::queue::results;

namespace {

std::optional<std::int64_t> whole_second(const std::optional<stored_time>& time)
{
    return time ? std::optional(time->rounded_up()) : std::nullopt;
}

live_job live_job_of(inspect_sql::find_live_row&& row)
{
    return {.id = row.id,
            .queue = std::move(row.queue),
            .payload = std::move(row.payload),
            .state = std::move(row.state),
            .priority = row.priority,
            .run_at = whole_second(row.run_at).value_or(0),
            .held_run_at = std::nullopt,
            .worker_id = std::move(row.worker_id),
            .claim_expires_at = whole_second(row.claim_expires_at),
            .claimed_at = whole_second(row.claimed_at),
            .attempts = row.attempts,
            .max_attempts = row.max_attempts,
            .created_at = whole_second(row.created_at).value_or(0),
            .expires_at = whole_second(row.expires_at)};
}

template <class Value>
std::optional<Value> first_of(std::optional<Value> a, std::optional<Value> b)
{
    return !a || (b && *b < *a) ? std::move(b) : std::move(a);
}

inspect_sql::count_ahead_row count_jobs_ahead(session& db, const live_job& job, std::int64_t now)
{
    const auto turn = inspect_sql::find_turn(db, {.id = job.id});
    const std::int64_t run_at = turn ? turn->behind_run_at : job.held_run_at.value_or(job.run_at);
    const std::int64_t id = turn ? turn->behind_id : job.id;
    return inspect_sql::count_ahead(db, {.queue = job.queue,
                                         .priority = job.priority,
                                         .run_at = run_at,
                                         .id = id,
                                         .turn = turn ? turn->turn : 0,
                                         .now = now,
                                         .limit = core::max_jobs_ahead})
        .value();
}

} // namespace

std::optional<live_job> find_live_job(session& db, std::int64_t id)
{
    // The open cursor keeps the due time of a held job in the same snapshot.
    auto rows = inspect_sql::find_live.open(db, {.id = id});
    std::optional<inspect_sql::find_live_row> row = rows.next();
    if (!row) {
        return std::nullopt;
    }
    live_job job = live_job_of(*std::move(row));
    if (job.state == "scheduled" && job.run_at == held_until) {
        job.held_run_at = sql::queue::held_jobs::find_due_time(db, {.id = id});
    } else if (job.run_at == awaiting_turn) {
        job.state = "pending";
        job.run_at = sql::queue::held_jobs::find_due_time(db, {.id = id}).value_or(job.created_at);
    }
    return job;
}

std::optional<live_state> find_live_state(session& db, std::int64_t id, core::exact_time now)
{
    using named_part = std::pair<std::string_view, live_state>;
    static constexpr auto parts = std::to_array<named_part>({
        {"pending", live_state::pending},
        {"due", live_state::pending},
        {"later", live_state::scheduled},
        {"held", live_state::held},
        {"suspended", live_state::suspended},
        {"leased", live_state::processing},
        {"lapsed", live_state::processing},
    });
    const std::optional<std::string> part = sql::queue::states::find_part(
        db, {.id = id, .now = now.second, .exact_now = now.microseconds()});
    for (const auto& [name, state] : parts) {
        if (part == name) {
            return state;
        }
    }
    return std::nullopt;
}

found_job find_job(session& db, std::int64_t id)
{
    if (std::optional<live_job> live = find_live_job(db, id)) {
        return *std::move(live);
    }
    if (std::optional<dead_job> dead = find_dead_job(db, id)) {
        return *std::move(dead);
    }
    if (std::optional<finished_job> finished = results_sql::find_finished(db, {.id = id})) {
        return *std::move(finished);
    }
    return {};
}

stored_counts count_jobs(session& db, std::string_view queue, core::exact_time time)
{
    const std::int64_t now = time.second;
    // An aggregate query always returns a row.
    const auto pending = inspect_sql::count_pending(db, {.queue = queue, .now = now}).value();
    auto scheduled = sql::queue::states::count_scheduled(
                         db, {.queue = queue, .now = now, .exact_now = time.microseconds()})
                         .value();
    const auto processing = inspect_sql::count_processing(db, {.queue = queue, .now = now}).value();
    if (scheduled.oldest_due) {
        scheduled.oldest_due = first_exact_due_time(db, queue, *scheduled.oldest_due).second;
    }
    std::optional<core::exact_time> next_due;
    if (scheduled.next_due) {
        next_due = first_exact_due_time(db, queue, *scheduled.next_due, time);
    }
    // A job that is due counts as pending, although only a claim changes its stored state.
    return {.pending = pending.count + scheduled.due,
            .scheduled = scheduled.later,
            .held = scheduled.held,
            .suspended = scheduled.suspended,
            .processing = processing.count,
            .lapsed = processing.lapsed,
            .finished = results_sql::count_finished(db, {.queue = queue}).value_or(0),
            .dead = inspect_sql::count_dead(db, {.queue = queue}).value_or(0),
            .oldest_ready = first_of(pending.oldest_due, scheduled.oldest_due),
            .next_due = next_due};
}

core::job_standing find_job_standing(session& db, std::int64_t id, std::int64_t now)
{
    core::job_standing result;
    if (const std::optional<live_job> job = find_live_job(db, id)) {
        const inspect_sql::count_ahead_row position = count_jobs_ahead(db, *job, now);
        result.jobs_ahead = position.ahead;
        result.may_have_more_ahead = position.checked == core::max_jobs_ahead;
        result.claimed_of_queue =
            inspect_sql::count_processing(db, {.queue = job->queue, .now = now}).value().count;
        result.is_delayed = job->held_run_at ? inspect_sql::is_paused_with_delay(db, {.id = id})
                                             : job->state == "scheduled";
        result.has_been_claimed = job->attempts > 0;
        result.is_stop_requested =
            sql::queue::control::is_stop_requested(db, {.id = id, .attempt = job->attempts});
        result.former_key_rates =
            sql::queue::held_jobs::find_former_key_rates(db, {.queue = job->queue});
        if (auto limit = inspect_sql::find_concurrency_key(db, {.id = id})) {
            result.claimed_of_key =
                sql::queue::settings::count_running(db, {.queue = job->queue, .key = limit->key})
                    .value_or(0);
            result.key_holders = inspect_sql::list_key_holders(
                db, {.queue = job->queue, .key = limit->key, .limit = core::max_key_holders});
            result.concurrency_key = std::move(limit->key);
            result.key_slots = limit->slots;
        }
    }
    return result;
}

std::optional<std::string> first_queue_name(session& db)
{
    return first_of(inspect_sql::first_queue(db, {.name = ""}),
                    results_sql::first_finished_queue(db, {.name = ""}));
}

std::optional<std::string> next_queue_name(session& db, std::string_view after)
{
    return first_of(inspect_sql::next_queue(db, {.name = after}),
                    results_sql::next_finished_queue(db, {.name = after}));
}

} // namespace skein::sqlite::store
