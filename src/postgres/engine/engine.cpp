#include "postgres/engine/engine.hpp"

#include "postgres/engine/query.hpp"
#include "postgres/engine/transaction.hpp"
#include "postgres/sql/session.hpp"
#include "postgres/wire/async_wait.hpp"
#include "runtime/asio.hpp"
#include "runtime/errors.hpp"
#include "runtime/time.hpp"

#include <algorithm>
#include <chrono>

namespace skein::postgres {

namespace {

// This many commands take the server about as long as a call of their own.
constexpr std::size_t commands_worth_a_call = 32;

// How long a cancelled operation still waits for its answer, which decides what has become of it.
constexpr std::chrono::seconds grace_period{2};

// These three save work at the cost of a short delay. A test with a clock of its own gets none.
constexpr std::chrono::milliseconds notification_interval{5};
constexpr std::chrono::milliseconds max_notice_backoff{100};
constexpr std::chrono::milliseconds max_gathering_time{2};

// How long the engine listens without a waiter, on the user's executor.
constexpr std::chrono::seconds max_idle_listening{1};

/// Whether an operation changes nothing, so that a cancellation need not wait for its answer.
bool is_plain_read(const op& operation) noexcept
{
    const auto* const reader = dynamic_cast<const command*>(&operation);
    return reader != nullptr && reader->only_reads() && !reader->is_about_leases();
}

/// Completes an operation whose answer nobody will read. The server may still commit what it got.
void fail_unanswered(op& operation, const std::string& database)
{
    if (operation.is_sent && dynamic_cast<const waiter*>(&operation) == nullptr) {
        operation.complete(std::make_exception_ptr(error(
            errc::outcome_unknown, database + ": its executor ended before the server answered")));
    } else {
        operation.complete(closed_failure(database));
    }
}

} // namespace

std::shared_ptr<server_engine> server_engine::open(const asio::any_io_executor& strand,
                                                   std::string settings, database_options options,
                                                   module_finder find_module)
{
    return adopt(new server_engine(strand, std::move(settings), std::move(options), find_module));
}

server_engine::server_engine(asio::any_io_executor strand, std::string settings,
                             database_options options, module_finder find_module)
    : engine("postgresql", std::move(strand), options), options_(std::move(options)),
      connector_(std::move(settings), options_,
                 [this](std::string text) { log_soon(log_level::warning, std::move(text)); }),
      alarm_(make_alarm(engine::strand())),
      real_alarm_(system_clock()->make_alarm(engine::strand())),
      migrator_(name(), options_, connector_, find_module,
                [this](std::string text) { log_soon(log_level::warning, std::move(text)); }),
      waits_(name(), events(), steady_now(), max_notice_backoff * (has_system_clock() ? 1 : 0)),
      pool_(options_.postgres.connections),
      notifier_(notification_interval * (has_system_clock() ? 1 : 0)),
      transactions_(*this, options_.postgres.connections)
{
    set_length_limit(max_text_bytes);
}

runtime::callback_mode server_engine::running_callback() const noexcept
{
    return server_transaction::mode_on_this_thread(*this);
}

std::optional<double> server_engine::clock_argument() const
{
    return has_system_clock() ? std::nullopt : std::optional(runtime::to_epoch(wall_now()));
}

void server_engine::make_room_soon()
{
    post([this] { make_room(); });
}

// Everything below runs on the strand.

bool server_engine::is_idle() const noexcept
{
    const bool owes_poll =
        !is_closing_ && listener_ && listener_->is_starting() && waits_.has_waiters();
    return !owes_poll && running_.empty() && commands_.is_empty() && lease_commands_.is_empty() &&
           retries_.is_empty() && notifier_.next_due() == real_time::max() &&
           transactions_.is_idle();
}

void server_engine::accept(const std::shared_ptr<runtime::operation>& arrived)
{
    op& operation = static_cast<op&>(*arrived);
    operation.gives_up_at = connector_.new_deadline();
    operation.add_to(*this, std::static_pointer_cast<op>(arrived));
}

void server_engine::add(std::shared_ptr<command> arrived)
{
    if (arrived->lock_policy() == on_lock::fail) {
        hurry(arrived);
    }
    command_queue& queue = arrived->is_about_leases() ? lease_commands_ : commands_;
    queue.add(std::move(arrived));
}

void server_engine::add(std::shared_ptr<waiter> arrived)
{
    if (!listener_ && !arrived->timeout().is_immediate() && !arrived->sources().empty()) {
        start_listening();
    }
    waits_.add(std::move(arrived), steady_now());
}

/// An operation that is complete stays in its queue or batch, which drops it later.
void server_engine::withdraw(const std::shared_ptr<runtime::operation>& cancelled)
{
    const auto operation = std::static_pointer_cast<op>(cancelled);
    if (const auto tx = std::dynamic_pointer_cast<user_transaction>(operation)) {
        transactions_.cancel(tx);
    } else if (operation->is_sent && is_plain_read(*operation)) {
        operation->complete(runtime::cancelled_failure());
        for (const shared_batch& current : running_) {
            if (has_only_abandoned_reads(current->groups()) &&
                current->groups().front().commands.front()->is_sent) {
                current->link()->close(); // the server notices that, and ends the statement
            }
        }
    } else if (operation->is_sent) {
        hurry(operation);
    } else {
        if (const auto as_waiter = std::dynamic_pointer_cast<waiter>(operation)) {
            waits_.cancel(as_waiter);
        }
        operation->complete(runtime::cancelled_failure());
    }
}

void server_engine::hurry(const std::shared_ptr<op>& operation)
{
    hurried_.push_back({operation, std::chrono::steady_clock::now() + grace_period});
}

/// If the answer comes after all, it is still applied: a job that was claimed is given back.
void server_engine::give_up_hurried()
{
    const real_time now = std::chrono::steady_clock::now();
    while (!hurried_.empty()) {
        const std::shared_ptr<op> late = hurried_.front().operation.lock();
        if (late != nullptr && !late->is_complete()) {
            if (now < hurried_.front().ends_at) {
                return;
            }
            if (dynamic_cast<const waiter*>(late.get()) == nullptr) {
                const auto silence = std::make_exception_ptr(silent_server(grace_period));
                late->complete(to_public_error(silence, name(), late->is_sent));
            } else {
                late->complete(is_closing_ ? closed_failure(name()) : runtime::cancelled_failure());
            }
        }
        hurried_.pop_front();
    }
}

/// Starts batches and transactions while there is work and a connection for it.
void server_engine::work()
{
    give_up_hurried();
    start_transactions();
    start_batches();
    stop_listening_if_idle();
    if (is_closing_) {
        end_abandoned_batches();
    }
    if (is_closing_ && is_idle()) {
        alarm_->clear();
        real_alarm_->clear();
        finish_closing();
    } else {
        set_alarms();
    }
}

/// Waiters end first, so that no more jobs are claimed.
void server_engine::shut_down()
{
    if (!std::exchange(is_closing_, true)) {
        self_ = shared_from_this();
        waits_.close();
        retries_.end_pauses();
        stop_listening();
        const auto end_wait = [this](op& operation) {
            if (!operation.is_sent && dynamic_cast<const waiter*>(&operation) != nullptr) {
                operation.complete(closed_failure(name()));
            }
        };
        retries_.for_each(end_wait);
        for (const shared_batch& current : running_) {
            for (const call_group& group : current->groups()) {
                group.for_each(end_wait);
                for (const std::shared_ptr<waiter>& member : group.waiters) {
                    hurry(member);
                }
            }
        }
    }
    work();
}

/// Closing does not wait for a server on behalf of operations that are complete.
void server_engine::end_abandoned_batches()
{
    for (const shared_batch& current : running_) {
        bool is_awaited = false;
        for (const call_group& group : current->groups()) {
            group.for_each(
                [&](const op& member) { is_awaited = is_awaited || !member.is_complete(); });
        }
        if (!is_awaited) {
            current->link()->close();
        }
    }
}

void server_engine::release() noexcept
{
    is_closing_ = true;
    self_.reset();
    alarm_.reset();
    real_alarm_.reset();
    waits_.close();
    for (const std::shared_ptr<user_transaction>& tx : transactions_.finish()) {
        outcomes_.settle(*tx);
    }
    commands_.close(name());
    lease_commands_.close(name());
    retries_.for_each([this](op& operation) { operation.complete(closed_failure(name())); });
    retries_.clear();
    // Batches still run only if the context has ended. Their callers may be on another context.
    for (const shared_batch& current : running_) {
        for (const call_group& group : current->groups()) {
            group.for_each([this](op& operation) { fail_unanswered(operation, name()); });
        }
    }
    running_.clear();
    pool_.clear();
    stop_listening();
}

/// The coroutine keeps the engine alive. Its exception leaves the `run` of the context.
void server_engine::spawn(asio::awaitable<void> coroutine)
{
    asio::co_spawn(strand(), std::move(coroutine),
                   [self = shared_from_this()](const std::exception_ptr& failure) {
                       if (failure) {
                           std::rethrow_exception(failure);
                       }
                   });
}

void server_engine::set_alarms()
{
    const auto set = [](skein::alarm& target, auto next, auto now, std::function<void()> ring) {
        if (next == decltype(next)::max()) {
            target.clear();
        } else {
            target.set(next - now, std::move(ring));
        }
    };
    set(*alarm_, waits_.next_alarm(), steady_now(), [this] {
        waits_.on_alarm(steady_now());
        work();
    });

    // What is due but has no connection starts when a batch ends.
    const real_time now = std::chrono::steady_clock::now();
    real_time next = std::min(retries_.next_due(looked_at_), listens_until_);
    for (const real_time due : {notifier_.next_due(), gathers_until(commands_, batch_role::general),
                                gathers_until(lease_commands_, batch_role::leases)}) {
        next = due > looked_at_ ? std::min(next, due) : next;
    }
    if (!hurried_.empty()) {
        next = std::min(next, hurried_.front().ends_at);
    }
    set(*real_alarm_, next, now, [this] { work(); });
}

// Starting batches

/// The time until which a few commands wait for a group commit, although a connection is free.
///
/// A call costs the server as much as dozens of the commands in it. At a steady rate, each
/// connection would take the one or two commands that have just arrived, and those calls would keep
/// the server and all connections busy. So while a call of several commands is under way, the next
/// ones wait for its end, but only briefly. A command that meets no such call is sent at once.
real_time server_engine::gathers_until(const command_queue& waiting, batch_role role) const noexcept
{
    real_time until = real_time::min();
    if (waiting.is_empty() || waiting.size() >= commands_worth_a_call || !has_system_clock()) {
        return until;
    }
    const auto is_shared = [](const call_group& group) { return group.commands.size() > 1; };
    for (const shared_batch& current : running_) {
        if (current->role() == role && std::ranges::any_of(current->groups(), is_shared)) {
            until = std::max(until, current->started_at() + max_gathering_time);
        }
    }
    return until;
}

bool server_engine::is_due(const command_queue& waiting, batch_role role) const noexcept
{
    return !waiting.is_empty() && gathers_until(waiting, role) <= looked_at_;
}

void server_engine::start_batches()
{
    looked_at_ = std::chrono::steady_clock::now();
    const auto has_room = [this](batch_role role) { return pool_.room_for(role) != 0; };
    while (has_room(batch_role::leases) && is_due(lease_commands_, batch_role::leases)) {
        start_batch({next_lease_batch(), batch_role::leases});
    }
    // Retries come first, but blocked ones take turns with new work: they may never succeed.
    const auto is_its_turn = [&](batch_role role) {
        return has_room(role) && (role != batch_role::blocked || !was_last_blocked_);
    };
    while (std::optional<pending_batch> retry = retries_.take_due(looked_at_, is_its_turn)) {
        start_batch(*std::move(retry));
    }
    while (has_room(batch_role::general)) {
        batch groups = next_batch();
        if (groups.empty() && !is_due(commands_, batch_role::general)) {
            break;
        }
        const std::shared_ptr<const command> leader = lane_leader(groups);
        start_batch({std::move(groups), batch_role::general, leader ? leader->lane() : ""});
    }
    while (std::optional<pending_batch> retry = retries_.take_due(looked_at_, has_room)) {
        start_batch(*std::move(retry));
    }
}

/// Plain acks take a plain poll along if one is due. They never wait for one.
batch server_engine::next_lease_batch()
{
    batch groups = lease_commands_.take_batch(options_.postgres.connections);
    if (groups.size() == 1 && groups.front().has_only_plain_acks()) {
        if (wait_list::waiters due = waits_.take_plain(read_clocks()); !due.empty()) {
            add_poll(groups, std::move(due));
        }
    }
    return groups;
}

void server_engine::add_poll(batch& groups, wait_list::waiters polled) const
{
    groups.push_back({{}, std::move(polled)});
    groups.back().for_each(
        [deadline = connector_.new_deadline()](op& member) { member.gives_up_at = deadline; });
}

void server_engine::give_back(const wait_list::waiters& polled)
{
    waits_.give_back(polled);
    schedule_work();
}

batch server_engine::next_batch()
{
    batch groups = is_due(commands_, batch_role::general)
                       ? commands_.take_batch(options_.postgres.connections)
                       : batch();
    if (lane_leader(groups) != nullptr) {
        return groups;
    }
    // A wait queue has one poll under way at a time, so a delay slows all its waiters. Polls
    // therefore go behind many commands only if no other connection is left.
    if (pool_.room_for(batch_role::general) == 1 ||
        count_operations(groups) <= commands_worth_a_call) {
        for (wait_list::waiters& due : waits_.take_due(steady_now())) {
            add_poll(groups, std::move(due));
        }
    }
    outcomes_.add_notification(groups);
    return groups;
}

void server_engine::start_batch(pending_batch pending)
{
    outcomes_.drop_cancelled(pending.groups);
    if (pending.groups.empty()) {
        commands_.release_lane(pending.lane);
        schedule_work(); // for what was behind them
        return;
    }
    if (pending.role != batch_role::leases) {
        was_last_blocked_ = pending.role == batch_role::blocked;
    }
    shared_connection link = pool_.take(pending, connector_, strand());
    running_.push_back(
        std::make_shared<batch_run>(*this, std::move(pending), std::move(link), looked_at_));
    spawn(run_batch(running_.back()));
}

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
    add_poll(next, std::move(followers));
    asio::post(strand(), [this, self = shared_from_this(), served = group.waiters, result] {
        waits_.distribute(served, result_splitter(result), steady_now());
        schedule_work();
    });
    return true;
}

