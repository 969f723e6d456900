#include "simulation/ledger.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace skein::simulation {

namespace {

using namespace std::chrono_literals;

/// How long a process that has woken up may take to learn what has become of its leases.
constexpr instant time_to_look = 1s + 2 * tick;

bool has_passed_time_limit(const call& running, instant now)
{
    return running.time_limit && now - running.began_at >= *running.time_limit;
}

/// Whether one of two crash suspects was claimed long enough before the other.
bool has_head_start(const item_record& first, const item_record& second)
{
    const bool share_source =
        (first.id == 0) == (second.id == 0) && first.order.queue == second.order.queue;
    return std::chrono::abs(first.claims.back().at - second.claims.back().at) >=
           (share_source ? 60s : 5s);
}

/// Called when a request moves the due time of a job, which may be suspended.
void on_moved(item_record& job)
{
    if (job.wait && job.wait->step != nullptr &&
        (job.wait->kind != step_kind::jobs || job.wait->step->length)) {
        job.wait->is_certain = false;
    }
}

/// Begins the delay and the lifetime that a request asks for.
void set_times(item_record& job, const job_order& order, const world& clocks)
{
    countdown& delay = job.delay = countdown::from_now(clocks, order.delay);
    if (order.longest_wait) {
        const countdown& first = job.since_enqueue;
        // Only a request with a longest wait stores its exact time.
        const instant rounding = job.order.longest_wait && job.claims.empty() ? 0s : 1s;
        delay.earliest_end =
            std::min(delay.earliest_end, first.earliest_end + *order.longest_wait - rounding);
        if (!first.was_clock_set &&
            clocks.set_at() >= first.began_at) { // the longest wait ended in 1970
            delay.earliest_end = clocks.apparent_now();
        }
        if (clocks.stepped_at() < first.began_at) {
            delay.length =
                std::min(delay.length, first.began_at + *order.longest_wait - clocks.now());
        }
    }
    job.lifetime.reset();
    if (order.lifetime) {
        job.lifetime = countdown::from_now(clocks, *order.lifetime);
    }
}

} // namespace

// What producers, operators and other programs have done.

void ledger::on_enqueued(std::int64_t id, const job_order& order)
{
    item_record& added = job(id);
    if (std::exchange(added.id, id) == 0) {
        job_ids.push_back(id);
    }
    added.order = order;
    added.since_enqueue = countdown::from_now(world_, instant::zero());
    set_times(added, order, world_);
    flows.on_enqueued(added);
    follow(added);
    turns_.on_added(added);
}

void ledger::on_duplicate(std::int64_t id, enqueue_outcome outcome)
{
    const item_record& holder = job(id);
    if (holder.has_begun &&
        (outcome == enqueue_outcome::changed || !holder.order.holds_while_running)) {
        world_.fail(name_of_job(id) + " absorbs a request although it has begun",
                    {name_of_job(id)});
    }
}

void ledger::on_debounced(std::int64_t id, const job_order& order)
{
    item_record& moved = job(id);
    set_times(moved, order, world_);
    on_moved(moved);
    turns_.forget(moved);
}

void ledger::on_changed(std::int64_t id, std::int64_t priority, std::optional<instant> delay)
{
    item_record& changed = job(id);
    changed.order.priority = priority;
    if (delay) {
        changed.delay = countdown::from_now(world_, *delay);
        on_moved(changed);
    }
    turns_.forget(changed);
}

void ledger::on_done_in_sql(std::int64_t id)
{
    item_record& done = job(id);
    done.has_succeeded = true;
    done.is_done_in_sql = true;
    done.is_acknowledged = true;
    done.is_held = false;
    flows.on_taken(done);
    follow(done);
}

void ledger::follow(const item_record& job)
{
    rules.follow(job);
    if (job.has_ended()) {
        live_jobs_.erase(job.id);
        turns_.forget(job);
    } else {
        live_jobs_.emplace(job.id, &job);
    }
}

// What handlers do.

