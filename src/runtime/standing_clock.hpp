#pragma once

#include "runtime/engine.hpp"
#include "runtime/time.hpp"

#include <skein/clock.hpp>

namespace skein::runtime {

/// Marks a database's `manual_clock` as standing still: the test that owns the clock is awaiting a
/// drain, and cannot advance it. The mark applies to all databases with this clock, for the
/// lifetime of this object. Other clocks are not affected. Safe from any thread.
class standing_clock {
public:
    explicit standing_clock(const engine& database);
    standing_clock(const standing_clock&) = delete;
    standing_clock& operator=(const standing_clock&) = delete;
    ~standing_clock();

    /// Whether a wait for time to pass on this database would never end.
    [[nodiscard]] static bool affects(const engine& database);

    /// Advances a standing clock, unless it has already reached `time`.
    static void advance_to(const engine& database, steady_time time);

private:
    const clock* const clock_; ///< null unless it is manual
};

} // namespace skein::runtime
