#pragma once

#include "backend/bulk.hpp"
#include "backend/capacity.hpp"
#include "backend/headers.hpp"
#include "backend/job.hpp"
#include "backend/lease.hpp"
#include "core/job.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <skein/clock.hpp>
#include <skein/dead_letters.hpp>
#include <skein/job.hpp>
#include <skein/job_info.hpp>
#include <skein/payload.hpp>
#include <skein/queue.hpp>
#include <skein/queue_choice.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::backend {

class scheduler;
class step_log;
class worker_registry;
class workflows;
struct job_lease;

/// The length of a lease in seconds, if neither the claim nor the queue gives one. A worker's lease
/// is short, since it has heartbeats; see `worker_options::visibility`.
inline constexpr std::int64_t default_visibility = 300;
inline constexpr std::int64_t default_worker_visibility = 30;

/// The checked arguments of a claim.
struct job_claim_request {
    std::size_t max_count = 1;
    std::string worker;
    std::optional<std::int64_t> visibility; ///< seconds; absent means the queue's default
    /// These limits apply to all queues together. A claim that has them must not wait.
    std::optional<core::prefetch_limits> prefetch;
    /// Whether a worker claims. It extends the leases, which are shorter by default.
    bool has_heartbeats = false;
    /// Whether it takes crash suspects only as `suspect_gate` allows.
    bool keeps_suspects_apart = false;

    /// Only claims that accept the same jobs may share a wait queue. Returns the key of that wait
    /// queue; empty if it is `key_of_queues`, as for the default claim of a loop.
    [[nodiscard]] std::string own_wait_key(const std::string& key_of_queues) const
    {
        if (!has_heartbeats) {
            return keeps_suspects_apart ? std::string() : "fixed " + key_of_queues;
        }
        if (!prefetch) {
            return "worker " + key_of_queues;
        }
        return "prefetch " + std::to_string(prefetch->max_bytes) + ' ' +
               std::to_string(prefetch->spare_attempts) + ' ' + key_of_queues;
    }
};

/// An action, and the job that it applies to.
struct job_update {
    std::shared_ptr<job_lease> lease;
    job_action action;
};
using job_updates = runtime::small_vector<job_update>;

/// A base class of the operations of `queue::enqueue`. If a full queue refuses such an operation,
/// its arguments move on to the next attempt, so that no enqueue has to keep a copy.
struct enqueue_arguments {
    std::shared_ptr<const queue> target;
    new_jobs additions;
};

/// The checked form of `queue_options`. Times are in seconds.
struct queue_defaults {
    std::optional<std::int64_t> visibility;
    std::int64_t max_attempts = 0;

    /// The length of a lease for a claim that gives none.
    [[nodiscard]] std::int64_t lease_length(bool has_heartbeats = false) const noexcept
    {
        return visibility.value_or(has_heartbeats ? default_worker_visibility : default_visibility);
    }
};

/// The object behind a `queue_choice`: one queue, or several queues of the same database in order
/// of preference.
class claim_source : public std::enable_shared_from_this<claim_source> {
public:
    claim_source(const claim_source&) = delete;
    claim_source& operator=(const claim_source&) = delete;
    virtual ~claim_source() = default;

    [[nodiscard]] static const std::shared_ptr<const claim_source>& of(const queue_choice& handle)
    {
        return handle.claims_;
    }

    [[nodiscard]] const std::shared_ptr<runtime::engine>& engine() const noexcept
    {
        return engine_;
    }

    /// Its queues, which live as long as it does. The result is never empty.
    [[nodiscard]] virtual std::vector<const queue*> queues() const = 0;

    /// Returns null for a choice of queues. Unlike `queues`, it allocates nothing.
    [[nodiscard]] virtual const queue* as_queue() const noexcept { return nullptr; }

    /// Whether any of its queues leaves the length of a lease to skein, which then renews it.
    [[nodiscard]] bool has_renewed_leases() const;

    /// Waits for jobs and claims between one and `max_count`. The result is empty on timeout. The
    /// engine wraps each job in its handle at the commit, so that the job is given back if the
    /// caller is gone.
    [[nodiscard]] virtual runtime::request<std::vector<job>>
    claim(job_claim_request request, runtime::timeout timeout) const = 0;

protected:
    explicit claim_source(std::shared_ptr<runtime::engine> engine) : engine_(std::move(engine)) {}

private:
    const std::shared_ptr<runtime::engine> engine_;
};

