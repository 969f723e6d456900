#include "sqlite/store/workflow/steps.hpp"

#include "sqlite/sql/workflow/dependencies.hpp"
#include "sqlite/sql/workflow/signals.hpp"
#include "sqlite/sql/workflow/steps.hpp"
#include "sqlite/store/queue/finish.hpp"
#include "sqlite/store/schema/upgrade.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace skein::sqlite::store {

namespace steps_sql = sql::workflow::steps;

namespace {

/// A step that exists keeps its beginning. Times are epoch microseconds. Returns false if the
/// number is that of another step.
bool write_step(session& db, std::int64_t job_id, const core::step_key& key, std::int64_t began_at,
                std::optional<std::int64_t> ended_at, std::optional<std::string_view> value)
{
    install_triggers(db, optional_triggers::steps);
    return 1 == steps_sql::save(db, {.job_id = job_id,
                                     .number = key.number,
                                     .kind = core::text_of(key.kind),
                                     .name = key.name,
                                     .began_at = began_at,
                                     .ended_at = ended_at,
                                     .value = value});
}

void begin_wait(session& db, std::int64_t job_id, const core::timed_wait& wait, std::int64_t time)
{
    install_triggers(db, optional_triggers::steps);
    steps_sql::begin_wait(db, {.job_id = job_id,
                               .number = wait.key.number,
                               .kind = core::text_of(wait.key.kind),
                               .name = wait.key.name,
                               .time = time,
                               .limit = wait.limit});
}

/// How far a wait has come that is stored as not ended.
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

bool save_step(session& db, const core::job_fence& fence, const core::finished_step& step,
               core::exact_time now)
{
    if (!job_leased_until(db, fence)) {
        return false;
    }
    const std::int64_t time = now.microseconds();
    if (!write_step(db, fence.id, step.key, time - step.elapsed, time, step.value)) {
        return false;
    }
    if (!step.children.empty()) {
        add_dependencies(db, fence.id, find_dependencies(db, fence.id, step.children),
                         {.is_child = true});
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

std::optional<std::vector<dependency>> await_jobs(session& db, const core::job_fence& fence,
                                                  const core::step_key& key,
                                                  std::span<const std::int64_t> ids,
                                                  core::exact_time now)
{
    if (!job_leased_until(db, fence)) {
        return std::nullopt;
    }
    std::vector<dependency> jobs = find_dependencies(db, fence.id, ids);
    if (first_unknown_id(jobs)) {
        return jobs;
    }
    sql::workflow::dependencies::await_none(db, {.job_id = fence.id});
    add_dependencies(db, fence.id, jobs, {.is_awaited = true});
    if (sql::workflow::dependencies::has_open(db, {.job_id = fence.id})) {
        write_step(db, fence.id, key, now.microseconds(), std::nullopt, std::nullopt);
    } else {
        begin_wait(db, fence.id, {key, std::nullopt}, now.microseconds());
    }
    return jobs;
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
    if (step && wait.kind == step_kind::jobs) {
        hold_claimed_job(db, fence, step->began_at, now.second);
        return true;
    }
    // The signal may have come since the handler has looked.
    const bool is_waiting = step && !step->ended_at;
    return snooze_job(db, fence, is_waiting ? delay : core::exact_length(), now);
}

bool remove_steps(session& db, std::int64_t job_id)
{
    namespace dependencies = sql::workflow::dependencies;
    const std::optional<bool> is_suspended = steps_sql::is_job_suspended(db, {.job_id = job_id});
    if (!is_suspended) {
        return false;
    }
    steps_sql::remove(db, {.job_id = job_id});
    dependencies::remove_unless_after(db, {.job_id = job_id});
    dependencies::disown_children(db, {.job_id = job_id});
    if (*is_suspended) {
        dependencies::await_none(db, {.job_id = job_id});
    }
    // A redriven job may be held for the dependencies that are gone now, without being suspended.
    const bool was_held = !dependencies::has_open(db, {.job_id = job_id}) &&
                          dependencies::remove_hold(db, {.job_id = job_id}) == 1;
    return *is_suspended || was_held;
}

} // namespace skein::sqlite::store
