#pragma once

#include "runtime/alarm_thread.hpp"
#include "runtime/asio.hpp"
#include "runtime/caller.hpp"
#include "runtime/event_sink.hpp"
#include "runtime/fork_detector.hpp"
#include "runtime/lease_grace.hpp"
#include "runtime/logger.hpp"
#include "runtime/operation.hpp"
#include "runtime/submission_queue.hpp"
#include "runtime/time.hpp"

#include <skein/clock.hpp>
#include <skein/database_options.hpp>
#include <skein/error.hpp>
#include <skein/log.hpp>
#include <skein/observer.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::runtime {

using strand = asio::strand<asio::any_io_executor>;

class io_thread;
class local_operation;

/// Whether a user's callback runs, and what it may do.
enum class callback_mode { off, writing, reading };

/// An object in this process that keeps leases alive. Used on the engine's strand.
class lease_holder {
public:
    virtual ~lease_holder() = default;

    /// Whether its leases may be about to lapse, or may have lapsed already.
    [[nodiscard]] virtual bool is_overdue() const = 0;

    /// Returns the operations that extend the leases. The caller must run them.
    [[nodiscard]] virtual std::vector<std::shared_ptr<operation>> extend_now() = 0;
};

/// How long the end of a worker or of a database waits for a write that nobody needs to succeed.
inline constexpr std::chrono::seconds last_write_timeout{1};

/// What the layers above keep for as long as an engine exists.
class attachment {
public:
    virtual ~attachment() = default;

    /// Returns the writes that must follow all others. It is called on the strand, each time that a
    /// closing engine has nothing else to do. Nobody learns whether they succeed.
    [[nodiscard]] virtual std::vector<std::shared_ptr<operation>> take_last_writes() = 0;
};

/// The base class of all engines: one open database. It carries operations, cancellations and the
/// request to close from any thread to the strand, and runs timers and logging there. The derived
/// class runs its own operations, in any order.
///
///   any thread            strand
///   submit ─┐                      ┌─▶ accept, withdraw, then work
///   cancel ─┼─▶ submission_queue ──┤
///   close ──┘                      └─▶ once closing: shut_down ─▶ finish_closing ─▶ release
///
/// Public functions are safe from any thread unless they say otherwise. Check `is_forked_child`
/// before anything that locks a mutex: in a child, the thread that held it does not exist.
class engine : public context_listener, public std::enable_shared_from_this<engine> {
public:
    engine(const engine&) = delete;
    engine& operator=(const engine&) = delete;
    ~engine() override = default;

    void submit(std::shared_ptr<operation> op);
    void cancel(const std::shared_ptr<operation>& op);

    /// Starts the operations that wait for company; see `operation::let_wait_for_company`.
    void hurry();

    /// Calls `submit_all`, and wakes the strand only afterwards, so that the operations that it
    /// submits can share a commit. It must not wait for anything.
    void submit_together(const std::function<void()>& submit_all);

    /// Closes the database, then completes `close_op`.
    void close(std::shared_ptr<operation> close_op);
    [[nodiscard]] bool is_close_requested() const noexcept { return is_close_requested_; }

    /// Notes that the last `database` object is being destroyed. Call it before the last `close`.
    void disown() noexcept { is_disowned_ = true; }

    /// Stores the database's own thread. Call it before other threads can use the engine.
    void set_thread(std::weak_ptr<io_thread> thread) noexcept { thread_ = std::move(thread); }

    /// For `engine_hold`. `add_hold` returns the database's own thread, if it has one.
    [[nodiscard]] std::shared_ptr<io_thread> add_hold() noexcept;
    void remove_hold() noexcept;

    /// Calls a function on the strand soon, or not at all once the database is closed.
    void post(std::function<void()> function);

    /// Like `post`, but also after closing, while an `engine_hold` keeps the engine.
    void post_while_held(std::function<void()> function);

    /// Logs a line on the strand soon, or not at all once the engine has finished.
    void log_soon(log_level level, std::string text);

