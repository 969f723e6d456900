#include "simulation/requests.hpp"

#include <skein/dead_letters.hpp>

#include <algorithm>
#include <string>
#include <vector>

namespace skein::simulation {

namespace {

using namespace std::chrono_literals;

/// Marks the payloads of a large burst. As a place, it has no limit.
const std::string burst_place = "burst";

queue choose_queue(const stage& parts, const database& db)
{
    const bool is_throttled = parts.plan.has_throttling && parts.surroundings.one_in(3);
    return db.queue(is_throttled ? throttled_queue : plain_queue);
}

/// Makes a job with random options. Giving a concurrency key another limit changes that limit.
new_job choose_job(const stage& parts, const queue& target, bool is_burst)
{
    world& chance = parts.surroundings;
    const std::string suffix = chance.one_of({"a of ", "b of "}) + std::string(target.name());
    const std::string key = "key " + suffix;
    const std::string unique_key = "unique key " + suffix;
    std::vector<std::string> places;
    enqueue_options options;
    options.priority = chance.one_of<std::int64_t>({0, 0, 0, 1});
    options.max_attempts = chance.one_of<std::int64_t>({1, 3, 6});
    if ((parts.plan.has_delays || is_burst) && chance.one_in(2)) {
        options.due = duration(chance.up_to(5s));
    }
    if ((parts.plan.has_keys || is_burst) && !chance.one_in(3)) {
        options.concurrency = {.key = key, .limit = chance.one_in(8) ? 2 : 1};
        parts.book.set_limit(key, static_cast<std::size_t>(options.concurrency.limit));
        places.push_back(key);
    }
    if (is_burst) {
        places.push_back(burst_place);
    } else if (parts.plan.has_unique_keys && chance.one_in(3)) {
        options.unique = {
            .key = unique_key, .holds_while_running = true, .moves_due_time = chance.one_in(4)};
        places.push_back(unique_key);
    }
    if (target.name() == plain_queue && chance.one_in(5)) {
        return {brief_job{places}, options};
    }
    return {plain_job{places}, options};
}

asio::awaitable<void> produce(stage parts, database db)
{
    world& chance = parts.surroundings;
    const queue target = choose_queue(parts, db);
    const auto count = chance.one_of<std::size_t>({1, 1, 1, 3, 10});
    if (parts.plan.has_messages && chance.one_in(2)) {
        const std::vector<publication> messages(
            count, publication(chance.one_of({"group a", "group b", "group c"}), "{}"));
        const transport groups = db.transport();
        co_await groups.publish_many(messages);
    } else if (parts.plan.has_relay && chance.one_in(3)) {
        const stream events = db.stream("events");
        co_await events.publish("{}");
    } else {
        std::vector<new_job> jobs;
        while (jobs.size() != count) {
            jobs.push_back(choose_job(parts, target, false));
        }
        co_await target.enqueue_many(jobs);
    }
}

/// Adds many equal jobs, unless those of an earlier burst are still there: then it cancels them.
asio::awaitable<void> burst(stage parts, database db)
{
    const queue target = db.queue(plain_queue);
    const job_filter of_bursts{.payload_contains = burst_place};
    const std::size_t cancelled = co_await target.cancel_many(of_bursts);
    if (cancelled == 0) {
        const auto count = parts.surroundings.one_of<std::size_t>({50, 50, 500, 20'000});
        parts.surroundings.note("", "a burst of " + std::to_string(count) + " jobs is enqueued");
        const std::vector<new_job> jobs(count, choose_job(parts, target, true));
        co_await target.enqueue_many(jobs);
    }
}

/// Acts on one of the latest jobs, or on its queue.
asio::awaitable<void> intervene(stage parts, database db)
{
    world& chance = parts.surroundings;
    const std::vector<std::int64_t>& ids = parts.book.job_ids;
    const std::int64_t id =
        ids[ids.size() - 1 - chance.below(std::min<std::size_t>(ids.size(), 20))];
    const std::optional<job_info> found = co_await db.find_job(id);
    if (!found) {
        co_return;
    }
    const queue target = db.queue(found->queue);
    const bool is_paused = co_await target.is_paused();
    if (is_paused || chance.one_in(8)) {
        chance.note("", "the queue " + found->queue + (is_paused ? " is resumed" : " is paused"));
        auto toggle = is_paused ? target.resume() : target.pause();
        co_await std::move(toggle);
    } else if (found->state == job_state::dead) {
        parts.book.job(id).is_dead = true;
        // A redriven job runs even if another one has taken its unique key.
        if (found->payload.find("unique") == std::string::npos) {
            const dead_letters letters = target.dead_letters();
            co_await letters.redrive(id);
        }
    } else if (chance.one_in(3)) {
        co_await target.cancel(id);
    } else if (found->state == job_state::processing) {
        chance.note(name_of_job(id), "is asked to stop");
        parts.book.job(id).is_asked_to_stop = true;
        co_await target.request_stop(id);
    } else {
        chance.note(name_of_job(id), "is changed");
        const job_change changes{.priority = 2, .due = duration(chance.one_of({0s, 2s}))};
        co_await target.change(id, changes);
    }
}

} // namespace

asio::awaitable<void> make_request(stage parts, database db)
{
    world& chance = parts.surroundings;
    if (parts.plan.has_bursts && chance.one_in(1 + 800 / parts.plan.ticks_per_request)) {
        return burst(parts, std::move(db));
    }
    if (!parts.book.job_ids.empty() && chance.one_in(4)) {
        return intervene(parts, std::move(db));
    }
    return produce(parts, std::move(db));
}

asio::awaitable<void> set_up(stage parts, database db)
{
    parts.book.set_limit(burst_place, SIZE_MAX);
    const plain_job payload;
    const queue first = db.queue(plain_queue);
    co_await first.enqueue(payload);
    if (parts.plan.has_scheduler) {
        const std::string expression = "@every " + std::to_string(schedule_interval.count()) + 's';
        const scheduler schedules = db.scheduler();
        const schedule_options options{.missed = missed_moments::once};
        co_await schedules.add("tick", plain_queue, expression, payload, options);
    }
}

asio::awaitable<void> wind_down(database db)
{
    const scheduler schedules = db.scheduler();
    co_await schedules.remove("tick");
    const job_filter of_bursts{.payload_contains = burst_place};
    for (const std::string& name : all_queues) {
        const queue target = db.queue(name);
        co_await target.cancel_many(of_bursts);
        co_await target.resume();
    }
}

} // namespace skein::simulation
