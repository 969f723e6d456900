#pragma once

#include <skein/clock.hpp>

#include <chrono>
#include <concepts>
#include <cstddef>
#include <memory>

namespace skein::testing::inline v1_0 {

/// A clock that moves only when told to, for tests of waits that take no real time.
///
///     auto time = std::make_shared<skein::testing::manual_clock>();
///     skein::database db{executor, "test.db", {.clock = time}};
///     …
///     time->advance(5min);   // leases lapse, parked messages fall due, limits run out
///
/// It drives everything that a database waits for: delays, leases, limits, the watcher, and the
/// pauses between attempts to take the write lock. Only opening a file waits in real time.
///
/// Threads: safe from any thread. Alarms ring on their executors, so the effects of `advance` are
/// complete once those executors have run the alarms.
class SKEIN_EXPORT manual_clock final : public clock {
public:
    /// Starts at the given wall-clock time; by default 100 s after the epoch.
    explicit manual_clock(clamped_time start = wall_time{std::chrono::seconds{100}});
    ~manual_clock() override;

    /// Moves the wall clock and the steady clock forward, and fires the alarms that are due.
    void advance(std::chrono::nanoseconds step);

    /// Advances by a length in another unit. Fractions, as of a `skein::duration`, are rounded to
    /// nanoseconds.
    ///
    /// Throws: `errc::invalid_argument` unless the length is between zero and 100 years.
    template <class Number, class Period>
    void advance(std::chrono::duration<Number, Period> step)
    {
        const std::chrono::nanoseconds rounded = checked_step(step);
        // A double cannot hold a long step exactly.
        advance(std::floating_point<Number> ? rounded
                                            : std::chrono::round<std::chrono::nanoseconds>(step));
    }

    /// Sets the wall clock alone, forward or back, as an administrator would.
    void set_wall(clamped_time now);

    /// Returns how many alarms are set.
    [[nodiscard]] std::size_t alarms() const;

    [[nodiscard]] wall_time wall_now() const noexcept override;
    [[nodiscard]] std::chrono::steady_clock::time_point steady_now() const noexcept override;

private:
    [[nodiscard]] static std::chrono::nanoseconds checked_step(duration step);

    // A database calls it, through `clock`.
    [[nodiscard]] std::unique_ptr<alarm> make_alarm(asio::any_io_executor executor) override;

    class manual_alarm;
    struct state;

    std::shared_ptr<state> state_;
};

} // namespace skein::testing::inline v1_0