    /// Logs a warning soon. Once the engine has finished, the user's log may be gone, so the
    /// warning goes to standard error.
    void warn_of_loss(const std::string& text);

    /// An operation that waits for `length` by the database's clock; closing ends it. `warning` is
    /// logged when it begins, unless it is empty.
    [[nodiscard]] std::shared_ptr<operation> make_pause(timeout length, std::string warning = {});

    /// An operation that waits until `time_left()` is zero or less; closing ends it. The function
    /// is called on the strand: at the start, when the time that it returned is over, after
    /// `recheck`, and at least once a minute, because the wall clock may be set.
    [[nodiscard]] static std::shared_ptr<operation>
    make_timer(std::function<std::chrono::nanoseconds()> time_left);
    /// Like `make_timer`, but it does not keep the strand's context running, and closing ends it
    /// only once no `engine_hold` is left.
    [[nodiscard]] static std::shared_ptr<operation>
    make_background_timer(std::function<std::chrono::nanoseconds()> time_left);
    void recheck(const std::weak_ptr<operation>& timer);

    /// Returns the holder that leases of this length share, and calls `make` if none exists.
    template <class Make>
    [[nodiscard]] std::shared_ptr<lease_holder> shared_lease_holder(duration length, Make make)
    {
        const std::lock_guard lock(shared_holders_mutex_);
        std::weak_ptr<lease_holder>& known = shared_holders_[length];
        std::shared_ptr<lease_holder> holder = known.lock();
        if (holder == nullptr) {
            holder = make();
            known = holder;
        }
        return holder;
    }

    /// Whether no operation is in flight to a server or waits to be sent. Tests call it on the
    /// strand, to know that everything they started has happened.
    [[nodiscard]] virtual bool is_idle() const noexcept { return true; }

    /// Whether this engine holds a lock on the whole database, or was last refused it. Then no
    /// other worker can claim either.
    [[nodiscard]] virtual bool is_write_lock_taken() const noexcept { return false; }

    /// Why the latest attempt to connect to a server has failed; nothing if it has succeeded.
    [[nodiscard]] virtual std::optional<error> connection_failure() const { return std::nullopt; }

    /// Whether this object is a forked child's copy, which must not be used.
    [[nodiscard]] bool is_forked_child() const noexcept { return fork_detector_.is_child(); }

    /// Throws `errc::forked` in a child process.
    void require_not_forked() const;

    /// Throws `errc::storage_failure` if the database was opened as read-only. A loop that retries
    /// failed writes calls this first, because it would never end. `verb` names the writer.
    void require_writable(std::string_view verb) const;
    [[nodiscard]] bool is_read_only() const noexcept { return is_read_only_; }

    /// See `database_options::report_status`.
    [[nodiscard]] bool reports_loops() const noexcept { return reports_loops_; }

    /// The mode of this database's callback on the calling thread; `off` without one.
    [[nodiscard]] virtual callback_mode running_callback() const noexcept = 0;

    /// Throws `errc::invalid_argument` if the calling thread is inside a callback of this database,
    /// where blocking on an operation would deadlock. Verbs get this check from `await_verb`.
    void require_outside_callback() const;

    /// Stores the executor that the user passed. Call it before other threads can use the engine.
    void set_user_executor(const asio::any_io_executor& executor);

    /// The user's executor while its context lives; otherwise `asio::system_executor`.
    [[nodiscard]] asio::any_io_executor user_executor() const;

    /// The database's name in errors and in the log, such as its path.
    [[nodiscard]] const std::string& name() const noexcept { return name_; }

    /// A random text that no other database object has.
    [[nodiscard]] const std::string& instance_id() const noexcept { return instance_id_; }

    [[nodiscard]] const std::string& host_name() const noexcept { return host_name_; }
    [[nodiscard]] std::int64_t process_id() const noexcept { return process_id_; }
    /// "host:pid": the default name of workers and lock holders.
    [[nodiscard]] const std::string& process_name() const noexcept { return process_name_; }

    /// The maximum size of a row, in bytes.
    [[nodiscard]] std::size_t length_limit() const noexcept { return length_limit_; }