ledger::running_call ledger::begin(call started)
{
    worker& runner = *started.runner;
    world_.note(started.item, "begins on " + runner.name);
    if (items_[started.item].is_acknowledged) {
        world_.fail(started.item + " runs again after it was acknowledged", {started.item});
    }
    if (started.occupies_slot() && ++runner.running > runner.concurrency) {
        world_.fail(runner.name + " runs more handlers than its concurrency", {started.item});
    }
    started.places.insert(started.places.begin(), started.item);
    started.began_at = world_.now();
    if (item_record::claim* const own = items_[started.item].claim_of(*runner.host)) {
        own->runner = &runner;
        started.is_of_suspect = own->is_of_suspect;
        started.is_probe = runner.outage && own->at > runner.outage->noticed_at;
    }
    check_probe(started);
    return calls_.insert(calls_.end(), std::move(started));
}

void ledger::end(running_call ended, ending how)
{
    static constexpr std::array words{"returns",        "throws",
                                      "fails for good", "snoozes",
                                      "is suspended",   "finds its destination offline",
                                      "gives up",       "dies with its process"};
    world_.note(ended->item, words.at(static_cast<std::size_t>(how)) +
                                 (" on " + ended->runner->name) +
                                 (ended->stop.stop_requested() ? ", cancelled" : ""));
    if (how != ending::is_killed && ended->stop.stop_requested() && !had_reason_to_cancel(*ended)) {
        world_.fail("the handler of " + ended->item + " was cancelled without a reason",
                    {ended->item});
    }
    item_record& item = items_[ended->item];
    const bool has_timed_out =
        how == ending::is_interrupted && has_passed_time_limit(*ended, world_.now());
    item.own_failures += how == ending::fails || has_timed_out ? 1 : 0;
    item.has_succeeded = item.has_succeeded || how == ending::succeeds;
    item.has_failed_for_good = item.has_failed_for_good || how == ending::fails_for_good;
    ended->runner->running -= ended->occupies_slot() ? 1U : 0U;
    // A message stays a crash suspect by being given back as a lapsed lease, which has no event.
    if (how == ending::finds_outage && item.id == 0 && ended->is_of_suspect &&
        item.claims.back().runner == ended->runner) {
        item.is_held = false;
    }
    follow_outage(*ended, how);
    calls_.erase(ended);
}

void ledger::check_probe(const call& started)
{
    const auto is_other_probe = [&](const call& other) {
        return other.runner == started.runner && other.is_probe &&
               other.began_at > other.runner->outage->noticed_at &&
               world_.now() < other.began_at + 45s;
    };
    if (started.is_probe && started.runner->outage->is_certain &&
        std::ranges::any_of(calls_, is_other_probe)) {
        world_.fail(started.runner->name + " runs two probes at once", {started.item});
    }
}

void ledger::follow_outage(const call& ended, ending how)
{
    worker& runner = *ended.runner;
    std::optional<outage_record>& outage = runner.outage;
    if (how == ending::finds_outage) {
        runner.has_had_outage = true;
        if (!outage) {
            outage.emplace();
        }
        if (!outage->is_certain || ended.is_probe) {
            outage->noticed_at = world_.now();
            outage->longest_pause = std::min<instant>(2 * outage->longest_pause, 30s);
            outage->pauses_until = world_.now() + outage->longest_pause;
            outage->is_certain = true;
        }
    } else if (outage && (ended.is_probe || ended.began_at == outage->noticed_at)) {
        outage->is_certain = false; // a call of the same tick may have been a probe, too
        if (how == ending::succeeds && !ended.stop.stop_requested() &&
            ended.began_at > outage->noticed_at) {
            outage.reset();
            const std::string work = runner.queue.empty()  ? "messages"
                                     : ended.batch.empty() ? "jobs"
                                                           : "batches";
            world_.reach(work + " resume after an outage");
        }
    }
}

/// A worker may give a job back at once if it has cancelled the handler.
void ledger::on_snooze(const call& running, instant length)
{
    item_record::claim* const own = items_[running.item].claim_of(*running.runner->host);
    if (own != nullptr && !running.stop.stop_requested()) {
        own->snooze = length;
    }
}

void ledger::on_extension(const call& running, instant length)
{
    if (item_record::claim* const own = items_[running.item].claim_of(*running.runner->host)) {
        own->longest_lease = std::max(own->longest_lease, length);
    }
}

void ledger::check_attempt(const skein::job& held, const process& host)
{
    item_record& begun = job(held.id());
    const item_record::claim* const own = begun.claim_of(host);
    if (own == nullptr || held.attempt() != own->attempt ||
        held.max_attempts() != begun.order.max_attempts) {
        const std::string name = name_of_job(held.id());
        world_.fail("the handler of " + name + " sees attempt " + std::to_string(held.attempt()) +
                        " of " + std::to_string(held.max_attempts()),
                    {name});
    }
}

