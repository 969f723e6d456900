#include "simulation/limits.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace skein::simulation {

namespace {

using namespace std::chrono_literals;

constexpr std::chrono::seconds meter_memory{2};

std::vector<std::string> safely_leased(const limits::job_map& held)
{
    std::vector<std::string> names;
    for (const auto& [id, job] : held) {
        if (job->has_safe_lease()) {
            names.push_back(name_of_job(id));
        }
    }
    return names;
}

void set_membership(limits::job_map& jobs, const item_record& job, bool is_member)
{
    if (is_member) {
        jobs.emplace(job.id, &job);
    } else {
        jobs.erase(job.id);
    }
}

std::int64_t count_others(const limits::job_map& jobs, const item_record& job)
{
    return std::ssize(jobs) - (jobs.contains(job.id) ? 1 : 0);
}

} // namespace

/// A step of the wall clock may refill a rate, so earlier uses do not count.
bool rate_meter::use(const paced& rate, const world& clocks)
{
    uses_.push_back(clocks.now());
    while (uses_.front() <= clocks.now() - meter_memory) {
        uses_.pop_front();
    }
    const instant start = std::max(clocks.now() - 1s, clocks.stepped_at() - instant{1});
    return uses_after(start) <= rate.permits + rate.burst;
}

bool rate_meter::is_busy(const paced& rate, const world& clocks) const
{
    return 4 * uses_after(clocks.now() - meter_memory) >= rate.permits * meter_memory.count();
}

std::int64_t rate_meter::uses_after(instant time) const
{
    return uses_.end() - std::ranges::upper_bound(uses_, time);
}

// What operators and producers have done.

void limits::set_paused(const std::string& queue, bool is_paused)
{
    usages_[queue].is_paused = is_paused;
}

void limits::replace_settings(const std::string& queue, const queue_settings& settings)
{
    usage& place = usages_[queue];
    place.concurrency = settings.concurrency;
    place.key_concurrency = settings.key_concurrency;
    place.highest_configured =
        std::max(place.highest_configured, settings.key_concurrency.value_or(1));
    if (std::exchange(place.rate, settings.rate) != settings.rate) {
        place.meter = {};
    }
}

void limits::replace_settings(const std::string& key, const key_settings& settings)
{
    usage& place = usages_[key];
    place.concurrency = settings.concurrency;
    place.highest_configured = std::max(place.highest_configured, settings.concurrency.value_or(1));
}

void limits::on_request(const job_order& order)
{
    if (!order.key.empty()) {
        std::int64_t& highest = usages_[order.key].highest_asked;
        highest = std::max(highest, order.key_limit);
    }
}

// What happens to jobs.

void limits::follow(const item_record& job)
{
    set_membership(usages_[job.order.queue].held, job, job.is_held);
    if (!job.order.key.empty()) {
        usage& key = usages_[job.order.key];
        set_membership(key.held, job, job.is_held);
        set_membership(key.live, job, !job.has_ended());
    }
}

void limits::on_claimed(const item_record& job)
{
    const auto claim_in = [&](const std::string& name, std::optional<std::int64_t> limit) {
        usage& place = usages_[name];
        place.unchecked_limit = limit;
        if (place.is_paused) {
            world_.fail(name + " is claimed from during a pause", {name_of_job(job.id)});
        }
        if (place.rate && job.has_begun) {
            world_.reach("a workflow resumes under a rate");
        }
        if (place.rate && !place.meter.use(*place.rate, world_)) {
            world_.fail("the stored rate of " + name + " is exceeded", {name_of_job(job.id)});
        }
    };
    claim_in(job.order.queue, usage_of(job.order.queue).concurrency);
    if (!job.order.key.empty()) {
        claim_in(job.order.key, key_limit(job.order).highest);
    }
}

void limits::on_permit(const paced& rate, const std::string& item)
{
    if (!throttles_[rate.permits].use(rate, world_)) {
        world_.fail("the rate of throttled handlers is exceeded", {item});
    }
}

void limits::check_claims()
{
    for (auto& [name, place] : usages_) {
        if (const std::optional<std::int64_t> limit = std::exchange(place.unchecked_limit, {})) {
            const std::vector<std::string> jobs = safely_leased(place.held);
            if (std::ssize(jobs) > *limit) {
                world_.fail("a claim has exceeded the limit of " + name, jobs);
            }
        }
    }
}

// Questions.

const limits::usage& limits::usage_of(const std::string& name) const
{
    static const usage unused;
    const auto found = usages_.find(name);
    return found == usages_.end() ? unused : found->second;
}

limits::limit_range limits::key_limit(const job_order& order) const
{
    const usage& key = usage_of(order.key);
    const std::optional<std::int64_t> stored =
        key.concurrency ? key.concurrency : usage_of(order.queue).key_concurrency;
    return {stored.value_or(1), stored.value_or(key.highest_asked)};
}

std::int64_t limits::highest_limit(const job_order& order) const
{
    const usage& key = usage_of(order.key);
    return std::max(
        {key.highest_asked, key.highest_configured, usage_of(order.queue).highest_configured});
}

bool limits::is_paused(const job_order& order) const
{
    return usage_of(order.queue).is_paused;
}

bool limits::has_rate(const job_order& order) const
{
    return usage_of(order.queue).rate.has_value();
}

bool limits::is_alone_in_key(const item_record& job) const
{
    return count_others(usage_of(job.order.key).live, job) == 0;
}

std::int64_t limits::count_keyed_jobs(const std::string& queue) const
{
    std::int64_t count = 0;
    for (const auto& [name, key] : usages_) {
        if (!key.live.empty() && key.live.begin()->second->order.queue == queue) {
            count += std::ssize(key.live);
        }
    }
    return count;
}

bool limits::is_rate_busy(const usage& place) const
{
    return place.rate && place.meter.is_busy(*place.rate, world_);
}

bool limits::is_throttle_busy(const paced& rate) const
{
    const auto found = throttles_.find(rate.permits);
    return found != throttles_.end() && found->second.is_busy(rate, world_);
}

bool limits::may_queue_be_full(const job_order& order) const
{
    const usage& queue = usage_of(order.queue);
    return queue.concurrency && std::ssize(queue.held) >= *queue.concurrency;
}

bool limits::may_key_hold(const item_record& job) const
{
    const usage& key = usage_of(job.order.key);
    return count_others(key.live, job) >= key_limit(job.order).lowest;
}

bool limits::is_key_full(const job_order& order) const
{
    return std::ssize(safely_leased(usage_of(order.key).held)) >= key_limit(order).highest;
}

bool limits::may_keep_back(const item_record& job) const
{
    const usage& queue = usage_of(job.order.queue);
    const usage& key = usage_of(job.order.key);
    return queue.is_paused || is_rate_busy(queue) ||
           (queue.concurrency && count_others(queue.held, job) >= *queue.concurrency) ||
           count_others(key.held, job) >= key_limit(job.order).lowest;
}

} // namespace skein::simulation
