#include "sqlite/engine/commit.hpp"

#include "runtime/errors.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/engine/errors.hpp"
#include "sqlite/engine/open.hpp"

#include <SQLiteCpp/Database.h>

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <new>
#include <utility>

namespace skein::sqlite::engine {

namespace {

constexpr const char* savepoint_name = "skein_unit";

// Other processes need the write lock too, so no batch may hold it for long.
constexpr std::size_t max_batch_size = 1000;
constexpr std::chrono::milliseconds max_batch_duration{25};

// How many writes run together, or waiters are served, before the clock is read again.
constexpr std::size_t max_group_size = 512;

/// Reserves capacity before an operation is moved out of its queue, so that a failed allocation
/// cannot lose it.
template <class Value>
void make_room(std::vector<Value>& values, std::size_t count)
{
    if (values.capacity() - values.size() < count) {
        values.reserve(std::max(2 * values.capacity(), values.size() + count));
    }
}

/// With a rollback journal, a commit needs the exclusive lock, which readers in other processes can
/// deny; taking it at the beginning rules that out. With a write-ahead log, EXCLUSIVE is the same
/// as IMMEDIATE. The file's actual mode counts, because SQLite may have refused the one in the
/// options.
std::string begin_statement(sqlite::connection connection)
{
    return journal_of(connection) == "wal" ? "BEGIN IMMEDIATE" : "BEGIN EXCLUSIVE";
}

} // namespace

committer::committer(file_engine& owner, SQLite::Database& database, store::disk_space& space)
    : owner_(owner), database_(database), connection_(database.getHandle()), time_(owner.time()),
      file_(owner.name()), sink_(owner.events()), space_(space), throttle_(space),
      guard_(owner_, connection_, savepoint_name), events_(sink_, connection_),
      begin_(connection_, begin_statement(connection_)), commit_(connection_, "COMMIT"),
      rollback_(connection_), savepoint_(connection_, savepoint_name)
{
}

bool committer::run(std::deque<std::shared_ptr<write_op>>& writes, wait_list& waiters)
{
    if (!begin()) {
        return false;
    }
    try {
        batch current = make_batch(waiters);
        run_urgent_work(writes, waiters, current);
        // Operations that arrive meanwhile share this commit. Otherwise the callers resumed by the
        // previous commit would be split over two batches, because the first of them already wakes
        // the strand.
        do {
            run_writes(writes, current);
            serve_queues(waiters, current);
        } while (can_continue() && owner_.take_late_arrivals());
        if (has_lost_lock_) {
            requeue(writes);
            return false;
        }
        commit_and_complete(current, writes, waiters);
        return true;
    } catch (...) {
        abandon(std::current_exception());
        throw;
    }
}

batch committer::make_batch(wait_list& waiters)
{
    started_ = time_.steady_now();
    owner_.tables().notice_changes();
    space_.begin_transaction();
    return {owner_, database_, time_, waiters, events_};
}

/// Saves the leases that are in danger, and then serves the waiters for whom the last batch had no
/// room.
void committer::run_urgent_work(std::deque<std::shared_ptr<write_op>>& writes, wait_list& waiters,
                                batch& batch)
{
    renew_lapsed_leases(batch);
    // On a full disk, new heartbeats could fill each of the small batches.
    const bool is_catching_up = throttle_.is_limiting() && !writes.empty();
    if ((is_catching_up || !owner_.queue_overdue_heartbeats()) && waiters_go_first_) {
        serve_queues(waiters, batch);
    }
}

/// Fails the batch when there is no memory to keep track of it. Each operation gets its own
/// exception, because the original is destroyed on the strand while other threads could still read
/// it.
void committer::abandon(const std::exception_ptr& failure) noexcept
{
    const auto own_failure = [&] {
        const std::exception_ptr translated = translate(failure, file_);
        return translated == failure ? std::make_exception_ptr(std::bad_alloc()) : translated;
    };
    rollback_.run();
    for (const member& entry : members_) {
        entry.op->complete(own_failure());
    }
    for (const std::shared_ptr<waiter>& unserved : unserved_) {
        unserved->complete(own_failure());
    }
    reset();
}

bool committer::begin()
{
    rollback_.run(); // in case a transaction is still open
    rollback_.prepare();
    try {
        begin_.run();
        return true;
    } catch (const sqlite::api_error& failure) {
        if (failure.is_busy()) {
            return false;
        }
        throw;
    }
}

/// Each kind of lease is a step of its own, whose failure fails no operation.
void committer::renew_lapsed_leases(batch& batch)
{
    runtime::lease_grace& grace = owner_.grace();
    // A renewal cannot be made smaller, so it waits while only the smallest batch fits on the disk.
    if (!grace.look() || owner_.options().read_only || throttle_.is_last_try()) {
        return;
    }
    for (const store::schema* const target : owner_.renewer().schemas()) {
        const std::optional<runtime::lease_renewal> renewal =
            grace.renewal_for(target->record.name);
        if (!renewal || batch_error_ || has_lost_lock_) {
            continue;
        }
        const std::exception_ptr failure = run_undoable(
            batch, false, [&] { lease_renewer::renew(*target, *renewal, grace, batch); });
        if (failure && grace.note_failure(*renewal)) {
            owner_.log(log_level::info,
                       "lapsed leases were not renewed: " + runtime::text_of(failure));
        }
    }
}

void committer::run_writes(std::deque<std::shared_ptr<write_op>>& writes, batch& batch)
{
    while (!writes.empty() && can_continue()) {
        const std::size_t first = members_.size();
        const bool is_callback = writes.front()->is_callback();
        const std::exception_ptr failure =
            run_undoable(batch, is_callback, [&] { run_groups(writes, batch); });
        if (failure) {
            handle_failure(first, failure, writes, batch);
        }
    }
}

/// Handles the failure of a step whose writes are the members from `first` on.
void committer::handle_failure(std::size_t first, const std::exception_ptr& failure,
                               std::deque<std::shared_ptr<write_op>>& writes, batch& batch)
{
    const std::size_t tried = members_.size() - first;
    if (tried == 0 && !writes.empty()) {
        // The savepoint itself failed. Fail the first write, or it would be retried forever.
        members_.push_back({writes.front(), failure});
        writes.pop_front();
    } else if (tried == 1 || batch_error_) {
        members_.back().failure = failure; // the last one caused it
    } else if (!has_lost_lock_) {
        run_one_by_one(first, batch);
    }
}

/// Runs writes from the front of the queue, as one step. A callback is a step of its own, because
/// it cannot be repeated.
void committer::run_groups(std::deque<std::shared_ptr<write_op>>& writes, batch& batch)
{
    const std::size_t first = members_.size();
    bool has_callback = false;
    while (!writes.empty() && !has_callback && has_room()) {
        has_callback = writes.front()->is_callback();
        if (has_callback && members_.size() != first) {
            return;
        }
        take_group(writes);
        if (group_.size() == 1) {
            run_write(*group_.front(), batch);
        } else if (!group_.empty()) {
            group_.front()->run_together(group_, batch);
        }
        if (!space_.is_ample()) {
            return; // only new work may be refused, so each kind of write is checked by itself
        }
    }
}

/// Moves the first write, and the following ones of the same kind, from the queue to `members_` and
/// `group_`.
void committer::take_group(std::deque<std::shared_ptr<write_op>>& writes)
{
    group_.clear();
    while (!writes.empty() && group_.size() < max_group_size && !is_full()) {
        write_op& next = *writes.front();
        if (!group_.empty() && (next.kind() == nullptr || next.kind() != group_.front()->kind())) {
            return;
        }
        if (next.is_abandoned()) {
            next.complete(runtime::cancelled_failure());
        }
        if (next.is_complete()) {
            writes.pop_front();
            return; // the next one may be a callback
        }
        make_room(group_, 1);
        make_room(members_, 1);
        members_.push_back({std::move(writes.front()), nullptr});
        group_.push_back(&next);
        writes.pop_front();
    }
}

void committer::run_one_by_one(std::size_t first, batch& batch)
{
    for (std::size_t index = first; index < members_.size() && !batch_error_ && !has_lost_lock_;
         ++index) {
        auto& op = static_cast<write_op&>(*members_[index].op);
        members_[index].failure = run_undoable(batch, false, [&] { run_write(op, batch); });
    }
}

void committer::run_write(write_op& op, batch& batch)
{
    if (op.is_callback()) {
        const callback_guard::scope guarded(guard_, callback_guard::mode::writing);
        events_.run_callback([&] { op.run_for_caller([&] { op.run(batch); }); });
    } else {
        op.run(batch);
    }
}

void committer::serve_queues(wait_list& waiters, batch& batch)
{
    if (waiters.has_dirty()) {
        renew_lapsed_leases(batch); // the clock may have stepped during the writes
    }
    waiters.visit_dirty([&](wait_queue& queue) {
        // Waiters that only read are served after the commit.
        const bool needs_batch =
            queue.waiters.front()->role() == waiter::kind::taker || queue.has_work;
        if (can_continue() && needs_batch) {
            serve_queue(queue, waiters, batch);
        }
        return can_continue();
    });
}

void committer::serve_queue(wait_queue& queue, wait_list& waiters, batch& batch)
{
    std::size_t limit = max_group_size;
    while (can_continue()) {
        const std::vector<waiter*> tried = front_waiters(queue, limit, waiters);
        if (tried.empty()) {
            return;
        }
        make_room(members_, tried.size());
        const clock::wall_time polled_at = time_.wall_now();
        serve_result result;
        const std::exception_ptr failure =
            run_undoable(batch, false, [&] { result = serve(tried, batch); });
        if (failure && !batch_error_ && tried.front()->is_claim() &&
            runtime::is_disk_full(failure) && throttle_.halve()) {
            continue;
        }
        if (failure && !batch_error_ && tried.size() > 1) {
            limit = 1; // retry one by one
            continue;
        }
        const std::size_t leaving = failure ? 1 : result.served;
        for (std::size_t index = 0; index < leaving; ++index) {
            members_.push_back({waiters.remove(*tried[index]), failure});
        }
        queue.locked_since.reset();
        if (!failure && leaving < tried.size()) {
            if (result.is_finished) {
                make_room(unserved_, queue.immediate_count);
                std::ranges::move(waiters.put_to_sleep(queue, polled_at, result.next_poll),
                                  std::back_inserter(unserved_));
            }
            return;
        }
    }
}

serve_result committer::serve(const std::vector<waiter*>& waiters, batch& batch)
{
    const bool is_claim = waiters.front()->is_claim();
    const serve_result result = waiters.front()->serve(waiters, &batch);
    if (is_claim) {
        throttle_.check_claim(batch);
    }
    return result;
}

/// Returns the waiters at the front of the queue, and cancels the abandoned ones among them.
std::vector<waiter*> committer::front_waiters(wait_queue& queue, std::size_t limit,
                                              wait_list& waiters)
{
    std::vector<waiter*> front;
    for (auto next = queue.waiters.begin(); next != queue.waiters.end() && front.size() < limit;) {
        waiter& next_waiter = **next++;
        if (next_waiter.is_abandoned()) {
            waiters.remove(next_waiter)->complete(runtime::cancelled_failure());
        } else {
            front.push_back(&next_waiter);
        }
    }
    return front;
}

/// Runs one step so that a failure undoes only this step. Returns the failure, if any.
template <class Work>
std::exception_ptr committer::run_undoable(batch& batch, bool is_callback, Work work)
{
    const std::size_t actions = batch.actions();
    const std::size_t events = events_.size();
    const bool has_savepoint = has_worked_ || is_callback;
    std::exception_ptr failure;
    try {
        if (has_savepoint) {
            savepoint_.begin();
        }
        has_worked_ = true;
        throttle_.begin_step(batch);
        work();
        if (connection_.in_transaction()) {
            check_step(batch);
        }
        if (has_savepoint && connection_.in_transaction()) {
            savepoint_.release();
        }
    } catch (...) {
        failure = translate(std::current_exception(), file_);
        batch.discard_actions_from(actions);
        events_.discard_from(events);
        throttle_.note_failure(failure);
    }
    batch.discard_checks();
    // Whatever the error code is, the batch is lost once SQLite has ended the transaction.
    if (!connection_.in_transaction()) {
        batch_error_ = lost_batch_error(failure, connection_, file_);
    } else if (failure) {
        undo(has_savepoint, failure);
    }
    return failure;
}

/// Fails a step that would otherwise harm the other operations.
void committer::check_step(batch& batch)
{
    batch.run_checks();
    if (connection_.has_violated_foreign_keys()) { // a deferred violation would fail the commit
        throw sqlite::api_error(SQLITE_CONSTRAINT_FOREIGNKEY, "FOREIGN KEY constraint failed");
    }
    space_.check_write();
}

void committer::undo(bool has_savepoint, const std::exception_ptr& failure)
{
    try {
        if (has_savepoint) {
            savepoint_.undo();
        } else {
            rollback_.run();
            has_worked_ = false;
            has_lost_lock_ = !begin();
        }
    } catch (const std::exception&) {
        batch_error_ = lost_batch_error(failure, connection_, file_);
    }
}

/// Called when another process took the lock during a restart. Nothing was written, so the writes
/// that did not fail return to the front of the queue.
void committer::requeue(std::deque<std::shared_ptr<write_op>>& writes)
{
    for (; !members_.empty(); members_.pop_back()) {
        member& last = members_.back();
        if (last.failure) {
            ++unreported_failures_;
            last.op->complete(std::move(last.failure));
        } else {
            writes.push_front(std::static_pointer_cast<write_op>(last.op));
        }
    }
    reset();
}

void committer::commit_and_complete(batch& batch, std::deque<std::shared_ptr<write_op>>& writes,
                                    wait_list& waiters)
{
    waiters_go_first_ = !waiters_go_first_ && !has_room() && waiters.has_dirty();
    if (!batch_error_) {
        commit();
    }
    if (batch_error_) {
        rollback_.run();
        waiters.set_all_dirty(); // what the wait queues found was rolled back
    }
    const bool is_repeated = throttle_.end_batch(batch_error_);
    if (is_repeated) {
        repeat_later(writes, waiters);
    }
    const bool is_reported = !members_.empty() || !unserved_.empty();
    if (is_reported || !is_repeated) {
        complete_members(batch);
    }
    last_ = is_repeated ? outcome() : outcome{batch_error_, is_reported};
    reset();
}

/// Takes the writes and claims out of a batch that was rolled back, and queues them in their order.
void committer::repeat_later(std::deque<std::shared_ptr<write_op>>& writes, wait_list& waiters)
{
    members_.reserve(members_.size() + unserved_.size());
    for (std::shared_ptr<waiter>& unserved : std::exchange(unserved_, {})) {
        members_.push_back({std::move(unserved), nullptr});
    }
    std::ptrdiff_t position = 0;
    for (auto entry = members_.begin(); entry != members_.end();) {
        const bool is_write = entry->op->op_category() == file_operation::category::write;
        if (is_write && !static_cast<write_op&>(*entry->op).is_callback()) {
            writes.insert(writes.begin() + position++,
                          std::static_pointer_cast<write_op>(entry->op));
        } else if (!is_write && static_cast<waiter&>(*entry->op).is_claim()) {
            waiters.add(std::static_pointer_cast<waiter>(entry->op), time_.steady_now());
        } else {
            ++entry;
            continue;
        }
        entry = members_.erase(entry);
    }
    waiters.set_all_dirty();
}

void committer::commit()
{
    if (sink_.has_observer()) {
        commit_begun_ = time_.steady_now();
    }
    try {
        space_.check_transaction();
        commit_.run();
    } catch (const sqlite::api_error& failure) {
        batch_error_ = to_error(failure, file_);
    }
    committed_ = time_.steady_now();
    if (!batch_error_) {
        owner_.grace().note_access(started_, committed_);
    }
}

void committer::reset() noexcept
{
    members_.clear();
    unserved_.clear();
    events_.discard_from(0);
    batch_error_.reset();
    has_worked_ = false;
    has_lost_lock_ = false;
}

/// Must not fail: everything that it needs was allocated before the commit.
void committer::complete_members(batch& batch) noexcept
{
    if (!batch_error_) {
        batch.run_actions();
    }
    if (sink_.has_observer()) {
        emit_batch_finished();
    }
    runtime::caller_group callers;
    for (member& entry : members_) {
        if (entry.failure) {
            entry.op->complete(std::move(entry.failure), callers);
        } else if (batch_error_) {
            entry.op->complete(std::make_exception_ptr(*batch_error_), callers);
        } else {
            entry.op->committed();
            entry.op->complete(nullptr, callers);
        }
    }
    for (const std::shared_ptr<waiter>& unserved : unserved_) {
        unserved->complete(batch_error_ ? std::make_exception_ptr(*batch_error_) : nullptr,
                           callers);
    }
}

/// Called before any caller is resumed, so that the observer's counts never lag behind what a
/// caller knows.
void committer::emit_batch_finished() noexcept
{
    if (batch_error_) {
        sink_.emit_storage(storage_event::commit_failed{members_.size(), *batch_error_});
        return;
    }
    try {
        events_.flush();
    } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): drops the other events
    }
    const auto failed = std::ranges::count_if(members_, &member::has_failed);
    sink_.emit_storage(storage_event::commit_finished{
        .duration = committed_ - started_,
        .operations = unreported_failures_ + members_.size(),
        .failed = unreported_failures_ + static_cast<std::size_t>(failed),
        .commit = committed_ - commit_begun_});
    unreported_failures_ = 0;
}

bool committer::can_continue() const
{
    return !batch_error_ && !has_lost_lock_ && has_room();
}

bool committer::is_full() const noexcept
{
    return members_.size() >= max_batch_size || std::ssize(members_) >= throttle_.max_rows();
}

bool committer::has_room() const
{
    return !is_full() && time_.steady_now() - started_ < max_batch_duration;
}

} // namespace skein::sqlite::engine
