#include "model/memory/kept_jobs.hpp"

#include "core/error.hpp"
#include "core/saturating.hpp"

#include <algorithm>
#include <utility>

namespace skein::memory {

using core::saturating_add;

kept_job* kept_jobs::find_live(std::string_view queue, std::int64_t id)
{
    const auto found = live_.find(id);
    return found != live_.end() && found->second.queue == queue ? &found->second : nullptr;
}

kept_job& kept_jobs::add(kept_job fresh)
{
    fresh.id = ++last_id_;
    return live_.emplace(fresh.id, std::move(fresh)).first->second;
}

void kept_jobs::set_requested_due(kept_job& job, const backend::job_request& request) const
{
    const core::exact_time now = exact_now();
    core::job_due due = core::due_of(request.job.run_at, request.job.delay, now);
    if (const auto& unique = request.plain_keys.unique; unique && unique->max_wait) {
        due = core::no_later_than(due, core::time_after(job.requested_at, *unique->max_wait), now);
    }
    job.set_due(due);
}

/// Makes a job pending if its time has come.
void kept_jobs::apply_clock(kept_job& scheduled) const
{
    const core::exact_time now = exact_now();
    const core::exact_time due = scheduled.scheduled_for.value_or(scheduled.run_at);
    if (due <= now) {
        scheduled.set_due({.run_at = due.second});
    }
}

enqueued_job kept_jobs::enqueue(const backend::job_request& request, std::int64_t now)
{
    const core::job_keys& keys = request.plain_keys;
    if (keys.unique) {
        const key unique(request.job.queue, keys.unique->key);
        if (const std::optional<std::int64_t> other = holder(unique, now)) {
            return change_holder(*other, request, now);
        }
    }
    kept_job fresh;
    fresh.queue = request.job.queue;
    fresh.payload = request.job.payload;
    fresh.priority = request.job.priority;
    fresh.max_attempts = request.job.max_attempts;
    fresh.created_at = now;
    fresh.expires_at = core::expiry_of(request.job, now);
    fresh.headers = request.headers;
    fresh.requested_at = keys.unique && keys.unique->max_wait ? exact_now() : now;
    set_requested_due(fresh, request);
    kept_job& job = add(std::move(fresh));
    if (keys.unique) {
        job.unique_key = keys.unique->key;
        job.is_unique_while_running = keys.unique->while_running;
        take_key(job, keys.unique->period ? std::optional(saturating_add(now, *keys.unique->period))
                                          : std::nullopt);
    }
    if (keys.limit) {
        limit(job, {std::string(keys.limit->key), keys.limit->max_concurrent});
    }
    return {job.id};
}

/// The job that has the key: the last one that took it, or an earlier one that waits again.
std::optional<std::int64_t> kept_jobs::holder(const key& which, std::int64_t now) const
{
    const auto last = keys_.find(which);
    if (last == keys_.end()) {
        return std::nullopt;
    }
    const bool is_removed = cancelled_.contains(last->second.id) || died_.contains(last->second.id);
    if (last->second.ends_at && *last->second.ends_at > now && !is_removed) {
        return last->second.id;
    }
    std::optional<std::int64_t> earlier;
    for (const auto& [id, job] : live_) {
        const bool waits = job.state != job_state::processing && job.is_wanted(now);
        const bool runs = id == last->second.id && job.is_unique_while_running && !job.is_over(now);
        const bool holds =
            job.queue == which.first && job.unique_key == which.second && (waits || runs);
        if (holds && id == last->second.id) {
            return id;
        }
        if (holds && !earlier) {
            earlier = id;
        }
    }
    return earlier;
}

enqueued_job kept_jobs::change_holder(std::int64_t id, const backend::job_request& request,
                                      std::int64_t now)
{
    using core::on_conflict;
    const on_conflict conflict_rule = request.plain_keys.on_conflict;
    core::job_change different;
    if (conflict_rule == on_conflict::replace_payload ||
        conflict_rule == on_conflict::replace_and_move) {
        different.payload = request.job.payload;
    }
    if (conflict_rule == on_conflict::skip || !change(request.job.queue, id, different, now)) {
        return {.id = id, .outcome = enqueue_outcome::skipped};
    }
    kept_job& holder = live_.at(id);
    if (core::moves_due_time(conflict_rule)) {
        set_requested_due(holder, request);
    }
    holder.expires_at = core::expiry_of(request.job, now); // the job now stands for this request
    if (different.payload) {
        holder.headers = request.headers;
        holder.max_attempts = saturating_add(holder.attempts, request.job.max_attempts);
        holder.history = {.uncounted = holder.attempts};
    }
    return {.id = id, .outcome = enqueue_outcome::changed};
}

void kept_jobs::take_key(kept_job& job, std::optional<std::int64_t> ends_at)
{
    keys_[{job.queue, *job.unique_key}] = {job.id, ends_at};
}

/// For a redriven job, unless another job has the key by now.
void kept_jobs::take_key_again(kept_job& job, const kept_job& letter, std::int64_t now)
{
    const key which(letter.queue, *letter.unique_key);
    const std::optional<std::int64_t> other = holder(which, now);
    if (other && *other != letter.id) {
        return;
    }
    job.unique_key = letter.unique_key;
    job.is_unique_while_running = letter.is_unique_while_running;
    if (keys_[which].id != job.id) { // otherwise the rest of its period continues
        take_key(job, std::nullopt);
    }
}

/// The latest limit of a key applies to all jobs that have it.
void kept_jobs::limit(kept_job& job, kept_limit new_limit)
{
    for (auto& [id, other] : live_) {
        if (other.queue == job.queue && other.limit && other.limit->key == new_limit.key) {
            other.limit->max_concurrent = new_limit.max_concurrent;
        }
    }
    job.limit = std::move(new_limit);
}

/// For a redriven job: the current limit of the key applies.
void kept_jobs::limit_again(kept_job& job, kept_limit new_limit)
{
    for (const auto& [id, other] : live_) {
        if (other.queue == job.queue && other.limit && other.limit->key == new_limit.key) {
            new_limit.max_concurrent = other.limit->max_concurrent;
        }
    }
    job.limit = std::move(new_limit);
}

bool kept_jobs::move(kept_job& job, const std::string& target, std::int64_t now)
{
    if (job.unique_key && holder({target, *job.unique_key}, now)) {
        return false;
    }
    const std::string source = std::exchange(job.queue, target);
    if (job.unique_key) {
        key_holder& last = keys_[{source, *job.unique_key}];
        const bool is_last = last.id == job.id;
        take_key(job, is_last ? std::exchange(last, {}).ends_at : std::nullopt);
        job.requested_at = is_last ? job.requested_at : job.created_at;
    }
    if (job.limit) {
        limit_again(job, *std::exchange(job.limit, std::nullopt));
    }
    return true;
}

/// Whether its key is full. Running jobs take the places first, then waiting jobs in their order.
bool kept_jobs::is_blocked(const kept_job& job) const
{
    if (!job.limit || job.state != job_state::pending) {
        return false;
    }
    const auto comes_first = [&](const auto& entry) {
        const kept_job& other = entry.second;
        return other.queue == job.queue && other.limit && other.limit->key == job.limit->key &&
               (other.state == job_state::processing ||
                (other.state == job_state::pending && other.precedes(job)));
    };
    return std::ranges::count_if(live_, comes_first) >= slots_of(job);
}

std::int64_t kept_jobs::slots_of(const kept_job& job) const
{
    for (const auto& name : {std::optional(job.limit->key), std::optional<std::string>()}) {
        if (const auto stored = stored_limits_.find({job.queue, name});
            stored != stored_limits_.end()) {
            return stored->second;
        }
    }
    return job.limit->max_concurrent;
}

bool kept_jobs::store_limit(const std::string& queue, const std::optional<std::string>& name,
                            std::optional<std::int64_t> slots)
{
    if (!slots) {
        return stored_limits_.erase({queue, name}) == 1;
    }
    const auto [stored, is_new] = stored_limits_.try_emplace({queue, name}, *slots);
    return is_new || std::exchange(stored->second, *slots) != *slots;
}

bool kept_jobs::is_held(const kept_job& job) const
{
    return job.state != job_state::processing && (is_paused(job.queue) || is_blocked(job));
}

bool kept_jobs::is_claimable(const kept_job& job, std::int64_t now) const
{
    const bool is_free =
        job.state == job_state::processing ? !job.is_leased(now) : job.state == job_state::pending;
    return is_free && job.is_wanted(now) && !is_paused(job.queue) && !is_blocked(job);
}

bool kept_jobs::keep_house(std::string_view queue, std::int64_t now)
{
    const std::size_t buried = bury_all(queue, now);
    for (auto& [id, job] : live_) {
        if (job.queue != queue) {
            continue;
        }
        const bool is_paused = this->is_paused(job.queue);
        if (job.state == job_state::scheduled) {
            apply_clock(job);
        }
        const bool has_lapsed = job.state == job_state::processing && !job.is_leased(now);
        if (has_lapsed && is_paused) {
            job.end_lapsed_lease();
            job.state = job_state::pending;
        }
    }
    free_overtaken(queue, now);
    return buried != 0;
}

/// A lapsed job keeps its place in its key until a blocked job comes before it, or the key has more
/// running jobs than slots.
void kept_jobs::free_overtaken(std::string_view queue, std::int64_t now)
{
    std::vector<kept_job*> overtaken;
    for (auto& [id, job] : live_) {
        const auto overtakes = [&, &lapsed = job](const auto& entry) {
            const kept_job& other = entry.second;
            return other.queue == queue && other.limit && other.limit->key == lapsed.limit->key &&
                   other.precedes(lapsed) && is_blocked(other);
        };
        const auto runs_with_key = [&, &lapsed = job](const auto& entry) {
            const kept_job& other = entry.second;
            return other.queue == queue && other.limit && other.limit->key == lapsed.limit->key &&
                   other.state == job_state::processing;
        };
        if (job.queue == queue && job.limit && job.state == job_state::processing &&
            !job.is_leased(now) &&
            (std::ranges::any_of(live_, overtakes) ||
             std::ranges::count_if(live_, runs_with_key) > slots_of(job))) {
            overtaken.push_back(&job);
        }
    }
    for (kept_job* const job : overtaken) {
        job->end_lapsed_lease();
    }
}

kept_job* kept_jobs::first_claimable(std::string_view queue, std::int64_t now, bool skips_suspects)
{
    kept_job* next = nullptr;
    for (auto& [id, job] : live_) {
        if (job.queue == queue && is_claimable(job, now) && !(skips_suspects && job.is_suspect()) &&
            (!next || job.precedes(*next))) {
            next = &job;
        }
    }
    return next;
}

bool kept_jobs::stops_prefetch(std::string_view queue, std::int64_t now, bool skips_suspects,
                               const core::prefetch_limits& limits)
{
    const kept_job* const next = first_claimable(queue, now, skips_suspects);
    return next != nullptr && (std::ssize(next->payload) > limits.max_bytes ||
                               !limits.admits(next->attempts + 1, next->max_attempts,
                                              next->state == job_state::processing));
}

std::optional<core::claimed_job> kept_jobs::claim(std::string_view queue, const std::string& worker,
                                                  std::int64_t visibility, std::int64_t now,
                                                  bool skips_suspects)
{
    kept_job* const next = first_claimable(queue, now, skips_suspects);
    if (next == nullptr) {
        return std::nullopt;
    }
    const bool had_lapsed = next->state == job_state::processing;
    next->end_lapsed_lease();
    next->state = job_state::processing;
    next->worker = worker;
    next->claimed_at = now;
    next->leased_until = saturating_add(now, visibility);
    ++next->attempts;
    core::claimed_job claimed = next->claimed();
    claimed.had_lapsed = had_lapsed;
    return claimed;
}

std::optional<core::exact_time> kept_jobs::next_change(std::string_view queue) const
{
    std::optional<core::exact_time> next;
    const auto consider = [&](core::exact_time timestamp) {
        if (timestamp > exact_now() && (!next || timestamp < *next)) {
            next = timestamp;
        }
    };
    for (const auto& [id, job] : live_) {
        if (job.queue != queue) {
            continue;
        }
        if (job.state == job_state::processing) {
            consider(saturating_add(job.leased_until, 1));
        } else if (!is_held(job)) {
            consider(job.due_time(exact_now()));
        }
        if (job.expires_at) {
            consider(*job.expires_at);
        }
    }
    return next;
}

std::optional<core::exact_time> kept_jobs::next_due(std::string_view queue, std::int64_t now) const
{
    std::optional<core::exact_time> next;
    const auto consider = [&](core::exact_time timestamp) {
        next = std::max(core::exact_time(now), std::min(timestamp, next.value_or(timestamp)));
    };
    bool has_held = false;
    bool has_over = false;
    for (const auto& [id, job] : live_) {
        if (job.queue != queue) {
            continue;
        }
        has_held = has_held || is_held(job);
        has_over = has_over || job.is_over(now);
        if (!is_held(job) && job.is_wanted(now)) {
            consider(job.state == job_state::processing ? saturating_add(job.leased_until, 1)
                     : job.state == job_state::pending  ? now
                                                        : job.due_time(exact_now()));
        }
    }
    // When a job ends, a held one may become claimable.
    const std::optional<core::exact_time> end =
        has_over ? core::exact_time(now) : next_change(queue);
    if (has_held && end) {
        consider(*end);
    }
    return next;
}

} // namespace skein::memory
