#pragma once

#include "core/waiting_list.hpp"

#include <skein/clock.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <string>

namespace skein::worker {

/// Decides for how long a run parks the groups whose messages have got no permit.
///
/// If all groups of a limit came back for its next permit, each permit would cost a claim for each
/// group. So they come back one after the other. The plan is never stored, and reaches only a
/// minute ahead, so that it soon follows a new rate or a purge.
class parking_plan {
public:
    /// `now` is by the steady clock, and `random` from 0 to 1.
    [[nodiscard]] duration book(const core::permit_wait& wait, duration now, double random)
    {
        using std::chrono::microseconds;
        if (next_free_.size() == max_limits && !next_free_.contains(wait.list)) {
            next_free_.erase(next_free_.begin());
        }
        duration& next_free = next_free_.try_emplace(wait.list, now).first->second;
        const duration delay =
            std::max<duration>(next_free - now, microseconds(wait.until_permit.value_or(0)));
        if (delay > horizon) {
            return horizon * (1 + random) / 2;
        }
        next_free = now + delay + microseconds(wait.rate.rule.time_per_job());
        return delay;
    }

private:
    static constexpr duration horizon = std::chrono::minutes{1};
    static constexpr std::size_t max_limits = 10'000;

    std::map<std::string, duration> next_free_; ///< by the name of the limit, with its key
};

} // namespace skein::worker
