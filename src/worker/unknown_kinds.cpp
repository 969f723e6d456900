#include "worker/unknown_kinds.hpp"

#include "core/attempts.hpp"
#include "core/error.hpp"
#include "runtime/errors.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace skein::worker {

namespace {

constexpr std::chrono::minutes refusal_log_interval{1};

} // namespace

duration unknown_kinds::on_refused(const task& refused, std::string_view reason)
{
    const runtime::steady_time now = run_.engine().steady_now();
    log(refused, reason, now);
    refusing_since_ = refusing_since_.value_or(now);

    const duration pause =
        core::pause_for_other_worker(run_.source->count_refusal(refused), run_.random());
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
