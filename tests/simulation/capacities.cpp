#include "simulation/capacities.hpp"

#include "support/test_storage.hpp"

#include <skein/results.hpp>
#include <skein/worker.hpp>

#include <algorithm>
#include <stdexcept>
#include <utility>
#include <vector>

namespace skein::simulation {

namespace {

using namespace std::chrono_literals;

constexpr std::int64_t largest_enqueue = 3;
constexpr std::int64_t kept_dead_letters = 2;
constexpr instant longest_bounded_work = 4s;

/// A server's notifications come in real time, but its waiters also poll every 5 seconds.
constexpr instant time_to_find_room = 8s;

} // namespace

capacities::capacities(const stage& parts) : stage_(parts)
{
    parts.book.on_bounded_job = [this](const process& host, const job_event& event) {
        on_event(host, event);
    };
}

void capacities::require(bool holds, const std::string& fault) const
{
    if (!holds) {
        stage_.surroundings.fail("in the bounded queue, " + fault, {bounded_queue});
    }
}

bool capacities::producer::fits(const queue_settings& settings, const queue_usage& usage) const
{
    return usage.jobs + jobs <= settings.max_jobs &&
           usage.bytes + jobs * std::ssize(payload) <= settings.max_bytes;
}

bool capacities::producer::may_wait_under(const queue_settings& settings) const
{
    return settings.when_full == overflow_policy::wait && fits(settings, {});
}

asio::awaitable<void> capacities::replace_settings(database db)
{
    using enum overflow_policy;
    if (next_settings_) {
        co_return;
    }
    world& chance = stage_.surroundings;
    queue_settings next{.max_jobs = chance.one_of<std::int64_t>({2, 5, 10}),
                        .max_bytes = chance.one_of<std::int64_t>({100, 10'000}),
                        .when_full = chance.one_of({wait, wait, refuse, drop_oldest, drop_oldest}),
                        .max_dead_letters = kept_dead_letters};
    if (stage_.plan.has_forwarding &&
        chance.one_in(2)) { // so that one crash can fill it with suspects
        next.max_jobs = 2;
        next.when_full = wait;
    }
    const queue target = db.queue(bounded_queue);
    // The call takes several commits, so the settings may apply some ticks before it returns.
    next_settings_ = next;
    const std::shared_ptr<void> at_end(nullptr, [this](void*) { next_settings_.reset(); });
    allow_for(next);
    co_await target.replace_settings(next);
    chance.note(bounded_queue, "holds " + std::to_string(*next.max_jobs) + " jobs and " +
                                   std::to_string(*next.max_bytes) +
                                   " bytes, then: " + to_string(next.when_full));
    settings_ = next;
}

/// Notes what may happen from now on, because these settings may apply.
void capacities::allow_for(const queue_settings& settings)
{
    highest_limit_ = std::max(highest_limit_, settings.max_jobs.value_or(0));
    may_have_dropped_ = may_have_dropped_ || settings.when_full == overflow_policy::drop_oldest;
    for (producer& call : producers_) {
        call.may_be_refused = call.may_be_refused || !call.may_wait_under(settings);
    }
}

// Workers.

void capacities::start_worker(process& host)
{
    const auto handler = [this, &host](job& held) { return handle(&host, &held); };
    host.spawn(run(host.db().queue(bounded_queue), handler,
                   {.concurrency = stage_.plan.has_forwarding ? 5U : 1U,
                    .visibility = 3s,
                    .backoff = {first_backoff, longest_backoff}}));
}

asio::awaitable<void> capacities::handle(process* host, job* held)
{
    world& chance = stage_.surroundings;
    require(!unwritten_payloads_.contains(std::string(held->payload())),
            "a job of a refused or cancelled enqueue runs");
    if (stage_.plan.is_winding_down) {
        co_return;
    }
    if (held->attempt() == held->max_attempts()) {
        host->had_suspect_at = chance.now() + longest_bounded_work; // it may be one
    }
    if (stage_.plan.has_workflows && held->id() % 2 == 0) {
        const auto nothing = [] {};
        co_await held->step("begin", nothing);
        begun_.insert(held->id());
        co_await held->sleep("rest", 3s);
    }
    auto work = host->sleep(chance.up_to(longest_bounded_work));
    co_await std::move(work);
    if (chance.one_in(4)) {
        throw permanent_failure("hopeless");
    }
    if (chance.one_in(4)) {
        throw std::runtime_error("broken");
    }
}

void capacities::on_event(const process& host, const job_event& event)
{
    const std::string what = to_string(event.what);
    stage_.surroundings.note(bounded_queue,
                             name_of_job(event.id) + ": " + what + " in " + host.name);
    const bool has_died = what == "failed" || what == "exhausted" || what == "abandoned";
    if (what == "enqueued") {
        enqueued_.insert(event.id);
    } else if (what == "dropped") {
        require(dropped_.insert(event.id).second, name_of_job(event.id) + " is dropped twice");
        if (enqueued_.insert(event.id).second) { // its producer may be killed before it learns that
            dropped_on_arrival_.insert(event.id);
        }
    } else if (what == "acked" || has_died || what == "cancelled") {
        ended_.insert(event.id);
        deaths_ += has_died ? 1 : 0;
    }
    require(what != "lease_lost" || ended_.contains(event.id) || host.was_impaired_since(0s),
            "a running job was taken away");
    for (producer& call : producers_) { // another process may have taken the room
        call.lacked_room_at = what == "enqueued" ? stage_.surroundings.now() : call.lacked_room_at;
    }
}

// Producers.

void capacities::produce(process& host)
{
    world& chance = stage_.surroundings;
    const auto waiting = std::ranges::find_if(
        producers_, [&](const producer& call) { return call.host == &host && call.is_waiting(); });
    if (waiting != producers_.end() && chance.one_in(3)) {
        chance.note(bounded_queue, waiting->payload + " is cancelled");
        waiting->may_be_refused = true;
        waiting->cancellation.emit(asio::cancellation_type::terminal);
        return;
    }
    producer& call = add_producer(host);
    host.spawn(enqueue(&call), call.cancellation.slot());
}

asio::awaitable<void> capacities::forward(process* host)
{
    producer& call = add_producer(*host);
    try {
        co_await enqueue(&call);
    } catch (const error&) { // NOLINT(bugprone-empty-catch): the handler goes on
    }
    if (call.first_id != 0 && stage_.surroundings.now() > call.began_at &&
        host->backs_off_until < call.began_at) {
        stage_.surroundings.reach("a handler waits for room");
    }
}

capacities::producer& capacities::add_producer(process& host)
{
    world& chance = stage_.surroundings;
    producer& call = producers_.emplace_back();
    call.host = &host;
    call.payload =
        '"' + std::to_string(producers_.size()) + std::string(chance.below(40), '.') + '"';
    call.jobs = chance.one_of<std::int64_t>({1, 1, largest_enqueue});
    call.began_at = call.lacked_room_at = chance.now();
    call.may_be_refused =
        !call.may_wait_under(settings_) || !call.may_wait_under(next_settings_.value_or(settings_));
    return call;
}

asio::awaitable<void> capacities::enqueue(producer* self)
{
    world& chance = stage_.surroundings;
    const std::shared_ptr<void> at_end(nullptr, [self](void*) { self->is_over = true; });
    enqueue_options options{.due = chance.one_of<duration>({0s, 0s, 2s}),
                            .priority = chance.one_of<std::int64_t>({0, 0, 1}),
                            .max_attempts =
                                stage_.plan.has_forwarding ? 2 : attempts_of_bounded_jobs};
    if (chance.one_in(2)) {
        options.concurrency = {.key = "tenant"};
    }
    const std::vector<new_job> jobs(static_cast<std::size_t>(self->jobs),
                                    new_job(self->payload, options));
    const queue target = self->host->db().queue(bounded_queue);
    chance.note(bounded_queue, self->host->name + " enqueues " + std::to_string(self->jobs) +
                                   " of " + self->payload);
    try {
        const std::vector<enqueued_job> added = co_await target.enqueue_many(jobs);
        self->first_id = added.front().id;
        for (const auto& [id, outcome] : added) {
            if (outcome == enqueue_outcome::dropped) { // it has no other event
                require(dropped_on_arrival_.contains(id) || enqueued_.insert(id).second,
                        name_of_job(id) + " is both enqueued and dropped");
            }
        }
        check_order(*self);
        co_return;
    } catch (const error& failure) {
        if (failure.code() != errc::queue_full) {
            throw;
        }
    } catch (const asio_system_error&) { // NOLINT(bugprone-empty-catch): it was cancelled
    }
    require(self->may_be_refused, self->payload + " has not waited");
    unwritten_payloads_.insert(self->payload);
}

/// While a database is locked or out of reach, calls pile up before any of them has begun to wait.
void capacities::check_order(const producer& served)
{
    const process& host = *served.host;
    if (served.may_be_refused || host.was_impaired_since(served.began_at) ||
        host.backs_off_until >= served.began_at) {
        return;
    }
    for (const producer& later : producers_) {
        const bool has_overtaken = later.host == &host && later.began_at > served.began_at &&
                                   later.first_id != 0 && later.first_id < served.first_id;
        require(!has_overtaken, later.payload + " has overtaken " + served.payload);
    }
}

// Inspections.

asio::awaitable<void> capacities::inspect(database db)
{
    const instant now = stage_.surroundings.now();
    const queue target = db.queue(bounded_queue);
    const queue_usage usage = co_await target.usage();
    const queue_counts counts = co_await target.counts();
    if (stage_.surroundings.now() != now) {
        co_return; // beside a locked file, the answer may be out of date when it comes
    }
    check_usage(usage, counts);
    std::set<const process*> hosts_with_line;
    for (producer& call : producers_) {
        if (!call.is_waiting()) {
            continue;
        }
        const bool is_first = hosts_with_line.insert(call.host).second;
        if (!is_first || !call.fits(settings_, usage) ||
            call.host->was_impaired_since(call.lacked_room_at) ||
            call.host->backs_off_until >= call.lacked_room_at) {
            call.lacked_room_at = now;
        }
        require(now - call.lacked_room_at < time_to_find_room, call.payload + " waits beside room");
    }
    has_work_ = usage.jobs != 0 || !hosts_with_line.empty();
}

void capacities::check_usage(const queue_usage& usage, const queue_counts& counts)
{
    require(std::cmp_equal(usage.jobs, counts.live()) && (usage.jobs == 0) == (usage.bytes == 0),
            "the usage differs from the jobs");
    require(std::ssize(enqueued_) - std::ssize(ended_) == usage.jobs + usage.dropped_jobs,
            "the number of drops is wrong");
    require(std::ssize(dropped_) == usage.dropped_jobs, "the observers have missed a drop");
    require(may_have_dropped_ || usage.dropped_jobs == usage_.dropped_jobs,
            "a job was dropped against the policy");
    require(std::cmp_equal(counts.dead, deaths_ - usage.dropped_dead_letters),
            "the number of dropped dead letters is wrong");
    if (support::tested_engine() ==
        engine_kind::sqlite) { // on a server, concurrent writers may exceed it
        require(usage.jobs <= std::max(highest_limit_, usage_.jobs) &&
                    std::cmp_less_equal(counts.dead, kept_dead_letters),
                "the capacity is exceeded");
    }
    if (usage.dropped_jobs != usage_.dropped_jobs && !std::ranges::includes(ended_, begun_)) {
        stage_.surroundings.reach("a job is dropped beside a workflow");
    }
    usage_ = usage;
    highest_limit_ = settings_.max_jobs.value_or(0);
    may_have_dropped_ = settings_.when_full == overflow_policy::drop_oldest;
    if (next_settings_) {
        allow_for(*next_settings_);
    }
}

asio::awaitable<void> capacities::check_drops(database db)
{
    const results ends = db.results();
    for (const std::int64_t id : enqueued_) {
        require(ended_.contains(id) || !begun_.contains(id),
                name_of_job(id) + " is dropped although it has begun");
        const job_end end = co_await ends.wait(id);
        require(ended_.contains(id) != (end.outcome == job_outcome::dropped),
                name_of_job(id) + " is reported as " + to_string(end.outcome));
    }
}

} // namespace skein::simulation
