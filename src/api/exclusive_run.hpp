#pragma once

#include "backend/lock.hpp"
#include "runtime/asio.hpp"
#include "runtime/caller.hpp"
#include "runtime/engine.hpp"

#include <skein/clock.hpp>
#include <skein/named_lock.hpp>

#include <exception>
#include <memory>
#include <string>
#include <utility>

namespace skein::api {

struct exclusive_run_settings {
    std::shared_ptr<const backend::named_lock> lock; ///< only its holder does the work
    std::string subject;                             ///< the prefix of log lines
    runtime::steady_time::duration initial_pause;    ///< doubles with each consecutive failure
    runtime::steady_time::duration max_pause;
};

/// A background task with leader election, for `runtime::await_run`. It runs until it is stopped,
/// but among all instances in all processes, only the holder of the lock does any work. After a
/// failure it releases the lock, backs off, and tries again.
///
/// It is a coroutine on a strand of its own, and a stop cancels that coroutine.
class exclusive_run : public std::enable_shared_from_this<exclusive_run> {
public:
    exclusive_run(const asio::any_io_executor& executor, exclusive_run_settings settings);
    exclusive_run(const exclusive_run&) = delete;
    exclusive_run& operator=(const exclusive_run&) = delete;
    virtual ~exclusive_run() = default;

    // Thread-safe.

    void start(std::unique_ptr<runtime::caller> caller);
    void cancel();

protected:
    /// Each coroutine holds one, which keeps the object alive.
    using run_handle = std::shared_ptr<exclusive_run>;

    /// While a shield exists, a stop does not cancel the work. `throw_if_stopping` still sees it.
    class shield {
    public:
        explicit shield(exclusive_run& run) noexcept : run_(run) { run_.is_shielded_ = true; }
        shield(const shield&) = delete;
        shield& operator=(const shield&) = delete;
        ~shield() { run_.is_shielded_ = false; }

    private:
        exclusive_run& run_;
    };

    /// Does the work for as long as `holds_lock()` is true.
    virtual asio::awaitable<void> work(run_handle self) = 0;

    /// Called for each stop request that arrives while a shield exists.
    virtual void on_shielded_stop() {}

    /// Frees the resources of `work`, before the lock is released.
    virtual void end_work() noexcept {}

    /// Frees objects that belong to the caller, before the caller resumes.
    virtual void end() noexcept {}

    /// Whether a failure ends the task instead of being retried.
    [[nodiscard]] virtual bool is_final(const std::exception_ptr& failure) const;

    [[nodiscard]] const runtime::strand& strand() const noexcept { return strand_; }
    [[nodiscard]] const std::string& subject() const noexcept { return settings_.subject; }
    [[nodiscard]] bool holds_lock() const { return guard_.is_held(); }
    [[nodiscard]] bool is_stopping() const noexcept { return is_stopping_; }

    /// Hands over the lock, for work that outlives this task.
    [[nodiscard]] lock_guard take_lock() noexcept { return std::exchange(guard_, lock_guard()); }

    void throw_if_stopping() const;

    /// Call this after a success.
    void reset_backoff() noexcept { pause_ = settings_.initial_pause; }

    /// Logs a failure and waits before the next try.
    static asio::awaitable<void> back_off(run_handle self, std::string reason);

private:
    void begin();
    void finish(std::exception_ptr failure);
    static asio::awaitable<void> run(run_handle self);
    static asio::awaitable<void> run_once(run_handle self);

    const runtime::strand strand_;
    const exclusive_run_settings settings_;
    std::unique_ptr<runtime::caller> caller_;
    asio::cancellation_signal signal_;
    lock_guard guard_;
    runtime::steady_time::duration pause_; ///< the pause after the next failure
    bool is_stopping_ = false;
    bool is_shielded_ = false;
};

} // namespace skein::api
