#pragma once

#include "backend/bulk.hpp"
#include "core/workflow.hpp"
#include "runtime/operation.hpp"

#include <skein/inspection/workflow_info.hpp>
#include <skein/results.hpp>
#include <skein/transaction.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace skein::backend {

struct job_lease;

/// The answer of `workflows::await_jobs`. At most one member is set.
struct awaited_jobs {
    /// The first id that no committed job has had. Nothing has been written then.
    std::optional<std::int64_t> unknown_id = {};
    /// Set once the wait is over: how the jobs have ended, in the order of their ids. An element is
    /// empty for a job that is still live, which is possible only after the deadline.
    std::optional<std::vector<std::optional<job_end>>> ends = {};
    /// While the wait lasts, the microseconds until its deadline, if it has one.
    std::optional<std::int64_t> time_left = {};
};

struct stored_step {
    step_info info;
    std::optional<std::int64_t> follows; ///< see `core::step_key::follows`
};

/// What a claim needs to know before its first step.
struct stored_workflow {
    std::vector<stored_step> steps; ///< by number
    std::int64_t priority = 0;
};

/// A live job or a dead letter that another job has created.
struct descendant {
    std::int64_t id = 0;
    std::string queue;
};

/// What would be lost with a live job or a dead letter. A job has one entry for each dependent
/// that needs it to finish, or a single one without a dependent.
struct job_stake {
    std::int64_t id = 0;
    bool is_live = false;
    std::int64_t steps = 0;
    std::optional<std::int64_t> dependent;
};

/// Stores the steps, dependencies and signals of a database. api/workflow has the policy.
///
/// **Steps** belong to a live job or a dead letter. They go when the job does, however it ends, and
/// when it starts over. A write that adds a step, also a wait that has not ended, makes the current
/// claim the job's first attempt, and forgets its lapses.
///
/// A job with a step **has begun**. It no longer expires, and is never dropped.
/// For its unique key, it counts as running. Another payload keeps its steps, and makes it due if
/// it is suspended.
///
/// A **dependency** of a job records how another job has ended, with its result, from the commit of
/// that end until the dependent job is gone. A redrive of the other job opens the record again.
/// Starting over ends a wait for the dependencies that do not come from `after`. It also removes
/// them, unless the job starts over from a later step and so keeps earlier ones.
///
/// A **child** knows its parent, and the root of its tree, for as long as the child itself is live
/// or a dead letter.
///
/// A **suspension** is a snooze whose `job_action::wait` is set:
///
///     sleep    The job is due after the delay, or at the deadline of its step if that is seconds
///              earlier, as after the clock has been set.
///     signal   The same, but it is due at once when the signal ends its step, also if that has
///              happened before the suspension.
///     jobs     The job is due when none of its awaited dependencies is live, which may be at
///              once. If its step has a deadline, it is due by then; otherwise it is held.
///
/// A new or redriven job with awaited dependencies is held in the same way, except for those of a
/// wait that has a deadline. A job that is woken needlessly suspends itself again, but an engine
/// must never miss a wake-up.
///
/// The functions that take a lease write only if its fence is valid, and lock the job against
/// claims until their commit. Otherwise their result is false or empty, and writes report
/// `lease_lost` with the verb "step". Only `save_step` runs inside a user's transaction.
class workflows {
public:
    workflows() = default;
    workflows(const workflows&) = delete;
    workflows& operator=(const workflows&) = delete;
    virtual ~workflows() = default;

    /// As `driver::transaction`. If `work` runs only skein's own statements, the user's isolation
    /// level does not apply, so that they do not conflict with each other.
    [[nodiscard]] virtual runtime::request<void>
    transaction(std::function<void(skein::transaction&)> work, bool has_user_sql) const = 0;

    /// Only reads, and sees the fence and the steps at the same moment.
    [[nodiscard]] virtual runtime::request<std::optional<stored_workflow>>
    load(std::shared_ptr<job_lease> lease) const = 0;

    /// Stores a step as ended now, and its children as dependencies that are not awaited. A wait
    /// for jobs that exists keeps its beginning and gets the new value. If any other step has the
    /// number, the result is false: another handle of the claim has stored that step. But a step
    /// that `is_repeated` succeeds if it finds itself stored, with the same name and value.
    [[nodiscard]] virtual runtime::request<bool> save_step(std::shared_ptr<job_lease> lease,
                                                           core::finished_step step) const = 0;

    /// Begins a wait unless its step exists, and ends it if it is over. A signal ends it if that is
    /// kept, and was not sent after the deadline; otherwise the deadline does.
    [[nodiscard]] virtual runtime::request<std::optional<core::wait_status>>
    poll_wait(std::shared_ptr<job_lease> lease, core::timed_wait wait) const = 0;

    /// Removes the value from a wait for a signal, which then has not ended.
    [[nodiscard]] virtual runtime::request<bool> reopen_wait(std::shared_ptr<job_lease> lease,
                                                             std::int64_t step_number) const = 0;

    /// Notes that this claim has bypassed a step; see `step_info::reached_instead`.
    [[nodiscard]] virtual runtime::request<bool> note_bypassed(std::shared_ptr<job_lease> lease,
                                                               std::int64_t step_number,
                                                               std::string reached) const = 0;

    /// Makes these jobs, and no others, the awaited dependencies of the leased job. It begins the
    /// step unless that exists, and makes it one that has not ended while any of the jobs is live.
    /// Its deadline is treated as by `poll_wait`.
    /// `ids` is sorted, distinct, not empty, and without the job's own id.
    [[nodiscard]] virtual runtime::request<std::optional<awaited_jobs>>
    await_jobs(std::shared_ptr<job_lease> lease, core::timed_wait wait,
               std::vector<std::int64_t> ids) const = 0;

    /// Moves the deadline of the wait in which a job is suspended to now, and makes the job due.
    [[nodiscard]] virtual runtime::request<bool> end_wait(std::int64_t job_id) const = 0;

    /// The jobs whose parent or root is one of these, by id. `ids` is sorted. Only reads.
    [[nodiscard]] virtual runtime::request<std::vector<descendant>>
    descendants_of(std::vector<std::int64_t> ids) const = 0;

    /// Stores a signal unless one of its name is kept, and returns whether it did. The signal's
    /// value is copied into the steps that wait for it and whose deadline has not passed, so that
    /// it may expire before their jobs run.
    [[nodiscard]] virtual runtime::request<bool> signal(core::new_signal signal) const = 0;
    /// Removes the signals that have expired.
    [[nodiscard]] virtual bulk_operation prune_signals() const = 0;

    // These only read, and also work on a file that has not been upgraded.

    [[nodiscard]] virtual runtime::request<workflow_info> find(std::int64_t job_id) const = 0;
    /// The entries of one job are adjacent. `ids` is distinct.
    [[nodiscard]] virtual runtime::request<std::vector<job_stake>>
    stakes_of(std::vector<std::int64_t> ids) const = 0;
    [[nodiscard]] virtual runtime::request<std::optional<std::string>>
    find_signal(std::string name) const = 0;
    /// See `inventory::waits`.
    [[nodiscard]] virtual runtime::request<std::vector<queue_waits>> waits() const = 0;
    /// See `inventory::out_of_order`.
    [[nodiscard]] virtual runtime::request<std::vector<out_of_order_jobs>> out_of_order() const = 0;
};

} // namespace skein::backend
