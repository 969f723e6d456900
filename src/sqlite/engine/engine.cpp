#include "sqlite/engine/engine.hpp"

#include "platform/paths.hpp"
#include "runtime/errors.hpp"
#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/c_api/transaction.hpp"
#include "sqlite/engine/errors.hpp"
#include "sqlite/engine/open.hpp"
#include "sqlite/engine/watch.hpp"
#include "sqlite/store/location.hpp"
#include "sqlite/store/planner_statistics.hpp"

#include <SQLiteCpp/Database.h>

#include <chrono>
#include <exception>

namespace skein::sqlite::engine {

namespace {

// How often to look for the statistics of ANALYZE. A plan for a small queue becomes slow only after
// the queue has grown for a while.
constexpr std::chrono::seconds statistics_check_interval{1};

} // namespace

file_engine::open_file::open_file(file_engine& owner, std::unique_ptr<SQLite::Database> opened)
    : database(std::move(opened)), connection(database->getHandle()), tables(connection),
      files(connection, owner.time().make_alarm(owner.strand()), [&owner] { owner.work(); }),
      space(connection, owner.options_.sqlite.log_size), commits(owner, *database, space),
      reads(owner, {*database, tables, commits.guard(), files}, owner.events(), owner.strand(),
            owner.can_use_read_threads(connection), [&owner] { owner.schedule_work(); }),
      checkpoints(owner, connection, space),
      other_commits(
          connection, owner.forks(), owner.time(), owner.strand(),
          std::chrono::ceil<std::chrono::microseconds>(owner.options_.sqlite.watch_interval),
          [this, &owner] { return owner.make_hint(connection); },
          [this, &owner] {
              has_other_commits = true;
              owner.grace().notice_step_back();
              waiters.notice_other_commit(tables);
              owner.work();
          }),
      lock(owner.time().make_alarm(owner.strand()), owner.read_clocks(),
           [&owner] { owner.is_close_requested() ? owner.schedule_work() : owner.work(); }),
      polls(waiters, tables, owner.time(), owner.name()),
      deadline(waiters, tables, owner.forks(), owner.time(),
               owner.time().make_alarm(owner.strand()), [&owner] { owner.work(); })
{
}

std::shared_ptr<file_engine> file_engine::open(const asio::any_io_executor& strand,
                                               const std::filesystem::path& path,
                                               database_options options)
{
    std::shared_ptr<file_engine> engine;
    try {
        engine = adopt(new file_engine(strand, resolve(path), checked_options(std::move(options))));
    } catch (const sqlite::api_error& failure) {
        throw to_error(failure, platform::to_utf8(path));
    }
    engine->log(log_level::info, "opened, SQLite " + std::string(sqlite3_libversion()));
    return engine;
}

file_engine::file_engine(asio::any_io_executor strand, std::filesystem::path path,
                         database_options options)
    : engine(platform::to_utf8(path), std::move(strand), options), path_(std::move(path)),
      options_(std::move(options)), out_of_memory_(memory_error(name())),
      file_(std::make_unique<open_file>(*this, open_database(path_, options_)))
{
    set_length_limit(file_->connection.length_limit());
    for (const store::location_risk& risk :
         store::location_risks(sqlite::database_file(file_->connection))) {
        log(log_level::warning, risk.problem + "; " + risk.advice);
    }
}

void file_engine::accept(const std::shared_ptr<runtime::operation>& op)
{
    switch (static_cast<file_operation&>(*op).op_category()) {
    case file_operation::category::write:
        accept_write(std::static_pointer_cast<write_op>(op));
        break;
    case file_operation::category::read:
        file_->reads.add(std::static_pointer_cast<read_op>(op));
        break;
    case file_operation::category::wait:
        file_->waiters.add(std::static_pointer_cast<waiter>(op), steady_now());
        break;
    }
}

void file_engine::accept_write(std::shared_ptr<write_op> op)
{
    // Fail it now, because the next attempt to take the lock may be some time away.
    if (file_->lock.is_waiting() && !op->waits_for_lock()) {
        op->complete(std::make_exception_ptr(busy_error(name())));
        return;
    }
    file_->pending_writes.push_back(std::move(op));
}

void file_engine::withdraw(const std::shared_ptr<runtime::operation>& op)
{
    switch (static_cast<file_operation&>(*op).op_category()) {
    case file_operation::category::write:
        std::erase(file_->pending_writes, op);
        break;
    case file_operation::category::read:
        if (!file_->reads.remove(static_cast<read_op&>(*op))) {
            return; // its thread is about to finish it
        }
        break;
    case file_operation::category::wait:
        // A cancellation can overtake its operation, which is then not queued yet.
        if (auto& cancelled = static_cast<waiter&>(*op); wait_list::contains(cancelled)) {
            file_->waiters.remove(cancelled);
        }
        break;
    }
    op->complete(runtime::cancelled_failure());
}

/// Runs repeatedly until the database is closed: when the reads on other threads have ended, for
/// each attempt to take the lock, and for each ack or other decision that arrives meanwhile.
void file_engine::shut_down()
{
    self_ = shared_from_this(); // the last handle may be gone
    file_->waiters.fail_all(closed());
    finish_writes();
    // Nobody could advance a test's clock while the destructor of the database waits.
    fail_writes(/*spares_decisions=*/has_system_clock() || !is_disowned());
    file_->reads.fail_all(closed());
    const bool have_reads_ended = file_->reads.stop(closed());
    if (have_reads_ended && file_->pending_writes.empty()) {
        file_->lock.reset_backoff();
        arm_timers();
        finish_closing();
    }
}

void file_engine::fail_writes(bool spares_decisions) noexcept
{
    for (const std::shared_ptr<write_op>& op : file_->pending_writes) {
        if (!spares_decisions || !op->is_allowed_while_closing()) {
            op->complete(std::make_exception_ptr(closed()));
        }
    }
    std::erase_if(file_->pending_writes, [](const auto& op) { return op->is_complete(); });
}

void file_engine::commit_without_strand(
    std::span<const std::shared_ptr<runtime::operation>> unaccepted)
{
    file_->waiters.fail_all(closed());
    fail_writes(/*spares_decisions=*/true);
    for (const std::shared_ptr<runtime::operation>& op : unaccepted) {
        if (op->is_allowed_while_closing() && !op->is_local()) {
            accept(op);
        }
    }
    if (has_system_clock()) { // no timer is left to wait for the lock
        const duration patience =
            std::min<duration>(options_.sqlite.busy_timeout, std::chrono::hours{1});
        file_->database->setBusyTimeout(static_cast<int>(patience / std::chrono::milliseconds{1}));
    }
    for (bool has_lock = true; has_lock && !file_->pending_writes.empty();) {
        file_->files.check();
        has_lock = file_->commits.run(file_->pending_writes, file_->waiters);
    }
}

/// Runs the operations submitted before the close, unless another process holds the lock.
void file_engine::finish_writes()
{
    file_->lock.reset_backoff();
    do {
        work();
    } while (!(file_->pending_writes.empty() && file_->reads.waiting().empty()) &&
             !file_->lock.is_pausing());
}

bool file_engine::take_late_arrivals()
{
    if (file_->lock.is_waiting()) {
        return false; // `accept_write` would fail some of them as busy
    }
    if (grace().has_reason()) {
        return false; // they may use a transport whose leases this batch has not renewed
    }
    return accept_late_arrivals() &&
           !file_->files.is_replaced_or_gone(); // if so, `work` fails them
}

bool file_engine::queue_overdue_heartbeats()
{
    // Heartbeats may need several batches, and would never end if each batch started them over.
    if (const auto last = file_->last_heartbeat.lock(); last && !last->is_complete()) {
        return true;
    }
    const std::vector<std::shared_ptr<runtime::operation>> heartbeats = overdue_heartbeats();
    if (heartbeats.empty()) {
        return false;
    }
    for (const std::shared_ptr<runtime::operation>& heartbeat : heartbeats) {
        file_->pending_writes.push_front(std::static_pointer_cast<write_op>(heartbeat));
    }
    file_->last_heartbeat = heartbeats.front();
    return true;
}

/// Runs what can run now, then arms the timers. In a forked child that runs its parent's context,
/// the parent's alarms also reach this function.
void file_engine::work()
{
    if (is_forked_child() || file_->lock.is_pausing()) {
        return;
    }
    try {
        work_or_fail();
    } catch (const std::bad_alloc&) {
        fail_everything(out_of_memory_);
    }
}

void file_engine::work_or_fail()
{
    try {
        run_once();
    } catch (const sqlite::api_error& failure) {
        if (failure.is_busy()) {
            wait_for_lock();
        } else {
            const error reason = to_error(failure, name());
            count_failure(reason);
            fail_everything(reason);
        }
    } catch (const error& lost) {
        abandon_file(lost);
    }
}

/// Runs at most one batch, so that other handlers of the executor get their turn.
void file_engine::run_once()
{
    // If the file was replaced, nothing in the old one may be reported or acknowledged.
    file_->files.check();
    file_->other_commits.prepare();
    const bool has_waited = file_->lock.is_waiting();
    const runtime::steady_time tried = has_waited ? steady_now() : runtime::steady_time();
    const bool is_done = file_->reads.run_some() && (!wants_to_write() || write_batch());
    file_->polls.serve_readers();
    watch_for_waiters();
    // A checkpoint may call the user's `on_open`.
    if (std::exchange(file_->has_other_commits, false) && !is_disowned()) {
        file_->checkpoints.run_for_other_writers();
    }
    if (is_done && has_waited) {
        grace().end_obstacle(tried);
        emit_lock_wait(tried);
    }
    if (!is_done) {
        wait_for_lock();
    } else if (!file_->lock.is_pausing()) {
        arm_timers(); // even if more work is left, because that may never end
        if (has_more()) {
            schedule_work();
        }
    }
}

/// Watches only if a waiter has found nothing, because starting and stopping the watch costs more
/// than a claim.
void file_engine::watch_for_waiters()
{
    if (!file_->waiters.has_blocking()) {
        return;
    }
    if (file_->other_commits.start()) {
        file_->waiters.set_all_dirty(); // another process may have committed since they polled
    }
    file_->files.start();
}

bool file_engine::wants_to_write()
{
    return !file_->pending_writes.empty() ||
           (file_->polls.any_has_work() && !file_->failures.is_pausing(steady_now()));
}

/// Returns false if another process holds the lock.
bool file_engine::write_batch()
{
    if (file_->lock.should_yield()) {
        file_->lock.pause();
        return true;
    }
    if (!is_disowned()) {
        file_->checkpoints.copy_growth();
    }
    const runtime::steady_time begin = steady_now();
    is_lock_taken_ = true;
    const bool has_run = file_->commits.run(file_->pending_writes, file_->waiters);
    is_lock_taken_ = !has_run;
    const bool lacks_space = throttle().take_lack_of_space();
    if (lacks_space && !is_disowned()) {
        file_->checkpoints.make_room();
    }
    if (!has_run) {
        return false;
    }
    file_->lock.on_success(begin, steady_now());
    file_->tables.settle();
    if (remove_statistics_if_due()) {
        log(log_level::info,
            "removed the statistics that ANALYZE has made of skein's tables, since "
            "they would slow down claims; those of other tables stay");
    }
    file_->waiters.set_dirty_by_prefix(commit_waiter::key_prefix);
    if (file_->other_commits.on_own_commit()) {
        file_->waiters.notice_other_commit(file_->tables);
    }
    if (!is_disowned()) { // a checkpoint may call the user's `on_open`
        file_->checkpoints.run_if_due();
    }
    // A batch that will be repeated has not failed yet, but it must not end a streak of failures.
    if (!lacks_space || file_->commits.last().failure) {
        handle_outcome();
    }
    return true;
}

/// Removes the planner's statistics about our tables, in a transaction of its own that waits for no
/// lock; `sqlite/store/planner_statistics.hpp` explains why. Returns whether there were any.
bool file_engine::remove_statistics_if_due() noexcept
{
    const runtime::steady_time now = steady_now();
    std::optional<runtime::steady_time>& checked_at = file_->statistics_checked_at;
    if (checked_at && now - *checked_at < statistics_check_interval) {
        return false;
    }
    checked_at = now;
    const sqlite::connection connection = file_->connection;
    try {
        return store::has_planner_statistics(connection) &&
               sqlite::atomic_write(connection, "skein_statistics").run([connection] {
                   return store::remove_planner_statistics(connection);
               });
    } catch (const std::exception&) {
        return false; // no caller waits for this, and the next check tries again
    }
}

/// A single failed batch may be the fault of one operation, which receives the error. If none has
/// received it, or if failures repeat, the wait queues that need to write fail too; otherwise they
/// would retry forever.
void file_engine::handle_outcome()
{
    const committer::outcome& last = file_->commits.last();
    if (!last.failure) {
        file_->failures.end();
    } else if (count_failure(*last.failure) > 1 || !last.is_reported) {
        file_->polls.fail_writers(*last.failure);
    }
}

int file_engine::count_failure(const error& reason)
{
    const runtime::steady_time now = steady_now();
    grace().note_obstacle(now);
    const int streak = file_->failures.add(now);
    if (streak == 2) {
        log(log_level::warning,
            std::string(
                "nothing can be written; waiting operations are retried after growing pauses: ") +
                reason.what());
    }
    return streak;
}

/// The wait alarm is not set between attempts to take the lock, so each attempt also expires the
/// waiters.
void file_engine::wait_for_lock()
{
    const error busy = busy_error(name());
    const runtime::steady_time now = steady_now();
    const auto timeout = std::chrono::ceil<std::chrono::nanoseconds>(options_.sqlite.busy_timeout);
    const std::size_t timed_out = fail_overdue(file_->pending_writes, now, timeout, busy) +
                                  fail_overdue(file_->reads.waiting(), now, timeout, busy) +
                                  file_->waiters.fail_overdue(now, timeout, busy);
    file_->deadline.pass_time();
    grace().note_obstacle(now);
    file_->lock.on_contention(now, timed_out);
    file_->lock.pause();
}

void file_engine::emit_lock_wait(runtime::steady_time end)
{
    const auto [since, timed_out] = file_->lock.end_wait();
    events().emit_storage(storage_event::lock_awaited{end - since, timed_out});
}

/// Fails all operations, when something other than a lock keeps them from running.
void file_engine::fail_everything(const error& failure)
{
    const std::size_t failed =
        file_->pending_writes.size() + file_->reads.waiting().size() + file_->waiters.size();
    if (failed != 0) {
        events().emit_storage(storage_event::commit_failed{failed, failure});
    }
    file_->lock.end_wait();
    is_lock_taken_ = false;
    for (const auto& op : file_->pending_writes) {
        op->complete(std::make_exception_ptr(failure));
    }
    file_->pending_writes.clear();
    file_->reads.fail_all(failure);
    file_->waiters.fail_all(failure);
    arm_timers();
}

/// Called when the file was replaced or deleted, and again for every later operation.
void file_engine::abandon_file(const error& reason)
{
    if (!file_->is_lost) {
        file_->is_lost = true;
        log(log_level::warning,
            "the file, its -wal or its -shm was replaced or deleted while it was open; "
            "every operation fails from now on");
    }
    file_->reads.stop(reason);
    fail_timers(reason);
    fail_everything(reason);
}

/// Sets the wait alarm, and stops watching if no waiter is left.
void file_engine::arm_timers()
{
    if (!file_->waiters.has_blocking()) {
        file_->other_commits.stop();
        file_->files.stop();
    }
    if (file_->failures.is_pausing(steady_now()) && file_->waiters.has_dirty()) {
        file_->deadline.set(file_->failures.pause_end());
    } else if (file_->waiters.has_blocking()) {
        file_->deadline.set();
    } else {
        file_->deadline.clear();
    }
}

bool file_engine::has_more() const
{
    return !file_->pending_writes.empty() || !file_->reads.waiting().empty() ||
           (file_->waiters.has_dirty() && !file_->failures.is_pausing(steady_now()));
}

void file_engine::release() noexcept
{
    self_.reset();
    is_lock_taken_ = false;
    fail_writes(/*spares_decisions=*/false);
    file_->reads.end(closed());
    file_->waiters.fail_all(closed());
    registry_.disconnect_all();
    file_.reset();
    log(log_level::info, "closed");
}

/// A test with its own clock drives the strand by hand, and expects all work to happen there.
bool file_engine::can_use_read_threads(sqlite::connection connection) const
{
    return has_system_clock() && journal_of(connection) == "wal" &&
           !sqlite::is_unlocked(connection) && !is_locked_exclusively(connection);
}

configured_hint file_engine::make_hint(sqlite::connection connection) const
{
    // With a test's clock, nothing may happen unless the test causes it.
    const bool is_off = options_.sqlite.watch == watch::automatic && !has_system_clock();
    return is_off ? configured_hint()
                  : make_configured_hint(*this, options_.sqlite.watch, strand(), connection);
}

} // namespace skein::sqlite::engine
