#include "sqlite/engine/wait_queue.hpp"

#include "runtime/errors.hpp"
#include "sqlite/engine/errors.hpp"
#include "sqlite/store/queue/forecast.hpp"
#include "sqlite/store/schema/file_tables.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

namespace skein::sqlite::engine {

void wait_list::add(std::shared_ptr<waiter> op, runtime::steady_time now)
{
    struct remove_if_empty {
        wait_list& list;
        wait_queue& queue;
        ~remove_if_empty()
        {
            if (queue.waiters.empty()) {
                list.erase_queue(queue);
            }
        }
    };
    waiter& member = *op;
    member.ticket_ = ++last_ticket_;
    std::list<std::shared_ptr<waiter>> node;
    node.push_back(std::move(op));
    const auto [position, is_new] = queues_.try_emplace(member.wait_key());
    wait_queue& queue = position->second;
    const remove_if_empty guard{*this, queue};
    if (is_new) {
        register_queue(queue, position->first, member);
    }
    const std::optional<runtime::steady_time::duration> limit = member.timeout().limit;
    if (limit && *limit > limit->zero() && *limit < runtime::steady_time::max() - now) {
        member.deadline_ = deadlines_.emplace(now + *limit, &member);
    }
    // Nothing below allocates.
    member.queue_ = &queue;
    member.position_ = node.begin();
    queue.waiters.splice(queue.waiters.end(), node);
    count_in(member);
    // A waiter with an immediate timeout needs the current state, not the queue's last result.
    if (member.timeout().is_immediate()) {
        make_dirty(queue);
    }
}

/// A new queue starts dirty.
void wait_list::register_queue(wait_queue& queue, std::string_view wait_key, const waiter& first)
{
    queue.wait_key = wait_key;
    queue.origin = &first.origin();
    queue.ticket = first.ticket_;
    source_state& state = sources_[queue.origin];
    state.queues.insert(&queue);
    state.due_is_known = false; // a claim wakes nobody, but its lease may end for this queue
    dirty_.emplace(queue.ticket, &queue);
    queue.is_dirty = true;
}

std::shared_ptr<waiter> wait_list::remove(waiter& op) noexcept
{
    wait_queue& queue = *op.queue_;
    std::shared_ptr<waiter> owner = std::move(*op.position_);
    queue.waiters.erase(op.position_);
    count_out(op);
    op.queue_ = nullptr;
    if (op.deadline_) {
        deadlines_.erase(*op.deadline_);
        op.deadline_.reset();
    }
    if (&queue != visited_) {
        after_removal(queue);
    }
    return owner;
}

/// Erases the queue if it is empty, and otherwise orders it by its new first waiter.
void wait_list::after_removal(wait_queue& queue) noexcept
{
    if (queue.waiters.empty()) {
        erase_queue(queue);
        return;
    }
    const std::uint64_t ticket = queue.waiters.front()->ticket_;
    if (queue.is_dirty && ticket != queue.ticket) {
        wait_queue_index::node_type dirty_node = dirty_.extract(queue.ticket);
        dirty_node.key() = ticket;
        dirty_.insert(std::move(dirty_node));
    }
    queue.ticket = ticket;
}

std::size_t wait_list::size() const noexcept
{
    std::size_t count = 0;
    for (const auto& [wait_key, queue] : queues_) {
        count += queue.waiters.size();
    }
    return count;
}

void wait_list::count_in(const waiter& member) noexcept
{
    if (member.timeout().is_immediate()) {
        ++member.queue_->immediate_count;
    } else {
        ++blocking_count_;
    }
}

void wait_list::count_out(const waiter& member) noexcept
{
    if (member.timeout().is_immediate()) {
        --member.queue_->immediate_count;
    } else {
        --blocking_count_;
    }
}

/// Erases a queue, even one whose registration failed halfway.
void wait_list::erase_queue(wait_queue& queue) noexcept
{
    make_clean(queue);
    cancel_scheduled_poll(queue);
    const auto owner = sources_.find(queue.origin);
    if (owner != sources_.end()) {
        owner->second.queues.erase(&queue);
        if (owner->second.queues.empty()) {
            sources_.erase(owner);
        }
    }
    queues_.erase(queues_.find(queue.wait_key));
}

void wait_list::make_dirty(wait_queue& queue) noexcept
{
    if (!queue.is_dirty) {
        queue.dirty_node.key() = queue.ticket;
        dirty_.insert(std::move(queue.dirty_node));
        queue.is_dirty = true;
        cancel_scheduled_poll(queue);
    }
}

void wait_list::cancel_scheduled_poll(wait_queue& queue) noexcept
{
    if (queue.next_poll) {
        scheduled_polls_.erase({*queue.next_poll, &queue});
        queue.next_poll.reset();
    }
}

void wait_list::make_clean(wait_queue& queue) noexcept
{
    if (queue.is_dirty) {
        queue.dirty_node = dirty_.extract(queue.ticket);
        queue.is_dirty = false;
    }
}

void wait_list::set_dirty(const wait_source& changed)
{
    for (auto& [source, state] : sources_) {
        if (source->changes_with(changed)) {
            reset_due(state);
            std::ranges::for_each(state.queues, [this](wait_queue* queue) { make_dirty(*queue); });
        }
    }
}

void wait_list::set_dirty_by_prefix(const std::string& prefix)
{
    for (auto entry = queues_.lower_bound(prefix);
         entry != queues_.end() && entry->first.starts_with(prefix); ++entry) {
        make_dirty(entry->second);
        reset_due(sources_.at(entry->second.origin));
    }
}

void wait_list::set_all_dirty()
{
    for (auto& [wait_key, queue] : queues_) {
        make_dirty(queue);
    }
    for (auto& [source, state] : sources_) {
        reset_due(state);
    }
}

void wait_list::notice_other_commit(store::file_tables& tables)
{
    constexpr std::size_t few_queues = 8; // their polls cost about as much as the search
    std::optional<std::vector<std::string>> names;
    try {
        if (queues_.size() > few_queues && tables.is_current()) {
            names = store::find_queues_with_jobs(tables.to_read(), queues_.size());
        }
    } catch (const std::exception&) { // NOLINT(bugprone-empty-catch): the polls report it
    }
    for (auto& [wait_key, queue] : queues_) {
        if (!names || queue.waiters.front()->may_need_queue_of(*names)) {
            make_dirty(queue);
            reset_due(sources_.at(queue.origin));
        }
    }
}

void wait_list::reset_due(source_state& state) noexcept
{
    state.due_is_known = false;
    state.due.reset();
    state.polled_at.reset();
}

void wait_list::visit_dirty(const std::function<bool(wait_queue&)>& visit)
{
    bool continues = true;
    for (auto next = dirty_.begin(); next != dirty_.end() && continues;) {
        const std::uint64_t ticket = next->first;
        continues = visit_one(*next->second, visit);
        // Look up the successor only now, because `visit` may make other queues dirty and this one
        // clean.
        next = dirty_.upper_bound(ticket);
    }
}

/// During the visit the queue is neither erased nor reordered, even if its last waiter leaves.
bool wait_list::visit_one(wait_queue& queue, const std::function<bool(wait_queue&)>& visit)
{
    struct end_visit {
        wait_list& list;
        wait_queue& visited;
        ~end_visit()
        {
            list.visited_ = nullptr;
            list.after_removal(visited);
        }
    };
    visited_ = &queue;
    const end_visit guard{*this, queue};
    return visit(queue);
}

std::vector<std::shared_ptr<waiter>>
wait_list::put_to_sleep(wait_queue& queue, clock::wall_time polled_at,
                        std::optional<clock::wall_time> next_poll)
{
    make_clean(queue);
    cancel_scheduled_poll(queue);
    if (next_poll) {
        scheduled_polls_.emplace(*next_poll, &queue);
        queue.next_poll = next_poll;
    }
    queue.locked_since.reset();
    queue.has_work = false;
    source_state& state = sources_.at(queue.origin);
    state.polled_at = std::min(state.polled_at.value_or(polled_at), polled_at);
    std::vector<std::shared_ptr<waiter>> unserved;
    unserved.reserve(queue.immediate_count);
    for (auto next = queue.waiters.begin(); queue.immediate_count != 0;) {
        waiter& member = **next++;
        if (member.timeout().is_immediate()) {
            if (next_poll) {
                member.on_refused(runtime::time_between(polled_at, *next_poll));
            }
            unserved.push_back(remove(member));
        }
    }
    return unserved;
}

void wait_list::expire(runtime::steady_time now)
{
    while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
        remove(*deadlines_.begin()->second)->complete();
    }
}

