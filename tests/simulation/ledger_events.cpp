// The part of the ledger that follows what observers are told.

#include "simulation/ledger.hpp"

#include "support/test_storage.hpp"

#include <algorithm>
#include <chrono>
#include <variant>

namespace skein::simulation {

namespace {

/// A pause with jitter is no whole number of milliseconds. On a full disk, it may last until the
/// next whole second.
countdown delay_from_now(const world& clocks, duration length)
{
    const instant rounding{clocks.is_disk_full() && length > duration::zero() ? 1'000 : 0};
    countdown delay = countdown::from_now(clocks, std::chrono::ceil<instant>(length) + rounding);
    delay.earliest_end = clocks.apparent_now() + std::chrono::floor<instant>(length);
    return delay;
}

/// For how long a job was given back without a failure. Absent for other events.
std::optional<duration> release_delay(const job_event& event)
{
    if (const auto* const release = std::get_if<job_event::released>(&event.what)) {
        return release->delay;
    }
    if (const auto* const suspension = std::get_if<job_event::suspended>(&event.what)) {
        constexpr duration century = std::chrono::days{365 * 100};
        return suspension->time_left.value_or(suspension->wait == step_kind::jobs ? duration::zero()
                                                                                  : century);
    }
    const bool is_held = std::holds_alternative<job_event::held>(event.what);
    return is_held ? std::optional(duration::zero()) : std::nullopt;
}

/// A release and the next claim of its job may use two connections to a server, and be answered in
/// either order. Only a release lets a claim have the same attempt as the claim before it, or the
/// first.
bool has_overtaken_release(const item_record& job, const process& host, const job_event& event)
{
    const auto* const claim = std::get_if<job_event::claimed>(&event.what);
    return support::tested_engine() == engine_kind::postgres && claim != nullptr && job.is_held &&
           job.claims.back().holder == &host &&
           (claim->attempt == 1 ||
            (job.claims.back().attempt == claim->attempt &&
             (job.doubtful_attempts() == 0 || job.claims.back().is_suspended)));
}

/// Learns from an event whether a step was stored although its handler has not heard so.
void resolve_doubt(item_record& job, const job_event& event)
{
    if (const auto* const claim = std::get_if<job_event::claimed>(&event.what)) {
        job.resolve_doubt(claim->attempt != job.next_attempt());
    } else if (std::holds_alternative<job_event::retried>(event.what) &&
               job.next_attempt() > job.order.max_attempts) {
        job.resolve_doubt(true);
    }
}

} // namespace

class ledger::process_observer final : public observer {
public:
    process_observer(ledger& owner, process& host) : owner_(owner), host_(host) {}

