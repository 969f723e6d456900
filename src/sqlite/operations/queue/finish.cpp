// What the holder of a lease does: finish the job, extend or check the lease, save a checkpoint.

#include "sqlite/store/queue/finish.hpp"
#include "backend/queue.hpp"
#include "core/saturating.hpp"
#include "runtime/time.hpp"
#include "sqlite/engine/batch.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/events.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/store/queue/control.hpp"
#include "sqlite/store/queue/metadata.hpp"
#include "sqlite/store/queue/results.hpp"
#include "sqlite/store/queue/settings.hpp"
#include "sqlite/store/queue/waiting_lists.hpp"
#include "sqlite/store/workflow/steps.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

namespace skein::sqlite::operations {

namespace {

using backend::job_action;
using backend::job_lease;
using action_kind = job_action::kind;

const file_queue& queue_of(const job_lease& lease)
{
    return static_cast<const file_queue&>(*lease.queue);
}

// Changing the rows of jobs.

/// Actions other than a retry report success as `waiting`.
retry_outcome outcome_of(bool has_acted) noexcept
{
    return has_acted ? retry_outcome::waiting : retry_outcome::stale;
}

retry_outcome apply_action(session& db, const core::job_fence& fence, const job_action& action,
                           clock::wall_time time)
{
    const std::int64_t now = runtime::to_seconds(time);
    switch (action.what) {
    case action_kind::ack:
        return outcome_of(store::ack_job(db, fence, now));
    case action_kind::retry:
        return store::retry_job(db, fence, core::length_of_seconds(action.delay.count()),
                                action.error, runtime::to_exact_time(time));
    case action_kind::fail:
        return outcome_of(store::fail_job(db, fence, action.error, now));
    case action_kind::extend:
        return outcome_of(store::extend_job(db, fence, action.seconds, now));
    case action_kind::release:
        return outcome_of(store::release_job(db, fence, now));
    case action_kind::snooze:
        if (action.permit_wait) {
            return outcome_of(store::hold_job_in_list(db, fence, *action.permit_wait,
                                                      runtime::to_exact_time(time)));
        }
        if (action.wait) {
            return outcome_of(store::suspend_job(db, fence, *action.wait,
                                                 core::length_of_seconds(action.delay.count()),
                                                 runtime::to_exact_time(time)));
        }
        return outcome_of(store::snooze_job(db, fence,
                                            core::length_of_seconds(action.delay.count()),
                                            runtime::to_exact_time(time)));
    }
    return retry_outcome::stale;
}

/// Returns false, having changed nothing, if the jobs must be finished one by one.
bool apply_action_to_set(session& db, store::job_fence_set fences, const job_action& action,
                         clock::wall_time time)
{
    const std::int64_t now = runtime::to_seconds(time);
    switch (action.what) {
    case action_kind::ack:
        return store::ack_jobs(db, fences);
    case action_kind::retry:
        return store::requeue_jobs(db, fences, core::length_of_seconds(action.delay.count()),
                                   action.error, runtime::to_exact_time(time));
    case action_kind::fail:
        return store::fail_jobs(db, fences, action.error, now);
    case action_kind::extend:
        return store::extend_jobs(db, fences, action.seconds, now);
    case action_kind::release:
    case action_kind::snooze:
        break;
    }
    return false;
}

// What accompanies an action.

/// Writes the progress that was set since the last write, if any. The fence must hold.
void write_progress(engine::batch& batch, const std::shared_ptr<job_lease>& lease)
{
    const backend::pending_progress::value latest = lease->progress.get();
    if (latest == nullptr) {
        return;
    }
    store::set_job_progress(batch.tables(), lease->fence.id, latest->fraction, latest->text);
    lease->has_stored_metadata = true;
    job_end_source::notify_progress(batch, lease->fence.id);
    // Inside a user's transaction a savepoint may undo the write, so the next heartbeat repeats it.
    if (batch.engine().running_callback() == runtime::callback_mode::off) {
        batch.after_commit([lease, latest] { lease->progress.mark_written(latest); });
    }
}

/// Turns the backoff of a retry into a delay, from the number of attempts that count.
job_action resolve_backoff(const job_lease& lease, job_action action)
{
    action.delay = action.backoff->after(lease.attempt);
    action.backoff.reset();
    return action;
}

void notify_affected_waiters(engine::batch& batch, const job_lease& lease, action_kind kind,
                             retry_outcome outcome)
{
    if (kind == action_kind::ack) {
        if (batch.has_waiters(*queue_of(lease).source->ends)) {
            job_end_source::notify_end(batch, lease.fence.id);
        }
        if (queue_of(lease).source->is_full) {
            batch.notify_waiters(*queue_of(lease).source);
        }
    } else if (kind == action_kind::fail || outcome == retry_outcome::dead) {
        job_end_source::notify_end(batch, lease.fence.id);
        batch.notify_all_waiters(); // another job may have got its key's slot, or depend on it
    } else {
        batch.notify_waiters(*queue_of(lease).source);
    }
}

/// Applies the side effects of an action, after the job's own row has changed.
void follow_up(engine::batch& batch, const job_lease& lease, const job_action& action,
               retry_outcome outcome)
{
    if (outcome != retry_outcome::stale) {
        notify_affected_waiters(batch, lease, action.what, outcome);
        if (action.result) {
            store::save_job_result_and_prune(batch.tables(), lease.fence.id, *action.result,
                                             action.result_ttl, runtime::to_seconds(batch.now()));
        }
    }
    if (batch.is_observed()) {
        emit_outcome(batch, lease, action, outcome);
    }
}

// Grouping the jobs of a batch into sets that share a statement.

/// A job to finish, and where its outcome goes.
struct finish_item {
    const backend::job_update* update;
    retry_outcome* outcome;
};
using finish_items = std::span<const finish_item>;

/// The first item, and those after it that can share its statement.
finish_items leading_set(finish_items items)
{
    const backend::job_update& first = *items.front().update;
    const auto set_end = std::ranges::find_if_not(items, [&](const finish_item& item) {
        const auto& [lease, action] = *item.update;
        return action.what == first.action.what && action.seconds == first.action.seconds &&
               action.delay == first.action.delay && !action.backoff &&
               action.error == first.action.error &&
               lease->fence.attempts == first.lease->fence.attempts &&
               lease->fence.worker_id == first.lease->fence.worker_id;
    });
    return set_end == items.begin() ? items.first(1) : finish_items(items.begin(), set_end);
}

/// Changes only the jobs' own rows.
void apply_set(engine::batch& batch, finish_items set)
{
    const backend::job_update& first = *set.front().update;
    session& db = batch.tables();
    const clock::wall_time now = batch.now();
    std::vector<const core::job_fence*> fences;
    fences.reserve(set.size());
    for (const finish_item& item : set) {
        fences.push_back(&item.update->lease->fence);
    }
    const bool is_applied = set.size() > 1 && apply_action_to_set(db, fences, first.action, now);
    for (const auto& [update, outcome] : set) {
        *outcome = is_applied ? outcome_of(true)
                              : apply_action(db, update->lease->fence, update->action, now);
    }
}

/// How many rows of metadata and of due times the jobs have. To spare plain jobs a statement, it
/// looks only for those whose lease suggests some. A count that is too low merely wakes waiters
/// needlessly.
std::int64_t count_metadata_rows(session& db, finish_items set)
{
    std::vector<std::int64_t> ids;
    for (const finish_item& item : set) {
        const job_lease& lease = *item.update->lease;
        if (!lease.headers.empty() || lease.checkpoint || lease.has_stored_metadata ||
            *lease.fence.attempts > 1) {
            ids.push_back(lease.fence.id);
        }
    }
    std::ranges::sort(ids);
    return ids.empty() ? 0
                       : std::ssize(sql::queue::metadata::select_contents(db, {.ids = ids})) +
                             std::ssize(sql::queue::metadata::select_side_rows(db, {.ids = ids}));
}

/// Like `apply_set`, for acks. An ack gives claims nothing to do, unless a trigger releases a held
/// job in its place, or one that depends on it. That shows as more changed rows than the jobs and
/// their metadata account for.
void ack_set(engine::batch& batch, finish_items set)
{
    const std::int64_t metadata_rows = count_metadata_rows(batch.tables(), set);

    const std::int64_t changes_before = batch.connection().total_changes();
    apply_set(batch, set);
    const std::int64_t changes = batch.connection().total_changes() - changes_before;

    const auto acked = std::ranges::count_if(
        set, [](const finish_item& item) { return *item.outcome != retry_outcome::stale; });
    if (acked != 0) {
        batch.engine().throttle().note_ack();
    }
    if (acked != 0 && changes != acked + metadata_rows) {
        batch.notify_all_waiters();
    }
}

/// Neighbouring jobs of the same queue share one lookup of its setting.
store::jobs_to_keep find_jobs_to_keep(session& db, finish_items set)
{
    store::jobs_to_keep jobs;
    const backend::queue* queue = nullptr;
    std::optional<std::int64_t> seconds;
    for (const finish_item& item : set) {
        const job_lease& lease = *item.update->lease;
        if (queue != lease.queue.get()) {
            queue = lease.queue.get();
            seconds = store::find_keep_finished(db, queue->name());
        }
        if (seconds) {
            jobs.push_back({lease.fence, *seconds});
        }
    }
    return jobs;
}

/// A job with a backoff is always alone in its set.
void finish_set(engine::batch& batch, finish_items set)
{
    const auto [first, first_outcome] = set.front();
    const job_lease& lease = *first->lease;
    if (first->action.backoff) {
        const job_action retry = resolve_backoff(lease, first->action);
        *first_outcome = apply_action(batch.tables(), lease.fence, retry, batch.now());
        follow_up(batch, lease, retry, *first_outcome);
        return;
    }

    if (first->action.what == action_kind::ack) {
        session& db = batch.tables();
        store::keep_and_ack(db, find_jobs_to_keep(db, set), runtime::to_seconds(batch.now()),
                            [&] { ack_set(batch, set); });
    } else {
        apply_set(batch, set);
    }
    for (const auto& [update, outcome] : set) {
        follow_up(batch, *update->lease, update->action, *outcome);
    }
}

// The operations.

/// Applies actions to leased jobs of one file. Neighbouring jobs with the same action share a
/// statement, even across operations.
class finish_jobs_op final
    : public backend::finish_operation<grouped_write_op, backend::job_update> {
public:
    finish_jobs_op(backend::job_updates&& updates, bool waits_for_lock)
        : finish_operation(std::move(updates)), waits_for_lock_(waits_for_lock)
    {
        result.reserve(updates_.size());
    }

    void run_together(std::span<engine::write_op* const> group, engine::batch& batch) override;
    void transaction_ends(engine::batch& tx) override;
    void committed() noexcept override;
    bool waits_for_lock() const noexcept override { return waits_for_lock_; }

    std::vector<retry_outcome> result;

private:
    void find_stop_requests(engine::batch& batch);
    void write_last_progress(engine::batch& batch) const;

    std::vector<std::size_t> asked_to_stop_; ///< indexes into `updates_`
    bool waits_for_lock_;
    /// Until when each job is leased at the end of a user's transaction, in which a savepoint may
    /// have undone its action. Empty outside such a transaction.
    std::vector<std::optional<std::int64_t>> still_leased_;
    std::int64_t ran_at_ = 0; ///< epoch seconds
};

void finish_jobs_op::run_together(std::span<engine::write_op* const> group, engine::batch& batch)
{
    std::vector<finish_item> items;
    items.reserve(group.size());
    const std::int64_t now = runtime::to_seconds(batch.now());
    for (engine::write_op* const member : group) {
        auto& op = static_cast<finish_jobs_op&>(*member);
        op.ran_at_ = now;
        op.result.assign(op.updates_.size(), retry_outcome::stale);
        op.find_stop_requests(batch);
        op.write_last_progress(batch);
        for (std::size_t index = 0; index != op.updates_.size(); ++index) {
            items.push_back({&op.updates_[index], &op.result[index]});
        }
    }
    for (finish_items remaining = items; !remaining.empty();) {
        const finish_items set = leading_set(remaining);
        finish_set(batch, set);
        remaining = remaining.subspan(set.size());
    }
}

/// A worker learns of a stop request when it extends its lease.
void finish_jobs_op::find_stop_requests(engine::batch& batch)
{
    asked_to_stop_.clear();
    for (std::size_t index = 0; index != updates_.size(); ++index) {
        const auto& [lease, action] = updates_[index];
        if (action.what == action_kind::extend &&
            store::is_job_stop_requested(batch.tables(), lease->fence)) {
            asked_to_stop_.push_back(index);
        }
    }
}

/// Runs before the actions, because a dead letter or a finished copy keeps the job's progress.
void finish_jobs_op::write_last_progress(engine::batch& batch) const
{
    for (const auto& [lease, action] : updates_) {
        if (lease->progress.get() == nullptr) {
            continue;
        }
        const bool is_removed = action.what == action_kind::ack &&
                                !store::find_keep_finished(batch.tables(), lease->queue->name());
        if (!is_removed && store::job_leased_until(batch.tables(), lease->fence)) {
            write_progress(batch, lease);
        }
    }
}

void finish_jobs_op::transaction_ends(engine::batch& tx)
{
    for (const backend::job_update& update : updates_) {
        still_leased_.push_back(store::job_leased_until(tx.tables_to_read(), update.lease->fence));
        if (!still_leased_.back() && update.action.what == action_kind::ack) {
            // What the transaction has added takes the place of the job, as in a pipeline.
            tx.space().note_progress();
        }
    }
}

void finish_jobs_op::committed() noexcept
{
    for (std::size_t index = 0; index != updates_.size(); ++index) {
        const job_action& action = updates_[index].action;
        std::optional<std::int64_t> leased_until;
        if (!still_leased_.empty()) {
            leased_until = still_leased_[index];
        } else if (action.what == action_kind::extend && result[index] != retry_outcome::stale) {
            leased_until = core::saturating_add(ran_at_, action.seconds);
        }
        apply_commit(updates_[index], leased_until, result[index]);
    }
    for (const std::size_t index : asked_to_stop_) {
        if (result[index] != retry_outcome::stale) { // a request stays stored after its claim ends
            updates_[index].lease->is_stop_requested = true;
        }
    }
}

/// Reads whether leases still hold, and whether their workers were asked to stop.
class check_leases_op final : public engine::read_op {
public:
    explicit check_leases_op(std::vector<std::shared_ptr<job_lease>> leases)
        : read_op(engine::read_length::lookup), leases_(std::move(leases))
    {
    }

