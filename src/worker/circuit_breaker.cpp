#include "worker/circuit_breaker.hpp"

#include "core/error.hpp"
#include "runtime/errors.hpp"

#include <cstddef>
#include <utility>

namespace skein::worker {

namespace {

/// After this time, the next probe starts beside one that is still running. A probe may be a long
/// job, or may wait for another job of its queue.
constexpr std::chrono::seconds probe_head_start{60};

/// Whether a call has ended as its handler has planned. A suspension is a snooze here.
bool has_succeeded(const handled& outcome) noexcept
{
    return outcome.how == handled::way::returned ||
           (outcome.how == handled::way::snoozed && !outcome.permit_wait);
}

} // namespace

bool circuit_breaker::begin_probe() noexcept
{
    is_claiming_probe_ = !pause_;
    return is_claiming_probe_;
}

bool circuit_breaker::admit(task& claimed)
{
    claimed.is_probe = outage_ && is_claiming_probe_;
    if (claimed.is_probe) {
        pause_for(probe_head_start);
    }
    return !outage_ || claimed.is_probe;
}

bool circuit_breaker::on_handled(task& claimed, const handled& outcome)
{
    if (!std::exchange(claimed.is_probe, false) && outage_) {
        return false;
    }
    if (outcome.how == handled::way::unavailable) {
        on_unavailable(claimed, outcome.reason);
        return true;
    }
    pause_.reset();
    if (!outage_ || !has_succeeded(outcome)) {
        return false;
    }
    outage_.reset();
    failures_ = 0;
    run_.engine().log_soon(
        log_level::info,
        runtime::in_one_line("the worker of '" + claimed.source_name() +
                             "' resumes, because its destination is available again"));
    return true;
}

void circuit_breaker::on_unavailable(const task& claimed, const std::string& reason)
{
    constexpr std::size_t max_reason_bytes = 300;
    outage_ = core::storable_error_text(reason, max_reason_bytes);
    if (++failures_ == 1) {
        run_.warn(
            runtime::in_one_line("the worker of '" + claimed.source_name() +
                                 "' pauses, because its destination is unavailable: " + *outage_));
    }
    pause_for(pause_after_failures(failures_, run_.random()));
}

void circuit_breaker::pause_for(std::chrono::nanoseconds length)
{
    is_claiming_probe_ = false;
    if (run_.is_stop_requested) {
        return;
    }
    pause_ = run_.set_alarm(length, [this, weak = run_.weak_from_this()] {
        if (const auto run = weak.lock()) {
            pause_.reset();
            run->request_update();
        }
    });
}

} // namespace skein::worker
