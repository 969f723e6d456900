#pragma once

#include "backend/lease.hpp"
#include "backend/scheduler.hpp"
#include "backend/worker_registry.hpp"
#include "core/waiting_list.hpp"
#include "core/workflow.hpp"
#include "runtime/engine.hpp"
#include "runtime/errors.hpp"
#include "runtime/time.hpp"

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/detail/handler.hpp>
#include <skein/retry.hpp>
#include <skein/testing/drain.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::backend {
class queue;
} // namespace skein::backend

namespace skein::worker {

using detail::handled;
using detail::handler_function;

/// Why a handler was cancelled. `stop_requested` concerns its job, and `stopping` the whole run.
/// A lease that has `run_out` could not be extended in time; one that is `lost` belongs to nobody
/// or to another worker. `other_job` means that another job of its batch was the cause.
/// `suspended` means that the handler has kept running after its job was suspended.
enum class cancel_reason {
    none,
    lost,
    run_out,
    stop_requested,
    time_limit,
    stopping,
    other_job,
    suspended
};

/// What a worker does with a job or message once its handler has ended.
struct verdict {
    enum class kind { done, retry, dead_letter, snooze, give_back };

    kind type = kind::give_back;
    duration delay{0};  ///< until it is due again; a retry uses `retry_policy` instead
    std::string reason; ///< the error
    std::optional<std::string> result;
    backoff retry_policy;
    double random = 0;                                    ///< the jitter; see `backoff::delay`
    std::shared_ptr<const core::permit_wait> permit_wait; ///< of a snooze by `throttled`
    std::shared_ptr<const core::suspended_wait> wait;     ///< of a snooze that suspends a job
    /// Whether it stands for the lease's `unwritten_decision`, which is written in its place.
    bool is_handlers_own = false;

    /// Returns the delay of a retry after this many failures.
    [[nodiscard]] duration pause_after(std::int64_t failures) const noexcept
    {
        return retry_policy.delay(failures, random);
    }
};

/// Returns the verdict for a task that is given back because it cannot run here now.
[[nodiscard]] verdict interrupted();

/// Returns the verdict that repeats a decision of the handler, which leads to `outcome`.
[[nodiscard]] verdict repeated_decision(backend::lease_stage outcome, std::string error);

/// What recording a verdict has done. `lost` means that the fence was stale and nothing changed.
enum class task_end { lost, finished, retried, dead, snoozed, given_back };

/// Returns what recording a verdict does if the fence is valid.
[[nodiscard]] task_end end_of(verdict::kind type) noexcept;
/// Returns the end of a task that its handler has settled itself.
[[nodiscard]] task_end end_of(backend::lease_stage stage) noexcept;

/// Turns a handler's outcome into a verdict. `random` is from 0 to 1.
[[nodiscard]] verdict decide(handled&& outcome, cancel_reason reason, const backoff& retry_policy,
                             double random);

/// One job or message that a worker holds. Dropping it gives it back.
class task {
public:
    task() = default;
    task(const task&) = delete;
    task& operator=(const task&) = delete;
    virtual ~task() = default;

    /// Lives as long as the task.
    [[nodiscard]] virtual backend::lease& lease() const noexcept = 0;

    /// Whether the handler has moved the handle away, and so taken over finishing it.
    [[nodiscard]] virtual bool is_moved_away() const noexcept = 0;

    /// Returns the decision that the handler has made, if its write has failed.
    [[nodiscard]] virtual std::optional<verdict> unwritten_decision() const = 0;

    /// Returns its name in log lines: "job 3 of 'mail'".
    [[nodiscard]] virtual std::string name() const = 0;

    /// Returns the name of its queue, or the prefix of its transport.
    [[nodiscard]] virtual const std::string& source_name() const noexcept = 0;

    /// Returns how long it was due before this claim, if that is known.
    [[nodiscard]] virtual std::optional<duration> time_in_queue() const noexcept { return {}; }

    /// Returns what identifies this attempt in the report of a drain.
    [[nodiscard]] virtual testing::failed_attempt identity() const = 0;

    /// Whether the task may have crashed a worker, and one more crash would use up its attempts;
    /// see `backend::suspect_gate`.
    [[nodiscard]] virtual bool is_crash_suspect() const noexcept = 0;

    /// Whether it can spare the attempt that the crash of another task would cost it.
    [[nodiscard]] virtual bool can_be_prefetched() const noexcept { return false; }

    /// Replaces the handler's outcome if a step or a wait has decided how the claim ends. Returns
    /// the wait in which the task is suspended, or null.
    [[nodiscard]] virtual std::shared_ptr<const core::suspended_wait>
    overrule(handled& /*outcome*/) const
    {
        return nullptr;
    }

    [[nodiscard]] virtual std::string_view payload() const noexcept = 0;

    /// Returns the number of this attempt, and so how often the task has failed if this one fails.
    [[nodiscard]] virtual std::int64_t attempt() const noexcept = 0;

    /// Call this before the verdict is written. If the work is done, dropping the task no longer
    /// gives it back, so that it is not repeated.
    void begin_finish(const verdict& decision) const noexcept;

    /// The kind that its handler declares, or null. Set when it is claimed.
    const job_kind* declared_kind = nullptr;
    /// How long the last call of its handler took. Absent if there was none.
    std::optional<duration> running_time;
    /// Whether its call shows if an outage has ended; see `circuit_breaker`.
    bool is_probe = false;
};

/// A task with its handle, a `job` or a `message`.
template <class Handle, class Lease>
class held_task : public task {
public:
    explicit held_task(Handle claimed) : handle_(std::move(claimed)), lease_(Lease::of(handle_)) {}

