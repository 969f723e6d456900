#include "backend/step_log.hpp"

#include "backend/queue.hpp"

#include <skein/error.hpp>
#include <skein/retry.hpp>

#include <algorithm>

namespace skein::backend {

void step_log::load(stored_workflow workflow)
{
    for (auto& [step, follows] : workflow.steps) {
        order_.add_stored({step.number, step.kind, step.name, follows}, step.ended_at.has_value());
        series_[{step.kind, std::move(step.name)}].records.push_back(
            {step.number, step.ended_at.has_value(), std::move(step.value), std::move(step.error)});
        last_number_ = step.number;
    }
    priority_ = workflow.priority;
    is_loaded_ = true;
}

void step_log::end_claim(job_action action, std::exception_ptr reason)
{
    require_running();
    ending_ = std::move(action);
    ending_reason_ = std::move(reason);
    std::rethrow_exception(ending_reason_);
}

void step_log::refuse(const std::string& reason)
{
    end_claim({.what = job_action::kind::fail, .error = reason},
              std::make_exception_ptr(permanent_failure(reason)));
}

void step_log::require_running() const
{
    if (ending_) {
        std::rethrow_exception(ending_reason_);
    }
}

void step_log::rewind(std::size_t position) noexcept
{
    // The handler has not gone on from this failure, so its next call runs the step again.
    if (last_failure && handler_end_ == passed_.size() && handler_end_ > position) {
        if (last_failure->unstored) {
            passed_.back().of->records.pop_back();
        }
        last_failure.reset();
    }
    for (; handler_end_ > position; --handler_end_) {
        const auto last = passed_.begin() + static_cast<std::ptrdiff_t>(handler_end_ - 1);
        --last->of->passed_count;
        passed_.erase(last);
    }
}

std::optional<std::int64_t> step_log::last_passed_in_chain() const noexcept
{
    if (!order_.is_enforced()) {
        return std::nullopt;
    }
    const auto last =
        std::ranges::find_if(passed_.rbegin(), passed_.rend(), [this](const passed_step& step) {
            return order_.is_in_chain(step.number);
        });
    return last != passed_.rend() ? last->number : 0;
}

/// The n-th call of a name must be the same step in every claim. A call inside another one would
/// break that rule, because it is skipped once the outer one is stored.
step_log::call::call(step_log& log, step_kind kind, std::string name)
    : log_(log), key_{0, kind, std::move(name)}, series_(log.series_[{kind, key_.name}])
{
    log_.require_running();
    if (log_.running_ != nullptr) {
        log_.refuse(
            "the handler awaits '" + key_.name + "' while '" + log_.running_->key_.name +
            "' has not ended; a job has one step or wait at a time, so await them one after the "
            "other, and none inside a step");
    }
    log_.running_ = this;
}

const core::step_key* step_log::call::find_bypassed() const noexcept
{
    return log_.order_.find_bypassed(stored() != nullptr ? std::optional(stored()->number)
                                                         : std::nullopt);
}

void step_log::call::begin()
{
    if (stored() != nullptr) {
        key_.number = stored()->number;
        return;
    }
    key_.number = ++log_.last_number_;
    key_.follows = log_.last_passed_in_chain();
    log_.order_.add_new(key_);
}

const step_log::record* step_log::call::stored() const noexcept
{
    return series_.passed_count < series_.records.size() ? &series_.records[series_.passed_count]
                                                         : nullptr;
}

const step_log::record* step_log::call::previous() const noexcept
{
    return series_.passed_count != 0 ? &series_.records[series_.passed_count - 1] : nullptr;
}

void step_log::call::note_stored(bool has_ended, std::optional<std::string> value)
{
    series_.records.resize(std::max(series_.records.size(), series_.passed_count + 1));
    series_.records[series_.passed_count] = {key_.number, has_ended, std::move(value)};
}

void step_log::call::note_failure(std::string error)
{
    series_.records.push_back({key_.number, true, std::nullopt, std::move(error)});
}

void step_log::call::pass()
{
    log_.passed_.push_back({&series_, key_.number});
    log_.order_.note_passed(key_.number);
    ++series_.passed_count;
}

const job_action* job_lease::ending() const noexcept
{
    return steps ? steps->ending() : nullptr;
}

job_action job_lease::allowed_action(job_action&& wanted) const
{
    using kind = job_action::kind;
    const job_action* const decided = ending();
    if (wanted.what == kind::ack && decided != nullptr) {
        throw error(errc::invalid_argument,
                    "job " + std::to_string(fence.id) +
                        " cannot be acknowledged, because one of its steps or waits has not ended");
    }
    if (wanted.what == kind::ack && handler.has_worker && handler.returns_result) {
        throw permanent_failure(
            "a handler that returns a value cannot call ack, which would end the job without that "
            "result; return instead, and commit your own writes with job.step");
    }
    if (decided == nullptr || wanted.what == kind::extend) {
        return std::move(wanted);
    }
    if (decided->what != kind::retry || wanted.what == kind::fail) {
        return *decided;
    }
    // After a failure, the holder may choose when the job comes back.
    if (!handler.is_suspended) {
        return std::move(wanted);
    }
    // A `suspension` hides the error from the holder, so that the attempt fails in any case.
    if (wanted.what != kind::retry) {
        return *decided;
    }
    wanted.error = decided->error;
    return std::move(wanted);
}

} // namespace skein::backend
