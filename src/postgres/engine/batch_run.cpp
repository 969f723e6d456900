// The part of `server_engine` that runs one batch, from its connection to the end of its
// operations.

#include "postgres/engine/engine.hpp"
#include "runtime/asio.hpp"
#include "runtime/errors.hpp"

#include <algorithm>
#include <chrono>
#include <new>
#include <typeinfo>
#include <utility>

namespace skein::postgres {

namespace {

// How often an operation is tried that fails with a deadlock or a serialization failure.
constexpr int max_conflict_attempts = 10;

// How long all calls of a batch together may wait for locks.
constexpr std::chrono::milliseconds lock_budget{1000};

// For calls that probably meet a lock which is held for long.
constexpr std::chrono::milliseconds probing_lock_timeout{1};
constexpr std::chrono::milliseconds wary_lock_timeout{10};

// A call that is answered sooner has met no silence, however far a test has moved its clock.
constexpr std::chrono::milliseconds min_real_silence{50};

constexpr std::chrono::minutes log_line_interval{1};

void set_sent(const batch& groups, bool is_sent) noexcept
{
    for (const call_group& group : groups) {
        group.for_each([is_sent](op& member) { member.is_sent = is_sent; });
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

/// The operations of a group that an observer is told of.
std::size_t count_reported(const call_group& group) noexcept
{
    if (group.commands.size() != 1) {
        return group.size();
    }
    const command& only = *group.commands.front();
    return notifier::is_notification(only) || typeid(only) == typeid(renewal_command) ? 0 : 1;
}

} // namespace

/// Runs a batch, and settles each of its operations or queues it for a retry, whatever happens.
asio::awaitable<void> server_engine::run_batch(shared_batch current)
{
    std::exception_ptr failure;
    bool was_sent = false;
    const runtime::steady_time started_at = steady_now();
    try {
        co_await prepare(current);
        was_sent = true;
        co_await send_until_settled(current);
    } catch (...) {
        failure = std::current_exception();
    }
    if (current->read_only_refusal || current->link->is_demoted()) {
        current->link->close();
        leave_server();
    }
    batch unsettled = std::exchange(current->groups, {});
    set_sent(unsettled, false);
    if (failure) {
        current->link->close(); // it may be inside the transaction of a migration
        on_connection_failure(failure);
    }
    if (has_only_abandoned_reads(unsettled)) {
        failure = nullptr; // `withdraw` has closed the connection, which says nothing of the server
    }
    if ((failure && (was_sent || is_transient(failure))) || current->read_only_refusal) {
        grace().note_obstacle(started_at);
    }
    if (failure && (was_sent || !is_transient(failure))) {
        fail(unsettled, failure, was_sent);
    } else {
        retry_later(*current, std::move(unsettled), current->role,
                    failure ? failure : current->read_only_refusal);
    }
    retry_later(*current, std::move(current->blocked), batch_role::blocked, current->lock_failure);
    end_batch(current);
}

/// Opens the connection, and creates the tables that the batch needs.
asio::awaitable<void> server_engine::prepare(shared_batch current)
{
    const shared_connection link = current->link;
    link->close_if_ended();
    current->has_new_connection = !link->is_open();
    if (current->has_new_connection) {
        co_await connector_.open(link, session::internal, first_deadline(current->groups));
    }
    const std::vector<shared_module> modules = unchecked_modules(migrator_, current->groups);
    for (const shared_module& needed : modules) {
        try {
            co_await migrator_.ensure(link, needed);
        } catch (const error& failure) {
            if (failure.code() != errc::busy) {
                throw;
            }
            current->lock_failure = std::current_exception();
        }
    }
    if (current->lock_failure) { // only the operations that need the upgrade wait for it
        batch ready;
        batch blocked;
        for (const call_group& group : current->groups) {
            (unchecked_modules(migrator_, {group}).empty() ? ready : blocked).push_back(group);
        }
        current->groups = std::move(ready);
        current->blocked = std::move(blocked);
    }
    if (std::ranges::any_of(current->groups, &call_group::only_reads)) {
        co_await complete_reads_without_tables(current);
    }
}

void server_engine::on_connection_failure(const std::exception_ptr& failure)
{
    if (holds<silent_server>(failure)) {
        leave_server();
    } else if (is_refused_connection(failure) && !pool_.shrink() && is_connection_limit(failure)) {
        make_room();
    }
}

/// Completes the reads whose tables do not exist with empty results, and removes them.
asio::awaitable<void> server_engine::complete_reads_without_tables(shared_batch current)
{
    batch& groups = current->groups;
    for (auto group = groups.begin(); group != groups.end();) {
        const std::optional<runtime::steady_time> started_at = observed_now();
        bool has_tables = true;
        if (group->only_reads() && group->commands.front()->required_schema()) {
            const std::shared_ptr<command> reader = group->commands.front();
            const std::optional<std::int64_t> version =
                co_await migrator_.version_to_read(current->link, reader->required_schema());
            has_tables = version.has_value();
            if (version) {
                reader->note_schema_version(*version);
            }
        }
        if (has_tables) {
            ++group;
        } else {
            group->commands.front()->complete();
            group = groups.erase(group);
            report_single(started_at, false);
        }
    }
}

/// Afterwards, or if it throws, `groups` has the operations that are not settled.
asio::awaitable<void> server_engine::send_until_settled(shared_batch current)
{
    batch& groups = current->groups;
    drop_cancelled(groups);
    int attempt = 1;
    bool has_notified = false;
    while (!groups.empty() && !current->read_only_refusal) {
        if (attempt == 1) {
            put_heartbeats_first(groups);
            put_renewals_first(groups);
        }
        const runtime::clock_reading sent_at = read_clocks();
        for (const call_group& group : groups) {
            for (const std::shared_ptr<waiter>& member : group.waiters) {
                member->polled_at = sent_at;
            }
        }
        const call_plan plan(groups);
        std::vector<call> calls = encode(*current, plan);
        const runtime::steady_time started_at = sent_at.steady;
        const real_time really_started_at = std::chrono::steady_clock::now();
        set_sent(groups, true);
        const std::vector<outcome> outcomes = co_await current->link->run(std::move(calls));
        set_sent(groups, false);
        note_answers(groups, plan, outcomes, started_at, really_started_at);
        attempt = settle_or_repeat(*current, plan, outcomes, attempt, started_at) ? 1 : attempt + 1;
        drop_cancelled(groups);
        // It is sent before any caller goes on, and perhaps ends the process.
        if ((groups.empty() || groups.front().needs_own_call) &&
            !std::exchange(has_notified, true)) {
            const std::ptrdiff_t repeated = std::ssize(groups);
            add_notification(groups);
            std::ranges::rotate(groups, groups.begin() + repeated);
        }
    }
}

/// While some operations are blocked, new ones probably want the same rows. They then wait only
/// briefly, so that blocked operations keep no more than one connection busy.
std::vector<call> server_engine::encode(const running_batch& current, const call_plan& plan) const
{
    std::vector<call> calls = plan.encode(current.groups);
    const bool is_retry = current.role == batch_role::blocked;
    const std::size_t blocked_batches = retries_.count_blocked();
    const std::size_t waits = calls.size() + (is_retry ? blocked_batches : 0);
    std::chrono::milliseconds lock_timeout = std::max(
        lock_budget / static_cast<int>(std::max<std::size_t>(waits, 1)), probing_lock_timeout);
    if (current.is_probing) {
        lock_timeout = probing_lock_timeout;
    } else if (!is_retry && (blocked_batches != 0 || pool_.is_running(batch_role::blocked))) {
        lock_timeout = std::min(lock_timeout, wary_lock_timeout);
    }
    if (lock_timeout < usual_lock_timeout) {
        for (call& next : calls) {
            next.lock_timeout = lock_timeout;
        }
    }
    return calls;
}

/// Completes and removes the operations that have been cancelled since the batch was formed.
void server_engine::drop_cancelled(batch& groups)
{
    const auto is_complete = [](const auto& member) { return member->is_complete(); };
    for (call_group& group : groups) {
        group.for_each([](op& member) {
            if (member.is_abandoned()) {
                member.complete(runtime::cancelled_failure());
            }
        });
        if (!group.waiters.empty() && std::ranges::all_of(group.waiters, is_complete)) {
            waits_.drop_poll(*group.waiters.front());
        }
        std::erase_if(group.commands, is_complete);
        std::erase_if(group.waiters, is_complete);
    }
    std::erase_if(groups, [](const call_group& group) { return group.size() == 0; });
}

/// Overdue leases must be extended before any call can find them lapsed. Only the calls within one
/// batch run in order, so every batch begins with these heartbeats.
void server_engine::put_heartbeats_first(batch& groups)
{
    const std::vector<std::shared_ptr<runtime::operation>> heartbeats = overdue_heartbeats();
    if (heartbeats.empty()) {
        return;
    }
    command_queue pending;
    for (const std::shared_ptr<runtime::operation>& heartbeat : heartbeats) {
        const auto extension = std::static_pointer_cast<command>(heartbeat);
        extension->gives_up_at = connector_.new_deadline();
        pending.add(extension);
    }
    drop_cancelled(groups); // such as the heartbeats that these replace
    while (!pending.is_empty()) {
        const batch first = pending.take_batch(1);
        groups.insert(groups.begin(), first.begin(), first.end());
    }
}

/// Renewals concern only the modules that are in use, and so create no tables.
std::vector<std::shared_ptr<renewal_command>> server_engine::due_renewals()
{
    std::vector<std::shared_ptr<renewal_command>> due;
    if (!grace().look() || options_.read_only || has_finished()) {
        return due;
    }
    for (const shared_module& used : migrator_.current_modules()) {
        if (used->encode_renewal == nullptr) {
            continue;
        }
        if (const std::optional<runtime::lease_renewal> renewal = grace().renewal_for(used->name)) {
            due.push_back(
                std::make_shared<renewal_command>(used, grace(), *renewal, clock_argument()));
        }
    }
    return due;
}

/// Like heartbeats, renewals begin every batch that writes, until one of them is committed.
void server_engine::put_renewals_first(batch& groups)
{
    const std::vector<std::shared_ptr<renewal_command>> due = due_renewals();
    if (std::ranges::all_of(groups, &call_group::only_reads)) {
        return;
    }
    for (const std::shared_ptr<renewal_command>& next : due) {
        when_done(*next, [this, renewal = next->renewal()](const std::exception_ptr& failure) {
            if (failure && !is_closing_ && grace().note_failure(renewal)) {
                log(log_level::info,
                    "lapsed leases were not renewed: " + runtime::text_of(failure));
            }
        });
        groups.insert(groups.begin(), call_group{{next}, {}});
    }
}

/// Tells `grace` whether heartbeats could have got through. Polls skip locked rows, as heartbeats
/// do, so a blocked poll shows that a whole table is locked.
void server_engine::note_answers(const batch& groups, const call_plan& plan,
                                 const std::vector<outcome>& outcomes,
                                 runtime::steady_time started_at,
                                 real_time really_started_at) noexcept
{
    bool has_polled = false;
    for (std::size_t index = 0; index != groups.size(); ++index) {
        const std::exception_ptr& failure = plan.outcome_of(index, outcomes).failure;
        const bool is_poll = !groups[index].waiters.empty();
        if (failure && is_poll && is_lock_timeout(failure)) {
            grace().note_obstacle(started_at);
            return;
        }
        has_polled = has_polled || is_poll;
    }
    if (has_polled || retries_.count_blocked() == 0) {
        const runtime::steady_time now = steady_now();
        const bool was_silent =
            std::chrono::steady_clock::now() - really_started_at >= min_real_silence;
        grace().note_access(was_silent ? started_at : now, now);
    }
}

void server_engine::add_notification(batch& groups) noexcept
{
    try {
        if (std::shared_ptr<command> due = notifier_.take_due(std::chrono::steady_clock::now())) {
            groups.push_back({{std::move(due)}, {}});
        }
    } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): the next batch sends it
    }
}

void server_engine::end_batch(const shared_batch& current)
{
    if (alarm_) {
        std::erase(running_, current);
        pool_.give_back(current->link);
        commands_.release_lane(current->lane);
        schedule_work(); // not `work`, which may be the caller
    }
}

// Their outcomes

/// Settles the groups that are done, and leaves in `current` what is to be sent next: the
/// operations of failed groups one by one, or the next poll of a busy wait queue. Returns true for
/// the latter.
bool server_engine::settle_or_repeat(running_batch& current, const call_plan& plan,
                                     const std::vector<outcome>& outcomes, int attempt,
                                     runtime::steady_time started_at) noexcept
{
    storage_event::commit_finished event;
    event.duration = steady_now() - started_at;
    const batch sent = std::exchange(current.groups, {});
    current.is_probing = false;
    bool is_pipelined = false;
    for (std::size_t index = 0; index != sent.size(); ++index) {
        const call_group& group = sent[index];
        const outcome& answer = plan.outcome_of(index, outcomes);
        const std::exception_ptr& failure = answer.failure;
        const result_splitter own_rows = plan.rows_of(index, answer.result);
        if (plan.is_shared(index) &&
            (failure ? !holds<unconfirmed_commit>(failure) : own_rows.is_empty())) {
            append_singly(current.groups, group);
            continue;
        }
        if (!failure && sent.size() == 1 &&
            pipeline_next_poll(group, answer.result, current.groups)) {
            is_pipelined = true;
        } else if (!failure) {
            settle(group, own_rows);
        } else if (plan_repetition(current, group, failure, attempt)) {
            continue;
        } else {
            fail(group, failure, holds<unconfirmed_commit>(failure));
            event.failed += count_reported(group);
        }
        event.operations += count_reported(group);
    }
    for (const outcome& answer : outcomes) {
        pass_on_notices(answer);
    }
    if (event.operations != 0) {
        events().emit_storage(event);
    }
    return is_pipelined;
}

/// Wakes and logs what the functions of a call have raised.
void server_engine::pass_on_notices(const outcome& answer)
{
    log_throttled(answer.log_line);
    if (answer.failure && holds<server_error>(answer.failure)) {
        return; // it was rolled back
    }
    for (const std::string& source : answer.sources) {
        wake(source);
    }
    for (const std::string& warning : answer.warnings) {
        warn_occasionally(warning);
    }
}

/// Returns false if a group that has failed must not be repeated, or would fail again.
bool server_engine::plan_repetition(running_batch& current, const call_group& group,
                                    const std::exception_ptr& failure, int attempt) const
{
    if (holds<unconfirmed_commit>(failure)) {
        return false; // it has taken effect
    }
    if (is_read_only_refusal(failure) && !options_.read_only) {
        current.read_only_refusal = failure;
        if (!current.has_new_connection) { // otherwise no better server can be found
            current.groups.push_back(group);
        }
        return !current.has_new_connection;
    }
    if (is_lock_timeout(failure)) {
        // Waiters of one queue need the same rows, and so do the commands of a lane.
        if (group.commands.size() > 1 && group.commands.front()->lane().empty()) {
            current.is_probing = true;
            append_singly(current.groups, group);
        } else {
            current.lock_failure = failure;
            current.blocked.push_back(group);
        }
        return true;
    }
    // A statement is missing if an earlier call of the batch has failed to prepare it.
    const bool may_succeed = is_conflict(failure) || has_state(failure, "26000");
    if (group.size() == 1 && (attempt >= max_conflict_attempts || !may_succeed)) {
        return false;
    }
    append_singly(current.groups, group);
    return true;
}

/// Keeps the connection for a busy wait queue, if another one is left for other work. The result is
/// then distributed after `next` has been sent, while the server works on it.
bool server_engine::pipeline_next_poll(const call_group& group, const shared_result& result,
                                       batch& next)
{
    if (pool_.room_for(batch_role::general) == 0) {
        return false;
    }
    wait_list::waiters followers = waits_.take_next(group.waiters, result);
    if (followers.empty()) {
        return false;
    }
    next.push_back({{}, std::move(followers)});
    next.back().for_each(
        [deadline = connector_.new_deadline()](op& member) { member.gives_up_at = deadline; });
    asio::post(strand(), [this, self = shared_from_this(), served = group.waiters, result] {
        waits_.distribute(served, result_splitter(result), steady_now());
        schedule_work();
    });
    return true;
}

void server_engine::settle(const call_group& group, result_splitter splitter)
{
    if (group.commands.empty()) {
        waits_.settle(group.waiters, std::move(splitter), steady_now());
        return;
    }
    runtime::caller_group callers;
    for (const std::shared_ptr<command>& member : group.commands) {
        std::exception_ptr failure;
        try {
            member->decode_next(splitter);
            member->committed();
            waits_.announce(*member);
        } catch (...) {
            failure = after_commit_failure(std::current_exception(), name());
        }
        member->complete(std::move(failure), callers);
    }
}

/// `was_sent`: whether the server may have received the operations.
void server_engine::fail(const call_group& group, const std::exception_ptr& failure, bool was_sent)
{
    for (const std::shared_ptr<command>& member : group.commands) {
        member->complete(to_public_error(failure, name(), was_sent && !member->only_reads()));
    }
    if (!group.waiters.empty()) {
        waits_.fail(group.waiters, failure, was_sent, steady_now());
    }
}

/// The same for a whole batch, which the observer is told of.
void server_engine::fail(const batch& groups, const std::exception_ptr& failure, bool was_sent)
{
    std::size_t count = 0;
    for (const call_group& group : groups) {
        fail(group, failure, was_sent);
        count += count_reported(group);
    }
    if (count == 0) {
        return;
    }
    events().emit([&](observer& target) {
        try {
            std::rethrow_exception(to_public_error(failure, name(), was_sent));
        } catch (const error& reason) {
            target.on_storage({storage_event::commit_failed{count, reason}});
        } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): no batch was sent
        }
    });
}

