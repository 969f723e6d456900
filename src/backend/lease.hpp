#pragma once

#include "backend/handler_state.hpp"
#include "backend/loop_worker.hpp"
#include "backend/outcomes.hpp"
#include "backend/suspect_gate.hpp"
#include "runtime/engine_hold.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <skein/clock.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <concepts>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace skein::backend {

class heartbeat;

/// What an operation that finishes leases does if another transaction has a lock that it needs.
enum class lock_wait {
    wait,
    fail, ///< with `errc::busy`
    /// It waits for the lock of a whole file. If only some of its rows are locked, it ends as if it
    /// were cancelled, so that its caller can repeat each update alone.
    unless_row_is_locked,
};

/// The state of a lease. It only advances.
///
///     claim ─▶ held ──────────────────────────┐
///                ├─ the worker ─▶ finishing ──┼─ commit ─▶ acked, retried, failed, left
///                └─ ack ────────▶ done ───────┘
enum class lease_stage {
    held,
    finishing, ///< a worker records an outcome, and repeats that until it succeeds
    done,      ///< an ack has been tried, so the work is never given back, even if that fails
    acked,
    retried,
    failed,
    left, ///< snoozed, released or detached
};

/// Which of a user's own claims has returned a lease, if any.
enum class handout { none, single, of_many };

/// The state that a claimed job and a claimed message have in common. An engine creates it when the
/// claim commits. The handle, the worker and the heartbeat share it, on any thread.
///
/// A lease has one deadline in this process. It is measured by the local clocks, from before the
/// claim or the last extension was sent. So it is never later than the end that the database has
/// stored, however the clocks of client and server differ.
class lease {
public:
    lease(const lease&) = delete;
    lease& operator=(const lease&) = delete;
    virtual ~lease();

    /// Sets the deadline, after the database has granted `length` for a request made at `asked_at`.
    void note_grant(const runtime::clock_reading& asked_at, duration length) noexcept
    {
        steady_deadline_ = duration(asked_at.steady.time_since_epoch()) + length;
        wall_deadline_ = duration(asked_at.wall.time_since_epoch()) + length;
    }

    /// Sets the deadline of a lease that another handle has claimed.
    void adopt_stored_end(const runtime::clock_reading& now, clock::wall_time end) noexcept
    {
        note_grant(now, duration(end.time_since_epoch()) - duration(now.wall.time_since_epoch()));
    }

    /// Uses whichever clock is closer to its deadline, since the steady clock stops while the
    /// machine is suspended.
    [[nodiscard]] duration time_left(const runtime::clock_reading& now) const noexcept
    {
        return std::min(steady_time_left(now),
                        wall_deadline_.load() - duration(now.wall.time_since_epoch()));
    }

    [[nodiscard]] duration steady_time_left(const runtime::clock_reading& now) const noexcept
    {
        return steady_deadline_.load() - duration(now.steady.time_since_epoch());
    }

    [[nodiscard]] bool has_run_out(const runtime::clock_reading& now) const noexcept
    {
        return time_left(now) < std::chrono::microseconds{1}; // the precision of the deadlines
    }

    /// Returns the length of an extension while a heartbeat renews the lease. It is at least
    /// `claimed_length`, on which the heartbeat relies, and takes away nothing that the lease has
    /// or is about to get.
    [[nodiscard]] duration length_of_extension(duration wanted, duration claimed_length,
                                               const runtime::clock_reading& now) const noexcept
    {
        return std::max({wanted, claimed_length, time_left(now), pending_extension.load()});
    }

    /// Returns the line for the log after a decision was refused, if the lease had run out. `name`
    /// is that of the job or message.
    [[nodiscard]] std::optional<std::string> warning_of_refusal(const runtime::engine& database,
                                                                const std::string& name) const;

    [[nodiscard]] lease_stage stage() const noexcept { return stage_; }

    /// Does nothing if the lease has ended, or has come further already.
    void advance_to(lease_stage next) noexcept
    {
        lease_stage current = stage_;
        while (current < std::min(next, lease_stage::acked)) {
            if (stage_.compare_exchange_weak(current, next)) {
                if (next >= lease_stage::acked) {
                    suspect_pass.reset(); // only one thread can end the lease
                    hold.end();
                }
                return;
            }
        }
    }

