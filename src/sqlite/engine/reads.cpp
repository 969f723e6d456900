#include "sqlite/engine/reads.hpp"

#include "platform/paths.hpp"
#include "platform/process.hpp"
#include "runtime/asio.hpp"
#include "runtime/errors.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/engine/errors.hpp"
#include "sqlite/engine/open.hpp"
#include "sqlite/engine/read_limit.hpp"

#include <SQLiteCpp/Database.h>

#include <algorithm>
#include <utility>

namespace skein::sqlite::engine {

namespace {

// How long reads may occupy the strand before other operations get their turn.
constexpr std::chrono::milliseconds max_time_on_strand{25};

// Longer than the usual interval of monitoring, so that a program that polls its counts keeps the
// connection and its cache.
constexpr std::chrono::seconds thread_idle_timeout{30};

} // namespace

reader::reader(const file_engine& owner, SQLite::Database& database, store::file_tables& tables,
               callback_guard& guard)
    : owner_(owner), file_(platform::to_utf8(owner.path())), database_(database), tables_(tables),
      guard_(guard), connection_(database.getHandle()), begin_(connection_, "BEGIN"),
      take_snapshot_(connection_, "SELECT 1 FROM sqlite_schema LIMIT 1"), rollback_(connection_)
{
}

bool reader::run(read_op& op)
{
    const std::optional<runtime::steady_time> started = owner_.observed_now();
    read_outcome outcome;
    try {
        if (!begin()) {
            return false;
        }
        tables_.notice_changes();
        const callback_guard::scope guarded(guard_, callback_guard::mode::reading);
        op.run({database_, tables_});
    } catch (...) {
        outcome.failure = translate(std::current_exception(), file_);
    }
    rollback_.run();
    if (started) {
        outcome.duration = owner_.steady_now() - *started;
    }
    op.outcome = std::move(outcome);
    return true;
}

bool reader::begin()
{
    rollback_.run(); // in case a transaction is still open
    rollback_.prepare();
    begin_.run();
    try {
        take_snapshot_.run();
        return true;
    } catch (const sqlite::api_error& failure) {
        if (!failure.is_busy()) {
            throw;
        }
    }
    rollback_.run();
    return false;
}

struct read_thread::own_connection {
    explicit own_connection(const file_engine& owner)
        : database(open_secondary(owner.path(), owner.options(), connection_role::reader)),
          guard(owner, sqlite::connection(database->getHandle()), {}),
          tables(sqlite::connection(database->getHandle())), reads(owner, *database, tables, guard)
    {
    }

