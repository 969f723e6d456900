#include "postgres/engine/retry_queue.hpp"

#include "postgres/wire/connector.hpp"
#include "runtime/errors.hpp"

#include <algorithm>
#include <utility>

namespace skein::postgres {

batch take_expired(batch& groups, real_time now, bool is_locked)
{
    batch kept;
    batch expired;
    for (const call_group& group : groups) {
        if (!group.waiters.empty()) { // they were taken together
            (group.waiters.front()->gives_up_at <= now ? expired : kept).push_back(group);
        }
        for (const std::shared_ptr<command>& member : group.commands) {
            const on_lock policy = is_locked ? member->lock_policy() : on_lock::retry;
            if (policy == on_lock::withdraw) {
                member->complete(runtime::cancelled_failure());
            } else {
                const bool is_over = policy == on_lock::fail || member->gives_up_at <= now;
                add_command(is_over ? expired : kept, member);
            }
        }
    }
    groups = std::move(kept);
    return expired;
}

void retry_queue::add(pending_batch failed, real_time now)
{
    const auto can_join = [&](const entry& waiting) {
        return waiting.pending.role == failed.role && waiting.pending.lane.empty() &&
               failed.lane.empty() && fit_together(waiting.pending.groups, failed.groups);
    };
    auto target = std::ranges::find_if(entries_, can_join);
    if (target == entries_.end()) {
        target = entries_.insert(target, {{{}, failed.role, failed.lane}, real_time::max()});
    }
    pending_batch& joined = target->pending;
    joined.failures = std::max(joined.failures, failed.failures + 1);
    target->due = std::min(target->due, now + retry_pause(joined.failures));
    for (call_group& group : failed.groups) {
        for (std::shared_ptr<command>& member : group.commands) {
            add_command(joined.groups, std::move(member));
        }
        if (!group.waiters.empty()) {
            joined.groups.push_back({{}, std::move(group.waiters)});
        }
    }
}

real_time retry_queue::next_due(real_time now) const noexcept
{
    real_time next = real_time::max();
    for (const entry& waiting : entries_) {
        next = waiting.due > now ? std::min(next, waiting.due) : next;
    }
    return next;
}

void retry_queue::end_pauses() noexcept
{
    for (entry& waiting : entries_) {
        waiting.due = real_time::min();
    }
}

std::size_t retry_queue::count_blocked() const noexcept
{
    return static_cast<std::size_t>(std::ranges::count_if(entries_, [](const entry& waiting) {
        return waiting.pending.role == batch_role::blocked;
    }));
}

} // namespace skein::postgres