    /// Notes that the holder's decision, which leads to `outcome`, is being written. Returns false
    /// if an earlier decision is still under way, and must not be overtaken.
    [[nodiscard]] bool begin_decision(lease_stage outcome) noexcept
    {
        if (has_ended()) {
            is_refusal_expected = true;
        }
        lease_stage none = lease_stage::held;
        const bool is_first = decision_.compare_exchange_strong(none, outcome);
        if (is_first && outcome == lease_stage::acked) {
            advance_to(lease_stage::done);
        }
        return is_first;
    }

    /// Called when the holder's decision has been committed, or has failed permanently.
    void end_decision(runtime::engine& database) noexcept
    {
        wake_waits(database);
        decision_ = lease_stage::held;
    }

    /// These enclose the write of a step's value. The end of the claim waits for that write, which
    /// would otherwise find its fence stale.
    void begin_step_write() noexcept { is_writing_step_ = true; }
    void end_step_write(runtime::engine& database) noexcept
    {
        wake_waits(database);
        is_writing_step_ = false;
    }

    [[nodiscard]] bool is_writing_step() const noexcept { return is_writing_step_; }
    [[nodiscard]] bool has_decision_under_way() const noexcept
    {
        return decision_ != lease_stage::held || is_writing_step_;
    }

    /// Returns an operation that waits while `condition` is true. Pass `is_writing_step` or
    /// `has_decision_under_way`.
    [[nodiscard]] static std::shared_ptr<runtime::operation>
    wait_while(const std::weak_ptr<lease>& weak, bool (lease::*condition)() const noexcept)
    {
        const auto self = std::make_shared<std::weak_ptr<runtime::operation>>();
        auto timer = runtime::engine::make_timer([weak, self, condition] {
            const std::shared_ptr<lease> held = weak.lock();
            if (held == nullptr || !(*held.*condition)()) {
                return std::chrono::nanoseconds::zero();
            }
            (condition == &lease::is_writing_step ? held->step_wait_ : held->decision_wait_) =
                *self;
            return std::chrono::nanoseconds::max();
        });
        *self = timer;
        return timer;
    }

    /// The stage that the lease has once the decision under way, if any, is committed.
    [[nodiscard]] lease_stage decided_stage() const noexcept
    {
        const lease_stage decided = decision_; // read first: a commit advances the stage first
        return decided != lease_stage::held && !has_ended() ? decided : stage();
    }

    [[nodiscard]] bool has_ended() const noexcept { return stage_ >= lease_stage::acked; }

    /// Whether dropping the handle gives the job or message back.
    [[nodiscard]] bool is_unfinished() const noexcept
    {
        return decided_stage() < lease_stage::done;
    }

    /// Whether the heartbeat must extend it. That includes the time in which its outcome is
    /// written.
    [[nodiscard]] bool needs_extending() const noexcept
    {
        return !has_ended() && !is_in_transaction;
    }

    /// Whether its handle exists, or has left a decision under way.
    [[nodiscard]] bool is_in_use() const noexcept
    {
        return hold.is_active() || has_decision_under_way();
    }

    /// Whether a stale fence can only mean that the lease is lost, and not that it was settled.
    [[nodiscard]] bool is_being_handled() const noexcept
    {
        return decided_stage() == lease_stage::held && !is_in_transaction;
    }

    /// Called by each function of the handle.
    void note_touch() noexcept { is_attempt_started.store(true, std::memory_order_relaxed); }

    /// When this process has got the lease.
    const runtime::clock_reading received_at;

    /// When it was claimed. Set before the handle exists, and only if there is an observer.
    std::optional<runtime::steady_time> held_since;

    /// Whether the claim took over a lapsed lease. Set before the handle exists.
    bool had_lapsed = false;

    /// Set before the handle exists, if the claim keeps this crash suspect apart. It is dropped
    /// when the lease ends.
    suspect_gate::pass suspect_pass;

    /// Lets the handle settle the lease after the database has been closed.
    runtime::engine_hold hold;

