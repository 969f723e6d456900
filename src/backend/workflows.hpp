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
#include <vector>

namespace skein::backend {

struct job_lease;

/// The answer of `workflows::await_jobs`. At most one member is set, and none while a job is live.
struct awaited_jobs {
    /// The first id that no committed job has had. Nothing has been written then.
    std::optional<std::int64_t> unknown_id = {};
    /// How the jobs have ended, in the order of their ids, with the results that are stored now.
    std::optional<std::vector<job_end>> ends = {};
};

/// Stores the steps, dependencies and signals of a database. api/steps.cpp has the policy.
///
/// **Steps** belong to a live job or a dead letter. They go when the job does, however it ends, and
/// when it gets another payload.
///
/// A **dependency** of a job records how another job has ended, from the commit of that end until
/// the dependent job is gone: an ack leaves no other trace. A redrive of the other job opens the
/// record again. A new payload removes the dependencies that do not come from `after`.
///
/// A **suspension** is a snooze whose `job_action::wait` is set:
///
///     sleep    The job is due after the delay.
///     signal   The same, but it is due at once when the signal ends its step, also if that has
///              happened before the suspension.
///     jobs     The job is held until none of its awaited dependencies is live, which may be at
///              once. It keeps its due time, and so its place in the order of claims.
///
/// A new or redriven job with awaited dependencies is held in the same way. Only a new payload ends
/// that hold early, and only if it is that of a suspension. A job that is woken needlessly suspends
/// itself again, but an engine must never miss a wake-up.
///
/// The functions that take a lease write only if its fence is valid, and lock the job against
/// claims until their commit. Otherwise their result is false or empty, and they report
/// `lease_lost` with the verb "step". Only `save_step` runs inside a user's transaction.
class workflows {
public:
    workflows() = default;
    workflows(const workflows&) = delete;
    workflows& operator=(const workflows&) = delete;
    virtual ~workflows() = default;

    /// As `driver::transaction`.
    [[nodiscard]] virtual runtime::request<void>
    transaction(std::function<void(skein::transaction&)> work) const = 0;

    /// The steps of a job, by number. Only reads.
    [[nodiscard]] virtual runtime::request<std::vector<step_info>>
    steps(std::int64_t job_id) const = 0;

    /// Stores a step as ended now, and its children as dependencies that are not awaited. A wait
    /// for jobs that exists keeps its beginning and gets the new value. If any other step has the
    /// number, the result is false: another handle of the claim has stored that step.
    [[nodiscard]] virtual runtime::request<bool> save_step(std::shared_ptr<job_lease> lease,
                                                           core::finished_step step) const = 0;

    /// Begins a wait unless its step exists, and ends it if it is over. A signal ends it if that is
    /// kept, and was not sent after the deadline; otherwise the deadline does. A wait that has not
    /// ended begins again if it began more than `core::max_clock_skew` in the future.
    [[nodiscard]] virtual runtime::request<std::optional<core::wait_status>>
    poll_wait(std::shared_ptr<job_lease> lease, core::timed_wait wait) const = 0;

    /// Makes these jobs, and no others, the awaited dependencies of the leased job. It begins the
    /// step unless that exists, and makes it one that has not ended while any of the jobs is live.
    /// `ids` is sorted, distinct, not empty, and without the job's own id.
    [[nodiscard]] virtual runtime::request<std::optional<awaited_jobs>>
    await_jobs(std::shared_ptr<job_lease> lease, core::step_key key,
               std::vector<std::int64_t> ids) const = 0;

    /// Stores a signal unless one of its name is kept, and returns whether it did. The signal's
    /// value is copied into the steps that wait for it and whose deadline has not passed, so that
    /// it may expire before their jobs run.
    [[nodiscard]] virtual runtime::request<bool> signal(core::new_signal signal) const = 0;
    /// Removes the signals that have expired.
    [[nodiscard]] virtual bulk_operation prune_signals() const = 0;

    // These only read, and also work on a file that has not been upgraded.

    [[nodiscard]] virtual runtime::request<workflow_info> find(std::int64_t job_id) const = 0;
    /// See `inventory::waits`.
    [[nodiscard]] virtual runtime::request<std::vector<queue_waits>> waits() const = 0;
};

} // namespace skein::backend
