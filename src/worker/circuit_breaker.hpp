#pragma once

#include "worker/run_context.hpp"

#include <skein/clock.hpp>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace skein::worker {

/// Holds a run back while the destination of its handler is offline; see `skein::unavailable`.
///
///                    unavailable            the pause is over
///     no outage ───────────────▶ pausing ───────────────────▶ probing ── success ──▶ no outage
///                                   ▲                            │
///                                   └──────── unavailable ───────┘
///
/// During an outage, only probes change the state, since the other calls began before the outage
/// was known.
class circuit_breaker {
public:
    explicit circuit_breaker(run_context& run) : run_(run) {}

    /// The latest reason that a handler has given. Absent if there is no outage.
    [[nodiscard]] const std::optional<std::string>& outage() const noexcept { return outage_; }

    /// Returns whether the run may now claim one task as a probe. No claim may be in flight.
    [[nodiscard]] bool begin_probe() noexcept;

    /// Returns whether a task that has just been claimed may start, and marks it if it is a probe.
    [[nodiscard]] bool admit(task& claimed);

    /// Returns whether the outcome has begun, continued or ended an outage. Only the first
    /// outcome of a probe counts.
    [[nodiscard]] bool on_handled(task& claimed, const handled& outcome);

    /// Clears the alarm that would keep the context running.
    void stop() noexcept { pause_.reset(); }

private:
    void pause_for(std::chrono::nanoseconds length);
    void on_unavailable(const task& claimed, const std::string& reason);

    run_context& run_;
    std::optional<std::string> outage_;
    std::int64_t failures_ = 0; ///< the first call of this outage, and its failed probes
    bool is_claiming_probe_ = false;
    std::unique_ptr<skein::alarm> pause_; ///< null if a probe may begin
};

} // namespace skein::worker
