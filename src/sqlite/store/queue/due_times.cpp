#include "sqlite/store/queue/due_times.hpp"

#include "sqlite/sql/queue/control.hpp"
#include "sqlite/sql/queue/due_times.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/schema/upgrade.hpp"

#include <algorithm>

namespace skein::sqlite::store {

namespace due_times_sql = sql::queue::due_times;

namespace {

std::optional<std::int64_t> stored_microseconds(const std::optional<core::exact_time>& time)
{
    return time ? std::optional(time->microseconds()) : std::nullopt;
}

/// A time that is too far away for microseconds has only its whole second.
core::exact_time exact_form_of(std::int64_t run_at, std::optional<std::int64_t> due_at)
{
    const auto exact = core::exact_time::from_microseconds(due_at.value_or(0));
    return due_at && exact.rounded_up() == run_at ? exact : run_at;
}

/// Makes a scheduled job due at `run_at`, even if it is held, unless another program has changed
/// its time.
void make_job_due(session& db, std::int64_t id, std::int64_t old_run_at, std::int64_t run_at)
{
    const due_times_sql::move_scheduled_parameters move{
        .id = id, .old_run_at = old_run_at, .run_at = avoid_held_marker(run_at)};
    if (move.run_at != old_run_at && due_times_sql::move_scheduled(db, move) == 0 &&
        due_times_sql::move_paused(db, move) == 0) {
        due_times_sql::move_held(db, move);
    }
    due_times_sql::promote_paused(db, {.id = id, .run_at = move.run_at});
    record_due_time(db, id, {.run_at = run_at});
}

} // namespace

void record_due_time(session& db, std::int64_t id, const core::job_due& due)
{
    const int stored = due_times_sql::store(db, {.id = id,
                                                 .run_at = avoid_held_marker(due.run_at),
                                                 .due_at = stored_microseconds(due.scheduled_for)});
    if (stored == 0) {
        due_times_sql::forget(db, {.id = id});
    } else {
        install_triggers(db, optional_triggers::side_rows);
    }
}

void reschedule_job(session& db, std::int64_t id, const core::job_due& due)
{
    namespace control = sql::queue::control;
    const std::int64_t run_at = avoid_held_marker(due.run_at);
    if (control::reschedule(db, {.id = id, .run_at = run_at, .state = state_of(due)}) == 0) {
        control::reschedule_hold(db, {.id = id, .run_at = run_at});
    }
    record_due_time(db, id, due);
}

std::int64_t round_down_due_jobs(session& db, std::string_view queue, core::exact_time now,
                                 std::int64_t limit)
{
    const auto jobs =
        due_times_sql::select_due(db, {.queue = queue, .now = now.microseconds(), .limit = limit});
    for (const auto& job : jobs) {
        make_job_due(db, job.id, job.run_at, exact_form_of(job.run_at, job.due_at).second);
    }
    return std::ssize(jobs);
}

core::exact_time exact_due_time(session& db, std::int64_t id, std::int64_t run_at)
{
    return exact_form_of(run_at, due_times_sql::find(db, {.id = id, .run_at = run_at}));
}

core::exact_time first_exact_due_time(session& db, std::string_view queue, std::int64_t run_at,
                                      core::exact_time after)
{
    const std::int64_t last = core::exact_time(run_at).microseconds();
    const std::int64_t second_before = last - core::exact_time::microseconds_per_second;
    return exact_form_of(run_at, due_times_sql::first_between(
                                     db, {.queue = queue,
                                          .after = std::max(second_before, after.microseconds()),
                                          .last = last}));
}

} // namespace skein::sqlite::store