    /// A task that is dropped unfinished was interrupted, for example because its context ended.
    /// That is not a failure, so the attempt does not count.
    ~held_task() override
    {
        if (handle_ && lease_->stage() < backend::lease_stage::finishing) {
            lease_->is_attempt_started = false;
        }
    }

    [[nodiscard]] Handle& handle() noexcept { return handle_; }
    [[nodiscard]] const std::shared_ptr<Lease>& held() const noexcept { return lease_; }

    backend::lease& lease() const noexcept override { return *lease_; }
    bool is_moved_away() const noexcept override { return !handle_; }
    std::optional<verdict> unwritten_decision() const override
    {
        const auto& action = lease_->unwritten_decision;
        return action ? std::optional(repeated_decision(action->final_stage(), action->error))
                      : std::nullopt;
    }
    std::string_view payload() const noexcept override { return lease_->payload; }

private:
    Handle handle_;
    const std::shared_ptr<Lease> lease_; ///< remains valid if the handler moves the handle away
};

enum class claim_kind {
    waiting,
    immediate,
    brief,    ///< waits for a second
    prefetch, ///< also immediate, and only for tasks that `task::can_be_prefetched`
};

/// The most that a claim may take.
struct claim_size {
    std::size_t tasks = 0;
    std::int64_t bytes = 0; ///< only for `claim_kind::prefetch`
};

[[nodiscard]] inline runtime::timeout timeout_of(claim_kind kind) noexcept
{
    if (kind == claim_kind::brief) {
        return runtime::timeout{std::chrono::seconds{1}};
    }
    return kind == claim_kind::waiting ? runtime::timeout()
                                       : runtime::timeout{runtime::steady_time::duration::zero()};
}

/// A claim operation, and a function that returns its tasks once it has completed.
struct task_claim {
    std::shared_ptr<runtime::operation> op;
    std::function<std::vector<std::shared_ptr<task>>()> take;
};

/// A task whose handler has ended, and the verdict to write.
struct ended_task {
    std::shared_ptr<task> claimed;
    verdict decision;
};

/// An operation that writes verdicts, and a function that returns their effects once it has
/// completed.
struct finish_request {
    std::shared_ptr<runtime::operation> op;
    std::function<std::vector<task_end>()> ends;
};

/// Wraps each claimed handle in a task.
template <class Claimed, class Make>
std::vector<std::shared_ptr<task>> make_tasks(std::vector<Claimed>& claimed, const Make& make)
{
    std::vector<std::shared_ptr<task>> tasks;
    tasks.reserve(claimed.size());
    for (Claimed& handle : claimed) {
        tasks.push_back(make(handle));
    }
    return tasks;
}

/// A queue, and one of the limits under which its jobs are handled.
struct throttled_queue {
    const backend::queue* queue = nullptr;
    core::list_rate rate;
};

/// Adapts queues or a transport, together with the user's handler, to a run. Used on the run's
/// strand.
class task_source {
public:
    task_source() = default;
    task_source(const task_source&) = delete;
    task_source& operator=(const task_source&) = delete;
    virtual ~task_source() = default;

    [[nodiscard]] virtual const std::shared_ptr<runtime::engine>& engine() const noexcept = 0;
    /// Returns "jobs" or "messages", for log lines.
    [[nodiscard]] virtual const char* item_name() const noexcept = 0;
    [[nodiscard]] virtual duration shortest_lease() const = 0;
    /// Whether no length was given for the lease of this task, which then grows with its age.
    [[nodiscard]] virtual bool has_growing_lease(const task& /*claimed*/) const { return false; }

    /// Returns null if no schedule can add tasks.
    [[nodiscard]] virtual std::shared_ptr<const backend::scheduler> make_scheduler() const
    {
        return nullptr;
    }

    /// Returns null if the engine has none.
    [[nodiscard]] virtual std::shared_ptr<const backend::worker_registry> make_registry() const = 0;
    /// Returns a worker with only its queues or its transport, and its kinds.
    [[nodiscard]] virtual worker_info describe() const = 0;

    [[nodiscard]] virtual task_claim make_claim(const claim_size& size, claim_kind kind) = 0;
    [[nodiscard]] virtual asio::awaitable<handled> handle(task& claimed) = 0;
    /// Returns the handler that replaces `handle` in a run with batches; otherwise null.
    [[nodiscard]] virtual const detail::batch_function* batch_handler() const { return nullptr; }

    /// Whether tasks are due that only a rate or another worker keeps back. Ask after a claim has
    /// found nothing, and keep the source alive until the answer.
    [[nodiscard]] virtual asio::awaitable<bool> has_backlog() const = 0;

    /// Notes that the task's kind is unknown, or the disk is full. Returns how many claims of the
    /// task are known, including this one.
    [[nodiscard]] virtual std::int64_t count_refusal(const task& refused) = 0;

    /// Writes the verdicts in one transaction; see `backend::queue::finish`.
    [[nodiscard]] virtual finish_request finish(const std::vector<ended_task>& ended,
                                                backend::lock_wait waiting) const = 0;

    /// Returns each pair of a queue and a limit. The queues live as long as this source.
    [[nodiscard]] virtual std::vector<throttled_queue> throttled_queues() const { return {}; }
    /// Returns the delay of a task without a permit. A job has none, because it is held.
    [[nodiscard]] virtual duration delay_for(const core::permit_wait& /*wait*/, double /*random*/)
    {
        return duration::zero();
    }

    /// Throws if a handler's result cannot be stored.
    virtual void check_result(const std::string& /*result*/) const {}
    virtual void on_recorded(const task& /*ended*/, const verdict& /*decision*/, task_end /*end*/)
    {
    }
};

} // namespace skein::worker