// Ending batches

/// Runs a batch, and settles each of its operations or queues it for a retry, whatever happens.
asio::awaitable<void> server_engine::run_batch(shared_batch current)
{
    std::exception_ptr failure;
    bool was_sent = false;
    const runtime::steady_time started_at = steady_now();
    try {
        co_await current->prepare();
        was_sent = true;
        co_await current->send();
    } catch (...) {
        failure = std::current_exception();
    }
    batch_leftovers rest = current->end();
    pending_batch& pending = rest.unsettled;
    check_connection(*current->link(), failure, rest.refusal != nullptr);
    if (has_only_abandoned_reads(pending.groups)) {
        failure = nullptr; // `withdraw` has closed the connection, which says nothing of the server
    }
    if ((failure && (was_sent || is_transient(failure))) || rest.refusal) {
        grace().note_obstacle(started_at);
    }
    if (failure && (was_sent || !is_transient(failure))) {
        outcomes_.fail(pending.groups, failure, was_sent);
    } else {
        retry_later(pending, failure ? failure : rest.refusal, false);
    }
    pending.groups = std::move(rest.blocked);
    pending.role = batch_role::blocked;
    retry_later(pending, rest.lock_failure, true);
    if (alarm_) {
        std::erase(running_, current);
        pool_.give_back(current->link());
        commands_.release_lane(pending.lane);
        schedule_work(); // not `work`, which may be the caller
    }
}

