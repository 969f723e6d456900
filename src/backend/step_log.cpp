#include "backend/step_log.hpp"

#include "backend/queue.hpp"

#include <skein/error.hpp>
#include <skein/handler_outcome.hpp>

#include <algorithm>

namespace skein::backend {

namespace {

bool is_wait(step_kind kind) noexcept
{
    return kind != step_kind::function && kind != step_kind::children;
}

} // namespace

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
    if (ending_) {
        throw permanent_failure(ending_->error);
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

void step_log::refuse(const std::string& reason)
{
    ending_ = job_action{.what = job_action::kind::fail, .error = reason};
    throw permanent_failure(reason);
}

void step_log::rewind(std::size_t position) noexcept
{
    while (passed_.size() > position) {
        --passed_.back()->passed_count;
        passed_.pop_back();
    }
}

step_log::call::call(step_log& log, step_kind kind, std::string name)
    : log_(log), kind_(kind), name_(std::move(name)), series_(log.series_[{kind_, name_}])
{
    log_.require_running();
    if (is_wait(kind_) && log_.is_waiting_) {
        log_.refuse("the handler awaits two waits at once, and one of them is '" + name_ +
                    "'; a job has one wait at a time, so await them one after the other");
    }
    if (series_.is_running) {
        log_.refuse("the handler runs two steps named '" + name_ +
                    "' at once; steps that overlap need different names");
    }
    series_.is_running = true;
    log_.is_waiting_ = log_.is_waiting_ || is_wait(kind_);
}

step_log::call::~call()
{
    series_.is_running = false;
    log_.is_waiting_ = log_.is_waiting_ && !is_wait(kind_);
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
    return value;
}

const job_action* job_lease::ending() const noexcept
{
    return steps && steps->ending() ? &*steps->ending() : nullptr;
}

void job_lease::require_allowed(const job_action& action) const
{
    if (action.what == job_action::kind::ack && ending() != nullptr) {
        throw error(errc::invalid_argument,
                    "job " + std::to_string(fence.id) +
                        " cannot be acknowledged, because one of its waits has not ended");
    }
}

} // namespace skein::backend
