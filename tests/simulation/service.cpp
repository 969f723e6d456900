#include "simulation/service.hpp"

#include "simulation/capacities.hpp"
#include "simulation/performance.hpp"
#include "simulation/workflow_call.hpp"

#include <skein/batch.hpp>
#include <skein/blocking.hpp>
#include <skein/handlers.hpp>
#include <skein/throttled.hpp>
#include <skein/worker.hpp>

#include <algorithm>
#include <functional>
#include <list>
#include <span>
#include <stdexcept>
#include <tuple>
#include <utility>
#include <vector>

namespace skein::simulation {

namespace {

using namespace std::chrono_literals;

/// Extends the lease, enqueues another job, or acknowledges in a transaction that is rolled back.
template <class Held>
asio::awaitable<void> use_database(stage parts, call started, Held* held)
{
    struct rollback {};
    world& chance = parts.surroundings;
    const database& db = started.runner->host->db();
    const auto undone_ack = [held](transaction& tx) {
        held->ack(tx);
        throw rollback();
    };
    const plain_job child;
    const queue children = db.queue(plain_queue);
    try {
        if (chance.one_in(2)) {
            const auto length = chance.one_of<instant>({0s, 1s, 2s, 10s, 60s});
            chance.note(started.item, "is extended by " + in_seconds(length));
            parts.book.on_extension(started, length);
            co_await held->extend(length);
        } else if (chance.one_in(2)) {
            co_await children.enqueue(child);
        } else {
            co_await db.transaction(undone_ack);
        }
    } catch (const rollback&) { // NOLINT(bugprone-empty-catch): the handler goes on
    } catch (const error&) {    // NOLINT(bugprone-empty-catch): likewise
    }
}

/// `held` lives until the coroutine has ended.
template <class Held>
asio::awaitable<void> perform(stage parts, call started, Held* held)
{
    process& host = *started.runner->host;
    performance act(parts, started);
    co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
    if (act.uses_database) {
        auto use = use_database(parts, started, held);
        co_await std::move(use);
    }
    if (parts.plan.has_forwarding && (held->attempt() > 1 || parts.surroundings.one_in(2))) {
        co_await parts.bounded.forward(&host);
    }
    auto work = host.sleep(act.work, act.heeded_stop());
    co_await std::move(work);
    if (!act.uses_database || host.state() != condition::healthy || started.stop.stop_requested()) {
        act.conclude_by_returning();
        co_return;
    }
    act.conclude();
    const auto settle = [held](transaction& tx) { held->ack(tx); };
    try {
        co_await host.db().transaction(settle);
    } catch (const error&) {
        held->ack();
    }
}

/// Does its work, and may fail, between any two steps. It sometimes swallows a suspension, works
/// on, and then returns or throws. `held` lives until the coroutine has ended.
asio::awaitable<std::string> perform_workflow(stage parts, call started, job* held,
                                              std::size_t number)
{
    world& chance = parts.surroundings;
    process& host = *started.runner->host;
    performance act(parts, started);
    workflow_call& steps = act.steps.emplace(parts, started, *held, number);
    co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
    const std::function own_work = [&]() -> asio::awaitable<void> {
        auto work = host.sleep(act.work, act.heeded_stop());
        co_await std::move(work);
        act.throw_unless_successful();
    };
    try {
        auto work = steps.run_script(own_work);
        co_await std::move(work);
        act.conclude_by_returning();
        co_return steps.state();
    } catch (...) {
        if (!steps.is_suspended() || !chance.one_in(5)) {
            throw;
        }
    }
    auto work = host.sleep(std::min<instant>(act.work, 3s), act.heeded_stop());
    co_await std::move(work);
    co_await steps.try_another_step();
    if (chance.one_in(2)) {
        throw std::runtime_error("confused");
    }
    co_return "confused";
}

void perform_blocking(const stage& parts, const call& started)
{
    performance act(parts, started);
    started.runner->host->block(act.work, act.heeded_stop());
    act.conclude_by_returning();
}

template <class Payload>
call call_for(const stage& parts, worker& runner, const job& held, const Payload& payload,
              const std::stop_token& stop)
{
    parts.book.check_attempt(held, *runner.host);
    parts.book.flows.on_begun(held.id(), payload.note);
    const item_record& record = parts.book.job(held.id());
    if (runner.rate && record.has_begun) {
        parts.surroundings.reach("a throttled workflow resumes");
    }
    if (runner.rate) {
        parts.book.rules.on_permit(*runner.rate, name_of_job(held.id()));
    }
    return {&runner, name_of_job(held.id()), payload.places, stop,
            std::same_as<Payload, brief_job> ? brief_job::time_limit : runner.time_limit};
}

call call_for(const stage& parts, worker& runner, const message& held, const std::stop_token& stop)
{
    const std::string group(held.group());
    parts.book.check_order(group, held.seq());
    if (held.attempt() == max_message_attempts) {
        parts.book.on_last_attempt(name_of_message(held.seq()));
    }
    return {&runner, name_of_message(held.seq()), {group}, stop, runner.time_limit};
}

template <class Payload>
auto coroutine_handler(const stage& parts, worker& runner)
{
    return [parts, &runner](job& held, const Payload& payload, const std::stop_token& stop) {
        return perform(parts, call_for(parts, runner, held, payload, stop), &held);
    };
}

template <class Payload>
auto blocking_handler(const stage& parts, worker& runner)
{
    return blocking(runner.host->threads(), [parts, &runner](job& held, const Payload& payload,
                                                             const std::stop_token& stop) {
        perform_blocking(parts, call_for(parts, runner, held, payload, stop));
    });
}

/// Begins a performance for each job. The first one decides how long the call works.
std::list<performance> begin_batch(const stage& parts, worker& runner, const batch<>& jobs,
                                   const batch_options& sizes, const std::stop_token& stop)
{
    std::vector<std::string> names;
    std::size_t bytes = 0;
    for (const batch_item<>& item : jobs) {
        names.push_back(name_of_job(item.job().id()));
        bytes += item.job().payload().size();
    }
    const std::size_t max_size = bytes > sizes.max_bytes ? 1 : sizes.max_size;
    parts.surroundings.note("", runner.name + " has a batch of " + std::to_string(jobs.size()));
    std::list<performance> acts;
    for (const batch_item<>& item : jobs) {
        const job& held = item.job();
        if (jobs.size() > (held.attempt() == held.max_attempts() ? 1 : max_size)) {
            parts.surroundings.fail(name_of_job(held.id()) + " is in too large a batch", names);
        }
        const auto start = [&](const auto& payload) {
            return call_for(parts, runner, held, payload, stop);
        };
        const bool is_workflow = held.kind() == workflow_job::kind.name;
        call started = is_workflow           ? start(held.payload<workflow_job>())
                       : held.kind().empty() ? start(held.payload<plain_job>())
                                             : start(held.payload<brief_job>());
        started.time_limit = runner.time_limit; // the handler declares no kind
        started.batch = names;
        acts.emplace_back(parts, started);
        if (is_workflow) {
            acts.back().steps.emplace(parts, started, item.job(),
                                      held.payload<workflow_job>().script);
        }
    }
    return acts;
}

/// Takes each workflow of a batch as far as it gets.
asio::awaitable<void> run_scripts(stage parts, std::list<performance>* acts)
{
    for (performance& act : *acts) {
        if (!act.steps) {
            continue;
        }
        if (acts->size() > 1) {
            parts.surroundings.reach("a workflow runs in a batch");
        }
        try {
            auto work = act.steps->run_script(nullptr);
            co_await std::move(work);
        } catch (...) {
            act.has_script_thrown = true;
        }
    }
}

/// Marks one job after the other, and may throw before it has marked them all.
void conclude_batch(const stage& parts, std::list<performance>& acts, batch<>& jobs)
{
    auto item = jobs.begin();
    for (performance& act : acts) {
        if (parts.plan.has_failures && !parts.plan.is_winding_down &&
            parts.surroundings.one_in(10)) {
            throw std::runtime_error("the whole batch is broken");
        }
        try {
            if (!act.steps) {
                act.conclude();
                item->mark_done();
            } else if (!act.has_script_thrown) {
                act.conclude();
                item->mark_done(act.steps->state());
            } else if (!act.steps->is_suspended()) {
                item->mark_retried("a step has failed");
            }
        } catch (const unavailable&) {
            for (performance& other : acts) {
                if (!other.has_script_thrown) {
                    other.end(ending::finds_outage);
                }
            }
            throw;
        } catch (const snooze& request) {
            item->mark_snoozed(request.delay());
        } catch (const permanent_failure& failure) {
            item->mark_dead(failure.what());
        } catch (const std::runtime_error& failure) {
            item->mark_retried(failure.what());
        }
        ++item;
    }
}

batch_options choose_batches(world& chance)
{
    return {.max_size = chance.one_of<std::size_t>({2, 5, 50}),
            .max_wait = chance.one_of<duration>({0s, 300ms, 2s}),
            .max_bytes = chance.one_of<std::size_t>({2'000, 1'000'000})};
}

asio::awaitable<void> run_batches(const stage& parts, worker& runner, const worker_options& options)
{
    const batch_options sizes = choose_batches(parts.surroundings);
    const auto coroutine = [parts, &runner, sizes](batch<>& jobs,
                                                   std::stop_token stop) -> asio::awaitable<void> {
        std::list<performance> acts = begin_batch(parts, runner, jobs, sizes, stop);
        co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
        auto work = runner.host->sleep(acts.front().work, acts.front().heeded_stop());
        co_await std::move(work);
        co_await run_scripts(parts, &acts);
        conclude_batch(parts, acts, jobs);
    };
    const auto function = [parts, &runner, sizes](batch<>& jobs, const std::stop_token& stop) {
        std::list<performance> acts = begin_batch(parts, runner, jobs, sizes, stop);
        runner.host->block(acts.front().work, acts.front().heeded_stop());
        conclude_batch(parts, acts, jobs);
    };
    const queue source = runner.host->db().queue(runner.queue);
    const std::stop_token stop = runner.stopper.get_token();
    return !parts.plan.has_workflows && parts.surroundings.one_in(3)
               ? run(source, batched(blocking(runner.host->threads(), function), sizes), options,
                     stop)
               : run(source, batched(coroutine, sizes), options, stop);
}

/// Chooses the options that workers on jobs and on messages have in common.
template <class Options>
Options choose_options(const stage& parts, const worker& runner)
{
    world& chance = parts.surroundings;
    // A process that meets only the last 100 ms of a lock grants no grace period.
    const duration shortest_lease = parts.plan.has_slow_card ? 2s : 1s;
    Options options;
    options.concurrency = runner.concurrency;
    options.worker = runner.name;
    options.visibility =
        chance.one_of<std::optional<duration>>({shortest_lease, 2s, 3s, 10s, std::nullopt});
    options.backoff = {.initial = first_backoff, .max = longest_backoff};
    options.time_limit = runner.time_limit;
    options.soft_deadline = chance.one_of<duration>({0s, 2s});
    options.hard_deadline = options.soft_deadline + chance.one_of<duration>({1s, 5s});
    chance.note("", runner.name + " starts with " + std::to_string(runner.concurrency) +
                        " slots and leases of " +
                        (options.visibility
                             ? in_seconds(std::chrono::round<instant>(*options.visibility))
                             : "the default length"));
    return options;
}

asio::awaitable<void> run_jobs(const stage& parts, worker& runner)
{
    world& chance = parts.surroundings;
    auto options = choose_options<worker_options>(parts, runner);
    if (parts.plan.has_batches && runner.queue == plain_queue &&
        !chance.one_in(parts.plan.has_workflows ? 2 : 3)) {
        return run_batches(parts, runner, options);
    }
    options.prefetch = chance.one_of<std::size_t>({0, 0, 4, 50});
    const database& db = runner.host->db();
    const auto run_with = [&](auto handler) {
        return run(db.queue(runner.queue), std::move(handler), options, runner.stopper.get_token());
    };
    const auto flow = [parts, &runner](job& held, const workflow_job& payload,
                                       const std::stop_token& stop) {
        return perform_workflow(parts, call_for(parts, runner, held, payload, stop), &held,
                                payload.script);
    };
    const bool blocks = chance.one_in(3);
    if (runner.rate) {
        const rate_limit limit = db.rate_limit("rate", *runner.rate);
        return blocks
                   ? run_with(handlers(
                         throttled(limit, flow),
                         otherwise(throttled(limit, blocking_handler<plain_job>(parts, runner)))))
                   : run_with(handlers(
                         throttled(limit, flow),
                         otherwise(throttled(limit, coroutine_handler<plain_job>(parts, runner)))));
    }
    const auto brief = coroutine_handler<brief_job>(parts, runner);
    if (runner.queue == mixed_queue) {
        return runner.knows_novel_jobs
                   ? run_with(handlers(brief, coroutine_handler<novel_job>(parts, runner)))
                   : run_with(brief);
    }
    return blocks ? run_with(handlers(brief, flow,
                                      otherwise(blocking_handler<plain_job>(parts, runner))))
                  : run_with(handlers(brief, flow,
                                      otherwise(coroutine_handler<plain_job>(parts, runner))));
}

asio::awaitable<void> run_messages(const stage& parts, worker& runner)
{
    auto options = choose_options<message_worker_options>(parts, runner);
    options.failures = {.destination = to_dead_letters{dead_message_queue},
                        .max_attempts = max_message_attempts};
    const auto coroutine = [parts, &runner](message& held, const std::stop_token& stop) {
        return perform(parts, call_for(parts, runner, held, stop), &held);
    };
    const auto function = [parts, &runner](message& held, const std::stop_token& stop) {
        perform_blocking(parts, call_for(parts, runner, held, stop));
    };
    const transport source = runner.host->db().transport();
    const std::stop_token stop = runner.stopper.get_token();
    return parts.surroundings.one_in(3)
               ? run(source, blocking(runner.host->threads(), function), options, stop)
               : run(source, coroutine, options, stop);
}

} // namespace

void service::start(process& host)
{
    start_worker(host, plain_queue);
    if (stage_.plan.has_throttling) {
        start_worker(host, throttled_queue);
    }
    if (stage_.plan.has_novel_jobs) {
        start_worker(host, mixed_queue);
    }
    if (stage_.plan.has_messages) {
        start_worker(host, "");
    }
    if (stage_.plan.has_weeks) {
        host.spawn(host.db().maintain({.interval = 5s}));
    }
    if (stage_.plan.has_scheduler) {
        host.spawn(host.db().scheduler().run());
    }
    if (stage_.plan.has_relay && stage_.plan.has_batches) {
        const auto sink = [&book = stage_.book, &host](std::span<const relayed_event> events) {
            for (const relayed_event& next : events) {
                book.on_relayed(next.event.offset);
            }
            return host.sleep(tick);
        };
        const auto in_batches = batched(sink, choose_batches(stage_.surroundings));
        host.spawn(host.db().stream("events").relay("relay", in_batches, {.lock_ttl = 3s}));
    } else if (stage_.plan.has_relay) {
        const auto sink = [&book = stage_.book, &host](std::string_view /*id*/,
                                                       const stream_event& event) {
            book.on_relayed(event.offset);
            return host.sleep(tick);
        };
        host.spawn(host.db().stream("events").relay("relay", sink, {.lock_ttl = 3s}));
    }
}

void service::restart(worker& old)
{
    stage_.surroundings.note("", old.name + " is asked to stop");
    old.stopper.request_stop();
    old.stopped_at = stage_.surroundings.now();
    start_worker(*old.host, old.queue);
}

void service::upgrade()
{
    std::vector<worker*> outdated;
    for (worker& runner : workers_) {
        const bool has_old_rate = runner.rate && runner.rate != stage_.plan.rate;
        const bool lacks_kind = !runner.knows_novel_jobs && stage_.plan.is_winding_down;
        if ((has_old_rate || lacks_kind) && runner.host->state() == condition::healthy &&
            !runner.stopper.stop_requested()) {
            outdated.push_back(&runner);
        }
    }
    for (worker* const runner : outdated) {
        restart(*runner);
    }
}

void service::start_worker(process& host, const std::string& queue)
{
    world& chance = stage_.surroundings;
    worker& runner = workers_.emplace_back(worker{
        .host = &host,
        .name = host.name + '/' + (queue.empty() ? "messages" : queue) + '-' +
                std::to_string(workers_.size()),
        .queue = queue,
        .concurrency = chance.one_of<std::size_t>({1, 2, 8}),
        .time_limit = chance.one_of<std::optional<instant>>({1s, 5s, std::nullopt, std::nullopt}),
        .rate = queue == throttled_queue ? std::optional(stage_.plan.rate) : std::nullopt,
        .knows_novel_jobs = queue != mixed_queue || stage_.plan.is_winding_down || chance.one_in(2),
        .started_at = chance.now(),
        .full_at = chance.now()});
    host.spawn(queue.empty() ? run_messages(stage_, runner) : run_jobs(stage_, runner));
}

} // namespace skein::simulation