/// Closes a connection that cannot be used again. If its server is to blame, the other connections
/// look for the primary again. `failure` may be null.
void server_engine::check_connection(connection& link, const std::exception_ptr& failure,
                                     bool was_refused)
{
    if (was_refused || link.is_demoted()) {
        link.close();
        leave_server();
    }
    if (!failure) {
        return;
    }
    link.close(); // it may be inside the transaction of an upgrade
    if (holds<silent_server>(failure)) {
        leave_server();
    } else if (is_refused_connection(failure) && !pool_.shrink() && is_connection_limit(failure)) {
        make_room();
    }
}

/// Queues operations that had no effect for another attempt, which takes over the lane of
/// `pending`. Those whose time is up fail. `is_locked`: whether a lock was in their way.
void server_engine::retry_later(pending_batch& pending, const std::exception_ptr& failure,
                                bool is_locked)
{
    outcomes_.drop_cancelled(pending.groups);
    if (pending.groups.empty()) {
        return;
    }
    const bool is_last_attempt =
        !alarm_ || (is_closing_ && !is_locked && !is_connection_limit(failure));
    const real_time now = std::chrono::steady_clock::now();
    outcomes_.fail(
        take_expired(pending.groups, is_last_attempt ? real_time::max() : now, is_locked), failure,
        false);
    if (!pending.groups.empty()) {
        retries_.add({std::exchange(pending.groups, {}), pending.role,
                      std::exchange(pending.lane, {}), pending.failures},
                     now);
    }
}

