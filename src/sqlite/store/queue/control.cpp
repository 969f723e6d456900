#include "sqlite/store/queue/control.hpp"

#include "core/saturating.hpp"
#include "sqlite/sql/queue/attempts.hpp"
#include "sqlite/sql/queue/control.hpp"
#include "sqlite/sql/workflow/dependencies.hpp"
#include "sqlite/sql/workflow/steps.hpp"
#include "sqlite/store/queue/attempts.hpp"
#include "sqlite/store/queue/capacity.hpp"
#include "sqlite/store/queue/due_times.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/queue/inspect.hpp"
#include "sqlite/store/queue/metadata.hpp"
#include "sqlite/store/queue/move.hpp"
#include "sqlite/store/schema/upgrade.hpp"
#include "sqlite/store/workflow/steps.hpp"

namespace skein::sqlite::store {

namespace control_sql = sql::queue::control;

namespace {

/// Without the records, whoever waits for the job would take it for finished.
bool record_if_cancelled(session& db, std::int64_t id, int deleted_rows)
{
    const bool is_cancelled = deleted_rows == 1;
    if (is_cancelled) {
        control_sql::record_cancelled(db, {.id = id});
        sql::workflow::dependencies::record_cancelled(db, {.id = id});
    }
    return is_cancelled;
}

bool apply_job_change(session& db, std::string_view queue, std::int64_t id,
                      const core::job_change& change, std::int64_t first_step, core::exact_time now)
{
    const bool is_new_payload = change.payload && control_sql::has_other_payload(
                                                      db, {.id = id, .payload = *change.payload});
    const bool had_worker = control_sql::is_processing(db, {.id = id});
    const int changed = control_sql::change(db, {.id = id,
                                                 .queue = queue,
                                                 .payload = change.payload,
                                                 .priority = change.priority,
                                                 .now = now.second});
    if (changed != 1) {
        return false;
    }
    if (had_worker) {
        count_job_lapse(db, id);
    }
    const bool starts_over = change.starts_over || (is_new_payload && !has_job_begun(db, id));
    const bool has_ended_wait = starts_over && remove_steps(db, id, first_step);
    // The handler may wait for another signal with the new payload.
    const bool must_look_again =
        is_new_payload &&
        sql::workflow::steps::is_job_suspended(db, {.job_id = id}).value_or(false);
    if (change.run_at || change.delay || has_ended_wait || must_look_again) {
        reschedule_job(db, id, core::due_of(change.run_at, change.delay, now));
    }
    if (starts_over) {
        clear_job_progress(db, id);
        renew_job_attempts(db, id, std::nullopt);
    }
    return true;
}

/// Stops counting all claims of a job but the last `kept_claims`. `attempts` is part of the fence
/// and never decreases, so this raises `max_attempts` instead.
void forget_attempts(session& db, std::int64_t id, std::int64_t kept_claims,
                     std::optional<std::int64_t> allowed)
{
    const auto [claims, max_claims] =
        control_sql::find_attempts(db, {.id = id}).value_or(control_sql::find_attempts_row());
    const std::int64_t uncounted = claims - kept_claims;
    const std::int64_t new_max_claims = core::saturating_add(
        uncounted,
        allowed ? *allowed : find_attempt_history(db, id, uncounted).max_attempts_of(max_claims));
    if (new_max_claims != max_claims) {
        control_sql::set_max_attempts(db, {.id = id, .max_attempts = new_max_claims});
    }
    if (uncounted != 0) {
        install_triggers(db, optional_triggers::side_rows);
        sql::queue::attempts::reset_history(db, {.id = id, .uncounted = uncounted});
    }
}

} // namespace

bool cancel_job(session& db, std::int64_t id)
{
    return record_if_cancelled(db, id, control_sql::cancel(db, {.id = id}));
}

bool cancel_job(session& db, std::string_view queue, std::int64_t id)
{
    return record_if_cancelled(db, id,
                               control_sql::cancel_in_queue(db, {.id = id, .queue = queue}));
}

bool change_job(session& db, std::string_view queue, std::int64_t id,
                const core::job_change& change, core::exact_time now)
{
    if ((change.run_at || change.delay) && !change.starts_over && has_job_begun(db, id) &&
        find_live_state(db, id, now) == live_state::suspended) {
        return false; // its due time belongs to its wait
    }
    const std::optional<std::int64_t> first_step =
        change.first_step
            ? sql::workflow::steps::last_number_of(db, {.job_id = id, .name = *change.first_step})
            : 0;
    if (!first_step) {
        return false;
    }
    if (change.queue) {
        const job_move route{queue, *change.queue,
                             change.payload ? std::ssize(*change.payload) : 0};
        const bool is_moved = move_job(db, route, id, now.second);
        if (!is_moved || !change.edits_job()) {
            return is_moved;
        }
        queue = *change.queue;
    }
    const auto apply = [&] { return apply_job_change(db, queue, id, change, *first_step, now); };
    return change.payload ? deferring_capacity(db, queue, now.second, apply) : apply();
}

void renew_job_attempts(session& db, std::int64_t id, std::optional<std::int64_t> allowed)
{
    forget_attempts(db, id, 0, allowed);
}

void make_claim_first_attempt(session& db, std::int64_t id)
{
    forget_attempts(db, id, 1, std::nullopt);
}

bool request_job_stop(session& db, std::string_view queue, std::int64_t id, std::int64_t now)
{
    install_triggers(db, optional_triggers::side_rows);
    return control_sql::request_stop(db, {.id = id, .queue = queue, .now = now}) == 1;
}

bool is_job_stop_requested(session& db, const core::job_fence& fence)
{
    return control_sql::is_stop_requested(db, {.id = fence.id, .attempt = *fence.attempts});
}

} // namespace skein::sqlite::store
