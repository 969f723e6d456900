#include "sqlite/store/workflow/steps.hpp"

#include "sqlite/sql/queue/capacity.hpp"
#include "sqlite/sql/workflow/dependencies.hpp"
#include "sqlite/sql/workflow/signals.hpp"
#include "sqlite/sql/workflow/steps.hpp"
#include "sqlite/store/queue/control.hpp"
#include "sqlite/store/queue/due_times.hpp"
#include "sqlite/store/queue/finish.hpp"
#include "sqlite/store/schema/upgrade.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace skein::sqlite::store {

namespace dependencies_sql = sql::workflow::dependencies;
namespace steps_sql = sql::workflow::steps;

namespace {

/// With its first step, a job no longer expires, and a full queue no longer drops it.
void begin_job(session& db, std::int64_t job_id)
{
    install_triggers(db, optional_triggers::steps);
    steps_sql::mark_begun(db, {.job_id = job_id});
    steps_sql::remove_expiry(db, {.job_id = job_id});
    sql::queue::capacity::forbid_drop(db, {.id = job_id});
}

/// Call it before writing a step. A new step is progress, and so resets the job's attempts.
void prepare_step(session& db, std::int64_t job_id, const core::step_key& key)
{
    if (!has_job_begun(db, job_id)) {
        begin_job(db, job_id);
    } else if (steps_sql::has_step(db, {.job_id = job_id, .number = key.number})) {
        return;
    }
    make_claim_first_attempt(db, job_id);
}

bool is_stored(session& db, std::int64_t job_id, const core::finished_step& step)
{
    const auto row = steps_sql::find(db, {.job_id = job_id, .number = step.key.number});
    return row && row->kind == core::text_of(step.key.kind) && row->name == step.key.name &&
           row->value == step.value;
}

/// A step that exists keeps its beginning. Times are epoch microseconds. Returns false if the
/// number is that of another step.
bool write_step(session& db, std::int64_t job_id, const core::step_key& key, std::int64_t began_at,
                std::optional<std::int64_t> ended_at, std::optional<std::string_view> value,
                std::optional<std::string_view> error = std::nullopt)
{
    return 1 == steps_sql::save(db, {.job_id = job_id,
                                     .number = key.number,
                                     .kind = core::text_of(key.kind),
                                     .name = key.name,
                                     .began_at = began_at,
                                     .ended_at = ended_at,
                                     .value = value,
                                     .error = error,
                                     .follows = key.follows});
}

void begin_wait(session& db, std::int64_t job_id, const core::timed_wait& wait, std::int64_t time)
{
    prepare_step(db, job_id, wait.key);
    steps_sql::begin_wait(db, {.job_id = job_id,
                               .number = wait.key.number,
                               .kind = core::text_of(wait.key.kind),
                               .name = wait.key.name,
                               .time = time,
                               .limit = wait.limit,
                               .follows = wait.key.follows});
}

/// Checks whether an open wait has received its signal or reached its deadline.
core::wait_status status_of_wait(session& db, const core::step_key& key,
                                 std::optional<std::int64_t> deadline, core::exact_time now)
{
    const std::int64_t time = now.microseconds();
    if (key.kind == step_kind::signal) {
        auto signal = sql::workflow::signals::find(db, {.name = key.name, .now = now.second});
        // After the clock was set back, a signal may seem to come from the future.
        if (signal && (!deadline || std::min(signal->sent_at, time) <= *deadline)) {
            return {.has_ended = true, .value = std::move(signal->value)};
        }
    }
    if (!deadline) {
        return {};
    }
    return *deadline <= time ? core::wait_status{.has_ended = true}
                             : core::wait_status{.time_left = *deadline - time};
}

} // namespace

bool has_job_begun(session& db, std::int64_t job_id)
{
    return steps_sql::has_any(db, {.job_id = job_id});
}

bool save_step(session& db, const core::job_fence& fence, const core::finished_step& step,
               core::exact_time now)
{
    if (!job_leased_until(db, fence)) {
        return false;
    }
    const std::int64_t time = now.microseconds();
    prepare_step(db, fence.id, step.key);
    if (!write_step(db, fence.id, step.key, time - step.elapsed, time, step.value, step.error)) {
        return step.is_repeated && is_stored(db, fence.id, step);
    }
    if (!step.children.empty()) {
        add_dependencies(db, fence.id, find_dependencies(db, fence.id, step.children),
                         {.is_child = true});
    }
    for (const std::int64_t child : step.created_children) {
        dependencies_sql::add_child(db, {.id = child, .parent_id = fence.id});
    }
    return true;
}

std::optional<core::wait_status> poll_wait(session& db, const core::job_fence& fence,
                                           const core::timed_wait& wait, core::exact_time now)
{
    if (!job_leased_until(db, fence)) {
        return std::nullopt;
    }
    const std::int64_t time = now.microseconds();
    begin_wait(db, fence.id, wait, time);
    auto step = steps_sql::find(db, {.job_id = fence.id, .number = wait.key.number}).value();
    if (step.ended_at) {
        return core::wait_status{.has_ended = true, .value = std::move(step.value)};
    }
    core::wait_status status = status_of_wait(db, wait.key, step.deadline, now);
    if (status.has_ended) {
        write_step(db, fence.id, wait.key, time, time, status.value);
    }
    return status;
}

