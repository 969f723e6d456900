#include "simulation/requests.hpp"

#include "simulation/orders.hpp"
#include "simulation/workflow_requests.hpp"

#include <skein/dead_letters.hpp>

#include <algorithm>
#include <string>
#include <vector>

namespace skein::simulation {

namespace {

using namespace std::chrono_literals;

/// The jobs of a burst carry this text, by which they are cancelled.
const std::string burst_note = "burst";

constexpr std::size_t max_described_jobs = 50; ///< of one burst, in the history

/// A job as it is enqueued, and as the ledger is told of it.
struct job_request {
    new_job job;
    job_order order;
};

/// Notes if a request has the unique key of a workflow that has begun and waits.
void note_meeting(const stage& parts, const job_order& order)
{
    const auto is_met = [&](const auto& numbered) {
        const item_record& job = *numbered.second;
        return job.has_begun && !job.is_held && job.order.unique_key == order.unique_key;
    };
    if (!order.unique_key.empty() && std::ranges::any_of(parts.book.live_jobs(), is_met)) {
        parts.surroundings.reach(order.longest_wait ? "a debounce meets a workflow"
                                                    : "a unique job meets a workflow");
    }
}

/// All requests are for one queue.
asio::awaitable<void> enqueue(stage parts, database db, std::vector<job_request> requests)
{
    std::vector<new_job> jobs;
    for (job_request& request : requests) {
        parts.book.rules.on_request(request.order);
        note_meeting(parts, request.order);
        jobs.push_back(std::move(request.job));
    }
    const queue target = db.queue(requests.front().order.queue);
    const std::vector<enqueued_job> outcomes = co_await target.enqueue_many(jobs);
    for (std::size_t index = 0; index != outcomes.size(); ++index) {
        const auto [id, outcome] = outcomes[index];
        const job_order& order = requests[index].order;
        if (outcome == enqueue_outcome::created) {
            if (index < max_described_jobs) {
                parts.surroundings.note(name_of_job(id), describe(order));
            }
            parts.book.on_enqueued(id, order);
            continue;
        }
        parts.book.on_duplicate(id, outcome);
        if (outcome == enqueue_outcome::changed) {
            parts.surroundings.note(name_of_job(id), "is moved by one that " + describe(order));
            parts.book.on_debounced(id, order);
        }
    }
}

asio::awaitable<void> produce(stage parts, database db)
{
    world& chance = parts.surroundings;
    const auto count = chance.one_of<std::size_t>({1, 1, 1, 3, 10});
    if (parts.plan.has_messages && chance.one_in(2)) {
        const std::string payload = '"' + choose_padding(parts) + '"';
        const std::vector<new_message> messages(
            count, new_message(chance.one_of({"group a", "group b", "group c"}), payload));
        const transport groups = db.transport();
        co_await groups.publish_many(messages);
    } else if (parts.plan.has_relay && chance.one_in(3)) {
        const stream events = db.stream("events");
        co_await events.publish("{}");
    } else {
        const std::string queue = choose_queue(parts);
        std::vector<job_request> requests;
        while (requests.size() != count) {
            job_order order = choose_order(parts, queue, false);
            if (parts.plan.has_workflows) {
                add_workflow(parts, order);
            }
            if (parts.plan.has_reboots && !order.longest_wait && chance.one_in(8)) {
                order.delay = long_delay;
            }
            requests.push_back({make_job(chance, order, choose_padding(parts)), order});
        }
        auto work = enqueue(parts, db, std::move(requests));
        co_await std::move(work);
    }
}

asio::awaitable<void> enqueue_equal_jobs(const stage& parts, const database& db, std::size_t count,
                                         const job_order& order)
{
    parts.surroundings.note("",
                            std::to_string(count) + " equal jobs are enqueued in " + order.queue);
    const job_request request{make_job(parts.surroundings, order, burst_note), order};
    return enqueue(parts, db, std::vector(count, request));
}

/// Adds many equal jobs, unless those of an earlier burst are still there: then it cancels them.
asio::awaitable<void> burst(stage parts, database db)
{
    const bool is_throttled = parts.plan.has_throttling && parts.surroundings.one_in(2);
    const std::string name = is_throttled ? throttled_queue : plain_queue;
    const queue target = db.queue(name);
    const job_filter of_bursts{.payload_contains = burst_note};
    const std::size_t cancelled = co_await target.cancel_many(of_bursts);
    if (cancelled == 0) {
        // After thousands of cancellations, the database has forgotten how older jobs have ended.
        const std::size_t largest =
            is_throttled || parts.plan.has_workflows || parts.plan.has_small_disk ? 500 : 20'000;
        const auto count = parts.surroundings.one_of<std::size_t>({50, 50, 500, largest});
        auto work = enqueue_equal_jobs(parts, db, count, choose_order(parts, name, true));
        co_await std::move(work);
    }
}

asio::awaitable<void> add_backlog_of_tenant(const stage& parts, const database& db)
{
    const job_order order{.key = choose_key(parts, plain_queue)};
    return enqueue_equal_jobs(parts, db, 30, order);
}

std::string describe_limit(std::optional<std::int64_t> limit)
{
    return limit ? std::to_string(*limit) : "none";
}

/// Sets, raises, lowers or lifts the stored settings of a queue or of a key.
asio::awaitable<void> replace_settings(stage parts, database db)
{
    world& chance = parts.surroundings;
    const auto choose_limit = [&chance] {
        return chance.one_of<std::optional<std::int64_t>>({1, 3, std::nullopt, std::nullopt});
    };
    const std::string name = choose_queue(parts);
    const queue target = db.queue(name);
    const std::optional<std::int64_t> limit = choose_limit();
    const std::string change = " has the limit " + describe_limit(limit);
    if (chance.one_in(2)) {
        const std::string key = choose_key(parts, name);
        const key_settings settings{limit};
        co_await target.replace_settings(key, settings);
        chance.note("", key + change);
        parts.book.rules.replace_settings(key, settings);
    } else {
        const std::optional<paced> rate =
            chance.one_in(3) ? std::optional(choose_rate(chance)) : std::nullopt;
        queue_settings settings{limit, choose_limit(), rate};
        settings.keep_finished = chance.one_of<std::optional<duration>>({5s, std::nullopt});
        co_await target.replace_settings(settings);
        chance.note("", name + change + ", the rate " +
                            (rate ? std::to_string(rate->permits) : "none") + ", and for keys " +
                            describe_limit(settings.key_concurrency));
        parts.book.rules.replace_settings(name, settings);
    }
}

asio::awaitable<void> redrive_all(stage parts, database db)
{
    const bool is_for_messages = parts.plan.has_messages && parts.surroundings.one_in(2);
    const std::string name = is_for_messages ? dead_message_queue : choose_queue(parts);
    const dead_letters letters = db.queue(name).dead_letters();
    const dead_letter_filter everything{.all = true};
    const std::size_t count = co_await letters.redrive_many(everything);
    parts.book.redriven_messages += is_for_messages ? count : 0;
}

asio::awaitable<void> set_paused(stage parts, queue target, bool is_paused)
{
    const std::string name(target.name());
    auto toggle = is_paused ? target.pause() : target.resume();
    co_await std::move(toggle);
    parts.surroundings.note("", "the queue " + name + (is_paused ? " is paused" : " is resumed"));
    parts.book.rules.set_paused(name, is_paused);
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
        auto toggle = set_paused(parts, target, !is_paused);
        co_await std::move(toggle);
    } else if (found->state == job_state::dead) {
        const dead_letters letters = target.dead_letters();
        try {
            co_await letters.redrive(id);
        } catch (const error& refusal) {
            if (refusal.code() != errc::key_taken) {
                throw;
            }
        }
    } else if (chance.one_in(3)) {
        co_await target.cancel(id);
    } else if (found->state == job_state::processing && !chance.one_in(4)) {
        chance.note(name_of_job(id), "is asked to stop");
        parts.book.job(id).is_asked_to_stop = true;
        co_await target.request_stop(id);
    } else {
        const auto delay = chance.one_of<instant>({0s, 1250ms});
        const job_change changes{.priority = 2, .due = duration(delay)};
        const bool is_changed = co_await target.change(id, changes);
        if (is_changed) {
            chance.note(name_of_job(id), "is changed, with a delay of " + in_seconds(delay));
            parts.book.on_changed(id, *changes.priority, delay);
        }
    }
}

} // namespace

