#pragma once

#include "runtime/time.hpp"

#include <skein/clock.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace skein::runtime {

/// Asks an engine to extend leases until `lease_grace::length` from now. It applies to the leases
/// that would end before then, and that were still valid `look_back` ago.
///
/// The engine records the extension with each lease, so that a dead holder's lease still ends,
/// however many engines ask. Between two heartbeats, a lease is extended at most once before it has
/// lapsed, and once afterwards. The two count separately, because a short lease is always about to
/// lapse. If a step of the clock has cut a grace period short, its end moves by that step.
struct lease_renewal {
    duration look_back{};
    duration step{}; ///< how far the clock has stepped forward since the last renewal
    /// Named locks are renewed only after a step; their holders notice any other lapse in time.
    bool includes_locks = false;
    duration sum_of_steps{}; ///< of all that the engine has seen
    std::uint64_t reason_number = 0;
};

/// Notices reasons why healthy holders of leases may be late, so that the engine can give them a
/// moment before it takes their leases. There are three:
///
/// - The wall clock has stepped forward, or the machine was suspended.
/// - The wall clock has stepped back. The engine sees only the sum of the steps between two looks,
///   so the clock may have gone further back, dated a lease there, and stepped forward.
/// - The database could not be written for a while. An idle engine meets such an obstacle late, so
///   the obstacle is assumed to have begun at the engine's last access.
///
/// A kind of lease, such as the jobs or the messages of one transport, is renewed once for each
/// reason. Used on the engine's strand.
class lease_grace {
public:
    /// Heartbeats notice a step or the end of an obstacle within a second.
    static constexpr std::chrono::seconds length{2};

    /// `time` must outlive this object.
    explicit lease_grace(const clock& time) noexcept;

    /// Reads the clocks, and returns whether a recent reason exists. Call it before each batch.
    [[nodiscard]] bool look() noexcept;

    /// Call it when another process has committed. It may have dated a lease by a clock that has
    /// stepped back, and that is corrected before the next `look`.
    void notice_step_back() noexcept;

    /// The result of the last `look`.
    [[nodiscard]] bool has_reason() const noexcept { return reason_.has_value(); }

    /// The database could not be written at `time`. The obstacle lasts until `note_access` or
    /// `end_obstacle`.
    void note_obstacle(steady_time time) noexcept;

    /// The engine no longer tries to write, and so cannot tell whether the obstacle lasts.
    void end_obstacle(steady_time time) noexcept;

    /// A batch has succeeded. Others may have waited for it from `start` until `end`.
    void note_access(steady_time start, steady_time end) noexcept;

    /// The renewal that must run before anything else that can take a lease of this kind.
    [[nodiscard]] std::optional<lease_renewal> renewal_for(const std::string& kind);

    /// Called after the commit of a renewal.
    void note_renewed(const std::string& kind, const lease_renewal& renewal) noexcept;

    /// Called if a renewal has failed; it stays due. Returns true once for each reason, for the
    /// log.
    [[nodiscard]] bool note_failure(const lease_renewal& renewal) noexcept;

private:
    struct reason {
        steady_time began_at;
        steady_time ended_at;
        duration step{}; ///< what the wall clock has gained on the steady one meanwhile
        bool has_step_back = false;
    };

    [[nodiscard]] clock_reading read_clocks() const noexcept;
    [[nodiscard]] duration step_until(const clock_reading& now) const noexcept;
    void add_obstacle_if_long(steady_time now) noexcept;
    void add(const reason& found) noexcept;

    const clock& time_;
    clock_reading last_look_;
    bool has_stepped_back_ = false; ///< since the last look
    steady_time last_access_;
    std::optional<steady_time> obstacle_met_at_;
    std::optional<reason> reason_; ///< all recent ones, merged
    std::uint64_t reason_number_ = 0;
    duration sum_of_steps_{};
    std::uint64_t number_of_last_failure_ = 0;
    std::map<std::string, lease_renewal> renewals_; ///< the last one of each kind
};

} // namespace skein::runtime