/// The object behind a `queue` handle and its `dead_letters`.
class queue : public claim_source {
public:
    [[nodiscard]] virtual const std::string& name() const noexcept = 0;
    [[nodiscard]] const queue_defaults& settings() const noexcept { return settings_; }

    [[nodiscard]] std::vector<const queue*> queues() const final { return {this}; }
    [[nodiscard]] const queue* as_queue() const noexcept final { return this; }

    /// The schedules and the workers of its database. Null if the engine has none.
    [[nodiscard]] virtual std::shared_ptr<const scheduler> make_scheduler() const = 0;
    [[nodiscard]] virtual std::shared_ptr<const worker_registry> make_registry() const = 0;
    /// The steps and signals of its database. Null if the engine has none.
    [[nodiscard]] virtual std::shared_ptr<const workflows> make_workflows() const { return {}; }

    /// Whether both are the same queue of one database object.
    [[nodiscard]] virtual bool is_same_as(const queue& other) const noexcept = 0;

    /// Combines queues of this database into one source. This queue is the first of them.
    [[nodiscard]] virtual std::shared_ptr<const claim_source>
    choice(std::vector<std::shared_ptr<const queue>> queues) const = 0;

    /// Adds jobs, all or none. It never waits for room, but fails with `errc::queue_full`; see
    /// `enqueue_arguments`.
    [[nodiscard]] virtual runtime::request<std::vector<enqueued_job>>
    enqueue(new_jobs&& jobs) const = 0;

    // Operations on leases. For `finish` and `check`, the jobs may be in any queue of the database.

    /// Applies the actions in one transaction; see `finish_operation`. The result has one outcome
    /// per update.
    [[nodiscard]] virtual runtime::request<std::vector<retry_outcome>>
    finish(job_updates&& updates, lock_wait waiting = lock_wait::wait) const = 0;
    /// Reads the status of each lease, without writing.
    [[nodiscard]] virtual runtime::request<std::vector<lease_status>>
    check(std::vector<std::shared_ptr<job_lease>> leases) const = 0;
    /// Rebuilds the lease of an existing claim. The result is null if the fence is stale or the job
    /// is in another queue.
    [[nodiscard]] virtual runtime::request<std::shared_ptr<job_lease>>
    attach(core::job_fence fence) const = 0;
    /// Saves `state`, which is JSON text. The result is false if the fence is stale.
    [[nodiscard]] virtual runtime::request<bool> save_checkpoint(std::shared_ptr<job_lease> lease,
                                                                 std::string state) const = 0;

    // Waiting lists; see core/waiting_list.hpp. `finish` adds jobs to them, and claims serve them.

    [[nodiscard]] virtual runtime::request<core::list_standing>
    standing_at_list(std::string list, core::job_fence fence) const = 0;
    /// Raises the rate of one slice of the limit's slower waiting lists, and makes them due. The
    /// result says whether there may be more.
    [[nodiscard]] virtual runtime::request<bool> speed_up_lists(core::list_rate rate) const = 0;

    // Reading.

    [[nodiscard]] virtual runtime::request<std::optional<job_info>> find(std::int64_t id) const = 0;
    /// `after` must come from a list with the same filter.
    [[nodiscard]] virtual runtime::request<list_page<job_info>>
    list(core::job_filter filter, const std::optional<job_cursor>& after,
         std::int64_t limit) const = 0;
    [[nodiscard]] virtual runtime::request<list_page<job_info>>
    list_finished(const std::optional<job_cursor>& after, std::int64_t limit) const = 0;
    [[nodiscard]] virtual runtime::request<queue_counts> counts() const = 0;
    /// Counts at most `max_counted_keyed_jobs`, and estimates from a sample if there are more.
    [[nodiscard]] virtual runtime::request<std::vector<key_count>>
    key_counts(std::int64_t limit) const = 0;
    [[nodiscard]] virtual runtime::request<core::job_standing> standing(std::int64_t id) const = 0;
    [[nodiscard]] virtual runtime::request<bool> is_paused() const = 0;
    [[nodiscard]] virtual runtime::request<std::optional<clock::wall_time>> next_due() const = 0;

    // Control.

