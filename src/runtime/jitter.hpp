#pragma once

#include "runtime/time.hpp"

#include <cstdint>
#include <random>

namespace skein::runtime {

/// Returns a generator for the jitter of pauses, seeded from the time. Real clocks differ between
/// processes, which is all that jitter needs. With a manual clock, every run of a test gets the
/// same pauses.
template <class Generator>
[[nodiscard]] Generator make_jitter(const clock_reading& now)
{
    const auto steady = static_cast<std::uint64_t>(now.steady.time_since_epoch().count());
    const auto wall = static_cast<std::uint64_t>(now.wall.time_since_epoch().count());
    std::seed_seq seed{steady, steady >> 32U, wall, wall >> 32U}; // it keeps 32 bits of each
    return Generator(seed);
}

} // namespace skein::runtime