    [[nodiscard]] clock::wall_time wall_now() const noexcept { return clock_->wall_now(); }
    [[nodiscard]] steady_time steady_now() const noexcept { return clock_->steady_now(); }
    [[nodiscard]] std::unique_ptr<alarm> make_alarm(const asio::any_io_executor& executor) const
    {
        return clock_->make_alarm(executor);
    }

    /// The user's clock; null if it is the system's.
    [[nodiscard]] clock* custom_clock() const
    {
        return has_system_clock() ? nullptr : clock_.get();
    }

    /// Converts a steady time to wall-clock time, assuming that the wall clock is not set
    /// meanwhile. Clamps to the largest time point.
    [[nodiscard]] clock::wall_time to_wall_time(steady_time time) const;

    [[nodiscard]] clock_reading read_clocks() const noexcept { return {steady_now(), wall_now()}; }

    /// The time elapsed since `start`, by whichever clock has advanced more.
    [[nodiscard]] std::chrono::nanoseconds time_since(const clock_reading& start) const noexcept;

    [[nodiscard]] bool has_observer() const noexcept { return events_.has_observer(); }

    /// The steady time, if there is an observer.
    [[nodiscard]] std::optional<steady_time> observed_now() const
    {
        return events_.has_observer() ? std::optional(clock_->steady_now()) : std::nullopt;
    }

    /// Stores the state of the layers above. Call it before other threads can use the engine.
    void attach(std::unique_ptr<attachment> state) noexcept { attachment_ = std::move(state); }
    [[nodiscard]] attachment& attached() const noexcept { return *attachment_; }

    // The following functions may be called on the strand only.

    /// Empty once the engine has finished.
    [[nodiscard]] const asio::any_io_executor& strand() const noexcept { return strand_; }

    /// Calls `on_done(failure)` on the strand once the operation is complete. Call this before
    /// submitting the operation. Unlike a coroutine, it does not keep the context running. If the
    /// engine has finished by then, the failure is `errc::closed`. In a forked child, `on_done` is
    /// not called.
    void when_done(operation& op, std::function<void(const std::exception_ptr&)> on_done);

    void log(log_level level, const std::string& text) const noexcept { logger_.log(level, text); }
    /// Logs a warning about a lasting condition, unless the same one was logged in the last minute.
    void warn_occasionally(const std::string& text) noexcept { logger_.warn_occasionally(text); }
    [[nodiscard]] event_sink& events() noexcept { return events_; }

    /// Gives the holder's overdue leases priority for as long as it exists; see
    /// `overdue_heartbeats`.
    void add_lease_holder(const std::shared_ptr<lease_holder>& holder);

    /// Called when the strand's context is being destroyed and accepts no more posts.
    void context_ended() noexcept final;

protected:
    /// `strand` must run one function at a time.
    engine(std::string name, asio::any_io_executor strand, const database_options& options);

    /// Takes ownership of a new engine, which ends with the context of its strand at the latest.
    template <class Engine>
    [[nodiscard]] static std::shared_ptr<Engine> adopt(Engine* created)
    {
        std::shared_ptr<Engine> owned(created, &destroy);
        context_lifetime::of(owned->strand().context())->watch(owned);
        return owned;
    }

    // A derived class implements the following functions. All are called on the strand.

    /// Queues an operation. If it throws `std::bad_alloc`, the operation fails with that.
    virtual void accept(const std::shared_ptr<operation>& op) = 0;
    /// Completes a cancelled operation, unless it is about to complete anyway.
    virtual void withdraw(const std::shared_ptr<operation>& op) = 0;
    /// Runs the operations that can make progress now.
    virtual void work() = 0;
    /// Called instead of `work` once closing is requested. It calls `finish_closing` whenever it
    /// has nothing left to do.
    virtual void shut_down() = 0;
    /// Called before `release` if the strand's context is being destroyed. An engine that can write
    /// without its strand commits the operations that are allowed while closing, both those that it
    /// has queued and those in `unaccepted`.
    virtual void commit_without_strand(std::span<const std::shared_ptr<operation>> /*unaccepted*/)
    {
    }
    /// Fails the remaining operations, and releases everything that belongs to the strand's
    /// context.
    virtual void release() noexcept = 0;