    // Both are set before the user gets the handle.
    backend::handout handout = handout::none;
    loop_slot slot;

    /// Used only while a worker runs a handler for it.
    handler_state handler;

    /// The holder has begun to handle it, so dropping the handle counts as a failed attempt.
    std::atomic<bool> is_attempt_started = false;
    /// The holder has changed it in a transaction that is still open. A heartbeat would block on
    /// that transaction, and nobody can claim it until the transaction ends.
    std::atomic<bool> is_in_transaction = false;
    /// Whether it has ended or was cancelled in time, or its handle is dropped.
    std::atomic<bool> is_refusal_expected = false;

    /// How many heartbeats renew it: that of a worker, the `shared_heartbeat`, or both.
    std::atomic<int> heartbeats = 0;
    /// Set by `renew_while_held`.
    std::shared_ptr<heartbeat> shared_heartbeat;
    /// The length of the holder's own extension, while that is under way.
    std::atomic<duration> pending_extension = duration::zero();

protected:
    lease(const runtime::clock_reading& claimed_at, duration length) noexcept
        : received_at(claimed_at)
    {
        note_grant(claimed_at, length);
    }

private:
    void wake_waits(runtime::engine& database) noexcept
    {
        for (const auto* const wait : {&decision_wait_, &step_wait_}) {
            if (!wait->expired()) {
                database.recheck(*wait);
            }
        }
    }

    std::atomic<lease_stage> stage_ = lease_stage::held;
    std::atomic<lease_stage> decision_ = lease_stage::held; ///< `held` while there is none
    std::atomic<bool> is_writing_step_ = false;
    // Both are set on the strand, where decisions end.
    std::weak_ptr<runtime::operation> decision_wait_;
    std::weak_ptr<runtime::operation> step_wait_;
    std::atomic<duration> steady_deadline_;
    std::atomic<duration> wall_deadline_;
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
        for (auto& [held, action] : updates_) {
            if (action.what == kind::extend) {
                prepare_extension(*held, action);
            } else {
                this->allow_while_closing();
            }
        }
    }
    finish_operation(const finish_operation&) = delete;
    finish_operation& operator=(const finish_operation&) = delete;

    ~finish_operation() override
    {
        if (is_holders_extension_) {
            updates_.front().lease->pending_extension = duration::zero();
        }
    }

protected:
    /// The engine calls this for each update after the commit. `leased_until` is set if the lease
    /// continues, because it was extended or a user's savepoint rolled the action back. `outcome`
    /// is the update's result.
    template <class Time, class Outcome>
    void apply_commit(const Update& update, const std::optional<Time>& leased_until,
                      const Outcome& outcome) const noexcept
    {
        const auto& [held, action] = update;
        if (!leased_until) {
            if (action.is_holders_decision && !held->has_ended()) {
                note_decision(*held, action, outcome);
            }
            if (action.what != kind::extend) {
                held->advance_to(action.final_stage());
            }
            return;
        }
        const bool has_moved = held->leased_until.exchange(*leased_until) != *leased_until;
        // A heartbeat is never rolled back, but may leave the end in the same second.
        if (action.what == kind::extend && (has_moved || action.is_heartbeat)) {
            held->note_grant(asked_at_, duration(action.seconds));
        }
    }

    runtime::small_vector<Update> updates_; ///< constant after the construction

private:
    template <class Lease, class Action>
    void prepare_extension(Lease& held, Action& action) noexcept
    {
        asked_at_ = held.engine().read_clocks();
        if (held.heartbeats == 0) {
            return;
        }
        const duration length = held.length_of_extension(duration(action.seconds),
                                                         duration(held.visibility), asked_at_);
        if constexpr (std::integral<decltype(action.seconds)>) {
            action.seconds = runtime::whole_seconds(length);
        } else {
            action.seconds = length.count();
        }
        if (!action.is_heartbeat && updates_.size() == 1) {
            is_holders_extension_ = true;
            held.pending_extension = length;
        }
    }

    runtime::clock_reading asked_at_; ///< set only for extensions
    bool is_holders_extension_ = false;
};

} // namespace skein::backend
