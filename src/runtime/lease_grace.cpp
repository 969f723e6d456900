#include "runtime/lease_grace.hpp"

#include <algorithm>
#include <utility>

namespace skein::runtime {

namespace {

// The shortest lease of a job is a second, and its heartbeat survives a delay below this.
constexpr std::chrono::milliseconds min_harmful_delay{500};

// An idle engine meets an obstacle only when a lease lapses, so even a brief one may be the end of
// a long one. The batches of other engines are shorter than this.
constexpr std::chrono::milliseconds min_obstacle{100};

// NTP changes the rate of a clock by at most half of this.
constexpr double max_clock_drift = 0.001;

// A step back may hide a step forward of any length.
constexpr duration look_back_after_step_back = std::chrono::years{1000};

} // namespace

lease_grace::lease_grace(const clock& time) noexcept
    : time_(time), last_look_(read_clocks()), last_access_(last_look_.steady)
{
}

clock_reading lease_grace::read_clocks() const noexcept
{
    return {time_.steady_now(), time_.wall_now()};
}

/// Zero unless the wall clock has stepped since the last look. A step back is negative.
duration lease_grace::step_until(const clock_reading& now) const noexcept
{
    const duration elapsed = now.steady - last_look_.steady;
    const duration gain = time_between(last_look_.wall, now.wall) - elapsed;
    const bool is_step = std::chrono::abs(gain) >= min_harmful_delay + elapsed * max_clock_drift;
    return is_step ? gain : duration::zero();
}

bool lease_grace::look() noexcept
{
    clock_reading now = read_clocks();
    if (step_until(now) != duration::zero()) {
        now = read_clocks(); // time may have passed between the readings of the two clocks
    }
    const duration step = step_until(now);
    last_look_ = now;

    if (reason_ && now.steady - reason_->ended_at > length &&
        (!obstacle_met_at_ || *obstacle_met_at_ - reason_->ended_at > length)) {
        reason_.reset(); // the holders have had their moment
    }
    if (step > duration::zero()) {
        add({now.steady, now.steady, step});
        sum_of_steps_ += step;
    }
    if (std::exchange(has_stepped_back_, false) || step < duration::zero()) {
        add({.began_at = now.steady, .ended_at = now.steady, .has_step_back = true});
    }
    add_obstacle_if_long(now.steady);
    return has_reason();
}

/// Adds no reason yet, since that could end before the next batch.
void lease_grace::notice_step_back() noexcept
{
    has_stepped_back_ = has_stepped_back_ || step_until(read_clocks()) < duration::zero();
}

void lease_grace::add_obstacle_if_long(steady_time now) noexcept
{
    if (obstacle_met_at_ && now - *obstacle_met_at_ >= min_obstacle &&
        now - last_access_ >= min_harmful_delay) {
        add({last_access_, now});
    }
}

void lease_grace::add(const reason& found) noexcept
{
    reason_ = !reason_ ? found
                       : reason{.began_at = std::min(reason_->began_at, found.began_at),
                                .ended_at = std::max(reason_->ended_at, found.ended_at),
                                .step = reason_->step + found.step,
                                .has_step_back = reason_->has_step_back || found.has_step_back};
    ++reason_number_;
}

void lease_grace::note_obstacle(steady_time time) noexcept
{
    obstacle_met_at_ = std::min(obstacle_met_at_.value_or(time), time);
}

void lease_grace::end_obstacle(steady_time time) noexcept
{
    add_obstacle_if_long(time);
    obstacle_met_at_.reset();
}

void lease_grace::note_access(steady_time start, steady_time end) noexcept
{
    if (end - start >= min_harmful_delay) {
        add({start, end});
    }
    obstacle_met_at_.reset();
    last_access_ = end;
}

std::optional<lease_renewal> lease_grace::renewal_for(const std::string& kind)
{
    const lease_renewal& last = renewals_[kind];
    if (!reason_ || last.reason_number == reason_number_) {
        return std::nullopt;
    }
    const duration since_start = last_look_.steady - reason_->began_at + reason_->step;
    const duration look_back = reason_->has_step_back ? look_back_after_step_back : since_start;
    const duration step = std::min(reason_->step, sum_of_steps_ - last.sum_of_steps);
    return lease_renewal{.look_back = look_back,
                         .step = step,
                         .includes_locks = step > duration::zero() || reason_->has_step_back,
                         .sum_of_steps = sum_of_steps_,
                         .reason_number = reason_number_};
}

/// The renewals of a server's connections may commit in any order.
void lease_grace::note_renewed(const std::string& kind, const lease_renewal& renewal) noexcept
{
    const auto last = renewals_.find(kind);
    if (last != renewals_.end() && last->second.reason_number < renewal.reason_number) {
        last->second = renewal;
    }
}

bool lease_grace::note_failure(const lease_renewal& renewal) noexcept
{
    const bool is_first = number_of_last_failure_ < renewal.reason_number;
    number_of_last_failure_ = std::max(number_of_last_failure_, renewal.reason_number);
    return is_first;
}

} // namespace skein::runtime