    std::unique_ptr<SQLite::Database> database;
    callback_guard guard;
    store::file_tables tables;
    reader reads;
};

read_thread::read_thread(const file_engine& owner, sqlite::file_identity file,
                         std::function<void()> wake, std::chrono::seconds idle_timeout)
    : owner_(owner), file_(std::move(file)), wake_(std::move(wake)), idle_timeout_(idle_timeout)
{
}

read_thread::~read_thread()
{
    join();
}

bool read_thread::add(const std::shared_ptr<read_op>& op)
{
    read_list node{op};
    const std::lock_guard lock(mutex_);
    if (stop_reason_) {
        return false;
    }
    if (!is_alive_) {
        join(); // the old thread no longer needs the lock
        thread_ = platform::start_background_thread("skein read", [this] { work(); });
        is_alive_ = true;
    }
    waiting_.splice(waiting_.end(), node);
    changed_.notify_one();
    return true;
}

bool read_thread::cancel(const read_op& op)
{
    const auto is_target = [&](const auto& queued) { return queued.get() == &op; };
    const std::lock_guard lock(mutex_);
    if (const auto position = std::ranges::find_if(waiting_, is_target);
        position != waiting_.end()) {
        (*position)->outcome.emplace().failure = runtime::cancelled_failure();
        ended_.splice(ended_.end(), waiting_, position);
        return true;
    }
    if (std::ranges::any_of(running_, is_target)) {
        if (opened_) {
            sqlite3_interrupt(opened_->database->getHandle());
        }
        return true;
    }
    return std::ranges::any_of(ended_, is_target);
}

read_list read_thread::take_ended() noexcept
{
    const std::lock_guard lock(mutex_);
    return std::exchange(ended_, {});
}

void read_thread::stop(const error& reason) noexcept
{
    const std::lock_guard lock(mutex_);
    stop_reason_ = reason;
    ended_.splice(ended_.end(), waiting_);
    for (const auto& op : ended_) {
        op->outcome.emplace().failure = std::make_exception_ptr(reason);
    }
    if (opened_) {
        sqlite3_interrupt(opened_->database->getHandle());
    }
    changed_.notify_one();
}

void read_thread::join() noexcept
{
    if (thread_.joinable()) {
        thread_.join();
    }
}

void read_thread::work() noexcept
{
    std::unique_lock lock(mutex_);
    while (wait(lock)) {
        running_.splice(running_.end(), waiting_, waiting_.begin());
        lock.unlock();
        run(*running_.front());
        lock.lock();
        if (stop_reason_) {
            running_.front()->outcome.emplace().failure = std::make_exception_ptr(*stop_reason_);
        }
        ended_.splice(ended_.end(), running_);
        lock.unlock();
        wake_();
        lock.lock();
    }
    is_alive_ = false;
}

/// Returns false if the thread is no longer needed; its connection is then closed.
bool read_thread::wait(std::unique_lock<std::mutex>& lock)
{
    const auto has_work = [this] { return stop_reason_ || !waiting_.empty(); };
    if (changed_.wait_for(lock, idle_timeout_, has_work) && !stop_reason_) {
        return true;
    }
    lock.unlock();
    close();
    lock.lock();
    return !stop_reason_ && !waiting_.empty(); // something may have arrived meanwhile
}

void read_thread::run(read_op& op) noexcept
{
    try {
        if (!opened_) {
            open();
        }
        run_when_unlocked(op);
    } catch (...) {
        op.outcome.emplace().failure = translate(std::current_exception(), file_.path());
    }
}

/// With a write-ahead log, a reader is locked out only briefly, as during a recovery.
void read_thread::run_when_unlocked(read_op& op)
{
    const auto deadline = std::chrono::steady_clock::now() + owner_.options().sqlite.busy_timeout;
    while (!opened_->reads.run(op)) {
        if (should_interrupt(this) != 0 || std::chrono::steady_clock::now() >= deadline) {
            throw busy_error(file_.path());
        }
        std::this_thread::sleep_for(std::chrono::milliseconds{1});
    }
}

void read_thread::open()
{
    auto connection = std::make_unique<own_connection>(owner_);
    if (file_.is_replaced()) {
        throw file_replaced_error(file_.path());
    }
    // `sqlite3_interrupt` only ends the statement that is running; this handler ends later ones.
    sqlite3_progress_handler(connection->database->getHandle(), steps_between_checks,
                             &read_thread::should_interrupt, this);
    const std::lock_guard lock(mutex_);
    opened_ = std::move(connection);
}

void read_thread::close() noexcept
{
    std::unique_ptr<own_connection> unused;
    const std::lock_guard lock(mutex_);
    unused.swap(opened_);
}

/// SQLite's progress handler: whether the running read was abandoned, or the thread stopped.
int read_thread::should_interrupt(void* self)
{
    auto& thread = *static_cast<read_thread*>(self);
    const std::lock_guard lock(thread.mutex_);
    return thread.stop_reason_ || thread.running_.front()->is_abandoned() ? 1 : 0;
}

read_queue::read_queue(const file_engine& owner, const strand_connection& strand,
                       runtime::event_sink& sink, asio::any_io_executor executor, bool has_threads,
                       const std::function<void()>& wake)
    : owner_(owner), files_(strand.files), sink_(sink), connection_(strand.database.getHandle()),
      is_in_memory_(sqlite::database_file(sqlite::connection(connection_)).empty()),
      reader_(owner, strand.database, strand.tables, strand.guard), executor_(std::move(executor))
{
    if (has_threads) {
        const sqlite::connection connection(strand.database.getHandle());
        const sqlite::file_identity file(sqlite::database_file(connection));
        threads_.emplace_back(owner, file, wake, thread_idle_timeout);
        threads_.emplace_back(owner, file, wake, thread_idle_timeout);
    }
}

void read_queue::add(const std::shared_ptr<read_op>& op)
{
    read_thread* const thread = thread_for(*op);
    try {
        if (thread == nullptr || !thread->add(op)) {
            waiting_.push_back(op);
        } else if (on_threads_++ == 0) {
            work_guard_ = asio::prefer(executor_, asio::execution::outstanding_work.tracked);
        }
    } catch (const std::system_error& failure) {
        op->complete(std::make_exception_ptr(error(
            errc::storage_failure,
            owner_.name() + ": no thread can be started for a long read: " + failure.what())));
    }
}

/// Returns null if the read must run on the strand.
read_thread* read_queue::thread_for(const read_op& op) noexcept
{
    if (threads_.empty() || op.length() == read_length::lookup) {
        return nullptr;
    }
    return op.length() == read_length::scan ? &threads_.front() : &threads_.back();
}

bool read_queue::remove(const read_op& op)
{
    std::erase_if(waiting_, [&](const auto& queued) { return queued.get() == &op; });
    return std::ranges::none_of(threads_, [&](auto& thread) { return thread.cancel(op); });
}

bool read_queue::run_some()
{
    complete_ended();
    const runtime::steady_time end = owner_.steady_now() + max_time_on_strand;
    while (!waiting_.empty() && owner_.steady_now() < end) {
        const std::shared_ptr<read_op> op = waiting_.front();
        if (op->is_abandoned()) {
            op->complete(runtime::cancelled_failure());
        } else if (run_on_strand(*op)) {
            complete(*op);
        } else {
            return false;
        }
        waiting_.pop_front();
        files_.check();
    }
    return true;
}

bool read_queue::run_on_strand(read_op& op)
{
    // In memory, no other process can take over a lease.
    if (is_in_memory_ || op.length() != read_length::lookup) {
        return reader_.run(op);
    }
    const read_limit limit(owner_, connection_);
    if (!reader_.run(op)) {
        return false;
    }
    if (std::exception_ptr interruption = limit.failure()) {
        op.outcome->failure = std::move(interruption); // also if the callback has caught its own
    }
    return true;
}

void read_queue::complete_ended()
{
    if (on_threads_ == 0) {
        return;
    }
    read_list ended;
    for (read_thread& thread : threads_) {
        ended.splice(ended.end(), thread.take_ended());
    }
    on_threads_ -= ended.size();
    if (on_threads_ == 0) {
        work_guard_ = nullptr;
    }
    while (!ended.empty()) {
        read_op& op = *ended.front();
        if (op.outcome->failure && op.is_abandoned()) {
            op.outcome->failure = runtime::cancelled_failure(); // whatever the error was
        }
        complete(op);
        ended.pop_front();
    }
}

/// Emits the event first, so that the observer's counts never lag behind what the caller knows.
void read_queue::complete(read_op& op)
{
    std::exception_ptr failure = std::move(op.outcome->failure);
    sink_.emit_storage(storage_event::read_finished{op.outcome->duration, failure != nullptr});
    op.complete(std::move(failure));
}

void read_queue::fail_all(const error& reason)
{
    for (const auto& op : waiting_) {
        op->complete(std::make_exception_ptr(reason));
    }
    waiting_.clear();
}

bool read_queue::stop(const error& reason)
{
    if (on_threads_ != 0) {
        for (read_thread& thread : threads_) {
            thread.stop(reason);
        }
        complete_ended();
    }
    return on_threads_ == 0;
}

void read_queue::end(const error& reason) noexcept
{
    fail_all(reason);
    for (read_thread& thread : threads_) {
        thread.stop(reason);
    }
    for (read_thread& thread : threads_) {
        thread.join();
    }
    complete_ended();
}

} // namespace skein::sqlite::engine
