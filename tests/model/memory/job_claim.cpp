#include "model/memory/job_claim.hpp"

#include "backend/heartbeat.hpp"
#include "backend/local_state.hpp"
#include "backend/queue.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace skein::memory {

job_claim::job_claim(queue_handles from, backend::job_claim_request wish, runtime::timeout timeout)
    : step(timeout), from_(std::move(from)), wish_(std::move(wish))
{
}

tried job_claim::attempt(plain_engine& engine)
{
    bool has_buried = false;
    for (const std::shared_ptr<const plain_queue>& source_queue : from_) {
        has_buried =
            engine.jobs().keep_house(source_queue->name(), source_queue->now()) || has_buried;
        if (!claim_from(source_queue)) {
            break;
        }
    }
    if (!result.empty()) {
        return tried::done;
    }
    for (const std::shared_ptr<const plain_queue>& source_queue : from_) {
        if (const auto next = engine.jobs().next_change(source_queue->name())) {
            engine.try_again_at(runtime::from_exact_time(*next));
        }
    }
    if (wish_.keeps_suspects_apart && backend::local_state::of(engine).suspects.is_in_use()) {
        engine.try_again_at(engine.wall_now() + backend::suspect_gate::poll_interval);
    }
    return has_buried ? tried::changed : tried::waits;
}

/// Returns false if the claim has stopped: as a prefetch, or with a crash suspect.
bool job_claim::claim_from(const std::shared_ptr<const plain_queue>& queue)
{
    const std::int64_t length =
        wish_.visibility.value_or(queue->settings().lease_length(wish_.has_heartbeats));
    backend::suspect_gate& gate = backend::local_state::of(*queue->engine()).suspects;
    const runtime::steady_time now = queue->engine()->steady_now();
    const bool skips_suspects =
        wish_.keeps_suspects_apart && !gate.is_open(from_.front()->name(), now);
    while (result.size() < wish_.max_count) {
        if (prefetch_ &&
            queue->jobs().stops_prefetch(queue->name(), queue->now(), skips_suspects, *prefetch_)) {
            return false;
        }
        std::optional<core::claimed_job> claimed =
            queue->jobs().claim(queue->name(), wish_.worker, length, queue->now(), skips_suspects);
        if (!claimed) {
            break;
        }
        if (prefetch_) {
            prefetch_->max_bytes -= std::ssize(claimed->payload);
        }
        result.push_back(backend::job_lease::make_job(
            std::make_shared<backend::job_lease>(queue, *std::move(claimed), length)));
        backend::renew_if_wanted(wish_, backend::job_lease::of(result.back()));
        backend::job_lease& lease = *backend::job_lease::of(result.back());
        if (wish_.keeps_suspects_apart && lease.is_crash_suspect()) {
            lease.suspect_pass = gate.enter(from_.front()->name(), now);
            return false;
        }
    }
    return true;
}

plain_choice::plain_choice(const std::vector<std::shared_ptr<const backend::queue>>& all)
    : claim_source(all.front()->engine())
{
    for (const std::shared_ptr<const backend::queue>& source_queue : all) {
        queues_.push_back(std::static_pointer_cast<const plain_queue>(source_queue));
    }
}

std::vector<const backend::queue*> plain_choice::queues() const
{
    std::vector<const backend::queue*> members;
    for (const std::shared_ptr<const plain_queue>& queue : queues_) {
        members.push_back(queue.get());
    }
    return members;
}

runtime::request<std::vector<job>> plain_choice::claim(backend::job_claim_request wish,
                                                       runtime::timeout timeout) const
{
    return std::make_shared<job_claim>(queues_, std::move(wish), timeout);
}

} // namespace skein::memory