// Users' transactions

/// A transaction runs on a connection of its own, and may find leases lapsed. While heartbeats or
/// renewals are due it therefore waits for `barrier_`, an empty command whose batch begins with
/// them.
void server_engine::start_transactions()
{
    if (barrier_ == nullptr && transactions_.has_waiting() && leases_.is_due()) {
        barrier_ = make_query(nullptr, sql::session::ping.unprepared());
        commands_.add(barrier_);
    }
    if (barrier_ != nullptr && !barrier_->is_complete()) {
        return;
    }
    barrier_.reset();
    while (std::shared_ptr<user_transaction> tx = transactions_.take_next()) {
        spawn(run_transaction(std::move(tx)));
    }
}

/// Runs a transaction on a thread of the pool, and settles it on the strand.
asio::awaitable<void> server_engine::run_transaction(std::shared_ptr<user_transaction> tx)
{
    tx->started_at = observed_now();
    co_await transactions_.run(tx);
    if (!tx->connection_failure || is_closing_ ||
        tx->gives_up_at <= std::chrono::steady_clock::now()) {
        outcomes_.settle(*tx);
    } else {
        if (is_refused_connection(tx->connection_failure) && !transactions_.shrink() &&
            is_connection_limit(tx->connection_failure)) {
            make_room();
        }
        co_await transactions_.retry(tx);
    }
    schedule_work();
}

