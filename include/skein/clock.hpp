#pragma once

#include <skein/asio.hpp>
#include <skein/export.hpp>

#include <chrono>
#include <concepts>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

namespace skein::inline v1_0 {

/// The type of all durations in this library. Every `std::chrono` duration converts to it (`500ms`,
/// `5min`), and even the longest does not overflow. Where the database stores whole seconds (the
/// leases and expiry of jobs, locks, results, schedules, removal by age), values are rounded up;
/// delays and transports keep fractions. NaN is refused with `errc::invalid_argument`.
using duration = std::chrono::duration<double>;

/// A timer that fires once. All calls are made on the executor that the alarm was made for.
class alarm {
public:
    alarm(const alarm&) = delete;
    alarm& operator=(const alarm&) = delete;
    virtual ~alarm() = default;

    /// Calls `ring` on the executor after `delay`, unless the alarm is set again, cleared or
    /// destroyed first. Replaces an earlier setting.
    virtual void set(std::chrono::nanoseconds delay, std::function<void()> ring) = 0;

    /// Cancels the setting: `ring` is no longer called.
    virtual void clear() noexcept = 0;

protected:
    alarm() = default;
};

/// The source of all times that a database uses. Replace it in tests; see
/// `skein::testing::manual_clock`.
///
/// Threads: every function may be called from any thread.
class clock {
public:
    /// A point in time of the wall clock.
    using wall_time = std::chrono::system_clock::time_point;

    clock(const clock&) = delete;
    clock& operator=(const clock&) = delete;
    virtual ~clock() = default;

    /// Returns the time that is written to the database, where other processes read it. It may
    /// jump.
    [[nodiscard]] virtual wall_time wall_now() const noexcept = 0;

    /// Returns the time that measures waits inside the process. It never goes back.
    [[nodiscard]] virtual std::chrono::steady_clock::time_point steady_now() const noexcept = 0;

    /// Makes an alarm that fires on `executor`, measured by the steady time.
    [[nodiscard]] virtual std::unique_ptr<alarm> make_alarm(asio::any_io_executor executor) = 0;

protected:
    clock() = default;
};

/// A `clock::wall_time` that you pass to skein. It is made from a time of the system clock in any
/// unit. A time beyond the years 1677 to 2262, such as `sys_days{9999y / 12 / 31}`, becomes the
/// earliest or the latest `wall_time`, where a plain conversion would overflow.
struct clamped_time : clock::wall_time {
    constexpr clamped_time() noexcept = default;

    /// Takes a time, or the nearest one that the clock can show.
    template <std::convertible_to<duration> Unit>
    constexpr clamped_time( // NOLINT(google-explicit-constructor)
        std::chrono::sys_time<Unit> time) noexcept
        : time_point(clamped(time))
    {
    }

private:
    template <class Unit>
    static constexpr time_point clamped(std::chrono::sys_time<Unit> time) noexcept
    {
        // Counted in the argument's unit, nothing overflows.
        constexpr auto ticks_per_unit = duration(Unit(1)).count();
        const auto units = time.time_since_epoch().count();
        if (std::cmp_greater(units, max().time_since_epoch().count() / ticks_per_unit)) {
            return max();
        }
        if (std::cmp_less(units, min().time_since_epoch().count() / ticks_per_unit)) {
            return min();
        }
        return time;
    }
};

/// Returns the machine's clocks, which a database uses by default.
[[nodiscard]] SKEIN_EXPORT std::shared_ptr<clock> system_clock();

/// The longest duration. As a time limit or a `time_to_live`, it means no limit.
inline constexpr duration forever = duration::max();

/// How long something is kept: a duration such as `1h`, or `skein::forever`. `{}` means the default
/// of the parameter or option, exactly as if it were left out.
class time_to_live {
public:
    constexpr time_to_live() noexcept = default;

    /// Takes the lifetime, in any unit.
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

} // namespace skein::inline v1_0
