#pragma once

#include "core/waiting_list.hpp"

#include <skein/rate_limit.hpp>
#include <skein/retry.hpp>

#include <chrono>
#include <memory>
#include <utility>

namespace skein::worker {

/// What `throttled` throws if there is no permit. Middleware sees a `snooze` whose delay is the
/// time until the next permit, or else the time between two.
class no_permit : public snooze {
public:
    explicit no_permit(core::permit_wait reason)
        : snooze(std::chrono::microseconds(
              reason.until_permit.value_or(reason.rate.rule.time_per_job()))),
          wait(std::make_shared<const core::permit_wait>(std::move(reason)))
    {
    }

    std::shared_ptr<const core::permit_wait> wait;
};

[[nodiscard]] core::list_rate list_rate_of(const rate_limit& limit);

} // namespace skein::worker
