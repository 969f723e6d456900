#pragma once

#include "runtime/steady_time.hpp"

#include <skein/clock.hpp>

#include <atomic>
#include <optional>

namespace skein::port {

/// The common part of a claimed job's and a claimed message's state. An engine creates it with the
/// commit of the claim; the handle, the worker and the heartbeats share it.
class lease {
public:
    lease() = default;
    lease(const lease&) = delete;
    lease& operator=(const lease&) = delete;
    virtual ~lease() = default;

    /// Whether its time is over, as far as is known here.
    [[nodiscard]] virtual bool has_lapsed(clock::wall_time now) const noexcept = 0;

    /// Whether heartbeats must extend it, which includes the time until its outcome is recorded.
    [[nodiscard]] bool needs_extending() const noexcept
    {
        return !is_lost && !is_in_transaction && (is_ending || !is_kept);
    }

    /// Whether it is still being worked on, so that its loss must be reported.
    [[nodiscard]] bool is_in_hand() const noexcept
    {
        return !is_ending && !is_kept && !is_in_transaction;
    }

    /// When it was handed out, if there is an observer; written before the handle exists.
    std::optional<runtime::steady_time> held_since;

    /// Whether the claim took over a lease that had lapsed; written before the handle exists.
    bool had_lapsed = false;

    // From any thread.

    /// Whether handling has begun, so that the attempt counts.
    std::atomic<bool> is_looked_at = false;
    /// Whether dropping the handle leaves the lease alone, because it is over or the work is done.
    std::atomic<bool> is_kept = false;
    /// Whether a worker is about to record the outcome.
    std::atomic<bool> is_ending = false;
    /// Whether its holder has changed it in a transaction that is still open beside the heartbeats.
    /// They would wait for its end, and nobody else can get it before.
    std::atomic<bool> is_in_transaction = false;
    /// Whether a heartbeat found that another worker may have it.
    std::atomic<bool> is_lost = false;
    /// Whether its worker was notified of a request to stop.
    std::atomic<bool> is_asked_to_stop = false;
};

} // namespace skein::port