    void on_job(const job_event& event) override
    {
        if (event.queue == bounded_queue) {
            owner_.on_bounded_job(host_, event);
        } else if (event.queue == loop_source) {
            owner_.on_loop_event(host_, name_of_job(event.id), to_string(event.what));
        } else if (event.queue == flood_queue) {
            owner_.on_flood_job(event);
        } else if (event.queue != ring_queue) {
            owner_.on_job(host_, event);
        }
    }
    void on_message(const message_event& event) override { owner_.on_message(host_, event); }
    void on_event(const topic_event& event) override { owner_.published_offset = event.offset; }

private:
    ledger& owner_;
    process& host_;
};

std::shared_ptr<observer> ledger::make_observer(process& host)
{
    return std::make_shared<process_observer>(*this, host);
}

void ledger::on_job(process& host, const job_event& event)
{
    const std::string name = name_of_job(event.id);
    const std::string what = to_string(event.what);
    item_record& subject = items_[name];
    if (has_overtaken_release(subject, host, event)) {
        anticipate_release(host, subject);
    } else if (release_delay(event) && subject.awaited_releases != 0) {
        world_.note(name, "released before its latest claim, as " + host.name + " is told");
        --subject.awaited_releases;
        return;
    }
    resolve_doubt(subject, event);
    const std::int64_t expected_attempt = subject.next_attempt();
    const bool is_suspect = subject.is_suspect();
    // On a server, the claim of a new job may be answered before its enqueue.
    if (subject.id == 0) {
        on_enqueued(event.id, {.queue = std::string(event.queue)});
    }
    if (what == "enqueued" || what == "fired") {
        world_.note(name, what + ", as " + host.name + " is told");
        scheduled_jobs += what == "fired" ? 1U : 0U;
        return;
    }
    on_event(host, name, what);
    if (what == "redriven") {
        on_job_redriven(subject);
    } else if (const auto* const claim = std::get_if<job_event::claimed>(&event.what)) {
        subject.claims.back().attempt = expected_attempt;
        subject.claims.back().is_of_suspect = is_suspect;
        on_job_claimed(subject, *claim);
    } else if (const auto* const retry = std::get_if<job_event::retried>(&event.what)) {
        on_job_retried(subject, retry->delay);
    } else if (const std::optional<duration> delay = release_delay(event)) {
        on_job_released(subject, *delay);
    } else if (what == "dependency_failed") {
        flows.on_dependency_failed(subject);
    } else if (what == "acked") {
        subject.acknowledged_at = world_.apparent_now();
    }
    follow(subject);
}

void ledger::on_job_claimed(item_record& job, const job_event::claimed& claim)
{
    const std::string name = name_of_job(job.id);
    const item_record::claim& expected = job.claims.back();
    if (claim.attempt != expected.attempt || claim.max_attempts != job.order.max_attempts ||
        claim.attempt > claim.max_attempts) {
        world_.fail(name + " is claimed for attempt " + std::to_string(claim.attempt) + " of " +
                        std::to_string(claim.max_attempts) + " instead of " +
                        std::to_string(expected.attempt) + " of " +
                        std::to_string(job.order.max_attempts),
                    {name});
    }
    // A server may report the end of a child after this claim, so `on_taken` checks such a wait.
    const bool awaits_children =
        job.wait && job.wait->step != nullptr && job.wait->kind == step_kind::jobs;
    if (!job.delay.may_be_over(world_) && !workflow_ledger::may_be_woken(job) && !awaits_children) {
        world_.fail(name + " is claimed early", {name});
    }
    if (job.has_begun && job.lifetime && job.lifetime->may_have_passed(world_)) {
        world_.reach("a workflow outlasts its lifetime");
    }
    if (job.delay.length == long_delay && job.delay.was_clock_set &&
        world_.set_at() > job.delay.began_at) {
        world_.reach("a delay of days outlasts a boot in 1970");
    }
    if (expected.is_of_suspect) {
        suspects_.emplace(name, &job);
    }
    job.delay = {};
    flows.on_taken(job);
    rules.on_claimed(job);
    turns_.on_claimed(job);
}

void ledger::on_job_retried(item_record& job, duration delay)
{
    ++job.retries;
    const std::int64_t doublings = job.retries + job.lost_claims - 1;
    if (delay > std::min<instant>(first_backoff * (1 << doublings), longest_backoff)) {
        world_.fail(name_of_job(job.id) + " backs off for too long", {name_of_job(job.id)});
    }
    job.delay = delay_from_now(world_, delay);
}

void ledger::on_job_released(item_record& job, duration delay)
{
    const std::optional<instant> snooze = job.claims.back().snooze;
    if (snooze && std::chrono::round<instant>(delay) != *snooze) {
        world_.fail(name_of_job(job.id) + " is snoozed for another time", {name_of_job(job.id)});
    }
    job.delay = delay_from_now(world_, delay);
    if (const item_record::claim& ended = job.claims.back(); ended.wait) {
        // A wait ends at its deadline, and the handler has read the time left after its claim.
        const countdown& since = ended.since_claim;
        const bool is_from_1970 = !since.was_clock_set && world_.set_at() >= since.began_at;
        job.delay.earliest_end =
            since.earliest_end + (is_from_1970 ? instant() : std::chrono::floor<instant>(delay));
    }
    flows.on_released(job);
}

/// Records a release whose event has yet to come. It must come before the end of the tick.
void ledger::anticipate_release(process& host, item_record& job)
{
    on_event(host, name_of_job(job.id), "released");
    on_job_released(job, duration::zero());
    follow(job);
    ++job.awaited_releases;
    flows.expect(job, "is claimed twice for one attempt without a release",
                 [&job] { return job.awaited_releases == 0; });
}

void ledger::on_job_redriven(item_record& job)
{
    const std::string& unique_key = job.order.unique_key;
    job.lacks_unique_key =
        !unique_key.empty() && std::ranges::any_of(live_jobs_, [&](const auto& numbered) {
            return numbered.second->order.unique_key == unique_key;
        });
    job.reset_attempts();
    job.delay = {};
    job.lifetime.reset();
    flows.on_redriven(job);
    follow(job);
    turns_.on_added(job);
}

void ledger::on_message(process& host, const message_event& event)
{
    const auto name_of = [](const auto& details) {
        if constexpr (requires { details.seq; }) {
            return name_of_message(details.seq);
        } else {
            return std::string();
        }
    };
    const std::string name = std::visit(name_of, event.what);
    if (event.group.starts_with(loop_source)) {
        on_loop_event(host, name, to_string(event.what));
    } else if (name.empty()) {
        ++published_messages;
    } else {
        on_event(host, name, to_string(event.what));
    }
}

void ledger::on_event(process& host, const std::string& name, const std::string& what)
{
    world_.note(name, what + ", as " + host.name + " is told");
    item_record& subject = items_[name];
    if (!is_true(what, subject, host)) {
        world_.fail("nothing accounts for the event " + what + " of " + name, {name});
    }
    if (what == "claimed") {
        subject.lost_claims += subject.is_held ? 1 : 0;
        subject.claims.push_back({&host, world_.now(), countdown::from_now(world_, {})});
        subject.is_held = true;
    } else if (what == "lease_lapsed") {
        subject.has_lapsed = true;
    } else if (what == "cancelled") {
        subject.is_cancelled = true;
    } else if (what == "abandoned" || what == "expired" || what == "dependency_failed" ||
               what == "redriven") {
        subject.is_dead = what != "redriven";
    } else if (what != "lease_lost") {
        subject.is_acknowledged = subject.is_acknowledged || what == "acked";
        subject.is_dead = subject.is_dead || what == "failed" || what == "exhausted";
        subject.is_held = false;
        if (item_record::claim* const own = subject.claim_of(host)) {
            own->has_outcome = true;
        }
    }
    subject.is_held = subject.is_held && !subject.has_ended();
}

/// Also checks that an item dies only for its own failures, and that a healthy holder keeps its
/// lease.
bool ledger::is_true(const std::string& what, item_record& item, const process& host)
{
    if (what == "acked") {
        return item.has_succeeded && !item.is_acknowledged;
    }
    if (what == "retried" || what == "exhausted") {
        const bool was_last = item.next_attempt() > item.order.max_attempts;
        const std::optional<wait_record>& wait = item.claims.back().wait;
        return !(wait && wait->is_certain) && ++item.charged_failures <= item.own_failures &&
               was_last == (what == "exhausted");
    }
    if (what == "abandoned") {
        return item.is_held && !item.has_safe_lease() &&
               item.next_attempt() > item.order.max_attempts;
    }
    if (what == "expired") {
        return item.may_have_expired(world_) && !item.has_safe_lease();
    }
    if (what == "dependency_failed") {
        return !item.has_ended();
    }
    if (what == "suspended") {
        return item.claims.back().wait.has_value();
    }
    if (what == "redriven") {
        return item.is_dead;
    }
    if (what == "failed") { // for a message, this is also the end of its last attempt
        return item.has_failed_for_good || item.is_asked_to_stop || item.own_failures != 0 ||
               item.has_lapsed;
    }
    if (what == "lease_lapsed") {
        return item.had_impaired_holder();
    }
    if (what == "lease_lost") {
        return item.is_cancelled || item.had_impaired_holder(&host);
    }
    return what != "claimed" || (!item.has_ended() && !item.has_safe_lease());
}

} // namespace skein::simulation
