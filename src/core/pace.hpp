#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>

namespace skein::core {

/// The rate of a paced limit, which is a token bucket. One permit arrives every `per / permits`
/// microseconds, rounded up so that the rate is never exceeded. Up to `burst` unused permits
/// accumulate. All three members must be positive.
struct pace {
    std::int64_t permits = 1;
    std::int64_t per = 1'000'000; ///< microseconds
    std::int64_t burst = 1;

    friend bool operator==(const pace&, const pace&) = default;
};

/// Parses the stored form "permits/per/burst". Returns `nullopt` for any other text.
[[nodiscard]] std::optional<pace> read_pace(std::string_view text);

/// Returns how many permits of the burst are unavailable at `now`, given that all of them will be
/// available at `arrival`.
[[nodiscard]] std::int64_t permits_in_use(const pace& rate, std::int64_t arrival, std::int64_t now);

/// The parameters of the generic cell rate algorithm (GCRA) for a pace, in microseconds. The
/// algorithm stores a single time, the arrival, at which the whole burst is available again.
struct permit_spacing {
    /// Caps both a time and the length of a whole burst, so that their sum cannot overflow.
    static constexpr std::int64_t max_time = std::numeric_limits<std::int64_t>::max() / 2;

    explicit permit_spacing(const pace& rate);

    std::int64_t interval;  ///< the time between two permits
    std::int64_t tolerance; ///< a permit is free while the arrival is at most this far ahead
};

/// The state of a paced limit at one time.
///
/// A limit whose burst is used up has the latest possible arrival. A later arrival was stored
/// before the clock was set back, and is clamped, so the wait for a permit never exceeds what the
/// pace requires.
struct token_bucket : permit_spacing {
    /// A limit without a stored arrival has its whole burst.
    token_bucket(const pace& rate, std::optional<std::int64_t> stored_arrival, std::int64_t time);

    [[nodiscard]] bool has_permit() const noexcept { return arrival - now <= tolerance; }

    /// How many permits can be taken now.
    [[nodiscard]] std::int64_t permits() const noexcept
    {
        return (tolerance + interval - (arrival - now)) / interval;
    }

    /// Takes `count` permits, or as many as there are.
    void take(std::int64_t count) noexcept { arrival += std::min(count, permits()) * interval; }

    /// When the next permit is free: `now`, or later.
    [[nodiscard]] std::int64_t free_at() const noexcept
    {
        return has_permit() ? now : arrival - tolerance;
    }

    std::int64_t now;
    std::int64_t arrival;
};

} // namespace skein::core
