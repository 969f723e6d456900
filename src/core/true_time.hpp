#pragma once

#include "core/saturating.hpp"

#include <cstdint>
#include <limits>
#include <optional>

// Detects timestamps that were written while the clock was wrong. Times are epoch seconds.

namespace skein::core {

/// 2026-01-01 00:00:00 UTC. This code did not exist then, so a clock that shows an earlier time
/// has not been set. The time of the build would be closer, but builds must be reproducible.
/// Both engines repeat the value in their `constants.sql`.
inline constexpr std::int64_t earliest_true_time = 1'767'225'600;

/// Whether `stored` was read before the clock was set. Such a time says nothing about the age of a
/// row, so nothing may expire or be deleted because of it. While the clock itself is before
/// `earliest_true_time`, as a manual clock may be, all times count as true.
[[nodiscard]] constexpr bool is_untrue_time(std::int64_t stored, std::int64_t now) noexcept
{
    return stored < earliest_true_time && now >= earliest_true_time;
}

/// How far the clocks of a database's clients may differ, in seconds. A row that was written
/// further in the future shows that the clock has been set back. Both engines repeat the value in
/// their `constants.sql`.
inline constexpr std::int64_t max_clock_skew = 300;

/// The start of a delay, as `corrected_start` reads and returns it.
template <class Time>
struct delay_start {
    Time start;
    std::optional<Time> true_start; ///< present while `start` only stands in for it
};

/// Restarts a delay that began in the future or before the clock was set, so that work goes on.
/// However, the present clock may be the wrong one, as after a boot. So a plausible start is saved,
/// and restored once the clock has reached it. `earliest` is `earliest_true_time` in the unit of
/// the other times. PostgreSQL has the same rule in `_skein_corrected_start`.
template <class Time>
[[nodiscard]] constexpr delay_start<Time> corrected_start(const delay_start<Time>& stored, Time now,
                                                          Time earliest) noexcept
{
    if (stored.true_start && *stored.true_start <= now) {
        return {*stored.true_start, std::nullopt};
    }
    // A start from a clock that was far ahead must not keep later ones from being saved.
    const bool saves_start = stored.start >= earliest && (now < earliest || !stored.true_start);
    return {now, saves_start ? stored.start : stored.true_start};
}

/// Decides when to search for timestamps that a wrong clock wrote: at the first call, after the
/// clock was set back, and whenever it has advanced by `max_clock_skew`.
class clock_check {
public:
    [[nodiscard]] bool is_due(std::int64_t now) noexcept
    {
        if (now < last_seen_) {
            due_at_ = at_once;
        }
        last_seen_ = now;
        return now >= due_at_;
    }

    void note_done(std::int64_t now) noexcept { due_at_ = saturating_add(now, max_clock_skew); }

private:
    static constexpr std::int64_t at_once = std::numeric_limits<std::int64_t>::min();

    std::int64_t last_seen_ = at_once;
    std::int64_t due_at_ = at_once;
};

} // namespace skein::core
