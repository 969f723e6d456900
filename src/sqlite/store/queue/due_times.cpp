#include "sqlite/store/queue/due_times.hpp"

#include "core/true_time.hpp"
#include "sqlite/sql/queue/control.hpp"
#include "sqlite/sql/queue/due_times.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/schema/upgrade.hpp"
#include "sqlite/store/slices.hpp"

#include <algorithm>

namespace skein::sqlite::store {

namespace due_times_sql = sql::queue::due_times;

namespace {

constexpr std::int64_t max_restarted_delays = 1000;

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

/// Moves a scheduled job, even if it is held, unless another program has changed its time.
void move_scheduled_job(session& db, std::int64_t id, std::int64_t old_run_at,
                        const core::job_due& due)
{
    const due_times_sql::move_scheduled_parameters move{
        .id = id, .old_run_at = old_run_at, .run_at = avoid_held_marker(due.run_at)};
    if (move.run_at != old_run_at && due_times_sql::move_scheduled(db, move) == 0 &&
        due_times_sql::move_paused(db, move) == 0) {
        due_times_sql::move_held(db, move);
    }
    if (!due.scheduled_for) {
        due_times_sql::promote_paused(db, {.id = id, .run_at = move.run_at});
    }
    record_due_time(db, id, due);
}

void correct_delay(session& db, const due_times_sql::select_misdated_row& job, core::exact_time now)
{
    const auto [start, true_start] = core::corrected_start<std::int64_t>(
        {job.delayed_at, job.true_start}, now.microseconds(),
        core::exact_time(core::earliest_true_time).microseconds());
    const auto delay = core::exact_length::from_microseconds(job.due_at - job.delayed_at);
    move_scheduled_job(db, job.id, job.run_at,
                       core::due_after_delay(delay, core::exact_time::from_microseconds(start)));
    if (true_start) {
        due_times_sql::set_true_start(db, {.id = job.id, .true_start = *true_start});
    }
    due_times_sql::move_wait(
        db, {.id = job.id, .old_due_at = job.due_at, .shift = start - job.delayed_at});
}

} // namespace

void record_due_time(session& db, std::int64_t id, const core::job_due& due)
{
    const int stored =
        due_times_sql::store(db, {.id = id,
                                  .run_at = avoid_held_marker(due.run_at),
                                  .due_at = stored_microseconds(due.scheduled_for),
                                  .delayed_at = stored_microseconds(due.delayed_at)});
    if (stored == 0) {
        due_times_sql::forget(db, {.id = id});
    } else {
        install_triggers(db, optional_triggers::due_times);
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

bool has_misdated_delays(session& db, std::string_view queue, core::exact_time now)
{
    return !due_times_sql::select_misdated(db,
                                           {.queue = queue, .now = now.microseconds(), .limit = 1})
                .empty();
}

bool restart_misdated_delays(session& db, std::string_view queue, core::exact_time now)
{
    const auto restart = [&](std::int64_t limit) -> std::int64_t {
        const auto jobs = due_times_sql::select_misdated(
            db, {.queue = queue, .now = now.microseconds(), .limit = limit});
        for (const auto& job : jobs) {
            correct_delay(db, job, now);
        }
        return std::ssize(jobs);
    };
    return run_slice(db, max_restarted_delays, restart).may_have_more;
}

std::int64_t round_down_due_jobs(session& db, std::string_view queue, core::exact_time now,
                                 std::int64_t limit)
{
    const auto jobs =
        due_times_sql::select_due(db, {.queue = queue, .now = now.microseconds(), .limit = limit});
    for (const auto& job : jobs) {
        move_scheduled_job(db, job.id, job.run_at,
                           {.run_at = exact_form_of(job.run_at, job.due_at).second});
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
