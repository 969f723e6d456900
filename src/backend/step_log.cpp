#include "backend/step_log.hpp"

#include "backend/queue.hpp"

#include <skein/error.hpp>
#include <skein/retry.hpp>

#include <algorithm>

namespace skein::backend {

void step_log::load(std::vector<step_info> steps)
{
    if (is_loaded_) {
        return;
    }
    for (auto& [key, named] : series_) {
        named.records.clear(); // an earlier call may have run out of memory
    }
    for (step_info& step : steps) {
        series_[{step.kind, std::move(step.name)}].records.push_back(
            {step.number, step.ended_at.has_value(), std::move(step.value)});
        last_number_ = std::max(last_number_, step.number);
    }
    is_loaded_ = true;
}

void step_log::require_running() const
{
    if (ending_ && ending_->wait) {
        throw suspension();
    }
    if (ending_ && ending_->what == job_action::kind::fail) {
        throw permanent_failure(ending_->error);
    }
    if (ending_) {
        throw error(errc::invalid_argument, ending_->error);
    }
    if (unknown_outcome_) {
        std::rethrow_exception(unknown_outcome_);
    }
}

void step_log::suspend(core::suspended_wait wait, duration delay)
{
    require_running();
    ending_ = job_action{.what = job_action::kind::snooze,
                         .delay = delay,
                         .wait = std::make_shared<const core::suspended_wait>(wait)};
    throw suspension();
}

void step_log::refuse(job_action::kind consequence, const std::string& reason)
{
    ending_ = job_action{.what = consequence, .error = reason};
    require_running();
}

void step_log::rewind(std::size_t position) noexcept
{
    while (passed_.size() > position) {
        --passed_.back()->passed_count;
        passed_.pop_back();
    }
    for (auto& [key, named] : series_) {
        named.has_failed = false;
    }
}

/// Both refusals protect the rule that the n-th call of a name is the same step in every claim. A
/// call inside another one is skipped once the outer one is stored. And after a failure, nothing
/// tells a second try from the next round of a loop.
step_log::call::call(step_log& log, step_kind kind, std::string name)
    : log_(log), kind_(kind), name_(std::move(name)), series_(log.series_[{kind_, name_}])
{
    log_.require_running();
    if (log_.running_ != nullptr) {
        log_.refuse(job_action::kind::fail,
                    "the handler awaits '" + name_ + "' while '" + log_.running_->name_ +
                        "' has not ended; a job has one step or wait at a time, so await them one "
                        "after the other, and none inside a step");
    }
    if (series_.has_failed) {
        log_.refuse(job_action::kind::retry,
                    "the handler calls '" + name_ +
                        "' again after that step has failed; catch the failure inside the step, or "
                        "give each call its own name");
    }
    log_.running_ = this;
}

step_log::call::~call()
{
    series_.has_failed = !has_passed_;
    log_.running_ = nullptr;
}

const step_log::record* step_log::call::stored() const noexcept
{
    return series_.passed_count < series_.records.size() ? &series_.records[series_.passed_count]
                                                         : nullptr;
}

bool step_log::call::is_latest() const noexcept
{
    return stored() != nullptr && stored()->number == log_.last_number_;
}

core::step_key step_log::call::key()
{
    return {stored() != nullptr ? stored()->number : ++log_.last_number_, kind_, name_};
}

void step_log::call::note_stored(record step)
{
    series_.records.resize(std::max(series_.records.size(), series_.passed_count + 1));
    series_.records[series_.passed_count] = std::move(step);
}

std::optional<std::string> step_log::call::pass()
{
    std::optional<std::string> value = stored()->value;
    log_.passed_.push_back(&series_);
    ++series_.passed_count;
    has_passed_ = true;
    return value;
}

const job_action* job_lease::ending() const noexcept
{
    return steps && steps->ending() ? &*steps->ending() : nullptr;
}

job_action job_lease::allowed_action(job_action&& wanted) const
{
    if (ending() == nullptr || wanted.what == job_action::kind::extend) {
        return std::move(wanted);
    }
    if (wanted.what == job_action::kind::ack) {
        throw error(errc::invalid_argument,
                    "job " + std::to_string(fence.id) +
                        " cannot be acknowledged, because one of its steps or waits has not ended");
    }
    return *ending();
}

} // namespace skein::backend