// Waking waiters, and the other connections

void server_engine::start_listening()
{
    const auto on_any_change = [this] {
        waits_.notify_all_waiters();
        schedule_work();
    };
    const auto on_wake = [this](const std::string& source) {
        waits_.on_notice(source);
        schedule_work();
    };
    const auto created = std::make_shared<commit_listener>(
        strand(), connector_,
        commit_listener::callbacks{
            [this](const auto& notices) { on_notices(notices); }, on_wake, on_any_change,
            [this](const std::string& text) { log(log_level::info, text); }});
    spawn(commit_listener::run(created));
    listener_ = created;
}

/// Listening counts as work of the strand's context, so the user's `io_context::run` would never
/// return. A test with a clock of its own must not depend on real time.
void server_engine::stop_listening_if_idle() noexcept
{
    if (!listener_ || has_own_thread() || !has_system_clock() || !waits_.is_empty()) {
        listens_until_ = real_time::max();
        return;
    }
    listens_until_ = std::min(listens_until_, looked_at_ + max_idle_listening);
    if (listens_until_ <= looked_at_) {
        stop_listening();
    }
}

void server_engine::stop_listening() noexcept
{
    listens_until_ = real_time::max();
    if (listener_) {
        std::exchange(listener_, nullptr)->stop();
    }
}

void server_engine::on_notices(const std::vector<connection::notice>& notices)
{
    for (const connection::notice& notice : notices) {
        if (pool_.has_process(notice.sender)) {
            continue; // `settlement` has notified the waiters
        }
        waits_.on_notice(notice.payload);
    }
    schedule_work();
}

/// Called when one connection has found the server silent or demoted. New connections look for the
/// primary again.
void server_engine::leave_server() noexcept
{
    pool_.close_idle();
    transactions_.close_idle();
    if (listener_) {
        listener_->reconnect();
    }
}

void server_engine::make_room()
{
    leave_server();
    if (listener_) {
        listener_->give_way();
    }
}

} // namespace skein::postgres
