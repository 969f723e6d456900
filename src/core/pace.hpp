#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skein::core {

/// The rate of a paced limit, which is a token bucket. One permit arrives every `per / permits`
/// microseconds, rounded up so that the rate is never exceeded. Up to `burst` unused permits
/// accumulate.
struct pace {
    std::int64_t permits = 1;
    std::int64_t per = 1'000'000; ///< microseconds
    std::int64_t burst = 1;

    static constexpr std::int64_t longest_refill = std::int64_t{100'000} * 31'557'600 * 1'000'000;

    /// The time between two permits. It has a bound, so that a period may be "forever".
    [[nodiscard]] std::int64_t interval() const noexcept
    {
        return std::min((per - 1) / permits + 1, longest_refill);
    }

    /// Whether all members are positive, and a whole burst is saved up within 100,000 years, so
    /// that no sum of times overflows. Everything else in this file needs a valid pace.
    [[nodiscard]] bool is_valid() const noexcept
    {
        return permits > 0 && per > 0 && burst > 0 && burst <= longest_refill / interval();
    }

    friend bool operator==(const pace&, const pace&) = default;
};

/// The error for a pace whose members are positive, but which is not valid.
[[nodiscard]] std::string absurd_burst_error(const pace& rate);

/// Parses the stored form "permits/per/burst". Returns `nullopt` for any other text.
[[nodiscard]] std::optional<pace> read_pace(std::string_view text);

/// Returns how many permits of the burst are unavailable at `now`, given that all of them will be
/// available at `arrival`.
[[nodiscard]] std::int64_t permits_in_use(const pace& rate, std::int64_t arrival, std::int64_t now);

/// The parameters of the generic cell rate algorithm (GCRA) for a pace, in microseconds. The
/// algorithm stores a single time, the arrival, at which the whole burst is available again.
struct permit_spacing {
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

/// The longest fixed window, in seconds. Maintenance keeps the count of a window that long, and a
/// longer one would give out its permits again after each pruning.
inline constexpr std::int64_t max_window = std::int64_t{32} * 86400;

/// Follows the name of the argument in the refusal of a longer window.
inline constexpr std::string_view long_window_error =
    ": a fixed window of more than 32 days is not accepted, since its count would be pruned; use a "
    "paced limit, whose burst is the number of permits";

} // namespace skein::core
