#pragma once

#include <compare>
#include <cstdint>

namespace skein::core {

/// A time with the fraction of its second. The shared format stores only the whole seconds.
struct exact_time {
    static constexpr std::int64_t microseconds_per_second = 1'000'000;

    // NOLINTNEXTLINE(*-explicit-*): a whole second is an exact time, too
    constexpr exact_time(std::int64_t epoch_second = 0, std::int64_t fraction = 0) noexcept
        : second(epoch_second), microsecond(fraction)
    {
    }

    [[nodiscard]] static constexpr exact_time from_microseconds(std::int64_t time) noexcept
    {
        const std::int64_t rest = time % microseconds_per_second;
        return rest < 0
                   ? exact_time(time / microseconds_per_second - 1, rest + microseconds_per_second)
                   : exact_time(time / microseconds_per_second, rest);
    }

    /// Epoch microseconds. Times that are more than 100,000 years away are clamped, so that the
    /// sum of two results cannot overflow.
    [[nodiscard]] constexpr std::int64_t microseconds() const noexcept
    {
        constexpr std::int64_t limit = 4'000'000'000'000;
        const std::int64_t clamped = second > limit ? limit : second < -limit ? -limit : second;
        return clamped * microseconds_per_second + microsecond;
    }

    /// The first whole second that is not before this time.
    [[nodiscard]] constexpr std::int64_t rounded_up() const noexcept
    {
        return microsecond == 0 ? second : second + 1;
    }

    friend constexpr auto operator<=>(const exact_time&, const exact_time&) = default;

    std::int64_t second;      ///< epoch seconds, rounded down
    std::int64_t microsecond; ///< from 0 to 999,999
};

} // namespace skein::core
