// Fills a database for the tests in this folder, using every feature:
//
//     fill sqlite <path>
//     fill postgres <connection>
//
// README.md says how to store its result for a release.

#include "support/typed_payloads.hpp"

#include <skein/postgres/open.hpp>
#include <skein/postgres/outbox.hpp>
#include <skein/skein.hpp>
#include <skein/testing/drain.hpp>
#include <skein/testing/manual_clock.hpp>

#include <SQLiteCpp/Database.h>
#include <libpq-fe.h>

#include <chrono>
#include <cstdlib>
#include <memory>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

namespace {

using namespace std::chrono_literals;
using skein::sync_wait;

/// When the database is stored: at a full hour.
constexpr skein::clock::wall_time stored_at{1'800'000'000s};

const skein::headers tenant{{"tenant", "7"}};

/// Leaves a job leased to a worker that has gone.
void abandon(skein::job job)
{
    static_cast<void>(job.detach());
}

void wait_until(const auto& is_done)
{
    while (!is_done()) {
        std::this_thread::sleep_for(10ms);
    }
}

asio::awaitable<void> work(skein::job& job)
{
    if (job.payload() == R"("hopeless")") {
        throw skein::permanent_failure("no such user");
    }
    co_return;
}

asio::awaitable<void> refuse(skein::message& /*message*/)
{
    throw std::runtime_error("HTTP 503");
    co_return;
}

/// Leaves the totals of workers that have stopped, the waiting list of two throttled jobs, and the
/// error of a parked message.
void run_workers(const skein::database& db)
{
    const skein::queue throttled = db.queue("throttled");
    for (const char* payload : {"1", "2", "3"}) {
        sync_wait(throttled.enqueue(payload));
    }
    const auto handler = skein::throttled(db.rate_limit("hosts", skein::paced(1, 1h)), work);
    const std::jthread job_worker([&](std::stop_token stop) {
        sync_wait(skein::run(throttled, handler, {.concurrency = 1}, stop));
    });
    wait_until([&] { return sync_wait(throttled.counts()).held == 2; });

    const skein::transport second = db.transport({.prefix = "second", .fair_turns = true});
    sync_wait(second.publish("failing", "f1"));
    const std::jthread message_worker([&](std::stop_token stop) {
        sync_wait(skein::run(second, refuse, {.backoff = {.initial = 240h, .max = 240h}}, stop));
    });
    wait_until([&] { return sync_wait(second.counts()).parked == 1; });
}

/// The worker "survivor" never stops, and so stays registered.
void start_survivor(const skein::database& db)
{
    const skein::queue worked = db.queue("worked");
    for (const char* payload : {"1", "2", R"("hopeless")"}) {
        sync_wait(worked.enqueue(payload));
    }
    std::thread([worked] {
        sync_wait(skein::run(worked, work, {.concurrency = 1, .worker = "survivor"}));
    }).detach();
    wait_until([&] { return sync_wait(worked.counts()).dead == 1; });
}

void add_typed_jobs(const skein::database& db)
{
    const skein::support::resize small{.width = 64};
    sync_wait(db.queue("typed").enqueue(small));
    const skein::support::scanned_page page{skein::support::every_byte()};
    sync_wait(db.queue("typed").enqueue(page));
    sync_wait(db.queue("not UTF-8: \xff").enqueue(R"("odd")"));
}

/// Fires the schedules once, at `stored_at`.
void add_schedules(const skein::database& db, skein::testing::manual_clock& clock)
{
    const skein::scheduler scheduler = db.scheduler();
    sync_wait(scheduler.add("plain", "ticks", "* * * * *", R"("plain")", {.priority = 2}));
    sync_wait(scheduler.add("keyed", "keyed ticks", "* * * * *", R"("keyed")",
                            {.runs = 2,
                             .missed = skein::missed_occurrences::once,
                             .overlap = skein::unique_options{.key = "tick"},
                             .concurrency = {.key = "ticks"},
                             .headers = tenant}));
    sync_wait(scheduler.add("paused", "paused ticks", "* * * * *", R"("paused")",
                            {.overlap = skein::overlap_policy::skip}));
    sync_wait(scheduler.pause("paused"));

    clock.advance(stored_at - clock.wall_now());
    const std::jthread runner([&](std::stop_token stop) { sync_wait(scheduler.run(stop)); });
    wait_until([&] {
        const auto queues = sync_wait(db.queues());
        return queues.contains("ticks") && queues.contains("keyed ticks");
    });
}

void add_waiting_jobs(const skein::database& db)
{
    const skein::queue queue = db.queue("waiting");
    sync_wait(queue.enqueue(R"("ordinary")"));
    sync_wait(queue.enqueue(R"("urgent")", {.priority = 5, .headers = tenant}));
    sync_wait(queue.enqueue(R"("later")", {.due = 1h}));
    sync_wait(queue.enqueue(R"("expiring")", {.due = 20min, .expires_in = 30min}));
}

void add_leased_jobs(const skein::database& db)
{
    const skein::queue leased = db.queue("leased");
    sync_wait(leased.enqueue(R"("resumable")"));
    skein::job resumable = sync_wait(leased.claim({.worker = "old"}));
    sync_wait(resumable.save_checkpoint(R"({"page":3})"));
    resumable.set_progress(0.5, "half");
    sync_wait(resumable.extend(5min));
    abandon(std::move(resumable));

    const skein::queue stopping = db.queue("stopping");
    const std::int64_t id = sync_wait(stopping.enqueue(R"("stopping")")).id;
    abandon(sync_wait(stopping.claim({.worker = "old"})));
    sync_wait(stopping.request_stop(id));

    const skein::queue retried = db.queue("retried");
    sync_wait(retried.enqueue(R"("retried")", {.max_attempts = 3}));
    sync_wait(sync_wait(retried.claim()).release());
    sync_wait(sync_wait(retried.claim()).retry(10min, "timeout"));
}

/// Their ids are the keys of events in the topic "ids".
void add_ended_jobs(const skein::database& db)
{
    const auto enqueue = [&](const skein::queue& queue, const std::string& name,
                             const skein::enqueue_options& options = {}) {
        const std::int64_t id = sync_wait(queue.enqueue('"' + name + '"', options)).id;
        sync_wait(db.stream("ids").publish(std::to_string(id), {.key = name}));
        return id;
    };
    const skein::queue kept = db.queue("kept");
    sync_wait(kept.replace_settings({.keep_finished = 24h}));
    sync_wait(db.results().save(enqueue(kept, "kept", {.headers = tenant}), "42", 24h));
    sync_wait(sync_wait(kept.claim()).ack());

    const skein::queue ended = db.queue("ended");
    enqueue(ended, "finished");
    sync_wait(sync_wait(ended.claim()).ack());
    sync_wait(ended.cancel(enqueue(ended, "cancelled")));
    const std::int64_t purged = enqueue(ended, "purged");
    sync_wait(sync_wait(ended.claim()).fail("hopeless"));
    sync_wait(ended.dead_letters().purge(purged));
    enqueue(ended, "dead",
            {.unique = {.key = "u"}, .concurrency = {.key = "c"}, .headers = tenant});
    sync_wait(sync_wait(ended.claim()).fail("broken"));
}

void add_keyed_jobs(const skein::database& db)
{
    const skein::queue unique = db.queue("unique");
    sync_wait(unique.enqueue(R"("daily")", {.unique = {.key = "daily", .period = 24h}}));
    sync_wait(sync_wait(unique.claim()).ack());
    sync_wait(
        unique.enqueue(R"("busy")", {.unique = {.key = "busy", .holds_while_running = true}}));
    abandon(sync_wait(unique.claim({.worker = "old"})));
    sync_wait(unique.enqueue(R"("next")", {.unique = {.key = "next"}}));

    const skein::queue repeated = db.queue("repeated");
    sync_wait(repeated.enqueue("1", {.unique = {.key = "k"}}));
    abandon(sync_wait(repeated.claim({.worker = "old"})));
    sync_wait(repeated.enqueue("2", {.unique = {.key = "k"}}));

    const skein::queue limited = db.queue("limited");
    for (const char* payload : {"1", "2", "3", "4"}) {
        sync_wait(limited.enqueue(payload, {.concurrency = {.key = "c", .limit = 2}}));
    }
    abandon(sync_wait(limited.claim({.worker = "old"})));
    sync_wait(limited.enqueue("5", {.due = 1h, .concurrency = {.key = "c", .limit = 2}}));

    const skein::queue paused = db.queue("paused");
    sync_wait(paused.enqueue("1"));
    sync_wait(paused.enqueue("2", {.concurrency = {.key = "c"}}));
    sync_wait(paused.enqueue("3", {.concurrency = {.key = "c"}}));
    sync_wait(paused.pause());
    sync_wait(paused.enqueue("4", {.due = 1h}));
}

/// The fence of the message in flight is the key of the event in the topic "fence".
void add_messages(const skein::database& db)
{
    const skein::transport transport = db.transport();
    sync_wait(transport.publish("parked", "p1"));
    sync_wait(transport.publish("parked", "p2"));
    sync_wait(sync_wait(transport.claim()).nack(10min));
    sync_wait(transport.publish("leased", "l1"));
    sync_wait(transport.publish("leased", "l2"));
    const std::string fence = to_string(sync_wait(transport.claim("old")).detach());
    sync_wait(db.stream("fence").publish("null", {.key = fence}));
    sync_wait(transport.publish("free", "f1", {.headers = tenant}));
    sync_wait(transport.publish("free", "f2"));
    sync_wait(transport.publish("routed", "r1", {.priority = 3, .routing_key = "mail"}));

    sync_wait(db.transport({.prefix = "second", .fair_turns = true}).publish("g", "s1"));
}

void add_events(const skein::database& db)
{
    const skein::stream orders = db.stream("orders");
    sync_wait(orders.publish("1"));
    skein::consumer lagging = sync_wait(orders.consumer("lagging"));
    sync_wait(lagging.next());
    sync_wait(lagging.save());
    sync_wait(orders.publish("2"));
    skein::consumer billing = sync_wait(orders.consumer("billing"));
    sync_wait(billing.save(sync_wait(orders.publish("3"))));
    sync_wait(orders.publish("4", {.headers = tenant, .key = "k"}));
    sync_wait(orders.prune({.keep = 2}));

    const skein::channel news = db.channel("news");
    sync_wait(news.notify("1"));
    sync_wait(news.notify("2", {.headers = tenant}));
    sync_wait(db.prune_notifications({.keep = 1}));
}

void take_permits(const skein::database& db)
{
    const skein::rate_limit window = db.rate_limit("window", skein::fixed_window(3, 1h));
    const skein::rate_limit paced = db.rate_limit("paced", skein::paced(1, 1h, 3));
    for (const skein::rate_limit& limit : {window, window, paced, paced}) {
        sync_wait(limit.try_take());
    }
}

asio::awaitable<void> begin_order(skein::job& job, skein::queue parts)
{
    const auto charge = [] { return 20; };
    co_await job.step("charge", charge);
    if (job.payload() == R"("sleep")") {
        co_await job.sleep("cool off", 1h);
    } else if (job.payload() == R"("signal")") {
        co_await job.wait_for<int>("approval", 24h);
    } else {
        const std::vector<skein::new_job> children(2, skein::new_job("1"));
        const auto ids = co_await job.enqueue_children("pack", parts, children);
        co_await job.wait_all(ids);
    }
}

/// Leaves a job suspended in each kind of wait, one that follows another, and a signal.
void add_workflows(const skein::database& db)
{
    const skein::queue orders = db.queue("orders");
    const skein::queue parts = db.queue("parts");
    const std::vector<std::int64_t> sleeper{sync_wait(orders.enqueue(R"("sleep")")).id};
    sync_wait(orders.enqueue(R"("signal")"));
    sync_wait(orders.enqueue(R"("children")"));
    const auto handler = [&](skein::job& job) { return begin_order(job, parts); };
    sync_wait(skein::testing::drain(orders, handler));
    sync_wait(sync_wait(parts.claim()).ack());
    sync_wait(db.queue("following").enqueue("1", {.after = sleeper}));
    sync_wait(db.signal("early", "1"));
}

asio::awaitable<void> make_progress(skein::job& job, skein::queue children)
{
    const auto decline = [] { throw skein::permanent_failure("card declined"); };
    if (job.queue() == "declined") {
        try {
            co_await job.step("charge", decline);
        } catch (const skein::step_failure&) {
            // The sleep below stores this failure.
        }
    } else if (job.queue() == "wrong signal") {
        co_await job.wait_for<int>("amount", 1h);
    } else {
        const std::vector<skein::new_job> two(2, skein::new_job("1"));
        const auto ids = co_await job.enqueue_children("pack", children, two);
        co_await job.wait_all(ids, 1h);
    }
    co_await job.sleep("rest", 1h);
}

/// Leaves a caught failure, a signal that its job could not decode, and a timed wait for two
/// children, of which one has a result.
void add_workflow_details(const skein::database& db)
{
    const skein::queue children = db.queue("children");
    const auto handler = [&](skein::job& job) { return make_progress(job, children); };
    for (const char* name : {"declined", "wrong signal", "parents"}) {
        sync_wait(db.queue(name).enqueue("1", {.max_attempts = 1, .concurrency = {.key = "c"}}));
        sync_wait(skein::testing::drain(db.queue(name), handler));
    }
    sync_wait(db.signal("amount", R"("five")"));
    sync_wait(skein::testing::drain(db.queue("wrong signal"), handler));

    skein::job child = sync_wait(children.claim());
    sync_wait(db.results().save(child.id(), "5", 1min));
    sync_wait(child.ack());
}

/// Leaves a delay of an hour that a process with a clock in 1970 has looked at.
void boot_in_1970(const skein::database& db, auto open)
{
    sync_wait(db.queue("rebooted").enqueue("1", {.due = 1h}));
    const skein::database rebooted = open(std::make_shared<skein::testing::manual_clock>());
    sync_wait(rebooted.queue("rebooted").try_claim());
}

void add_configured_queues(const skein::database& db)
{
    const skein::queue configured = db.queue("configured");
    sync_wait(configured.replace_settings(
        {.concurrency = 5, .key_concurrency = 2, .rate = skein::paced(1, 1h, 2)}));
    sync_wait(configured.replace_settings("k", {.concurrency = 1}));
    sync_wait(configured.enqueue("1", {.concurrency = {.key = "k"}}));
    sync_wait(sync_wait(configured.claim()).ack());
    sync_wait(configured.enqueue("2"));
    sync_wait(configured.enqueue("3"));

    const skein::queue tenants = db.queue("tenants");
    sync_wait(tenants.replace_settings("paused", {.concurrency = 0}));
    sync_wait(tenants.enqueue("1", {.concurrency = {.key = "paused"}}));
    sync_wait(tenants.enqueue("2", {.concurrency = {.key = "other"}}));

    const skein::queue bounded = db.queue("bounded");
    sync_wait(bounded.replace_settings({.max_jobs = 2,
                                        .max_bytes = 1000,
                                        .when_full = skein::overflow_policy::drop_oldest,
                                        .max_dead_letters = 1}));
    for (const char* payload : {"1", "2"}) {
        sync_wait(bounded.enqueue(payload));
        sync_wait(sync_wait(bounded.claim()).fail("broken"));
    }
    const std::int64_t dropped = sync_wait(bounded.enqueue("3")).id;
    sync_wait(db.stream("ids").publish(std::to_string(dropped), {.key = "dropped"}));
    sync_wait(bounded.enqueue("4"));
    sync_wait(bounded.enqueue("5"));
}

/// Its lease lapses when the clock moves to `stored_at`.
void lease_briefly(const skein::database& db)
{
    const skein::queue lapsed = db.queue("lapsed");
    sync_wait(lapsed.enqueue("1"));
    abandon(sync_wait(lapsed.claim({.worker = "old", .visibility = 1s})));
}

/// Leaves a counted lapse, a due time in milliseconds, a debounce, and a message's dead letter.
void add_job_details(const skein::database& db)
{
    sync_wait(sync_wait(db.queue("lapsed").claim()).release());
    sync_wait(db.queue("exact").enqueue("1", {.due = 1250ms}));
    const skein::unique_options debounce{.key = "k", .moves_due_time = true, .max_wait = 1h};
    sync_wait(db.queue("debounced").enqueue("1", {.due = 1min, .unique = debounce}));

    const skein::transport second = db.transport({.prefix = "second", .fair_turns = true});
    sync_wait(second.publish("skipped", "m1"));
    skein::message skipped = sync_wait(second.claim());
    const std::int64_t seq = skipped.seq();
    sync_wait(skipped.nack(1h));
    sync_wait(second.skip("skipped", seq, skein::to_dead_letters{"skipped"}));
}

/// Leaves a notice of a death that nobody has handled.
void add_notice(const skein::database& db)
{
    const skein::queue mortal = db.queue("mortal");
    sync_wait(mortal.replace_settings({.on_death = "notices"}));
    sync_wait(mortal.enqueue("1"));
    sync_wait(sync_wait(mortal.claim()).fail("broken"));
}

/// Leaves a message with a unique key and an error, and returns a batch that is in flight.
skein::message_batch add_group_details(const skein::database& db)
{
    const skein::transport second = db.transport({.prefix = "second", .fair_turns = true});
    sync_wait(second.publish("deposits", "d1", {.unique = {.key = "d1"}}));
    sync_wait(sync_wait(second.claim()).nack(20min, "no account"));
    sync_wait(second.publish_many({{"batched", "b1"}, {"batched", "b2"}}));
    return sync_wait(second.claim_batch(2, {.worker = "old", .visibility = 10min}));
}

void write_through(auto outbox)
{
    outbox.enqueue("outbox", R"("job")");
    outbox.publish("outbox", "o1");
    outbox.publish_event("outbox", R"("event")");
    outbox.notify("outbox", R"("notification")");
}

/// Ends the process without releasing the lock "leader" or the batch.
[[noreturn]] void fill(auto open, const std::shared_ptr<skein::testing::manual_clock>& clock,
                       auto use_outbox)
{
    const skein::database db = open(clock);
    boot_in_1970(db, open);
    run_workers(db);
    start_survivor(db);
    lease_briefly(db);
    add_schedules(db, *clock);
    wait_until([&] { return sync_wait(db.workers()).at(0).failed == 1; });
    add_typed_jobs(db);
    add_waiting_jobs(db);
    add_leased_jobs(db);
    add_ended_jobs(db);
    add_keyed_jobs(db);
    add_workflows(db);
    add_workflow_details(db);
    add_configured_queues(db);
    add_job_details(db);
    add_notice(db);
    const skein::message_batch batch = add_group_details(db);
    add_messages(db);
    add_events(db);
    take_permits(db);
    use_outbox();
    sync_wait(sync_wait(db.lock("released").acquire()).release());
    const skein::lock_guard leader = sync_wait(db.lock("leader", 10min, "old").acquire());
    std::_Exit(0);
}

} // namespace

int main(int /*count*/, char** arguments)
{
    const std::string engine = arguments[1];
    const std::string location = arguments[2];
    const auto clock = std::make_shared<skein::testing::manual_clock>(stored_at - 30s);
    if (engine == "sqlite") {
        const auto open = [&](auto time) { return skein::database(location, {.clock = time}); };
        fill(open, clock, [&] {
            SQLite::Database connection(location, SQLite::OPEN_READWRITE, 5000);
            write_through(skein::outbox(connection, {.clock = clock}));
        });
    }
    const auto open = [&](auto time) {
        return skein::postgres::open(location,
                                     {.clock = time, .postgres = {.schema = "skein_stored"}});
    };
    fill(open, clock, [&] {
        write_through(
            skein::postgres::outbox(PQconnectdb(location.c_str()), {.schema = "skein_stored"}));
    });
}
