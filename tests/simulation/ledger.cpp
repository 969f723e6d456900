#include "simulation/ledger.hpp"

#include <algorithm>
#include <array>
#include <ranges>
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

} // namespace

std::string name_of_job(std::int64_t id)
{
    return "job " + std::to_string(id);
}

std::string name_of_message(std::int64_t seq)
{
    return "message " + std::to_string(seq);
}

bool item_record::had_impaired_holder(const process* holder) const
{
    return std::ranges::any_of(claims, [&](const claim& past) {
        return (holder == nullptr ? !past.has_outcome : past.holder == holder) &&
               past.holder->was_impaired_since(past.at);
    });
}

// What handlers do.

ledger::running_call ledger::begin(call started)
{
    worker& runner = *started.runner;
    world_.note(started.item, "begins on " + runner.name);
    if (items_[started.item].is_acknowledged) {
        world_.fail(started.item + " runs again after it was acknowledged", {started.item});
    }
    if (++runner.running > runner.concurrency) {
        world_.fail(runner.name + " runs more handlers than its concurrency", {started.item});
    }
    started.places.insert(started.places.begin(), started.item);
    started.began_at = world_.now();
    return calls_.insert(calls_.end(), std::move(started));
}

void ledger::end(running_call ended, ending how)
{
    static constexpr std::array words{"returns", "throws",   "fails for good",
                                      "snoozes", "gives up", "dies with its process"};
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
    --ended->runner->running;
    calls_.erase(ended);
}

/// A locked file and a step of the clock are no reasons.
bool ledger::had_reason_to_cancel(const call& ended)
{
    const item_record& item = items_[ended.item];
    return has_passed_time_limit(ended, world_.now()) || ended.runner->stopper.stop_requested() ||
           item.is_cancelled || item.is_asked_to_stop ||
           item.had_impaired_holder(ended.runner->host);
}

bool ledger::is_running(const std::string& item) const
{
    return std::ranges::count(calls_, item, &call::item) != 0;
}

// What must not overlap.

void ledger::set_limit(const std::string& place, std::size_t limit)
{
    limits_[place] = std::max(limits_[place], limit);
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

void ledger::check_places()
{
    std::map<std::string, std::vector<std::string>> occupants;
    for (const call& running : calls_) {
        if (!is_beyond_control(running)) {
            for (const std::string& place : running.places) {
                occupants[place].push_back(running.item);
            }
        }
    }
    for (const auto& [place, items] : occupants) {
        const std::size_t limit = limits_.contains(place) ? limits_.at(place) : 1;
        if (items.size() > limit) {
            world_.fail(place + " has " + std::to_string(items.size()) + " handlers at once",
                        items);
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

void ledger::check_rate(std::size_t allowed)
{
    throttled_starts_.push_back(world_.now());
    while (throttled_starts_.front() <= world_.now() - 1s) {
        throttled_starts_.pop_front();
    }
    if (throttled_starts_.size() > allowed) {
        world_.fail("the rate limit is exceeded", {});
    }
}

void ledger::on_relayed(std::int64_t offset)
{
    if (offset > relayed_offset + 1) {
        world_.fail("the relay has skipped the event before " + std::to_string(offset), {});
    }
    relayed_offset = std::max(relayed_offset, offset);
}

// What observers are told.

class ledger::process_observer final : public observer {
public:
    process_observer(ledger& owner, process& host) : owner_(owner), host_(host) {}

    void on_job(const job_event& event) override { owner_.on_job(host_, event); }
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
    const std::string what = to_string(event.what);
    if (what == "enqueued" || what == "scheduled" || what == "redriven") {
        job_ids.push_back(event.id);
        scheduled_jobs += what == "scheduled" ? 1U : 0U;
    }
    const auto* const claimed = std::get_if<job_event::claimed>(&event.what);
    if (claimed != nullptr && claimed->attempt >= claimed->max_attempts &&
        job(event.id).has_lapsed) {
        suspect_claimed_at = world_.now();
    }
    on_event(host, name_of_job(event.id), what);
}

void ledger::on_message(process& host, const message_event& event)
{
    const auto follow = [&](const auto& details) {
        if constexpr (requires { details.seq; }) {
            on_event(host, name_of_message(details.seq), to_string(event.what));
        } else {
            ++published_messages;
        }
    };
    std::visit(follow, event.what);
}

void ledger::on_event(process& host, const std::string& name, const std::string& what)
{
    world_.note(name, what + ", as " + host.name + " is told");
    item_record& item = items_[name];
    if (!is_true(what, item, host)) {
        world_.fail("nothing accounts for the event " + what + " of " + name, {name});
    }
    if (what == "claimed") {
        item.claims.push_back({&host, world_.now()});
    } else if (what == "lease_lapsed") {
        item.has_lapsed = true;
    } else if (what == "cancelled") {
        item.is_cancelled = true;
    } else if (what == "abandoned" || what == "expired") {
        item.is_dead = true;
    } else if (what != "lease_lost") {
        item.is_acknowledged = item.is_acknowledged || what == "acked";
        item.is_dead = item.is_dead || what == "failed" || what == "exhausted";
        const auto latest_first = item.claims | std::views::reverse;
        const auto own = std::ranges::find(latest_first, &host, &item_record::claim::holder);
        if (own != latest_first.end()) {
            own->has_outcome = true;
        }
    }
}

/// Also checks that an item dies only for its own failures, and that a healthy holder keeps its
/// lease.
bool ledger::is_true(const std::string& what, item_record& item, const process& host)
{
    if (what == "acked") {
        return item.has_succeeded && !item.is_acknowledged;
    }
    if (what == "retried" || what == "exhausted") {
        return ++item.charged_failures <= item.own_failures;
    }
    if (what == "failed") { // for a message, this is also the end of its last attempt
        return item.has_failed_for_good || item.is_asked_to_stop || item.own_failures != 0 ||
               item.has_lapsed;
    }
    if (what == "lease_lapsed") {
        // A process that dies during a claim or an outcome leaves a lease that nobody was told of.
        const bool is_known = !item.claims.empty() && !item.claims.back().has_outcome;
        return !is_known || item.had_impaired_holder();
    }
    if (what == "lease_lost") {
        return item.is_cancelled || item.had_impaired_holder(&host);
    }
    // A process that is cut off may hear of its claim late.
    return what != "claimed" || !item.has_ended() || host.state() == condition::cut_off;
}

} // namespace skein::simulation
