// Claims from one queue or from several, and attaching to a claim that already exists.

#include "sqlite/store/queue/claim.hpp"
#include "backend/events.hpp"
#include "backend/heartbeat.hpp"
#include "backend/local_state.hpp"
#include "runtime/event_sink.hpp"
#include "runtime/time.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/events.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/operations/scheduler.hpp"
#include "sqlite/operations/workers.hpp"
#include "sqlite/store/queue/attempts.hpp"
#include "sqlite/store/queue/finish.hpp"
#include "sqlite/store/queue/forecast.hpp"
#include "sqlite/store/queue/inspect.hpp"
#include "sqlite/store/queue/metadata.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

namespace skein::sqlite::operations {

namespace {

/// Bounds how long one call of `serve` holds the write lock.
constexpr std::size_t max_jobs_per_serve = 1000;

/// Waits for at least one job. Consecutive waiters with the same worker and lease length are served
/// by one claim, whose jobs they divide among themselves.
class job_claim_waiter final : public engine::waiter {
public:
    /// `target` must be a member of `owner`.
    job_claim_waiter(std::shared_ptr<const backend::claim_source> owner, const claim_target& target,
                     backend::job_claim_request&& request, runtime::timeout timeout)
        : waiter(kind::taker, timeout), owner_(std::move(owner)), target_(target),
          request_(std::move(request)), own_key_(request_.own_wait_key(target_.wait_key))
    {
        result.reserve(1);
    }

    engine::wait_source& origin() const noexcept override { return *target_.source; }
    const std::string& wait_key() const noexcept override
    {
        return own_key_.empty() ? target_.wait_key : own_key_;
    }
    engine::poll_result poll(store::file_tables& file, clock::wall_time now) override;
    engine::serve_result serve(std::span<waiter* const> waiters, engine::batch* tx) override;
    bool is_claim() const noexcept override { return true; }
    bool may_need_queue_of(std::span<const std::string> names) const override
    {
        return std::ranges::any_of(target_.queues, [&](const file_queue* queue) {
            return std::ranges::binary_search(names, queue->name(), std::less<>());
        });
    }
    void committed() noexcept override;

    std::vector<job> result;

private:
    struct sourced_job {
        std::size_t queue_index = 0; ///< in `claim_target::queues`
        core::claimed_job job;
    };

    struct group_claim {
        std::vector<sourced_job> jobs;
        bool is_finished = true; ///< false if another claim may find more jobs
    };

    [[nodiscard]] static job_claim_waiter& downcast(waiter* base) noexcept
    {
        return *static_cast<job_claim_waiter*>(base);
    }

    static engine::serve_result serve_group(engine::batch& batch, std::span<waiter* const> group,
                                            std::size_t max_per_waiter);
    [[nodiscard]] bool can_share_claim_with(const job_claim_waiter& other) const noexcept;
    [[nodiscard]] std::int64_t visibility_in(const file_queue& queue) const noexcept;
    [[nodiscard]] core::suspect_rule rule_for_suspects() const noexcept;
    [[nodiscard]] group_claim claim(engine::batch& batch, std::size_t limit) const;
    void make_leases(engine::batch& batch, std::span<sourced_job> jobs);
    void emit_claimed(engine::batch& batch) const;

