#include "model/memory/message_groups.hpp"

#include "core/true_time.hpp"
#include "runtime/time.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <tuple>
#include <utility>

namespace skein::memory {

namespace {

/// The last turn comes after that of a new group, which is 0.
constexpr double before_any_claim = 1e-9;

bool accepts(const core::claim_filter& filter, int priority,
             const std::optional<std::string>& routing_key)
{
    if (priority < filter.min_priority) {
        return false;
    }
    if (!filter.routing_keys) {
        return true;
    }
    return routing_key ? std::ranges::count(*filter.routing_keys, *routing_key) != 0
                       : filter.or_without_key;
}

bool meets(const backend::group_query& wish, const transport_group& shown)
{
    return shown.name.starts_with(wish.name_prefix) && (!wish.after || shown.name > *wish.after) &&
           (!wish.state || shown.state == *wish.state) &&
           (!wish.min_priority || shown.priority >= *wish.min_priority) &&
           (!wish.routing_key || shown.routing_key == wish.routing_key);
}

} // namespace

published_message message_groups::publish(backend::new_message message, double now)
{
    if (message.unique_key) {
        taken_key& key = keys_[*message.unique_key];
        if (key.seq != 0 && key.expires_at > now &&
            key.published_at <= now + core::max_clock_skew) {
            return {key.seq, false};
        }
        key = {last_seq_ + 1, now, now + message.unique_period};
    }
    const double last = last_stamp();
    const bool is_foreign = message.headers && message.headers->contains(stranger);
    const bool goes_last = message.takes_last_turn || (!is_foreign && is_any_starving(now));
    const auto [place, is_new] = groups_.try_emplace(std::move(message.group));
    group& to = place->second;
    if (is_new) {
        to.priority = message.priority;
        to.routing_key = std::move(message.routing_key);
        to.last_claimed_at = goes_last ? last : 0;
        to.waits_since = now;
        to.number = ++last_group_;
        apply_hold_up(place->first);
    }
    to.messages.push_back(
        {++last_seq_, std::move(message.payload), {std::move(message.headers)}, now});
    return {last_seq_, true};
}

bool message_groups::is_any_starving(double now) const
{
    return std::ranges::any_of(groups_, [now](const auto& named) {
        const group& which = named.second;
        return which.is_free(now) && which.last_claimed_at > 0 &&
               which.waits_since < now - core::max_wait_for_turn;
    });
}

void message_groups::apply_hold_up(const std::string& name)
{
    if (const auto end = held_up_until_.extract(name)) {
        groups_.at(name).lock = {std::string(), end.mapped()};
    }
}

std::optional<core::claimed_message>
message_groups::claim(const backend::message_claim_request& wish, double now, bool skips_suspects)
{
    const auto is_skipped = [&](const group& candidate) {
        const bool is_lapsed = candidate.lock && !candidate.lock->name.empty();
        const std::int64_t attempts = candidate.messages.front().metadata.attempts;
        return skips_suspects &&
               core::is_suspect_message(core::next_message_attempt(attempts, is_lapsed),
                                        wish.max_attempts, is_lapsed);
    };
    const auto turn_of = [](const group& candidate) {
        return std::tuple(candidate.last_claimed_at, candidate.number);
    };
    auto next = groups_.end();
    for (auto index = groups_.begin(); index != groups_.end(); ++index) {
        const group& which = index->second;
        if (which.is_free(now) && !is_skipped(which) &&
            accepts(wish.filter, which.priority, which.routing_key) &&
            (next == groups_.end() || turn_of(which) < turn_of(next->second))) {
            next = index;
        }
    }
    if (next == groups_.end()) {
        return std::nullopt;
    }
    auto& [name, chosen] = *next;
    kept_message& head = chosen.messages.front();
    // Stamps rise even when the clock stands still: otherwise one group would always be first.
    chosen.last_claimed_at =
        std::max(now, std::nextafter(last_stamp(), std::numeric_limits<double>::infinity()));
    const bool had_lapsed = chosen.lock && !chosen.lock->name.empty();
    chosen.lock = {wish.worker + '#' + std::to_string(++last_claim_), now + wish.visibility};
    chosen.waits_since = now;
    if (wish.worker != stranger) {
        head.metadata.attempts = core::next_message_attempt(head.metadata.attempts, had_lapsed);
    }
    std::optional<core::claimed_message> claimed = find({head.seq, name, chosen.lock->name});
    claimed->had_lapsed = had_lapsed;
    return claimed;
}

std::optional<double> message_groups::next_lapse(double now) const
{
    std::optional<double> next;
    for (const auto& [name, candidate] : groups_) {
        if (!candidate.is_free(now) && (!next || candidate.lock->end < *next)) {
            next = candidate.lock->end;
        }
    }
    return next;
}

std::optional<core::claimed_message> message_groups::find(const core::message_fence& fence)
{
    const group* const held = find_held(fence);
    if (held == nullptr) {
        return std::nullopt;
    }
    core::claimed_message claimed;
    claimed.fence = fence;
    claimed.payload = held->messages.front().payload;
    claimed.expires_at = held->lock->end;
    claimed.metadata = held->messages.front().metadata;
    claimed.routing_key = held->routing_key;
    claimed.published_at = held->messages.front().published_at;
    return claimed;
}

std::optional<core::claimed_message> message_groups::take_out(const core::message_fence& fence)
{
    std::optional<core::claimed_message> taken = find(fence);
    if (taken) {
        group& from = groups_.at(fence.group_id);
        from.messages.pop_front();
        from.lock.reset();
        if (from.messages.empty()) {
            groups_.erase(fence.group_id);
        } else {
            apply_hold_up(fence.group_id);
        }
    }
    return taken;
}

void message_groups::remove_followers(const core::message_fence& fence,
                                      const std::vector<std::int64_t>& seqs)
{
    if (group* const held = find_held(fence)) {
        std::erase_if(held->messages, [&](const kept_message& stored) {
            return std::ranges::contains(seqs, stored.seq);
        });
    }
}

void message_groups::nack_first(const std::string& name, std::int64_t seq,
                                std::optional<double> end)
{
    const auto found = groups_.find(name);
    if (found != groups_.end() && found->second.messages.front().seq == seq) {
        ++found->second.messages.front().metadata.attempts;
        if (end) {
            found->second.lock = {std::string(), *end};
        }
    }
}

std::optional<core::message_fence> message_groups::seize(const core::message_fence& fence,
                                                         double now)
{
    const auto found = groups_.find(fence.group_id);
    if (found == groups_.end() || found->second.messages.front().seq != fence.seq) {
        return std::nullopt;
    }
    group& which = found->second;
    if (!which.is_free(now) && !which.lock->name.empty()) {
        if (fence.locked_by != core::any_marker) {
            return std::nullopt;
        }
        held_up_until_[fence.group_id] = which.lock->end;
    }
    which.lock = {fence.locked_by, now};
    return fence;
}

bool message_groups::release(const core::message_fence& fence)
{
    group* const held = find_held(fence);
    if (held != nullptr) {
        held->lock.reset();
    }
    return held != nullptr;
}

bool message_groups::park(const core::message_fence& fence, double end)
{
    group* const held = find_held(fence);
    if (held != nullptr) {
        held->lock = {std::string(), end};
    }
    return held != nullptr;
}

bool message_groups::extend(const core::message_fence& fence, double end)
{
    group* const held = find_held(fence);
    if (held != nullptr) {
        held->lock->end = end;
    }
    return held != nullptr;
}

void message_groups::forget_attempt(const core::message_fence& fence)
{
    if (group* const held = find_held(fence)) {
        --held->messages.front().metadata.attempts;
    }
}

bool message_groups::unpark(const std::string& name, double now)
{
    const auto found = groups_.find(name);
    const bool is_parked =
        found != groups_.end() && !found->second.is_free(now) && found->second.lock->name.empty();
    if (is_parked) {
        found->second.lock.reset();
    }
    return is_parked;
}

std::size_t message_groups::purge(const std::string& name, message_range range, double now)
{
    const auto found = groups_.find(name);
    if (found == groups_.end()) {
        return 0;
    }
    group& from = found->second;
    const std::int64_t head = from.messages.front().seq;
    const bool is_in_flight = !from.is_free(now) && !from.lock->name.empty();
    const std::size_t count = std::erase_if(from.messages, [&](const kept_message& stored) {
        return stored.seq >= range.from_seq &&
               stored.seq <= range.through_seq.value_or(stored.seq) &&
               (stored.seq != head || !is_in_flight);
    });
    if (from.messages.empty()) {
        groups_.erase(found);
    } else if (from.messages.front().seq != head) {
        from.lock.reset();
    }
    return count;
}

std::vector<core::claimed_message>
message_groups::messages(const std::string& name, std::int64_t after_seq, std::int64_t limit) const
{
    std::vector<core::claimed_message> page;
    if (const auto found = groups_.find(name); found != groups_.end()) {
        for (const kept_message& stored : found->second.messages) {
            if (stored.seq > after_seq && std::ssize(page) < limit) {
                page.push_back({.fence = {stored.seq, name, {}},
                                .payload = stored.payload,
                                .metadata = stored.metadata,
                                .published_at = stored.published_at});
            }
        }
    }
    return page;
}

transport_counts message_groups::counts(double now) const
{
    transport_counts counts;
    counts.groups = groups_.size();
    for (const auto& [name, candidate] : groups_) {
        const bool is_free = candidate.is_free(now);
        counts.messages += candidate.messages.size();
        if (!is_free) {
            ++(candidate.lock->name.empty() ? counts.parked : counts.in_flight);
        }
        // The first message that is not leased or parked.
        const std::size_t first = is_free ? 0 : 1;
        if (first < candidate.messages.size() &&
            (!counts.oldest_waiting_seq ||
             candidate.messages[first].seq < *counts.oldest_waiting_seq)) {
            counts.oldest_waiting_seq = candidate.messages[first].seq;
            counts.oldest_waiting_group = name;
        }
    }
    counts.waiting = counts.messages - counts.in_flight - counts.parked;
    return counts;
}

list_page<transport_group> message_groups::list(const backend::group_query& wish, double now) const
{
    list_page<transport_group> page;
    for (const auto& [name, candidate] : groups_) {
        transport_group found = shown(name, candidate, now);
        if (meets(wish, found)) {
            page.push_back(std::move(found));
        }
        if (std::cmp_equal(page.size(), wish.limit)) {
            page.next = name;
            break;
        }
    }
    return page;
}

transport_group message_groups::shown(const std::string& name, const group& which, double now)
{
    transport_group shown;
    shown.name = name;
    shown.messages = which.messages.size();
    shown.priority = which.priority;
    shown.routing_key = which.routing_key;
    if (which.last_claimed_at > before_any_claim) {
        shown.last_claimed_at = runtime::from_epoch(which.last_claimed_at);
    }
    if (!which.is_free(now)) {
        const std::string& lock = which.lock->name;
        shown.state = lock.empty() ? group_state::parked : group_state::in_flight;
        shown.until = runtime::from_epoch(which.lock->end);
        shown.worker = lock.substr(0, lock.rfind('#'));
    }
    return shown;
}

/// The group of the message, if the fence still holds; else null.
message_groups::group* message_groups::find_held(const core::message_fence& fence)
{
    const auto found = groups_.find(fence.group_id);
    if (found == groups_.end()) {
        return nullptr;
    }
    group& which = found->second;
    const bool is_held = which.messages.front().seq == fence.seq && which.lock &&
                         !which.lock->name.empty() && which.lock->name == fence.locked_by;
    return is_held ? &which : nullptr;
}

double message_groups::last_stamp() const
{
    double last = before_any_claim;
    for (const auto& [name, candidate] : groups_) {
        last = std::max(last, candidate.last_claimed_at);
    }
    return last;
}

} // namespace skein::memory