std::optional<runtime::steady_time> wait_list::next_deadline() const
{
    return deadlines_.empty() ? std::nullopt : std::optional(deadlines_.begin()->first);
}

void wait_list::set_due_dirty(clock::wall_time now)
{
    for (auto& [source, state] : sources_) {
        if (state.due && *state.due <= now) {
            set_dirty(*source);
        }
    }
    while (!scheduled_polls_.empty() && scheduled_polls_.begin()->first <= now) {
        make_dirty(*scheduled_polls_.begin()->second);
    }
}

void wait_list::set_dated_dirty()
{
    for (auto& [source, state] : sources_) {
        if (state.due) {
            set_dirty(*source);
        }
    }
    while (!scheduled_polls_.empty()) {
        make_dirty(*scheduled_polls_.begin()->second);
    }
}

std::optional<clock::wall_time> wait_list::next_due(store::file_tables& tables,
                                                    clock::wall_time now)
{
    std::optional<clock::wall_time> next;
    if (!scheduled_polls_.empty()) {
        next = scheduled_polls_.begin()->first;
    }
    for (auto& [source, state] : sources_) {
        if (!state.due_is_known) {
            state.due = source->next_due(tables, std::min(state.polled_at.value_or(now), now));
            // Ask again while a queue is dirty: its poll may open tables that the source has not
            // seen yet.
            state.due_is_known = !has_dirty();
        }
        if (state.due && (!next || *state.due < *next)) {
            next = state.due;
        }
    }
    return next;
}

void wait_list::fail(wait_queue& queue, const error& reason)
{
    while (!queue.waiters.empty()) {
        const bool is_last = queue.waiters.size() == 1;
        remove(*queue.waiters.front())->complete(std::make_exception_ptr(reason));
        if (is_last) {
            break; // the queue may have been erased
        }
    }
}

void wait_list::fail_all(const error& reason)
{
    while (!queues_.empty()) {
        fail(queues_.begin()->second, reason);
    }
}

std::size_t wait_list::fail_overdue(runtime::steady_time now,
                                    runtime::steady_time::duration timeout, const error& reason)
{
    std::size_t failed = 0;
    visit_dirty([&](wait_queue& queue) {
        if (!queue.locked_since) {
            queue.locked_since = now;
        } else if (now - *queue.locked_since >= timeout) {
            failed += queue.waiters.size();
            fail(queue, reason);
        }
        return true;
    });
    return failed;
}

} // namespace skein::sqlite::engine