    [[nodiscard]] virtual runtime::request<bool> cancel(std::int64_t id) const = 0;
    [[nodiscard]] virtual bulk_operation cancel_many(core::job_filter filter) const = 0;
    [[nodiscard]] virtual runtime::request<bool> change(std::int64_t id,
                                                        core::job_change changes) const = 0;
    [[nodiscard]] virtual bulk_operation change_many(core::job_filter filter,
                                                     core::job_change changes) const = 0;
    [[nodiscard]] virtual runtime::request<bool> request_stop(std::int64_t id) const = 0;
    /// Pauses or resumes the queue. The count is 1 if its state changed, otherwise 0.
    [[nodiscard]] virtual bulk_operation set_paused(bool is_paused) const = 0;

    /// Dead-letters the jobs that have expired or have lapsed in their last attempt.
    [[nodiscard]] virtual bulk_operation sweep() const = 0;
    /// Moves the leases and delays that begin in the future to now; see
    /// `database::repair_future_times`.
    [[nodiscard]] virtual bulk_step repair_future_times() const { return {}; }

    // Stored settings, which have been checked. Writing them says whether they have changed.

    [[nodiscard]] virtual runtime::request<bool>
    replace_settings(queue_settings settings) const = 0;
    [[nodiscard]] virtual runtime::request<bool>
    replace_key_settings(std::string key, key_settings settings) const = 0;
    [[nodiscard]] virtual runtime::request<queue_settings> find_settings() const = 0;
    [[nodiscard]] virtual runtime::request<key_settings>
    find_key_settings(std::string key) const = 0;
    /// The cursor of a page is its last key, if more may follow.
    [[nodiscard]] virtual runtime::request<list_page<configured_key>>
    configured_keys(std::optional<std::string> after, std::int64_t limit) const = 0;

    // The capacity, which `replace_settings` stores.

    /// Counts the jobs that the queue had before its capacity, unless that has been done.
    [[nodiscard]] virtual bulk_operation count_earlier_jobs() const = 0;
    [[nodiscard]] virtual runtime::request<queue_usage> usage() const = 0;
    [[nodiscard]] virtual runtime::request<queue_excess>
    count_excess(core::capacity limits) const = 0;
    /// Waits until the status differs from `known`, and returns it; nothing on timeout. It may
    /// notice a higher usage late, but not a lower one.
    [[nodiscard]] virtual runtime::request<std::optional<capacity_status>>
    next_capacity_status(std::optional<capacity_status> known, runtime::timeout timeout) const = 0;

    // Dead letters.

    [[nodiscard]] virtual runtime::request<std::optional<job_info>>
    find_dead_letter(std::int64_t id) const = 0;
    [[nodiscard]] virtual runtime::request<list_page<job_info>>
    list_dead_letters(core::dead_letter_filter filter, const std::optional<job_cursor>& after,
                      std::int64_t limit) const = 0;
    [[nodiscard]] virtual runtime::request<bool>
    redrive(std::int64_t id, std::optional<std::string> new_payload) const = 0;
    [[nodiscard]] virtual bulk_operation redrive_many(core::dead_letter_filter filter) const = 0;
    [[nodiscard]] virtual runtime::request<bool> remove_dead_letter(std::int64_t id) const = 0;
    /// Removes the dead letters that match the filter and are not kept by the limits.
    [[nodiscard]] virtual bulk_operation
    remove_dead_letters(core::dead_letter_filter filter, core::retention_limits limits) const = 0;

protected:
    queue(std::shared_ptr<runtime::engine> engine, queue_defaults settings)
        : claim_source(std::move(engine)), settings_(settings)
    {
    }

private:
    const queue_defaults settings_;
};

inline bool claim_source::has_renewed_leases() const
{
    const auto is_renewed = [](const queue* member) { return !member->settings().visibility; };
    const queue* const sole = as_queue();
    return sole != nullptr ? is_renewed(sole) : std::ranges::any_of(queues(), is_renewed);
}

/// The progress that a handler has reported and that has not been written yet. The handler sets it
/// on its own thread, and the heartbeat reads it on the engine's strand.
class pending_progress {
public:
    using value = std::shared_ptr<const job_progress>;

    void set(job_progress progress)
    {
        value latest = std::make_shared<const job_progress>(std::move(progress));
        const std::lock_guard lock(mutex_);
        latest_ = std::move(latest);
    }

    /// Returns null if there is nothing to write.
    [[nodiscard]] value get() const
    {
        const std::lock_guard lock(mutex_);
        return latest_;
    }

    /// Clears the value, unless a newer one has been set since `written` was read.
    void mark_written(const value& written) noexcept
    {
        const std::lock_guard lock(mutex_);
        if (latest_ == written) {
            latest_.reset();
        }
    }

private:
    mutable std::mutex mutex_;
    value latest_;
};

