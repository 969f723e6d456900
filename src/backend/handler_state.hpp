#pragma once

#include "runtime/time.hpp"

#include <atomic>
#include <mutex>
#include <stop_token>

namespace skein::backend {

/// What a worker and a running handler tell each other. It is a part of the lease, because the
/// handle is all that a handler gets. Safe from any thread.
class handler_state {
public:
    /// The first call allocates the token's state, so handlers without a token do not pay for it.
    [[nodiscard]] std::stop_token stop_token();
    /// Fires the token, even if it is taken only later.
    void request_stop();
    [[nodiscard]] bool is_cancelled() const;
    /// Whether the handler has taken the token, so that even a plain function can see its stop.
    [[nodiscard]] bool has_token() const;

    /// Called on the handler's strand, when its coroutine gets the cancellation.
    void note_cancelled_coroutine() noexcept { is_coroutine_cancelled_ = true; }

    /// Called when the handler returns. Throws `operation_aborted` if it may have returned only
    /// because it was told to stop: by the cancellation of its coroutine, or by a token that it has
    /// taken. This is the one rule for handlers, middleware and the sinks of relays.
    void require_uninterrupted() const;

    /// These enclose a wait for a thread or a permit, which does not count toward the time limit.
    void begin_wait(runtime::steady_time now);
    void end_wait(runtime::steady_time now);
    /// Returns the length of all waits so far, including one that has not ended.
    [[nodiscard]] runtime::steady_time::duration time_waited(runtime::steady_time now) const;

    /// The flag that says that the worker stops. It is set before the handler is called.
    const std::atomic<bool>* is_worker_stopping = nullptr;
    /// How many calls of a plain function wait for a thread, or of a batch handler for a permit. A
    /// call leaves this count before it reads `is_worker_stopping`, so one that a stopping worker
    /// finds here never begins.
    std::atomic<int> queued_calls = 0;
    /// Whether one of the `queued_calls` was withdrawn because the worker stops.
    std::atomic<bool> is_withdrawn = false;

    /// Whether a worker owns the handle, in which case `is_worker_stopping` is valid. Moving the
    /// handle away clears this flag.
    bool has_worker = false;
    bool returns_result = false; ///< whether the handler returns a value
    /// Whether a step or a wait has thrown `suspension`, so that the handler should end at once.
    std::atomic<bool> is_suspended = false;

private:
    std::atomic<bool> is_coroutine_cancelled_ = false;
    mutable std::mutex mutex_;
    std::stop_source stop_{std::nostopstate};
    bool is_stop_requested_ = false;
    int open_waits_ = 0; ///< a middleware may call the handler several times at once
    runtime::steady_time wait_began_;
    runtime::steady_time::duration waited_{0};
};

} // namespace skein::backend