    const std::shared_ptr<const backend::claim_source> owner_;
    const claim_target& target_;
    const backend::job_claim_request request_;
    const std::string own_key_;
    lease_allocator<backend::job_lease> allocator_;
    runtime::small_vector<std::shared_ptr<backend::job_lease>> leases_;
};

engine::poll_result job_claim_waiter::poll(store::file_tables& file, clock::wall_time now)
{
    if (!file.is_current()) {
        return engine::work_if(true);
    }
    session& db = file.to_read();
    return engine::work_if(std::ranges::any_of(target_.queues, [&](const file_queue* queue) {
        return store::has_claim_work(db, queue->name(), runtime::to_exact_time(now));
    }));
}

engine::serve_result job_claim_waiter::serve(std::span<waiter* const> waiters, engine::batch* tx)
{
    // Together the waiters may ask for more than the limit. Each still gets at least one job.
    const std::size_t max_per_waiter =
        std::max<std::size_t>(1, max_jobs_per_serve / waiters.size());
    const backend::suspect_gate& gate = backend::local_state::of(*owner_->engine()).suspects;
    const bool was_gate_in_use = gate.is_in_use();
    engine::serve_result total;
    while (total.served < waiters.size()) {
        const auto remaining = waiters.subspan(total.served);
        const auto group_end = std::ranges::find_if_not(remaining, [&](waiter* candidate) {
            return downcast(candidate).can_share_claim_with(downcast(remaining.front()));
        });
        const auto group = remaining.first(static_cast<std::size_t>(group_end - remaining.begin()));
        const engine::serve_result part = serve_group(*tx, group, max_per_waiter);
        total = {total.served + part.served, part.is_finished};
        if (part.served < group.size()) {
            break;
        }
    }
    if (request_.keeps_suspects_apart && (was_gate_in_use || gate.is_in_use())) {
        total.next_poll = tx->now() + backend::suspect_gate::poll_interval;
    }
    return total;
}

engine::serve_result job_claim_waiter::serve_group(engine::batch& batch,
                                                   std::span<waiter* const> group,
                                                   std::size_t max_per_waiter)
{
    std::size_t limit = 0;
    for (waiter* const member : group) {
        limit += std::min(downcast(member).request_.max_count, max_per_waiter);
    }
    group_claim claimed = downcast(group.front()).claim(batch, limit);

    engine::serve_result outcome{0, claimed.is_finished};
    for (std::span<sourced_job> remaining(claimed.jobs); !remaining.empty(); ++outcome.served) {
        job_claim_waiter& recipient = downcast(group[outcome.served]);
        const std::size_t count =
            std::min({recipient.request_.max_count, max_per_waiter, remaining.size()});
        recipient.make_leases(batch, remaining.first(count));
        recipient.emit_claimed(batch);
        remaining = remaining.subspan(count);
    }
    return outcome;
}

/// Both are in the same wait queue, so they claim from the same queues.
bool job_claim_waiter::can_share_claim_with(const job_claim_waiter& other) const noexcept
{
    return request_.worker == other.request_.worker &&
           std::ranges::equal(target_.queues, other.target_.queues,
                              [&](const file_queue* queue, const file_queue* other_queue) {
                                  return visibility_in(*queue) == other.visibility_in(*other_queue);
                              });
}

std::int64_t job_claim_waiter::visibility_in(const file_queue& queue) const noexcept
{
    return request_.visibility.value_or(queue.settings().lease_length(request_.has_heartbeats));
}

core::suspect_rule job_claim_waiter::rule_for_suspects() const noexcept
{
    if (!request_.keeps_suspects_apart) {
        return core::suspect_rule::take_all;
    }
    runtime::engine& database = *owner_->engine();
    return backend::local_state::of(database).suspects.is_open(target_.wait_key,
                                                               database.steady_now())
               ? core::suspect_rule::take_one
               : core::suspect_rule::skip;
}

/// Takes from the queues in order of preference, and goes on to the next only if one is exhausted.
job_claim_waiter::group_claim job_claim_waiter::claim(engine::batch& batch, std::size_t limit) const
{
    group_claim total;
    std::optional<core::prefetch_limits> prefetch = request_.prefetch;
    session& db = batch.tables();
    const core::exact_time now = runtime::to_exact_time(batch.now());
    for (std::size_t index = 0; index != target_.queues.size() && total.is_finished; ++index) {
        const file_queue& queue = *target_.queues[index];
        store::job_claim_result claimed =
            store::claim_some_jobs(db,
                                   {.queue = queue.name(),
                                    .worker_id = request_.worker,
                                    .visibility = visibility_in(queue),
                                    .prefetch = prefetch,
                                    .lapse_error = core::lapsed_error,
                                    .suspects = rule_for_suspects()},
                                   static_cast<std::int64_t>(limit - total.jobs.size()), now);
        if (claimed.sweep.had_expired_jobs || claimed.sweep.had_lapsed_leases) {
            batch.notify_waiters(*queue.source->ends); // those that wait for the end of a job
        }
        emit_swept(batch, *queue.source, claimed.sweep.jobs);
        emit_lapsed(batch, *queue.source, claimed.jobs);

        total.jobs.reserve(total.jobs.size() + claimed.jobs.size());
        for (core::claimed_job& job : claimed.jobs) {
            if (prefetch) {
                prefetch->max_bytes -= std::ssize(job.payload);
            }
            total.jobs.push_back({index, std::move(job)});
        }
        total.is_finished = claimed.is_finished;
        if (total.jobs.size() == limit || claimed.has_stopped) {
            break;
        }
    }
    return total;
}

/// Allocates everything that `committed` needs, since nothing may throw after the commit.
void job_claim_waiter::make_leases(engine::batch& batch, std::span<sourced_job> jobs)
{
    leases_.clear();
    for (auto& [queue_index, job] : jobs) {
        const file_queue& queue = *target_.queues[queue_index];
        leases_.push_back(allocator_.make(queue.self(), std::move(job), visibility_in(queue)));
        backend::renew_if_wanted(request_, leases_.back());
        if (request_.keeps_suspects_apart && leases_.back()->is_crash_suspect()) {
            // Until the commit, the batch owns the pass, so that a rollback opens the gate again.
            runtime::engine& database = *owner_->engine();
            const auto pass = backend::local_state::of(database).suspects.enter(
                target_.wait_key, database.steady_now());
            batch.after_commit([lease = leases_.back(), pass] { lease->suspect_pass = pass; });
        }
    }
    result.reserve(leases_.size());
}

void job_claim_waiter::emit_claimed(engine::batch& batch) const
{
    if (!batch.is_observed()) {
        return;
    }
    batch.record_event([this](runtime::event_sink& sink) {
        for (const std::shared_ptr<backend::job_lease>& lease : leases_) {
            backend::emit_claimed(sink, *lease);
        }
    });
}

void job_claim_waiter::committed() noexcept
{
    const std::optional<runtime::steady_time> held_since = owner_->engine()->observed_now();
    for (std::shared_ptr<backend::job_lease>& lease : leases_) {
        lease->held_since = held_since;
        result.push_back(backend::job_lease::make_job(std::move(lease)));
    }
}

/// The source of claims that wait for any of several queues.
class queue_choice_source final : public engine::wait_source {
public:
    explicit queue_choice_source(std::vector<std::shared_ptr<queue_source>> queues)
        : queues_(std::move(queues))
    {
    }

