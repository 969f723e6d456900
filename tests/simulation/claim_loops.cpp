#include "simulation/claim_loops.hpp"

#include SKEIN_ASIO_HEADER(experimental/awaitable_operators.hpp)

#include <algorithm>
#include <concepts>
#include <span>
#include <string_view>
#include <tuple>
#include <utility>

namespace skein::simulation {

namespace {

using namespace std::chrono_literals;

constexpr std::ptrdiff_t loops_per_source = 2;
constexpr instant longest_loop_work = 200ms;
constexpr instant named_loop_lease = 40s;

/// Covers the work in progress, and a pause after a failure of the database.
constexpr instant time_to_stop = 2s;

/// Covers a check of the leases, and the tick of the heartbeat that begins it.
constexpr instant time_to_learn_of_cancel = 7s;

constexpr std::string_view poison = R"("poison")";

struct loop_failure {};

std::optional<duration> visibility_in(const scenario& plan)
{
    return plan.renews_loop_leases ? std::nullopt : std::optional<duration>(named_loop_lease);
}

queue queue_of_loops(const process& host, const scenario& plan)
{
    return host.db().queue(loop_source, {.visibility = visibility_in(plan), .max_attempts = 1});
}

transport transport_of_loops(const process& host, const scenario& plan)
{
    return host.db().transport({.prefix = loop_source, .visibility = visibility_in(plan)});
}

std::string name_in_loop(const job& held)
{
    return "loop " + name_of_job(held.id());
}

std::string name_in_loop(const message& held)
{
    return "loop " + name_of_message(held.seq());
}

std::string name_in_loop(const message_batch& held)
{
    return "loop " + name_of_message(held.messages().front().seq);
}

/// Claims batches with the verbs that claim single messages.
struct batch_source {
    transport groups;

