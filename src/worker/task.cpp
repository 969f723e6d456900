#include "worker/task.hpp"

#include "backend/queue.hpp"
#include "backend/transport.hpp"
#include "runtime/asio.hpp"
#include "runtime/errors.hpp"
#include "worker/throttle.hpp"
#include "worker/unknown_kinds.hpp"

#include <skein/error.hpp>

#include <nlohmann/json.hpp>

#include <utility>

namespace skein::detail {

namespace {

/// `lease` is null if the handler has moved its handle away.
void require_uninterrupted_unless_decided(const backend::lease* lease)
{
    if (lease != nullptr && lease->decided_stage() == backend::lease_stage::held) {
        lease->handler.require_uninterrupted();
    }
}

} // namespace

// NOLINTNEXTLINE(misc-no-recursion): as deep as the operators are nested
handled handled_failure(const std::exception_ptr& failure)
{
    handled outcome;
    try {
        std::rethrow_exception(failure);
    } catch (const worker::no_permit& refusal) {
        outcome.how = handled::way::snoozed;
        outcome.permit_wait = refusal.wait;
    } catch (const snooze& request) {
        outcome.how = handled::way::snoozed;
        outcome.delay = request.delay();
    } catch (const unavailable&) {
        outcome.how = handled::way::unavailable;
        outcome.reason = text_of(failure);
    } catch (const suspension&) {
        outcome.how = handled::way::suspended;
        outcome.reason =
            "the handler has thrown a skein::suspension that does not belong to its job";
    } catch (const asio::multiple_exceptions& several) {
        const std::exception_ptr cause = several.first_exception();
        const handled::way first = cause ? handled_failure(cause).how : handled::way::failed;
        if (first == handled::way::suspended || first == handled::way::suspended_in_race) {
            outcome.how = handled::way::suspended_in_race;
        } else if (first == handled::way::unavailable) {
            return handled_failure(cause);
        }
        outcome.reason = text_of(failure);
    } catch (const worker::unknown_kind& refusal) {
        outcome.how = handled::way::kind_unknown;
        outcome.reason = refusal.what();
    } catch (const permanent_failure&) {
        outcome.how = handled::way::failed_for_good;
        outcome.reason = text_of(failure);
    } catch (const error& thrown) {
        outcome.how =
            thrown.code() == errc::disk_full ? handled::way::snoozed : handled::way::failed;
        outcome.reason = text_of(failure);
        outcome.damage = runtime::is_damage(failure) ? failure : nullptr;
    } catch (...) {
        outcome.reason = text_of(failure);
    }
    return outcome;
}

asio::awaitable<handled> outcome_of(asio::awaitable<handled> work)
{
    handled outcome;
    try {
        outcome = co_await std::move(work);
    } catch (...) {
        outcome = handled_failure(std::current_exception());
    }
    co_return outcome;
}

void require_uninterrupted(const job& held)
{
    require_uninterrupted_unless_decided(backend::job_lease::of(held).get());
}

void require_uninterrupted(const message& held)
{
    require_uninterrupted_unless_decided(backend::message_lease::of(held).get());
}

void refuse_result(const std::exception_ptr& cause, handled& outcome)
{
    outcome.how = handled::way::failed_for_good;
    outcome.reason = "the handler has returned, but its result cannot be stored: " + text_of(cause);
    outcome.result.reset();
}

std::string text_of(const std::exception_ptr& failure)
{
    return runtime::text_of(failure);
}

std::string json_string(std::string_view text)
{
    using nlohmann::json;
    return json(text).dump(-1, ' ', false, json::error_handler_t::replace);
}

} // namespace skein::detail

namespace skein::worker {

verdict interrupted()
{
    verdict decision;
    decision.reason = "the worker was stopped";
    return decision;
}

verdict repeated_decision(backend::lease_stage outcome, std::string error)
{
    using enum backend::lease_stage;
    verdict decision;
    decision.type = outcome == acked     ? verdict::kind::done
                    : outcome == retried ? verdict::kind::retry
                    : outcome == failed  ? verdict::kind::dead_letter
                                         : verdict::kind::snooze;
    decision.reason = std::move(error);
    decision.is_handlers_own = true;
    return decision;
}

task_end end_of(verdict::kind type) noexcept
{
    switch (type) {
    case verdict::kind::done:
        return task_end::finished;
    case verdict::kind::retry:
        return task_end::retried;
    case verdict::kind::dead_letter:
        return task_end::dead;
    case verdict::kind::snooze:
        return task_end::snoozed;
    case verdict::kind::give_back:
        break;
    }
    return task_end::given_back;
}

task_end end_of(backend::lease_stage stage) noexcept
{
    switch (stage) {
    case backend::lease_stage::acked:
        return task_end::finished;
    case backend::lease_stage::retried:
        return task_end::retried;
    case backend::lease_stage::failed:
        return task_end::dead;
    default:
        return task_end::given_back;
    }
}

verdict decide(handled&& outcome, cancel_reason reason, const backoff& retry_policy, double random)
{
    verdict decision;
    switch (outcome.how) {
    case handled::way::returned:
        decision.type = verdict::kind::done;
        decision.result = std::move(outcome.result);
        decision.reason = std::move(outcome.reason);
        return decision;
    case handled::way::snoozed:
    case handled::way::kind_unknown:
    case handled::way::out_of_order:
        decision.type = verdict::kind::snooze;
        decision.delay = outcome.delay;
        decision.permit_wait = std::move(outcome.permit_wait);
        return decision;
    case handled::way::released:
    case handled::way::unavailable:
        decision.type = verdict::kind::give_back;
        return decision;
    case handled::way::failed_for_good:
        decision.type = verdict::kind::dead_letter;
        decision.delay = retry_policy.max;
        decision.reason = std::move(outcome.reason);
        return decision;
    case handled::way::suspended: // a wait of the job itself would have overruled that
    case handled::way::suspended_in_race:
    case handled::way::failed:
        break;
    }
    if (reason == cancel_reason::stopping || reason == cancel_reason::run_out ||
        reason == cancel_reason::other_job) {
        return interrupted();
    }
    if (reason == cancel_reason::stop_requested) {
        decision.type = verdict::kind::dead_letter;
        decision.reason = "the job was asked to stop";
        return decision;
    }
    decision.type = verdict::kind::retry;
    decision.reason = reason == cancel_reason::time_limit ? "the time limit has passed"
                                                          : std::move(outcome.reason);
    decision.retry_policy = retry_policy;
    decision.random = random;
    return decision;
}

void task::begin_finish(const verdict& decision) const noexcept
{
    backend::lease& held = lease();
    held.advance_to(decision.type == verdict::kind::done ? backend::lease_stage::done
                                                         : backend::lease_stage::finishing);
    if (decision.type == verdict::kind::give_back) {
        held.is_attempt_started = false; // also if the write fails and the task is dropped
    }
}

} // namespace skein::worker