/// Queues operations that had no effect for another attempt, which takes over the lane of
/// `current`. Those whose time is up fail.
void server_engine::retry_later(running_batch& current, batch groups, batch_role role,
                                const std::exception_ptr& failure)
{
    drop_cancelled(groups);
    if (groups.empty()) {
        return;
    }
    const bool is_locked = current.lock_failure && failure == current.lock_failure;
    const bool is_last_attempt =
        !alarm_ || (is_closing_ && !is_locked && !is_connection_limit(failure));
    const real_time now = std::chrono::steady_clock::now();
    batch kept;
    batch expired;
    for (call_group& group : groups) {
        if (!group.waiters.empty()) { // they were taken together
            const bool is_over = is_last_attempt || group.waiters.front()->gives_up_at <= now;
            (is_over ? expired : kept).push_back(group);
        }
        for (const std::shared_ptr<command>& member : group.commands) {
            const on_lock policy = is_locked ? member->lock_policy() : on_lock::retry;
            if (policy == on_lock::withdraw) {
                member->complete(runtime::cancelled_failure());
            } else {
                const bool is_over =
                    is_last_attempt || policy == on_lock::fail || member->gives_up_at <= now;
                add_command(is_over ? expired : kept, member);
            }
        }
    }
    fail(expired, failure, false);
    if (!kept.empty()) {
        retries_.add({std::move(kept), role, std::exchange(current.lane, {}), current.failures},
                     now);
    }
}

/// Reports a batch of one operation. `started_at` is absent if it never began, or nobody observes.
void server_engine::report_single(const std::optional<runtime::steady_time>& started_at,
                                  bool has_failed) noexcept
{
    events().emit_storage(storage_event::commit_finished{
        .duration = started_at ? steady_now() - *started_at : std::chrono::nanoseconds(),
        .operations = 1,
        .failed = has_failed ? 1U : 0U,
        .commit = std::nullopt});
}

/// The server repeats a log line with many calls, for as long as its cause lasts.
void server_engine::log_throttled(const std::string& text)
{
    if (!text.empty() && steady_now() >= next_log_line_at_) {
        next_log_line_at_ = steady_now() + log_line_interval;
        log(log_level::info, text);
    }
}

} // namespace skein::postgres
