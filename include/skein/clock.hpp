#pragma once

#include <skein/asio.hpp>
#include <skein/export.hpp>

#include <chrono>
#include <functional>
#include <memory>

namespace skein::inline v0_3 {

/// The type of all durations in this library. Every `std::chrono` duration converts to it (`500ms`,
/// `5min`), and even the longest does not overflow. Where the file stores whole seconds (the leases
/// and expiry of jobs, locks, results, schedules, removal by age), values are rounded up; delays
/// and transports keep fractions. NaN is refused with `errc::invalid_argument`.
using duration = std::chrono::duration<double>;

/// A timer that fires once. All calls are made on the executor that the alarm was made for.
class alarm {
public:
    alarm(const alarm&) = delete;
    alarm& operator=(const alarm&) = delete;
    virtual ~alarm() = default;

    /// Calls `ring` on the executor after `delay`, unless the alarm is set again, cleared or
    /// destroyed before. Replaces an earlier setting.
    virtual void set(std::chrono::nanoseconds delay, std::function<void()> ring) = 0;

    /// Cancels the setting: `ring` is no longer called.
    virtual void clear() noexcept = 0;

protected:
    alarm() = default;
};

/// The source of all times that a database uses. Replace it in tests, see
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

    /// Returns the time that is written to the file, where other processes read it. It may jump.
    [[nodiscard]] virtual wall_time wall_now() const noexcept = 0;

    /// Returns the time that measures waits inside the process. It never goes back.
    [[nodiscard]] virtual std::chrono::steady_clock::time_point steady_now() const noexcept = 0;

    /// Makes an alarm that fires on `executor`, measured by the steady time.
    [[nodiscard]] virtual std::unique_ptr<alarm> make_alarm(asio::any_io_executor executor) = 0;

protected:
    clock() = default;
};

/// Returns the machine's clocks, which a database uses by default.
[[nodiscard]] SKEIN_EXPORT std::shared_ptr<clock> system_clock();

} // namespace skein::inline v0_3
