#pragma once

#include <skein/clock.hpp>

#include <chrono>
#include <optional>

namespace skein::inline v0_3 {

/// The longest duration. As a time limit or a `time_to_live`, it means no limit.
inline constexpr duration forever = duration::max();

/// How long something is kept: a duration such as `1h`, or `skein::forever`. `{}` means the default
/// of the parameter or option, exactly as if it were left out.
class time_to_live {
public:
    constexpr time_to_live() noexcept = default;

    /// Takes how long the thing lives, in any unit.
    template <class Rep, class Period>
    // NOLINTNEXTLINE(google-explicit-constructor)
    constexpr time_to_live(std::chrono::duration<Rep, Period> length) noexcept : length_(length)
    {
    }

    /// `std::nullopt` is ambiguous here. Write `{}` for the default, or `skein::forever`.
    time_to_live(std::nullopt_t) = delete;

    /// Returns the duration, or `default_length` if none was given.
    [[nodiscard]] constexpr duration value_or(duration default_length) const noexcept
    {
        return length_.value_or(default_length);
    }

private:
    std::optional<duration> length_;
};

} // namespace skein::inline v0_3
