#include <skein/backoff.hpp>

#include <algorithm>
#include <cmath>

namespace skein::inline v0_2 {

duration backoff::delay(std::int64_t failures, double random) const noexcept
{
    // Enough to double the shortest pause there is to the longest.
    constexpr std::int64_t most_doublings = 4096;
    const auto doublings = std::clamp<std::int64_t>(failures, 1, most_doublings + 1) - 1;
    const double grown = std::ldexp(initial.count(), static_cast<int>(doublings));
    return std::min(duration(grown), max) * std::clamp(random, 0.0, 1.0);
}

} // namespace skein::inline v0_2
