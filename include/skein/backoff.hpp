#pragma once

#include <skein/clock.hpp>
#include <skein/export.hpp>

#include <chrono>
#include <cstdint>

namespace skein::inline v0_3 {

/// Pauses between attempts: exponential backoff with full jitter. The longest possible pause
/// doubles with each failure, and the actual pause is random up to it, so that jobs that failed
/// together are not retried together.
struct backoff {
    /// The longest pause after the first failure; zero or more. Zero: no pauses at all.
    duration initial = std::chrono::seconds{5};

    /// The limit that the longest pause grows to; not less than `initial`.
    duration max = std::chrono::hours{1};

    /// Returns the pause after `failures` failures.
    ///
    /// `random`: from 0, no pause, to 1, the longest pause. The longest pause never shrinks as
    /// `failures` grows.
    [[nodiscard]] SKEIN_EXPORT duration delay(std::int64_t failures, double random) const noexcept;
};

} // namespace skein::inline v0_3
