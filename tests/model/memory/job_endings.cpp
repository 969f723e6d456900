// The part of `kept_jobs` that ends jobs and keeps their dead letters.

#include "backend/events.hpp"
#include "core/envelope.hpp"
#include "core/error.hpp"
#include "core/saturating.hpp"
#include "model/memory/kept_jobs.hpp"
#include "runtime/time.hpp"

#include <algorithm>
#include <limits>
#include <tuple>

namespace skein::memory {

using core::saturating_add;

namespace {

void give_back(kept_job& held, duration delay, clock::wall_time now)
{
    held.set_due(
        core::due_after_delay(core::length_of_seconds(delay.count()), runtime::to_exact_time(now)));
}

/// The claim does not count as an attempt.
void forget_attempt(kept_job& held)
{
    held.max_attempts = saturating_add(held.max_attempts, 1);
    ++held.history.uncounted;
}

bool selects(const core::dead_letter_filter& filter, const kept_job& letter)
{
    const auto contains = [](const std::string& text, const std::optional<std::string_view>& part) {
        return !part || text.find(*part) != std::string::npos;
    };
    return letter.queue == filter.queue && filter.ids.accepts(letter.id) &&
           (!filter.died_before || letter.ended_at < *filter.died_before) &&
           (!filter.died_since || letter.ended_at >= *filter.died_since) &&
           (!filter.last_error || letter.last_error == *filter.last_error) &&
           (!filter.unique_key || letter.unique_key == filter.unique_key) &&
           (!filter.concurrency_key || letter.concurrency_key() == filter.concurrency_key) &&
           filter.accepts(letter.payload, letter.last_error) &&
           contains(letter.last_error, filter.error_part) &&
           contains(letter.payload, filter.payload_part);
}

} // namespace

kept_job* kept_jobs::find_held(const core::job_fence& fence)
{
    const auto found = live_.find(fence.id);
    const bool is_held = found != live_.end() && found->second.state == job_state::processing &&
                         found->second.worker == fence.worker_id &&
                         found->second.attempts == fence.attempts;
    return is_held ? &found->second : nullptr;
}

retry_outcome kept_jobs::finish(kept_job& held, const backend::job_action& action,
                                clock::wall_time time)
{
    const std::int64_t now = runtime::to_seconds(time);
    using verb = backend::job_action::kind;
    if (action.result) {
        results.save(held.id, *action.result, action.result_ttl, now);
    }
    switch (action.what) {
    case verb::ack:
        if (const std::optional<std::int64_t> keep_finished = keep_finished_[held.queue]) {
            std::erase_if(finished_,
                          [&](const auto& entry) { return entry.second.kept_until <= now; });
            kept_job& kept = finished_[held.id] = held;
            kept.state = job_state::finished;
            kept.ended_at = now;
            kept.kept_until = saturating_add(now, *keep_finished);
        }
        live_.erase(held.id);
        break;
    case verb::retry:
        return retry(held, action, time);
    case verb::fail:
        dead_letter(held, action.error, now);
        break;
    case verb::extend:
        held.leased_until = saturating_add(now, action.seconds);
        break;
    case verb::release:
        held.state = job_state::pending;
        forget_attempt(held);
        break;
    case verb::snooze:
        give_back(held, action.delay, time);
        forget_attempt(held);
        break;
    }
    return retry_outcome::waiting;
}

retry_outcome kept_jobs::retry(kept_job& held, const backend::job_action& action,
                               clock::wall_time time)
{
    const std::int64_t now = runtime::to_seconds(time);
    if (held.attempts >= held.max_attempts) {
        dead_letter(held,
                    action.error.empty() ? core::exhausted_error : std::string_view(action.error),
                    now);
        return retry_outcome::dead;
    }
    if (!action.error.empty()) {
        held.add_error(held.used_attempts(), now, action.error);
    }
    const std::int64_t failures = held.used_attempts();
    give_back(held, action.backoff ? action.backoff->after(failures) : action.delay, time);
    return retry_outcome::waiting;
}

void kept_jobs::dead_letter(kept_job& live, std::string_view error, std::int64_t now)
{
    kept_job& letter = dead_[live.id] = live;
    letter.state = job_state::dead;
    letter.last_error = core::storable_error_text(error);
    letter.ended_at = now;
    live_.erase(letter.id);
}

void kept_jobs::dead_letter(std::string_view queue, const core::claimed_message& failed,
                            std::string error, std::int64_t now)
{
    core::moved_message moved = core::as_job(failed);
    kept_job letter;
    letter.id = ++last_id_;
    letter.queue = queue;
    letter.payload = std::move(moved.payload);
    letter.headers = std::move(moved.headers);
    letter.state = job_state::dead;
    letter.run_at = now;
    letter.attempts = failed.metadata.attempts;
    letter.max_attempts = core::new_job().max_attempts;
    letter.created_at = now;
    letter.last_error = std::move(error);
    letter.ended_at = now;
    dead_.emplace(letter.id, std::move(letter));
}

bool kept_jobs::bury_if_over(std::int64_t id, std::int64_t now)
{
    const auto found = live_.find(id);
    if (found == live_.end() || !found->second.is_over(now)) {
        return false;
    }
    const std::optional<std::int64_t> expires_at = found->second.expires_at;
    const bool has_expired = expires_at && *expires_at <= now;
    if (!has_expired) {
        backend::log_lapsed_dead_letter(owner_, found->second.queue, id);
    }
    found->second.end_lapsed_lease();
    dead_letter(found->second, has_expired ? core::expired_error : core::lapsed_error, now);
    return true;
}

std::size_t kept_jobs::bury_all(std::string_view queue, std::int64_t now)
{
    std::size_t count = 0;
    for (const std::int64_t id : select(queue, {}, now)) {
        count += bury_if_over(id, now) ? 1U : 0U;
    }
    return count;
}

bool kept_jobs::cancel(std::string_view queue, std::int64_t id)
{
    const bool is_there = find_live(queue, id) != nullptr;
    if (is_there) {
        live_.erase(id);
        cancelled_.insert(id);
    }
    return is_there;
}

bool kept_jobs::change(std::string_view queue, std::int64_t id, const core::job_change& requested,
                       std::int64_t now)
{
    kept_job* const job = find_live(queue, id);
    if (job == nullptr || job->is_leased(now) || !job->is_wanted(now) ||
        (requested.queue && !move(*job, *requested.queue, now))) {
        return false;
    }
    job->end_lapsed_lease(); // its late worker must not finish the changed job
    if (requested.payload && *requested.payload != job->payload) {
        job->payload = *requested.payload;
        job->checkpoint.reset();
        job->progress.reset();
        job->max_attempts =
            saturating_add(job->max_attempts, job->attempts - job->history.uncounted);
        job->history = {.uncounted = job->attempts};
    }
    job->priority = requested.priority.value_or(job->priority);
    if (requested.run_at || requested.delay) {
        job->set_due(core::due_of(requested.run_at, requested.delay, exact_now()));
    }
    return true;
}

bool kept_jobs::request_stop(std::string_view queue, std::int64_t id, std::int64_t now)
{
    kept_job* const job = find_live(queue, id);
    const bool is_leased = job != nullptr && job->is_leased(now);
    if (is_leased) {
        job->stopping_attempt = job->attempts;
    }
    return is_leased;
}

std::vector<std::int64_t> kept_jobs::select_letters(const core::dead_letter_filter& filter,
                                                    const core::retention_limits& limits,
                                                    std::int64_t now) const
{
    std::vector<std::pair<std::int64_t, std::int64_t>> letters; // times of death, and ids
    for (const auto& [id, letter] : dead_) {
        if (selects(filter, letter)) {
            letters.emplace_back(letter.ended_at, id);
        }
    }
    std::ranges::sort(letters);
    const bool has_limits = limits.older_than || limits.keep;
    const std::int64_t too_old = core::saturating_subtract(now, limits.older_than.value_or(0));
    const auto max_count = static_cast<std::size_t>(limits.keep.value_or(0));
    std::vector<std::int64_t> selected;
    for (std::size_t index = 0; index != letters.size(); ++index) {
        const bool is_too_old = limits.older_than && letters[index].first < too_old;
        const bool is_too_many = limits.keep && letters.size() - index > max_count;
        if (!has_limits || is_too_old || is_too_many) {
            selected.push_back(letters[index].second);
        }
    }
    return selected;
}

std::optional<std::int64_t> kept_jobs::rival_of(std::string_view queue, std::int64_t id,
                                                std::int64_t now) const
{
    const auto letter = dead_.find(id);
    if (letter == dead_.end() || letter->second.queue != queue || !letter->second.unique_key) {
        return std::nullopt;
    }
    const key which(letter->second.queue, *letter->second.unique_key);
    const auto other = live_.find(holder(which, now).value_or(0));
    return other != live_.end() && other->second.is_unique_while_running &&
                   keys_.at(which).id == other->first
               ? std::optional(other->first)
               : std::nullopt;
}

bool kept_jobs::redrive(std::string_view queue, std::int64_t id, std::int64_t now)
{
    const auto found = dead_.find(id);
    if (found == dead_.end() || found->second.queue != queue) {
        return false;
    }
    const kept_job letter = found->second;
    dead_.erase(found);
    kept_job fresh;
    fresh.id = id;
    fresh.queue = letter.queue;
    fresh.payload = letter.payload;
    fresh.priority = letter.priority;
    fresh.run_at = now;
    fresh.attempts = letter.attempts;
    fresh.history.uncounted = letter.attempts;
    fresh.max_attempts = saturating_add(
        letter.attempts, std::max<std::int64_t>(letter.max_attempts - letter.history.uncounted, 1));
    fresh.created_at = letter.created_at;
    fresh.requested_at = letter.created_at;
    fresh.headers = letter.headers;
    fresh.errors = letter.errors;
    fresh.checkpoint = letter.checkpoint;
    if (letter.used_attempts() > 0 && letter.last_error != core::expired_error) {
        fresh.add_error(letter.used_attempts(), letter.ended_at, letter.last_error);
    }
    if (letter.unique_key) {
        take_key_again(fresh, letter, now);
    }
    kept_job& job = live_.emplace(id, std::move(fresh)).first->second;
    if (letter.limit) {
        limit_again(job, *letter.limit);
    }
    return true;
}

void kept_jobs::remove_dead_letter(std::int64_t id)
{
    died_[id] = dead_.at(id).ended_at;
    dead_.erase(id);
}

std::optional<job_end> kept_jobs::find_end(std::int64_t id, std::int64_t now) const
{
    job_end end;
    end.result = results.get(id, now);
    if (end.result) {
        end.outcome = job_outcome::finished;
        return end;
    }
    if (live_.contains(id)) {
        return std::nullopt;
    }
    if (const auto letter = dead_.find(id); letter != dead_.end()) {
        end.outcome = job_outcome::dead;
        end.last_error = letter->second.last_error;
        end.died_at = runtime::from_seconds(letter->second.ended_at);
    } else if (const auto died = died_.find(id); died != died_.end()) {
        end.outcome = job_outcome::dead;
        end.died_at = runtime::from_seconds(died->second);
    } else if (cancelled_.contains(id)) {
        end.outcome = job_outcome::cancelled;
    } else {
        end.outcome = id >= 1 && id <= last_id_ ? job_outcome::finished : job_outcome::unknown;
    }
    return end;
}

std::optional<std::int64_t> kept_jobs::dies_at(std::int64_t id, std::int64_t now) const
{
    constexpr std::int64_t never = std::numeric_limits<std::int64_t>::max();
    const auto found = live_.find(id);
    if (found == live_.end()) {
        return std::nullopt;
    }
    const kept_job& job = found->second;
    const std::int64_t free_from =
        job.state == job_state::processing ? saturating_add(job.leased_until, 1) : now;
    const std::int64_t unwanted_from =
        job.attempts < job.max_attempts ? job.expires_at.value_or(never) : now;
    const std::int64_t end = std::max(free_from, unwanted_from);
    return end == never ? std::nullopt : std::optional(end);
}

} // namespace skein::memory