    void run(const engine::read_context& context) override
    {
        session& db = context.tables.to_read();
        result.clear();
        for (const std::shared_ptr<job_lease>& lease : leases_) {
            const core::job_fence& fence = lease->fence;
            if (!store::job_leased_until(db, fence)) {
                result.push_back(backend::lease_status::lost);
            } else if (store::is_job_stop_requested(db, fence)) {
                result.push_back(backend::lease_status::stop_requested);
            } else {
                result.push_back(backend::lease_status::held);
            }
        }
    }

    std::vector<backend::lease_status> result;

private:
    const std::vector<std::shared_ptr<job_lease>> leases_;
};

} // namespace

runtime::request<std::vector<retry_outcome>> file_queue::finish(backend::job_updates&& updates,
                                                                backend::lock_wait waiting) const
{
    return std::make_shared<finish_jobs_op>(std::move(updates),
                                            waiting != backend::lock_wait::fail);
}

runtime::request<std::vector<backend::lease_status>>
file_queue::check(std::vector<std::shared_ptr<backend::job_lease>> leases) const
{
    return std::make_shared<check_leases_op>(std::move(leases));
}

runtime::request<bool> file_queue::save_checkpoint(std::shared_ptr<backend::job_lease> lease,
                                                   std::string state) const
{
    return make_write_op(
        [lease = std::move(lease), state = std::move(state)](engine::batch& batch) {
            const bool is_saved = store::save_job_checkpoint(batch.tables(), lease->fence, state,
                                                             runtime::to_seconds(batch.now()));
            if (is_saved) {
                lease->has_stored_metadata = true;
                write_progress(batch, lease);
            } else {
                emit_lease_lost(batch, *lease, "save_checkpoint");
            }
            return is_saved;
        });
}

} // namespace skein::sqlite::operations
