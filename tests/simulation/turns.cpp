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
    if (job.order.script != 0) {
        workflows_.emplace(job.id, &job);
    }
    if (job.claims.size() == 1) {
        newcomers_.push_back(&job);
    }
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
    resumable_.erase(job.id);
    ready_.erase(job.id);
}

void turns::check()
{
    check_resumptions();
    for (const entry& released : std::exchange(released_, {})) {
        check_overtaking(released);
    }
    for (auto& [name, key] : keys_) {
        if (key.latest_job != nullptr && rules_.is_key_full(key.latest_job->order)) {
            key.full_at = world_.events();
        }
    }
}

bool turns::can_resume(const item_record& job) const
{
    return job.has_begun && !job.is_held && !job.may_be_suspect() && job.delay.is_over(world_) &&
           !flows_.may_await_jobs(job);
}

/// Jobs to which their keys have given a slot take turns, whether or not they have begun.
void turns::check_resumptions()
{
    for (const item_record* const newcomer : std::exchange(newcomers_, {})) {
        const job_order& order = newcomer->order;
        for (const auto& [id, job] : resumable_) {
            if (can_resume(*job) && job->order.queue == order.queue &&
                job->order.priority == order.priority &&
                (job->order.key.empty() ||
                 (job->order.key == order.key && rules_.has_one_slot(order)))) {
                const std::string overtaker = name_of_job(newcomer->id);
                world_.fail(name_of_job(id) + " has begun, but resumes after " + overtaker,
                            {name_of_job(id), overtaker});
            }
        }
    }
    std::erase_if(workflows_, [](const auto& numbered) { return numbered.second->has_ended(); });
    resumable_.clear();
    for (const auto& [id, job] : workflows_) {
        if (can_resume(*job)) {
            resumable_.emplace(id, job);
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
            !ready.job->may_have_expired(world_) && !rules_.has_key_had_rate(other)) {
            const std::string overtaker = name_of_job(released.job->id);
            world_.fail(name_of_job(id) + " is overtaken by " + overtaker,
                        {name_of_job(id), overtaker});
            return;
        }
    }
}

} // namespace skein::simulation