asio::awaitable<void> make_request(stage parts, database db)
{
    world& chance = parts.surroundings;
    const auto about_every = [&](instant interval) {
        const auto ticks = static_cast<std::size_t>(interval / tick);
        return chance.one_in(2 + ticks / parts.plan.ticks_per_request);
    };
    if (parts.plan.has_bursts && about_every(30s)) {
        return burst(parts, std::move(db));
    }
    if (parts.plan.has_settings && about_every(6s)) {
        return replace_settings(parts, std::move(db));
    }
    if (parts.plan.has_tenants && about_every(15s)) {
        return add_backlog_of_tenant(parts, db);
    }
    if (about_every(30s) && chance.one_in(2)) {
        return redrive_all(parts, std::move(db));
    }
    if (parts.plan.has_workflows && chance.one_in(3)) {
        return steer_workflows(parts, std::move(db));
    }
    if (!parts.book.job_ids.empty() && chance.one_in(4)) {
        return intervene(parts, std::move(db));
    }
    return produce(parts, std::move(db));
}

asio::awaitable<void> set_up(stage parts, database db)
{
    const plain_job payload;
    const queue first = db.queue(plain_queue);
    co_await first.enqueue(payload);
    if (parts.plan.surrounds_workflows) {
        const queue_settings settings{.rate = paced(20, 1s, 3)};
        co_await first.replace_settings(settings);
        parts.book.rules.replace_settings(plain_queue, settings);
    }
    if (parts.plan.has_scheduler) {
        const std::string expression = "@every " + std::to_string(schedule_interval.count()) + 's';
        const scheduler schedules = db.scheduler();
        const schedule_options options{.missed = missed_occurrences::once};
        co_await schedules.add("tick", plain_queue, expression, payload, options);
    }
}

asio::awaitable<void> wind_down(stage parts, database db)
{
    const scheduler schedules = db.scheduler();
    co_await schedules.remove("tick");
    const job_filter of_bursts{.payload_contains = burst_note};
    for (const std::string& name : all_queues) {
        const queue target = db.queue(name);
        co_await target.cancel_many(of_bursts);
        const queue_settings unlimited;
        co_await target.replace_settings(unlimited);
        parts.book.rules.replace_settings(name, unlimited);
        auto resumption = set_paused(parts, target, false);
        co_await std::move(resumption);
    }
    auto signals = send_all_signals(parts, db);
    co_await std::move(signals);
}

} // namespace skein::simulation
