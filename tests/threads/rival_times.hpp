#pragma once

#include <algorithm>
#include <chrono>
#include <random>

namespace skein::threads {

/// Random times for a timer that races with claims. They grow while it wins, so that claims also
/// win on a slow machine.
class rival_times {
public:
    [[nodiscard]] std::chrono::microseconds next(std::minstd_rand& random) const
    {
        return std::chrono::microseconds(random() % longest_);
    }

    void note(bool has_claim_won)
    {
        longest_ =
            std::clamp(has_claim_won ? longest_ / 2 : longest_ + longest_ / 4, 3'000U, 500'000U);
    }

private:
    unsigned longest_ = 3'000;
};

} // namespace skein::threads
