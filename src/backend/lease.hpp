#pragma once

#include "backend/handler_state.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <skein/clock.hpp>

#include <atomic>
#include <exception>
#include <optional>
#include <utility>

namespace skein::backend {

/// What an operation that finishes leases does if another transaction has a lock that it needs.
enum class lock_wait {
    wait,
    fail, ///< with `errc::busy`
    /// It waits for the lock of a whole file. If only some of its rows are locked, it ends as if it
    /// were cancelled, so that its caller can repeat each update alone.
    unless_row_is_locked,
};

/// How the holder of a lease has ended it.
enum class settlement { none, acked, retried, failed };

/// The state that a claimed job and a claimed message have in common. An engine creates it when the
/// claim commits. The handle, the worker and the heartbeat share it.
class lease {
public:
    lease() = default;
    lease(const lease&) = delete;
    lease& operator=(const lease&) = delete;
    virtual ~lease() = default;

    /// Whether the lease has expired, judging by the last expiry time that this process has seen.
    [[nodiscard]] virtual bool has_lapsed(clock::wall_time now) const noexcept = 0;

    /// Whether the heartbeat must extend it. That includes the time in which a worker records its
    /// outcome.
    [[nodiscard]] bool needs_extending() const noexcept
    {
        return !is_lost && !is_in_transaction && (is_finishing || !is_settled);
    }

    /// Whether a handler is still working on it, and so must be notified if it is lost.
    [[nodiscard]] bool is_being_handled() const noexcept
    {
        return !is_finishing && !is_settled && !is_in_transaction && !is_settling;
    }

    /// When it was claimed. Set before the handle exists, and only if there is an observer.
    std::optional<runtime::steady_time> held_since;

    /// Whether the claim took over a lapsed lease. Set before the handle exists.
    bool had_lapsed = false;

    /// Used only while a worker runs a handler for it.
    handler_state handler;

    // The flags below are read and written on any thread.

    /// The holder has begun to handle it, so dropping the handle counts as a failed attempt.
    std::atomic<bool> is_attempt_started = false;
    /// The claim has ended or the work is done, so dropping the handle must not give it back.
    std::atomic<bool> is_settled = false;
    /// Set after the commit. It stays `none` after a snooze or a release.
    std::atomic<settlement> settled_as = settlement::none;
    /// The holder is awaiting an outcome, which may already have been committed.
    std::atomic<bool> is_settling = false;
    /// A worker has begun to record the outcome.
    std::atomic<bool> is_finishing = false;
    /// The holder has changed it in a transaction that is still open. A heartbeat would block on
    /// that transaction, and nobody can claim it until the transaction ends.
    std::atomic<bool> is_in_transaction = false;
    /// A heartbeat has found that the fence is stale.
    std::atomic<bool> is_lost = false;
    /// The heartbeat has notified the worker of a stop request.
    std::atomic<bool> is_stop_reported = false;
};

/// The state of a lease according to the database.
enum class lease_status {
    held,
    stop_requested, ///< held, and its holder was asked to stop
    lost,           ///< the job was cancelled, or another worker may have claimed it
};

/// The base class for an engine's `finish` operations. It keeps the leases in step with the
/// operation. `Operation` is the engine's own base class, and `Update` is `job_update` or
/// `message_update`.
template <class Operation, class Update>
class finish_operation : public Operation {
    using kind = decltype(std::declval<Update>().action.what);

public:
    /// Forwards `arguments` to the constructor of `Operation`.
    template <class... Arguments>
    explicit finish_operation(runtime::small_vector<Update>&& update, Arguments&&... arguments)
        : Operation(std::forward<Arguments>(arguments)...), updates_(std::move(update))
    {
    }

    /// Settles acknowledged leases right away: completed work must not be given back and repeated,
    /// even if the acknowledgement fails.
    void awaited() noexcept final
    {
        for (const auto& [held, action] : updates_) {
            if (action.what == kind::ack) {
                held->is_settled = true;
            } else if (action.what != kind::extend) {
                held->is_settling = true;
            }
        }
    }

    void failed(const std::exception_ptr& /*failure*/) noexcept final
    {
        for (const auto& [held, action] : updates_) {
            if (action.what != kind::extend) {
                held->is_settling = false;
            }
        }
    }

protected:
    /// The engine calls this for each update after the commit. `leased_until` is set if the lease
    /// continues, because it was extended or a user's savepoint rolled the action back.
    template <class Time>
    static void apply_commit(const Update& update, const std::optional<Time>& leased_until) noexcept
    {
        if (leased_until) {
            update.lease->leased_until = *leased_until;
        } else if (update.action.what != kind::extend) {
            update.lease->settled_as = update.action.settles_as();
            update.lease->is_settled = true;
        }
    }

    const runtime::small_vector<Update> updates_;
};

} // namespace skein::backend