/// The state behind a `job` handle.
struct job_lease final : lease {
    /// `lease_seconds` is the length of the lease, which each heartbeat renews.
    job_lease(std::shared_ptr<const backend::queue> source, core::claimed_job&& claimed,
              std::int64_t lease_seconds)
        : lease(source->engine()->read_clocks(), duration(lease_seconds)), queue(std::move(source)),
          fence(std::move(claimed.fence)), payload(std::move(claimed.payload)),
          headers(claimed.metadata.headers ? read_headers(*claimed.metadata.headers)
                                           : skein::headers()),
          checkpoint(std::move(claimed.metadata.checkpoint)),
          unique_key(std::move(claimed.metadata.unique_key)),
          concurrency_key(std::move(claimed.metadata.concurrency_key)),
          attempt(claimed.history.attempts_of(*fence.attempts)),
          max_attempts(claimed.history.max_attempts_of(claimed.max_attempts)),
          lapses(claimed.history.lapses), run_at(claimed.run_at), claimed_at(claimed.claimed_at),
          visibility(lease_seconds), leased_until(claimed.claim_expires_at)
    {
        had_lapsed = claimed.had_lapsed;
    }

    [[nodiscard]] static job make_job(std::shared_ptr<job_lease> lease)
    {
        return job(std::move(lease));
    }

    /// Returns null for an empty handle.
    [[nodiscard]] static const std::shared_ptr<job_lease>& of(const job& handle) noexcept
    {
        return handle.lease_;
    }

    [[nodiscard]] runtime::engine& engine() const noexcept { return *queue->engine(); }

    /// Returns its name in log lines: "job 3 of 'mail'".
    [[nodiscard]] std::string name() const
    {
        return "job " + std::to_string(fence.id) + " of '" + queue->name() + "'";
    }

    /// Returns how long it was due before this claim.
    [[nodiscard]] duration time_in_queue() const noexcept
    {
        return std::max(duration(claimed_at) - duration(run_at), duration::zero());
    }

    void take_slot(std::shared_ptr<loop_worker> worker) noexcept
    {
        slot.begin_work(std::move(worker), &queue->name());
    }

    [[nodiscard]] bool is_crash_suspect() const noexcept
    {
        return core::is_crash_suspect(attempt, max_attempts, lapses);
    }

    /// Returns the action with which a step or a wait has decided to end this claim, or null.
    [[nodiscard]] const job_action* ending() const noexcept;
    /// Returns `wanted`, unless `ending` overrides it. An overridden ack throws
    /// `errc::invalid_argument`, because its caller would believe that the work is done.
    [[nodiscard]] job_action allowed_action(job_action&& wanted) const;

    const std::shared_ptr<const backend::queue> queue;
    const core::job_fence fence;
    const std::string payload;
    const skein::headers headers;
    const std::optional<std::string> checkpoint; ///< saved by an earlier attempt
    const std::optional<std::string> unique_key;
    const std::optional<std::string> concurrency_key;
    /// The attempt as users see it, which a new step resets. `fence` has the number of the claim.
    std::atomic<std::int64_t> attempt;
    const std::int64_t max_attempts;
    const std::int64_t lapses;
    const std::int64_t run_at;              ///< when it was due, in epoch seconds
    const std::int64_t claimed_at;          ///< epoch seconds
    const std::int64_t visibility;          ///< seconds
    std::atomic<std::int64_t> leased_until; ///< epoch seconds
    pending_progress progress;
    /// The holder's last decision, if its write has failed. Read it only while none is under way.
    std::optional<job_action> unwritten_decision;
    std::shared_ptr<step_log> steps; ///< null until the holder calls a step or a wait
    /// Whether the holder has read or saved a checkpoint, which rules out steps.
    bool uses_checkpoint = false;
    /// Whether this attempt may have stored progress or a checkpoint. Only the strand uses it.
    bool has_stored_metadata = false;
    /// Whether PostgreSQL has claimed it as a plain job, whose ack needs no other row.
    bool is_plain = false;
    /// When the heartbeat of handles has last checked it. Only the strand uses it.
    runtime::steady_time checked_at = received_at.steady;
    /// Whether a heartbeat has found a request to stop, or that the lease is lost.
    std::atomic<bool> is_stop_requested = false;
};

} // namespace skein::backend
