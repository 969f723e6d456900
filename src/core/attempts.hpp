#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>

// The attempts of a job, as they are stored and as users see them.
//
// The stored `attempts` counts claims. It is part of the fence, so it never falls. A claim that
// must not count raises the stored `max_attempts` instead, which programs that know only these two
// columns understand. Their difference is always the number of attempts that are left.

namespace skein::core {

/// The default of `queue_options` and of the `skein_*` functions. The shared tables and the
/// `honker_*` functions have their own, which is 3.
inline constexpr std::int64_t default_max_attempts = 10;

/// What has become of the earlier claims of a job.
struct attempt_history {
    /// The claims that do not count as attempts: those that were given back, and all those before
    /// a redrive, a restart or the latest new step.
    std::int64_t uncounted = 0;
    std::int64_t lapses = 0; ///< the attempts whose lease has lapsed

    /// Converts the stored `attempts`.
    [[nodiscard]] constexpr std::int64_t attempts_of(std::int64_t claims) const noexcept
    {
        return claims - uncounted;
    }

    /// Converts the stored `max_attempts`. The largest value cannot have been raised.
    [[nodiscard]] constexpr std::int64_t max_attempts_of(std::int64_t max_claims) const noexcept
    {
        const bool is_largest = max_claims == std::numeric_limits<std::int64_t>::max();
        return is_largest || max_claims < uncounted ? max_claims : max_claims - uncounted;
    }
};

/// Whether a job may have crashed a worker, and one more crash would make it a dead letter.
[[nodiscard]] constexpr bool is_crash_suspect(std::int64_t attempt, std::int64_t max_attempts,
                                              std::int64_t lapses) noexcept
{
    return lapses > 0 && attempt >= max_attempts;
}

/// What a claim does with crash suspects; see `backend::suspect_gate`.
enum class suspect_rule {
    take_all, ///< they are jobs like any other
    take_one, ///< the claim ends with the first one
    skip,
};

/// Returns the pause of a job or message that this worker's code cannot handle. Among several old
/// workers, it needs many claims to reach a new one. So the pause grows by a small step with each
/// claim, instead of doubling. Without the jitter of `random`, from 0 to 1, such jobs would stay
/// together, and one worker would claim them all each time.
[[nodiscard]] inline std::chrono::duration<double> pause_for_other_worker(std::int64_t claims,
                                                                          double random) noexcept
{
    constexpr std::chrono::duration<double> step = std::chrono::milliseconds{50};
    constexpr std::chrono::duration<double> longest = std::chrono::seconds{30};
    return (1 + random) / 2 * std::min(static_cast<double>(claims) * step, longest);
}

} // namespace skein::core
