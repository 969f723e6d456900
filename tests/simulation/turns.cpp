#include "simulation/turns.hpp"

#include <utility>

namespace skein::simulation {

void turns::on_added(const item_record& job)
{
    forget(job);
    if (!job.order.key.empty()) {
        if (const item_record* rival = std::exchange(keys_[job.order.key].latest_job, &job)) {
            ready_.erase(rival->id); // the new job may take its slot
        }
    }
    if (job.claims.empty() && !job.wait && job.delay.length == instant::zero()) {
        const entry added{&job, world_.events()};
        waiting_.emplace(job.id, added);
        if (rules_.is_alone_in_key(job)) {
            ready_.emplace(job.id, added);
        }
    }
}

void turns::on_claimed(const item_record& job)
{
    const auto followed = waiting_.find(job.id);
    if (followed != waiting_.end() && !job.order.key.empty()) {
        const std::size_t full_at = keys_[job.order.key].full_at;
        if (followed->second.since <= full_at) {
            released_.push_back({&job, full_at});
        }
    }
    forget(job);
}

void turns::forget(const item_record& job)
{
    waiting_.erase(job.id);
    ready_.erase(job.id);
}

void turns::check()
{
    for (const entry& released : std::exchange(released_, {})) {
        check_overtaking(released);
    }
    for (auto& [name, key] : keys_) {
        if (key.latest_job != nullptr && rules_.is_key_full(key.latest_job->order)) {
            key.full_at = world_.events();
        }
    }
}

void turns::check_overtaking(const entry& released)
{
    const job_order& order = released.job->order;
    for (const auto& [id, ready] : ready_) {
        if (ready.since > released.since) {
            break;
        }
        const job_order& other = ready.job->order;
        if (other.queue == order.queue && other.priority == order.priority &&
            !ready.job->may_have_expired(world_)) {
            const std::string overtaker = name_of_job(released.job->id);
            world_.fail(name_of_job(id) + " is overtaken by " + overtaker,
                        {name_of_job(id), overtaker});
            return;
        }
    }
}

} // namespace skein::simulation