bool reopen_wait(session& db, const core::job_fence& fence, std::int64_t step_number)
{
    if (!job_leased_until(db, fence)) {
        return false;
    }
    steps_sql::reopen_wait(db, {.job_id = fence.id, .number = step_number});
    return true;
}

bool note_bypassed(session& db, const core::job_fence& fence, std::int64_t step_number,
                   std::string_view reached)
{
    if (!job_leased_until(db, fence)) {
        return false;
    }
    steps_sql::note_bypassed(
        db,
        {.job_id = fence.id, .number = step_number, .attempt = fence.attempts, .reached = reached});
    return true;
}

std::optional<wait_for_jobs> await_jobs(session& db, const core::job_fence& fence,
                                        const core::timed_wait& wait,
                                        std::span<const std::int64_t> ids, core::exact_time now)
{
    if (!job_leased_until(db, fence)) {
        return std::nullopt;
    }
    std::vector<dependency> jobs = find_dependencies(db, fence.id, ids);
    if (first_unknown_id(jobs)) {
        return wait_for_jobs{std::move(jobs)};
    }
    dependencies_sql::await_none(db, {.job_id = fence.id});
    add_dependencies(db, fence.id, jobs, {.is_awaited = true});
    begin_wait(db, fence.id, wait, now.microseconds());
    if (!dependencies_sql::has_open(db, {.job_id = fence.id})) {
        return wait_for_jobs{std::move(jobs), {.has_ended = true}};
    }
    write_step(db, fence.id, wait.key, now.microseconds(), std::nullopt, std::nullopt);
    const auto step = steps_sql::find(db, {.job_id = fence.id, .number = wait.key.number}).value();
    core::wait_status status = status_of_wait(db, wait.key, step.deadline, now);
    if (status.has_ended) {
        dependencies_sql::await_none(db, {.job_id = fence.id});
    }
    return wait_for_jobs{std::move(jobs), std::move(status)};
}

bool end_wait(session& db, std::int64_t job_id, core::exact_time now)
{
    if (steps_sql::end_wait(db, {.job_id = job_id, .time = now.microseconds()}) == 0) {
        return false;
    }
    dependencies_sql::remove_hold(db, {.job_id = job_id});
    reschedule_job(db, job_id, {.run_at = now.second});
    return true;
}

bool suspend_job(session& db, const core::job_fence& fence, const core::suspended_wait& wait,
                 core::exact_length delay, core::exact_time now)
{
    if (!job_leased_until(db, fence)) {
        return false;
    }
    steps_sql::mark_suspended(
        db, {.job_id = fence.id, .number = wait.step_number, .attempt = fence.attempts});
    const auto step = steps_sql::find(db, {.job_id = fence.id, .number = wait.step_number});
    const bool awaits_jobs = wait.kind == step_kind::jobs;
    if (step && awaits_jobs && !step->deadline) {
        hold_claimed_job(db, fence, step->began_at, now.second);
        return true;
    }
    // The signal may have come, or the last job may have ended, since the handler has looked.
    const bool is_waiting = step && !step->ended_at &&
                            (!awaits_jobs || dependencies_sql::has_open(db, {.job_id = fence.id}));
    if (is_waiting && step->deadline) {
        // The clock may have been set since then, too.
        const std::int64_t time_left =
            std::max<std::int64_t>(*step->deadline - now.microseconds(), 0);
        delay = std::min(delay, core::exact_length::from_microseconds(time_left));
    }
    return snooze_job(db, fence, is_waiting ? delay : core::exact_length(), now);
}

bool remove_steps(session& db, std::int64_t job_id, std::int64_t first_number)
{
    const std::optional<bool> is_suspended = steps_sql::is_job_suspended(db, {.job_id = job_id});
    if (!is_suspended) {
        return false;
    }
    steps_sql::remove(db, {.job_id = job_id, .first_number = first_number});
    if (has_job_begun(db, job_id)) {
        dependencies_sql::await_only_after(db, {.job_id = job_id});
    } else {
        steps_sql::forget_beginning(db, {.job_id = job_id});
        sql::queue::capacity::allow_drop(db, {.id = job_id});
        dependencies_sql::remove_unless_after(db, {.job_id = job_id});
        dependencies_sql::disown_children(db, {.job_id = job_id});
    }
    if (*is_suspended) {
        dependencies_sql::await_none(db, {.job_id = job_id});
    }
    // A redriven job may be held for jobs that it no longer awaits, without being suspended.
    const bool was_held = !dependencies_sql::has_open(db, {.job_id = job_id}) &&
                          dependencies_sql::remove_hold(db, {.job_id = job_id}) == 1;
    return *is_suspended || was_held;
}

} // namespace skein::sqlite::store
