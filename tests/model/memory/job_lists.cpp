// The part of `kept_jobs` that finds, lists and counts jobs.

#include "backend/headers.hpp"
#include "backend/job.hpp"
#include "core/envelope.hpp"
#include "core/error.hpp"
#include "core/page_size.hpp"
#include "model/memory/kept_jobs.hpp"
#include "runtime/time.hpp"

#include <algorithm>
#include <limits>
#include <tuple>

namespace skein::memory {

namespace {

using runtime::from_seconds;

// A held job has no due time: it comes after the others.
constexpr std::int64_t some_day = std::numeric_limits<std::int64_t>::max();

/// The members that all kinds of jobs have.
job_info shown(const kept_job& job)
{
    job_info info;
    info.id = job.id;
    info.queue = job.queue;
    info.payload = job.payload;
    info.kind = core::kind_of(job.payload);
    if (job.state != job_state::finished) {
        info.unique_key = job.unique_key;
        info.concurrency_key = job.concurrency_key();
    }
    info.state = job.state;
    info.priority = job.priority;
    info.run_at = from_seconds(job.run_at);
    info.attempts = job.used_attempts();
    info.max_attempts = job.history.max_attempts_of(job.max_attempts);
    info.lapses = job.history.lapses;
    info.created_at = from_seconds(job.created_at);
    if (job.headers) {
        info.headers = backend::read_headers(*job.headers);
    }
    info.errors = job.errors;
    info.progress = job.progress;
    info.cursor =
        backend::job_cursor{
            .priority = job.priority, .time = job.ended_at, .id = job.id, .state = job.state}
            .text();
    return info;
}

job_info shown_finished(const kept_job& job)
{
    job_info info = shown(job);
    info.finished_at = from_seconds(job.ended_at);
    return info;
}

job_info shown_dead(const kept_job& letter)
{
    kept_job with_last_error = letter;
    if (letter.used_attempts() > 0 && letter.last_error != core::expired_error) {
        with_last_error.add_error(letter.used_attempts(), letter.ended_at, letter.last_error);
    }
    job_info info = shown(with_last_error);
    info.last_error = letter.last_error;
    info.died_at = from_seconds(letter.ended_at);
    return info;
}

/// The order of a list of live jobs.
bool comes_first(const backend::job_cursor& one, const backend::job_cursor& other)
{
    const auto turn = [](const backend::job_cursor& place) {
        return place.state == job_state::scheduled ? 0 : place.state == job_state::pending ? 1 : 2;
    };
    return std::tuple(turn(one), other.priority, one.time, one.id) <
           std::tuple(turn(other), one.priority, other.time, other.id);
}

/// The order of a list of finished or dead jobs.
bool ended_first(const backend::job_cursor& one, const backend::job_cursor& other)
{
    return std::tie(one.time, one.id) < std::tie(other.time, other.id);
}

template <class Order>
list_page<job_info> page_of(std::vector<job_info> all,
                            const std::optional<backend::job_cursor>& after, std::int64_t limit,
                            Order order)
{
    const auto place_of = [](const job_info& info) {
        return *backend::job_cursor::from(info.cursor);
    };
    std::ranges::sort(all, order, place_of);
    list_page<job_info> page;
    std::size_t bytes = 0;
    for (job_info& info : all) {
        if (after && !order(*after, place_of(info))) {
            continue;
        }
        bytes += info.payload.size();
        page.push_back(std::move(info));
        if (std::cmp_equal(page.size(), limit) || bytes >= core::max_page_bytes) {
            page.next = page.back().cursor;
            break;
        }
    }
    return page;
}

} // namespace

backend::job_cursor kept_jobs::place_of(const kept_job& live) const
{
    const bool is_held = this->is_held(live);
    const job_state state = is_held ? job_state::scheduled : live.state;
    return {.priority = state == job_state::pending ? live.priority : 0,
            .time = is_held                          ? some_day
                    : state == job_state::processing ? live.leased_until
                                                     : live.run_at,
            .id = live.id,
            .state = state};
}

job_state kept_jobs::shown_state(const kept_job& live, std::int64_t now) const
{
    if (is_held(live)) {
        return job_state::held;
    }
    const bool is_due = live.state == job_state::scheduled && live.due_time(exact_now()) <= now;
    return is_due ? job_state::pending : live.state;
}

job_info kept_jobs::shown_live(const kept_job& job, std::int64_t now) const
{
    job_info info = shown(job);
    const backend::job_cursor place = place_of(job);
    info.cursor = place.text();
    info.state = shown_state(job, now);
    info.run_at = runtime::from_exact_time(job.due_time(exact_now()));
    if (is_held(job)) {
        info.holds = backend::holds_of(
            is_paused(job.queue), is_blocked(job) ? std::optional(job.limit->key) : std::nullopt,
            std::nullopt);
    }
    if (job.expires_at) {
        info.expires_at = from_seconds(*job.expires_at);
    }
    if (job.state == job_state::processing) {
        info.worker = job.worker;
        info.leased_until = from_seconds(job.leased_until);
    }
    if (job.is_leased(now)) {
        info.claimed_at = from_seconds(job.claimed_at);
    }
    return info;
}

bool kept_jobs::meets(const kept_job& job, const core::job_filter& filter, std::int64_t now) const
{
    const job_state state = shown_state(job, now);
    return (!filter.state || core::to_job_state(*filter.state) == state) &&
           filter.ids.accepts(job.id) &&
           (!filter.unique_key || job.unique_key == *filter.unique_key) &&
           (!filter.concurrency_key || (job.limit && job.limit->key == *filter.concurrency_key)) &&
           (!filter.min_priority || job.priority >= *filter.min_priority) &&
           (!filter.created_before || job.created_at < *filter.created_before) &&
           (!filter.created_since || job.created_at >= *filter.created_since) &&
           (!filter.is_retrying ||
            job.attempts - (job.state == job_state::processing ? 1 : 0) > job.history.uncounted) &&
           (!filter.due_before || job.run_at < *filter.due_before) &&
           (!filter.kind || core::kind_of(job.payload) == *filter.kind) &&
           (!filter.payload_part || job.payload.find(*filter.payload_part) != std::string::npos);
}

std::vector<std::int64_t> kept_jobs::select(std::string_view queue, const core::job_filter& filter,
                                            std::int64_t now) const
{
    std::vector<std::int64_t> ids;
    for (const auto& [id, job] : live_) {
        if (job.queue == queue && meets(job, filter, now)) {
            ids.push_back(id);
        }
    }
    return ids;
}

list_page<job_info> kept_jobs::list(std::string_view queue, const core::job_filter& filter,
                                    std::optional<backend::job_cursor> after, std::int64_t limit,
                                    std::int64_t now) const
{
    std::vector<job_info> all;
    for (const std::int64_t id : select(queue, filter, now)) {
        all.push_back(shown_live(live_.at(id), now));
    }
    if (after && filter.state && filter.state != live_state::pending && !all.empty()) {
        after->state = place_of(live_.at(all.front().id)).state; // a list of one state ignores it
    }
    return page_of(std::move(all), after, limit, comes_first);
}

list_page<job_info> kept_jobs::list_finished(std::string_view queue,
                                             const std::optional<backend::job_cursor>& after,
                                             std::int64_t limit) const
{
    std::vector<job_info> all;
    for (const auto& [id, job] : finished_) {
        if (job.queue == queue) {
            all.push_back(shown_finished(job));
        }
    }
    return page_of(std::move(all), after, limit, ended_first);
}

list_page<job_info> kept_jobs::list_dead_letters(const core::dead_letter_filter& filter,
                                                 const std::optional<backend::job_cursor>& after,
                                                 std::int64_t limit) const
{
    std::vector<job_info> all;
    for (const std::int64_t id : select_letters(filter, {}, 0)) {
        all.push_back(shown_dead(dead_.at(id)));
    }
    if (!filter.newest_first) {
        return page_of(std::move(all), after, limit, ended_first);
    }
    return page_of(std::move(all), after, limit,
                   [](const backend::job_cursor& one, const backend::job_cursor& other) {
                       return ended_first(other, one);
                   });
}

std::optional<job_info> kept_jobs::find(std::string_view queue, std::int64_t id,
                                        std::int64_t now) const
{
    if (const auto live = live_.find(id); live != live_.end() && live->second.queue == queue) {
        return shown_live(live->second, now);
    }
    if (const auto done = finished_.find(id);
        done != finished_.end() && done->second.queue == queue) {
        return shown_finished(done->second);
    }
    return find_dead_letter(queue, id);
}

std::optional<job_info> kept_jobs::find_dead_letter(std::string_view queue, std::int64_t id) const
{
    const auto found = dead_.find(id);
    return found != dead_.end() && found->second.queue == queue
               ? std::optional(shown_dead(found->second))
               : std::nullopt;
}

std::optional<job_progress> kept_jobs::progress(std::int64_t id) const
{
    const auto found = live_.find(id);
    return found != live_.end() ? found->second.progress : std::nullopt;
}

queue_counts kept_jobs::counts(std::string_view queue, std::int64_t now) const
{
    const auto is_here = [&](const auto& entry) { return entry.second.queue == queue; };
    const auto keep_earlier = [](std::optional<clock::wall_time>& first,
                                 core::exact_time timestamp) {
        first =
            std::min(runtime::from_exact_time(timestamp), first.value_or(clock::wall_time::max()));
    };
    queue_counts counts;
    counts.finished = static_cast<std::size_t>(std::ranges::count_if(finished_, is_here));
    counts.dead = static_cast<std::size_t>(std::ranges::count_if(dead_, is_here));
    for (const auto& [id, job] : live_) {
        if (job.queue != queue) {
            continue;
        }
        const job_state state = shown_state(job, now);
        if (state == job_state::processing) {
            ++counts.processing;
            counts.lapsed += job.is_leased(now) ? 0 : 1;
        } else if (state == job_state::pending) {
            ++counts.pending;
            keep_earlier(counts.oldest_ready, job.due_time(exact_now()));
        } else if (is_held(job)) {
            ++counts.held;
        } else {
            ++counts.scheduled;
            keep_earlier(counts.next_due, job.due_time(exact_now()));
        }
    }
    return counts;
}

std::vector<key_count> kept_jobs::key_counts(const std::string& queue, std::int64_t limit) const
{
    std::map<std::string, key_count> by_key;
    for (const auto& [id, job] : live_) {
        if (job.queue == queue && job.limit) {
            key_count& entry = by_key[job.limit->key];
            ++entry.live;
            entry.processing += job.state == job_state::processing ? 1 : 0;
        }
    }
    std::vector<key_count> counts;
    for (auto& [name, entry] : by_key) {
        entry.key = name;
        if (const auto stored = stored_limits_.find({queue, name});
            stored != stored_limits_.end()) {
            entry.settings.concurrency = stored->second;
        }
        counts.push_back(entry);
    }
    std::ranges::stable_sort(counts, std::greater(), &key_count::live);
    counts.resize(std::min(counts.size(), static_cast<std::size_t>(limit)));
    return counts;
}

} // namespace skein::memory
