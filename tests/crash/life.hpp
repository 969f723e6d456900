#pragma once

#include "support/stepped_clock.hpp"

#include <chrono>
#include <memory>

namespace skein::crash {

/// A database sees several lives of its programs. The clock stands still during each, so no lease
/// lapses however slow the machine is; the next life is an hour later, when all have.
[[nodiscard]] inline std::shared_ptr<clock> clock_of(int life)
{
    return std::make_shared<support::stepped_clock>(
        [life] { return clock::wall_time(std::chrono::hours{1'000'000 + life}); });
}

} // namespace skein::crash