    bool changes_with(const wait_source& changed) const noexcept override
    {
        return this == &changed || std::ranges::any_of(queues_, [&](const auto& queue) {
                   return queue.get() == &changed;
               });
    }

    std::optional<clock::wall_time> next_due(store::file_tables& file,
                                             clock::wall_time since) override
    {
        std::optional<clock::wall_time> earliest;
        for (const std::shared_ptr<queue_source>& queue : queues_) {
            const std::optional<clock::wall_time> due = queue->next_due(file, since);
            if (due && (!earliest || *due < *earliest)) {
                earliest = due;
            }
        }
        return earliest;
    }

private:
    std::vector<std::shared_ptr<queue_source>> queues_;
};

/// Claims from several queues of one file.
class file_queue_choice final : public backend::claim_source {
public:
    explicit file_queue_choice(std::vector<std::shared_ptr<const backend::queue>> queues)
        : claim_source(queues.front()->engine()), queues_(std::move(queues))
    {
        std::vector<std::shared_ptr<queue_source>> sources;
        for (const std::shared_ptr<const backend::queue>& queue : queues_) {
            target_.queues.push_back(static_cast<const file_queue*>(queue.get()));
            sources.push_back(target_.queues.back()->source);
            target_.wait_key += sources.back()->wait_key;
        }
        target_.source = target_.queues.front()->file().registry().share<queue_choice_source>(
            target_.wait_key, sources);
    }

    std::vector<const backend::queue*> queues() const override
    {
        return {target_.queues.begin(), target_.queues.end()};
    }

    runtime::request<std::vector<job>> claim(backend::job_claim_request request,
                                             runtime::timeout timeout) const override
    {
        return std::make_shared<job_claim_waiter>(shared_from_this(), target_, std::move(request),
                                                  timeout);
    }

private:
    const std::vector<std::shared_ptr<const backend::queue>> queues_; ///< owns those of `target_`
    claim_target target_;
};

/// Null if the fence does not hold, or if the job is in another queue.
std::shared_ptr<backend::job_lease> read_lease(session& db, const file_queue& queue,
                                               const core::job_fence& fence, std::int64_t now)
{
    const std::optional<std::int64_t> leased_until = store::job_leased_until(db, fence);
    std::optional<store::live_job> live =
        leased_until ? store::find_live_job(db, fence.id) : std::nullopt;
    if (!live || live->queue != queue.name()) {
        return nullptr;
    }
    core::claimed_job claimed;
    claimed.fence = fence;
    claimed.payload = std::move(live->payload);
    claimed.max_attempts = live->max_attempts;
    claimed.claimed_at = live->claimed_at.value_or(now); // not every program writes it
    claimed.claim_expires_at = *leased_until;
    claimed.run_at = live->run_at;
    claimed.history = store::find_attempt_history(db, fence.id, live->attempts - 1);
    claimed.metadata = store::find_claim_metadata(db, fence.id);
    return std::make_shared<backend::job_lease>(queue.self(), std::move(claimed),
                                                queue.settings().lease_length());
}

} // namespace

std::shared_ptr<const backend::worker_registry> file_queue::make_registry() const
{
    return make_worker_registry(std::static_pointer_cast<engine::file_engine>(engine()));
}

std::shared_ptr<const backend::scheduler> file_queue::make_scheduler() const
{
    return std::make_shared<file_scheduler>(
        std::static_pointer_cast<engine::file_engine>(engine()));
}

runtime::request<std::vector<job>> file_queue::claim(backend::job_claim_request request,
                                                     runtime::timeout timeout) const
{
    return std::make_shared<job_claim_waiter>(shared_from_this(), target_, std::move(request),
                                              timeout);
}

std::shared_ptr<const backend::claim_source>
file_queue::choice(std::vector<std::shared_ptr<const backend::queue>> queues) const
{
    return std::make_shared<file_queue_choice>(std::move(queues));
}

runtime::request<std::shared_ptr<backend::job_lease>>
file_queue::attach(core::job_fence fence) const
{
    auto read = [queue = self(), fence = std::move(fence)](session& db, std::int64_t now) {
        return read_lease(db, *queue, fence, now);
    };
    return make_read_op(engine(), std::move(read));
}

} // namespace skein::sqlite::operations