/// A message is a suspect only if the lease just before its last attempt has lapsed.
void ledger::on_last_attempt(const std::string& message)
{
    item_record& begun = items_[message];
    std::vector<item_record::claim>& claims = begun.claims;
    if (claims.size() >= 2 && !claims[claims.size() - 2].has_outcome) {
        claims.back().is_of_suspect = true;
        suspects_.emplace(message, &begun);
    }
}

/// A locked file and a step of the clock are no reasons.
bool ledger::had_reason_to_cancel(const call& ended)
{
    const auto gives_reason = [&](const std::string& name) {
        const item_record& item = items_[name];
        return item.is_cancelled || item.is_asked_to_stop ||
               item.had_impaired_holder(ended.runner->host);
    };
    const item_record::claim* const own = items_[ended.item].claim_of(*ended.runner->host);
    const bool lingers = own != nullptr && own->is_suspended && ended.batch.empty();
    return lingers || has_passed_time_limit(ended, world_.now()) ||
           ended.runner->stopper.stop_requested() || gives_reason(ended.item) ||
           std::ranges::any_of(ended.batch, gives_reason);
}

bool ledger::is_running(const std::string& item) const
{
    return std::ranges::count(calls_, item, &call::item) != 0;
}

// What must not overlap.

void ledger::check_tick()
{
    check_places();
    check_suspects();
    rules.check_claims();
    flows.check_tick();
    turns_.check();
}

/// These are the limits of the promise that nothing overlaps.
bool ledger::is_beyond_control(const call& running)
{
    const process& host = *running.runner->host;
    const item_record& item = items_[running.item];
    const bool is_blind =
        running.began_at <= host.blind_until && world_.now() <= host.blind_until + time_to_look;
    const bool was_told_of_lapse = running.stop.stop_requested() && item.had_impaired_holder(&host);
    return is_blind || was_told_of_lapse || item.is_cancelled;
}

/// A lower limit stops no handler, so this checks only the highest one that a key has had.
void ledger::check_places()
{
    std::map<std::string, std::vector<std::string>> occupants;
    for (const call& running : calls_) {
        if (is_beyond_control(running)) {
            continue;
        }
        const item_record& occupant = items_[running.item];
        for (const std::string& place : running.places) {
            if (occupant.lacks_unique_key && place == occupant.order.unique_key) {
                continue;
            }
            std::vector<std::string>& items = occupants[place];
            items.push_back(running.item);
            if (std::ssize(items) >
                (place == occupant.order.key ? rules.highest_limit(occupant.order) : 1)) {
                world_.fail(place + " has " + std::to_string(items.size()) + " handlers at once",
                            items);
            }
        }
    }
}

void ledger::check_suspects()
{
    std::erase_if(suspects_, [](const auto& named) {
        return !named.second->is_held || !named.second->claims.back().is_of_suspect;
    });
    std::map<std::string, std::vector<std::string>> by_process;
    for (const auto& [name, suspect] : suspects_) {
        process& holder = *suspect->claims.back().holder;
        holder.had_suspect_at = std::max(holder.had_suspect_at, world_.now());
        if (suspect->has_safe_lease()) {
            by_process[holder.name].push_back(name);
        }
    }
    for (const call& running : calls_) {
        if (running.is_of_suspect) {
            process& host = *running.runner->host;
            host.had_suspect_at = std::max(host.had_suspect_at, world_.now());
        }
    }
    for (const auto& [holder, names] : by_process) {
        for (const std::string& first : names) {
            for (const std::string& second : names) {
                if (first < second && !has_head_start(items_[first], items_[second])) {
                    world_.fail(holder + " starts two crash suspects together", {first, second});
                }
            }
        }
    }
}

void ledger::check_order(const std::string& group, std::int64_t seq)
{
    std::int64_t& last = last_seq_[group];
    if (seq < last) {
        world_.fail(group + " has changed its order",
                    {name_of_message(seq), name_of_message(last)});
    }
    last = seq;
}

void ledger::on_relayed(std::int64_t offset)
{
    if (offset > relayed_offset + 1) {
        world_.fail("the relay has skipped the event before " + std::to_string(offset), {});
    }
    relayed_offset = std::max(relayed_offset, offset);
}

} // namespace skein::simulation