    [[nodiscard]] auto claim() const { return groups.claim_batch(3); }
    [[nodiscard]] auto claim_within(duration limit) const
    {
        return groups.claim_batch_within(limit, 3);
    }
};

} // namespace

claim_loops::claim_loops(const stage& parts) : stage_(parts)
{
    stage_.book.on_loop_event = [this](const process& host, const std::string& name,
                                       const std::string& what) {
        on_event(host, "loop " + name, what);
    };
}

void claim_loops::act(process& host)
{
    world& chance = stage_.surroundings;
    std::vector<loop*> running;
    for (loop& candidate : loops_) {
        if (candidate.host == &host && !candidate.stopper.stop_requested()) {
            running.push_back(&candidate);
        }
    }
    for (const bool takes_messages : {false, true}) {
        if (std::ranges::count(running, takes_messages, &loop::takes_messages) < loops_per_source) {
            loop& added = loops_.emplace_back();
            added.host = &host;
            added.takes_messages = takes_messages;
            added.takes_batches = takes_messages && chance.one_in(2);
            added.method =
                chance.one_of({stop_method::signal, stop_method::race, stop_method::task_group});
            host.spawn(run_until_stopped(&added), added.cancellation.slot());
        }
    }
    if (!stage_.plan.is_winding_down && !running.empty() && chance.one_in(30)) {
        host.spawn(produce(&host));
        host.spawn(stop(running[chance.below(running.size())]));
    }
}

asio::awaitable<void> claim_loops::produce(process* host)
{
    const std::string group = loop_source + std::to_string(stage_.surroundings.below(4));
    std::vector<new_job> jobs(3, new_job{"1"});
    if (stage_.plan.renews_loop_leases) {
        const bool is_poison = stage_.surroundings.now() > 10s && !std::exchange(has_poison_, true);
        jobs.front() = {"2", {.max_attempts = 2}};
        jobs.at(1) = {is_poison ? poison : "2", {.max_attempts = 2}};
    }
    const queue target = queue_of_loops(*host, stage_.plan);
    const transport groups = transport_of_loops(*host, stage_.plan);
    co_await groups.publish_many(
        std::vector(1 + stage_.surroundings.below(3), new_message(group, "1")));
    co_await target.enqueue_many(jobs);
}

/// Lets some other handlers run first, so that the stop can meet a call at any stage.
asio::awaitable<void> claim_loops::stop(loop* target)
{
    for (std::size_t turns = stage_.surroundings.below(20); turns != 0; --turns) {
        co_await asio::post(asio::use_awaitable);
    }
    stage_.surroundings.note("", "a loop of " + target->host->name + " is stopped");
    target->stopped_at = stage_.surroundings.now();
    target->stopper.request_stop();
    if (target->method == stop_method::signal && !target->has_ended) {
        target->cancellation.emit(asio::cancellation_type::terminal);
    }
}

asio::awaitable<void> claim_loops::run_until_stopped(loop* self)
{
    using namespace asio::experimental::awaitable_operators;
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    asio::steady_timer rival(executor, asio::steady_timer::time_point::max());
    task_group tasks;
    const std::stop_callback on_stop(self->stopper.get_token(), [&] {
        rival.expires_at({});
        tasks.request_stop();
    });
    if (self->method == stop_method::task_group) {
        tasks.start([this, self](std::stop_token stop) { return run_loop(self, std::move(stop)); });
        co_await tasks.join();
    } else if (self->method == stop_method::race) {
        asio_error_code woken;
        auto race = run_loop(self, {}) ||
                    rival.async_wait(asio::redirect_error(asio::use_awaitable, woken));
        co_await std::move(race);
    } else {
        co_await run_loop(self, {});
    }
}

/// Neither a locked file nor an absent server may reach the loop as an error.
asio::awaitable<void> claim_loops::run_loop(loop* self, std::stop_token stop)
{
    const queue jobs = queue_of_loops(*self->host, stage_.plan);
    const transport messages = transport_of_loops(*self->host, stage_.plan);
    instant pause{};
    while (!self->has_ended) {
        try {
            auto rest = self->host->sleep(std::exchange(pause, 0s));
            co_await std::move(rest);
            auto turn = self->takes_batches    ? handle_next(self, batch_source{messages}, stop)
                        : self->takes_messages ? handle_next(self, messages, stop)
                                               : handle_next(self, jobs, stop);
            co_await std::move(turn);
        } catch (const loop_failure&) { // NOLINT(bugprone-empty-catch): the loop goes on
        } catch (const error& failure) {
            self->has_ended = self->host->state() == condition::closing;
            if (!self->has_ended && failure.code() != errc::storage_failure) {
                stage_.surroundings.fail(std::string("a loop has got: ") + failure.what(), {});
            }
            pause = 1s;
        } catch (const asio_system_error&) {
            self->has_ended = true;
        }
    }
}

template <class Source>
asio::awaitable<void> claim_loops::handle_next(loop* self, Source source, std::stop_token stop)
{
    world& chance = stage_.surroundings;
    auto claiming =
        stop.stop_possible() ? until(stop, source.claim()) : source.claim_within(forever);
    auto claimed = co_await std::move(claiming);
    if (!claimed) {
        self->has_ended = true;
        co_return;
    }
    auto& held = *claimed;
    constexpr bool is_batch = std::same_as<Source, batch_source>;
    if constexpr (is_batch) {
        std::ignore = held.messages();
    } else {
        std::ignore = held.payload();
    }
    auto is_begun = self->host->sleep(0s); // like any call, this throws in a cancelled coroutine
    co_await std::move(is_begun);

    const std::string name = name_in_loop(held);
    item& record = begin(name, *self->host);
    std::shared_ptr<const instant> suspect;
    if constexpr (std::same_as<Source, queue>) {
        if (stage_.plan.renews_loop_leases) {
            const bool is_suspect = record.has_lapsed && held.attempt() == held.max_attempts();
            suspect = is_suspect ? begin_suspect(name, *self->host) : nullptr;
            co_await meet_trouble(self, &held, &record);
        }
    }
    auto work = self->host->sleep(chance.one_in(2) ? 0s : chance.up_to(longest_loop_work));
    co_await std::move(work);
    if (stage_.plan.renews_loop_leases && !stage_.plan.is_winding_down && self->can_go_on() &&
        chance.one_in(10)) {
        co_await outlast_lease(self, &record);
    }
    suspect.reset();
    record.is_running = false;
    record.active_at = chance.now();
    if (stage_.plan.has_failures && !stage_.plan.is_winding_down && chance.one_in(8)) {
        chance.note(name, "throws");
        ++record.uncharged_failures;
        throw loop_failure();
    }
    chance.note(name, "is finished");
    record.is_finished = true;
    const auto decide = [&] {
        if constexpr (is_batch) {
            return finish(*self->host, held);
        } else {
            return held.ack();
        }
    };
    if (chance.one_in(2)) {
        decide();
    } else if (stop.stop_possible()) {
        co_await until(stop, decide());
    } else {
        co_await decide();
    }
}

/// Works on the messages behind the first one, of which one may fail.
decision<bool> claim_loops::finish(const process& host, message_batch& held)
{
    world& chance = stage_.surroundings;
    const std::span<const message_info> messages = held.messages();
    if (held.attempt() > 1 && messages.size() > 1) {
        chance.fail("a message that has failed before is not alone", {name_in_loop(held)});
    }
    for (std::size_t index = 1; index != messages.size(); ++index) {
        const std::string name = "loop " + name_of_message(messages[index].seq);
        if (messages[index].seq <= messages[index - 1].seq) {
            chance.fail("a batch is out of order", {name});
        }
        item& record = begin(name, host);
        record.is_running = false;
        record.active_at = chance.now();
        record.leader = name_in_loop(held);
        if (stage_.plan.has_failures && !stage_.plan.is_winding_down && chance.one_in(4)) {
            chance.reach("a batch of messages fails half way");
            return held.nack_at(index, 0s, "failed");
        }
        record.is_finished = true;
    }
    return held.ack();
}

/// The suspect counts as running for as long as the result lives.
std::shared_ptr<const instant> claim_loops::begin_suspect(const std::string& name, process& host)
{
    const instant now = stage_.surroundings.now();
    const std::shared_ptr<const instant> other = suspects_[&host].lock();
    if (other != nullptr && *other > now - 50s && !host.was_impaired_since(*other - tick)) {
        stage_.surroundings.fail("the loops of " + host.name + " start two crash suspects", {name});
    }
    stage_.surroundings.reach("a loop takes a crash suspect");
    const auto began_at = std::make_shared<const instant>(now);
    suspects_[&host] = began_at;
    host.had_suspect_at = now;
    return began_at;
}

/// A poison job has its process killed in each of its attempts, and other jobs may be cancelled.
asio::awaitable<void> claim_loops::meet_trouble(loop* self, const job* held, item* record)
{
    if (held->payload() == poison) {
        poisoned_.push_back(self->host);
        co_await self->host->sleep(2 * tick);
    } else if (!stage_.plan.is_winding_down && stage_.surroundings.one_in(10)) {
        co_await await_cancel(self, held, record);
    }
}

asio::awaitable<void> claim_loops::await_cancel(loop* self, const job* held, item* record)
{
    world& chance = stage_.surroundings;
    const auto cancel = [](queue source, std::int64_t id) -> asio::awaitable<void> {
        co_await source.cancel(id);
    };
    const instant began_at = chance.now();
    record->is_excused = true; // its lease ends without an event of its holder
    self->host->spawn(cancel(queue_of_loops(*self->host, stage_.plan), held->id()));
    while (self->can_go_on() && !held->stop_requested()) {
        if (chance.now() > began_at + time_to_learn_of_cancel) {
            if (locked_at_ < began_at && !self->host->was_impaired_since(began_at) &&
                self->host->backs_off_until < began_at && record->is_cancelled) {
                chance.fail("a loop does not learn of a cancel", {name_in_loop(*held)});
            }
            co_return;
        }
        self->stopped_at = chance.now();
        co_await self->host->sleep(longest_loop_work);
    }
    if (held->stop_requested()) {
        chance.reach("a loop learns of a cancel");
    }
}

/// The stop of a task lets it finish its work. The other stops cancel its next `co_await`.
bool claim_loops::loop::can_go_on() const
{
    return host->state() != condition::closing &&
           (method == stop_method::task_group || !stopper.stop_requested());
}

asio::awaitable<void> claim_loops::outlast_lease(loop* self, item* record)
{
    world& chance = stage_.surroundings;
    const instant end = chance.now() + (self->takes_messages ? 35s : 305s);
    while (self->can_go_on() && chance.now() < end) {
        record->active_at = chance.now();
        self->stopped_at = chance.now(); // the time to stop counts from the end of the work
        auto work = self->host->sleep(longest_loop_work);
        co_await std::move(work);
    }
    if (chance.now() >= end && !record->is_excused) {
        chance.reach("the work of a loop outlasts its lease");
    }
}

claim_loops::item& claim_loops::begin(const std::string& name, const process& host)
{
    item& record = items_[name];
    stage_.surroundings.note(name, "begins on " + host.name);
    if (const auto leader = items_.find(record.leader); leader != items_.end()) {
        record.is_excused = record.is_excused || leader->second.is_excused;
    }
    if ((record.is_finished || record.is_running) && !record.is_excused) {
        stage_.surroundings.fail(name + " runs again", {name});
    }
    record.is_running = true;
    return record;
}

void claim_loops::on_event(const process& host, const std::string& name, const std::string& what)
{
    stage_.surroundings.note(name, what + ", as " + host.name + " is told");
    if (what == "enqueued" || what == "published") {
        ++unended_items_;
        return;
    }
    item& record = items_[name];
    record.active_at = stage_.surroundings.now();
    int& leases = record.leases[&host];
    const bool is_follower = !record.leader.empty() && leases == 0;
    leases += what == "claimed" ? 1 : is_follower ? 0 : -1;
    record.has_lapsed = record.has_lapsed || what == "lease_lapsed";
    record.is_cancelled = record.is_cancelled || what == "cancelled";
    const bool is_dead = what == "exhausted" || what == "abandoned";
    unended_items_ -= what == "acked" || what == "cancelled" || is_dead ? 1 : 0;
    const bool is_charged = is_dead || what == "retried";
    if (is_charged && --record.uncharged_failures < 0 && !record.is_excused) {
        stage_.surroundings.fail(name + " loses an attempt without having failed", {name});
    }
}

/// Closing is no fault, unless it has to give up beside a locked file. A step of the clock ends
/// only a lease that is not renewed.
void claim_loops::note_faults(bool is_locked)
{
    const instant now = stage_.surroundings.now();
    locked_at_ = is_locked ? now : locked_at_;
    const auto is_at_risk = [&](const auto& lease) {
        const condition state = lease.first->state();
        const bool is_able =
            state == condition::healthy || (state == condition::closing && !is_locked);
        const bool may_lapse =
            stage_.plan.renews_loop_leases
                ? state == condition::healthy && lease.first->was_impaired_since(now - tick)
                : stage_.surroundings.stepped_at() + tick > now;
        return lease.second != 0 && (!is_able || may_lapse);
    };
    for (auto& [name, record] : items_) {
        record.is_excused = record.is_excused || std::ranges::any_of(record.leases, is_at_risk);
    }
}

void claim_loops::check_tick()
{
    for (const auto& [host, suspect] : suspects_) {
        if (!suspect.expired()) {
            host->had_suspect_at = stage_.surroundings.now();
        }
    }
    const instant limit = stage_.surroundings.now() - time_to_stop;
    if (locked_at_ >= limit) {
        return;
    }
    const auto is_held = [](const auto& lease) { return lease.second != 0; };
    for (const auto& [name, record] : items_) {
        if (!record.is_excused && record.active_at < limit &&
            std::ranges::any_of(record.leases, is_held)) {
            stage_.surroundings.fail("the lease of " + name + " is left behind", {name});
        }
    }
    std::erase_if(items_, [&](const auto& named) {
        const item& record = named.second;
        return record.is_finished && !record.is_excused && record.active_at < limit;
    });
    for (const loop& stopped : loops_) {
        if (!stopped.has_ended && stopped.stopper.stop_requested() && stopped.stopped_at < limit &&
            !stopped.host->was_impaired_since(stopped.stopped_at)) {
            stage_.surroundings.fail("a loop of " + stopped.host->name + " ignores its stop", {});
        }
    }
}

bool claim_loops::has_work() const
{
    return unended_items_ != 0;
}

} // namespace skein::simulation
