#include "postgres/engine/batch_run.hpp"

#include "postgres/engine/engine.hpp"

#include <algorithm>

namespace skein::postgres {

namespace {

// How often an operation is tried that fails with a deadlock or a serialization failure.
constexpr int max_conflict_attempts = 10;

// How long all calls of a batch together may wait for locks.
constexpr std::chrono::milliseconds lock_budget{1000};

// For calls that probably meet a lock which is held for long.
constexpr std::chrono::milliseconds probing_lock_timeout{1};
constexpr std::chrono::milliseconds wary_lock_timeout{10};

void set_sent(const batch& groups, bool is_sent) noexcept
{
    for (const call_group& group : groups) {
        group.for_each([is_sent](op& member) { member.is_sent = is_sent; });
    }
}

void set_polled_at(const batch& groups, const runtime::clock_reading& now) noexcept
{
    for (const call_group& group : groups) {
        for (const std::shared_ptr<waiter>& member : group.waiters) {
            member->polled_at = now;
        }
    }
}

real_time first_deadline(const batch& groups) noexcept
{
    real_time first = real_time::max();
    for (const call_group& group : groups) {
        group.for_each([&](const op& member) { first = std::min(first, member.gives_up_at); });
    }
    return first;
}

} // namespace

asio::awaitable<void> batch_run::prepare()
{
    link_->close_if_ended();
    has_new_connection_ = !link_->is_open();
    if (has_new_connection_) {
        co_await engine_.connections().open(link_, session::internal, first_deadline(groups()));
    }
    const std::vector<shared_module> modules = unchecked_modules(engine_.schema(), groups());
    has_checked_schema_ = !modules.empty();
    for (const shared_module& needed : modules) {
        try {
            co_await engine_.schema().ensure(link_, needed);
        } catch (const error& failure) {
            if (failure.code() != errc::busy) {
                throw;
            }
            lock_failure_ = std::current_exception();
        }
    }
    if (lock_failure_) {
        block_groups_without_tables();
    }
    if (std::ranges::any_of(groups(), &call_group::only_reads)) {
        co_await complete_reads_without_tables();
    }
}

/// If a change of the schema gets no lock, only the operations that need that change wait for it.
void batch_run::block_groups_without_tables()
{
    batch ready;
    batch blocked;
    for (const call_group& group : groups()) {
        (unchecked_modules(engine_.schema(), {group}).empty() ? ready : blocked).push_back(group);
    }
    pending_.groups = std::move(ready);
    blocked_ = std::move(blocked);
}

/// Completes the reads whose tables do not exist with empty results, and removes them.
asio::awaitable<void> batch_run::complete_reads_without_tables()
{
    for (auto group = groups().begin(); group != groups().end();) {
        const std::optional<runtime::steady_time> started_at = engine_.observed_now();
        bool has_tables = true;
        if (group->only_reads() && group->commands.front()->required_schema()) {
            const shared_module needed = group->commands.front()->required_schema();
            has_checked_schema_ |= !engine_.schema().unchecked(needed).empty();
            has_tables = co_await engine_.schema().has_tables(link_, needed);
        }
        if (has_tables) {
            ++group;
        } else {
            group->for_each([](op& member) { member.complete(); });
            group = pending_.groups.erase(group);
            engine_.outcomes().report_single(started_at, false);
        }
    }
}

asio::awaitable<void> batch_run::send()
{
    batch& groups = pending_.groups;
    engine_.outcomes().drop_cancelled(groups);
    bool has_notified = false;
    while (!groups.empty() && !refusal_) {
        if (attempt_ == 1) {
            engine_.leases().put_first(groups);
        }
        const runtime::clock_reading sent_at = engine_.read_clocks();
        const bool shares_commit = can_share_commit(sent_at.wall);
        if (role() == batch_role::leases && !shares_commit) {
            give_back_polls();
        }
        if (groups.empty()) {
            break;
        }
        set_polled_at(groups, sent_at);
        const call_plan plan(groups);
        std::vector<call> calls = encode(plan, shares_commit);
        const real_time really_sent_at = std::chrono::steady_clock::now();

        set_sent(groups, true);
        const std::vector<outcome> outcomes = co_await link_->run(std::move(calls));
        set_sent(groups, false);
        if (shares_commit && outcomes.back().failure &&
            !holds<unconfirmed_commit>(outcomes.back().failure)) {
            give_back_polls();
            engine_.outcomes().drop_cancelled(groups);
            continue;
        }

        engine_.leases().note_answers(groups, plan, outcomes, sent_at.steady, really_sent_at);
        const bool has_new_poll = settle_or_repeat(plan, outcomes, sent_at.steady);
        attempt_ = has_new_poll ? 1 : attempt_ + 1;
        engine_.outcomes().drop_cancelled(groups);
        // The notification is sent before any caller goes on, and perhaps ends the process. After
        // a shared commit, another connection sends it, so that this one is free for the next job.
        if ((groups.empty() || groups.front().needs_own_call) && !shares_commit &&
            !std::exchange(has_notified, true)) {
            const std::ptrdiff_t repeated = std::ssize(groups);
            engine_.outcomes().add_notification(groups);
            std::ranges::rotate(groups, groups.begin() + repeated);
        }
    }
}

batch_leftovers batch_run::end() noexcept
{
    set_sent(groups(), false);
    return {.unsettled = std::exchange(pending_, {}),
            .refusal = refusal_,
            .blocked = std::move(blocked_),
            .lock_failure = lock_failure_};
}

bool batch_run::can_share_commit(clock::wall_time now) const noexcept
{
    const auto is_plain = [now](const auto& member) { return member->is_plain_poll(now); };
    return role() == batch_role::leases && groups().size() == 2 &&
           groups().front().has_only_plain_acks() && !groups().back().waiters.empty() &&
           std::ranges::all_of(groups().back().waiters, is_plain);
}

void batch_run::give_back_polls()
{
    const auto is_poll = [](const call_group& group) { return !group.waiters.empty(); };
    for (const call_group& group : groups()) {
        if (is_poll(group)) {
            engine_.give_back(group.waiters);
        }
    }
    std::erase_if(pending_.groups, is_poll);
}

/// While some operations are blocked, new ones probably want the same rows. They then wait only
/// briefly, so that blocked operations keep no more than one connection busy.
std::chrono::milliseconds batch_run::lock_timeout(std::size_t call_count) const
{
    if (is_probing_) {
        return probing_lock_timeout;
    }
    const auto share_of_budget = [](std::size_t waits) {
        return std::max(lock_budget / static_cast<int>(std::max<std::size_t>(waits, 1)),
                        probing_lock_timeout);
    };
    if (role() == batch_role::blocked) {
        return share_of_budget(call_count + engine_.retries().count_blocked());
    }
    return engine_.has_blocked_batch() ? std::min(share_of_budget(call_count), wary_lock_timeout)
                                       : share_of_budget(call_count);
}

std::vector<call> batch_run::encode(const call_plan& plan, bool shares_commit) const
{
    std::vector<call> calls = plan.encode(groups());
    if (const auto limit = lock_timeout(calls.size()); limit < usual_lock_timeout) {
        for (call& next : calls) {
            next.lock_timeout = limit;
        }
    }
    if (shares_commit) {
        calls.front().commits_with_next = true;
        calls.front().lock_timeout = wary_lock_timeout; // the claim waits for as long as the acks
    }
    return calls;
}

/// Settles the groups that are done, and leaves in `pending_` what is to be sent next: the
/// operations of failed groups one by one, or the next poll of a busy wait queue. Returns true for
/// the latter.
bool batch_run::settle_or_repeat(const call_plan& plan, const std::vector<outcome>& outcomes,
                                 runtime::steady_time started_at) noexcept
{
    storage_event::commit_finished event;
    event.duration = engine_.steady_now() - started_at;
    const batch sent = std::exchange(pending_.groups, {});
    is_probing_ = false;
    bool is_pipelined = false;
    for (std::size_t index = 0; index != sent.size(); ++index) {
        const call_group& group = sent[index];
        const outcome& answer = plan.outcome_of(index, outcomes);
        const std::exception_ptr& failure = answer.failure;
        const result_splitter own_rows = plan.rows_of(index, answer.result);
        if (plan.is_shared(index) &&
            (failure ? !holds<unconfirmed_commit>(failure) : own_rows.is_empty())) {
            append_singly(pending_.groups, group);
            continue;
        }
        if (!failure && sent.size() == 1 &&
            engine_.pipeline_next_poll(group, answer.result, pending_.groups)) {
            is_pipelined = true;
        } else if (!failure) {
            engine_.outcomes().settle(group, own_rows, answer.drops);
        } else if (plan_repetition(group, failure)) {
            continue;
        } else {
            engine_.outcomes().fail(group, failure, holds<unconfirmed_commit>(failure));
            event.failed += count_reported(group);
        }
        event.operations += count_reported(group);
    }
    for (const outcome& answer : outcomes) {
        engine_.outcomes().pass_on_notices(answer);
    }
    if (event.operations != 0) {
        engine_.events().emit_storage(event);
    }
    return is_pipelined;
}

/// Returns false if a group that has failed must not be repeated, or would fail again.
bool batch_run::plan_repetition(const call_group& group, const std::exception_ptr& failure)
{
    if (holds<unconfirmed_commit>(failure)) {
        return false; // it has taken effect
    }
    if (is_read_only_refusal(failure) && !engine_.is_read_only()) {
        refusal_ = failure;
        if (!has_new_connection_) { // otherwise no better server can be found
            pending_.groups.push_back(group);
        }
        return !has_new_connection_;
    }
    if (is_missing_object(failure) && !has_checked_schema_) {
        engine_.schema().forget_current();
        refusal_ = failure;
        pending_.groups.push_back(group);
        return true;
    }
    if (is_lock_timeout(failure)) {
        // Waiters of one queue need the same rows, and so do the commands of a lane.
        if (group.commands.size() > 1 && group.commands.front()->lane().empty()) {
            is_probing_ = true;
            append_singly(pending_.groups, group);
        } else {
            lock_failure_ = failure;
            blocked_.push_back(group);
        }
        return true;
    }
    // A statement is missing if an earlier call of the batch has failed to prepare it.
    const bool may_succeed = is_conflict(failure) || has_state(failure, "26000");
    if (group.size() == 1 && (attempt_ >= max_conflict_attempts || !may_succeed)) {
        return false;
    }
    append_singly(pending_.groups, group);
    return true;
}

} // namespace skein::postgres