    /// Schedules another call of `work` or `shut_down`. Safe from any thread.
    void schedule_work() { submissions_.schedule_work(); }

    /// Accepts the operations submitted since the current batch began. Returns whether there were
    /// any.
    bool accept_late_arrivals();

    /// Completes the requests to close, and ends the engine unless an `engine_hold` keeps it.
    void finish_closing() noexcept;
    [[nodiscard]] bool is_disowned() const noexcept { return is_disowned_; }
    [[nodiscard]] bool has_finished() const noexcept { return !strand_; }

    /// Fails all timers. Use it for a failure that every later operation would also meet.
    void fail_timers(const error& failure);

    /// An engine must run these before any other operation. Otherwise, after a jump of the clock,
    /// it could claim or expire a job that its own worker is still processing.
    [[nodiscard]] std::vector<std::shared_ptr<operation>> overdue_heartbeats();
    [[nodiscard]] bool has_overdue_leases() const;

    /// An engine must run the lease renewals that `lease_grace` asks for before any other
    /// operation.
    [[nodiscard]] lease_grace& grace() noexcept { return grace_; }

    void set_length_limit(std::size_t bytes) noexcept { length_limit_ = bytes; }

    [[nodiscard]] const error& closed() const noexcept { return closed_; }
    [[nodiscard]] const fork_detector& forks() const noexcept { return fork_detector_; }
    [[nodiscard]] clock& time() const noexcept { return *clock_; }
    [[nodiscard]] bool has_own_thread() const noexcept { return user_executor_ == nullptr; }
    [[nodiscard]] bool has_system_clock() const noexcept { return has_system_clock_; }

private:
    static void destroy(engine* doomed) noexcept;

    void drain();
    void limit_wait_for_company(bool is_any_waiting);
    void finish(const submission_queue::contents& remaining) noexcept;
    [[nodiscard]] std::vector<std::shared_ptr<operation>> take_last_writes();
    void submit_last_writes() noexcept;
    void forget_callbacks_if_disowned() noexcept;
    void accept_all(const std::vector<std::shared_ptr<operation>>& operations);
    void update_timer(const std::shared_ptr<local_operation>& timer);
    [[nodiscard]] bool try_wake_from_outside(const std::shared_ptr<local_operation>& timer,
                                             std::chrono::nanoseconds delay);
    void end_timers_for_closing();

    const fork_detector fork_detector_;
    const std::string name_;
    const std::string instance_id_;
    const std::string host_name_;
    const std::int64_t process_id_;
    const std::string process_name_;
    const std::shared_ptr<clock> clock_;
    const bool has_system_clock_;
    mutable logger logger_;
    const bool has_log_;
    const error closed_;
    const bool is_read_only_;
    const bool reports_loops_;
    event_sink events_;
    asio::any_io_executor strand_;
    submission_queue submissions_;
    std::unique_ptr<alarm> company_alarm_; ///< null unless operations wait for company
    std::map<std::shared_ptr<local_operation>, std::unique_ptr<alarm>> timers_;
    std::unique_ptr<alarm_thread> alarm_thread_; ///< see `try_wake_from_outside`
    std::vector<std::weak_ptr<lease_holder>> lease_holders_;
    std::mutex shared_holders_mutex_;
    std::map<duration, std::weak_ptr<lease_holder>> shared_holders_;
    lease_grace grace_{*clock_};
    std::unique_ptr<attachment> attachment_;
    std::atomic<bool> is_close_requested_ = false;
    std::atomic<bool> is_disowned_ = false;
    std::atomic<std::size_t> holds_ = 0;
    std::weak_ptr<io_thread> thread_;
    // Both are null if the database has its own thread.
    std::shared_ptr<context_lifetime> user_context_;
    std::shared_ptr<const asio::any_io_executor> user_executor_;
    std::size_t length_limit_ = 0;
};

} // namespace skein::runtime
