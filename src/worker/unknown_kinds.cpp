#include "worker/unknown_kinds.hpp"

#include "core/error.hpp"
#include "runtime/errors.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace skein::worker {

namespace {

// Among several old workers, a task needs many claims to reach a new one. So its pause grows by a
// small step with each claim, instead of doubling.
constexpr duration refusal_pause_step = std::chrono::milliseconds{50};
constexpr duration longest_refusal_pause = std::chrono::seconds{30};

constexpr std::chrono::minutes refusal_log_interval{1};

} // namespace

duration unknown_kinds::on_refused(const task& refused, std::string_view reason)
{
    const runtime::steady_time now = run_.engine().steady_now();
    log(refused, reason, now);
    refusing_since_ = refusing_since_.value_or(now);

    const auto claims = static_cast<double>(run_.source->count_refusal(refused));
    // Without jitter, tasks would stay together, and one worker would claim them all each time.
    const double jitter = (1 + run_.random()) / 2;
    const duration pause = jitter * std::min(claims * refusal_pause_step, longest_refusal_pause);
    if (run_.settings.mode == run_mode::endless) {
        return pause;
    }
    // A drain ends when nothing is due. However long it needs to give back a whole backlog, the
    // pauses must outgrow that time.
    return std::max(pause, duration(now - *refusing_since_));
}

void unknown_kinds::log(const task& refused, std::string_view reason, runtime::steady_time now)
{
    if (logged_at_ && now - *logged_at_ < refusal_log_interval) {
        return;
    }
    logged_at_ = now;
    constexpr std::size_t max_reason_bytes = 300;
    run_.warn(runtime::in_one_line(refused.name() +
                                   " is given back for another worker (logged once a minute): " +
                                   core::storable_error_text(reason, max_reason_bytes)));
}

} // namespace skein::worker
