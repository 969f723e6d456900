#include "backend/outcomes.hpp"

#include "backend/queue.hpp"
#include "backend/transport.hpp"
#include "core/error.hpp"
#include "core/format.hpp"
#include "runtime/errors.hpp"

#include <cstddef>
#include <new>
#include <optional>

namespace skein::backend {

namespace {

/// Returns nothing if the attempt does not count.
std::optional<attempt_end> end_of_attempt(const job_action& action, retry_outcome outcome) noexcept
{
    if (outcome == retry_outcome::stale) {
        return std::nullopt;
    }
    switch (action.what) {
    case job_action::kind::ack:
        return attempt_end::finished;
    case job_action::kind::retry:
        return outcome == retry_outcome::dead ? attempt_end::dead : attempt_end::retried;
    case job_action::kind::fail:
        return attempt_end::dead;
    default:
        return std::nullopt;
    }
}

std::optional<attempt_end> end_of_attempt(const message_action& action) noexcept
{
    switch (action.what) {
    case message_action::kind::ack:
        return attempt_end::finished;
    case message_action::kind::nack:
        return action.error.empty() ? std::nullopt : std::optional(attempt_end::retried);
    case message_action::kind::fail:
        return attempt_end::dead;
    default:
        return std::nullopt;
    }
}

/// `end` is that of the last message which the action concerns; those before it are finished.
void count_attempts(message_lease& message, const message_action& action,
                    std::optional<attempt_end> end)
{
    const auto count = [&](std::size_t index, attempt_end how) {
        const std::string& payload = index == 0 ? message.payload : message.batch[index].payload;
        message.slot.record({.source = message.transport->prefix(), .payload = payload, .end = how},
                            message.received_at.steady);
    };
    const std::size_t last = action.followers.size() + (action.failed_follower ? 1 : 0);
    for (std::size_t index = 0; index != last; ++index) {
        count(index, attempt_end::finished);
    }
    if (end) {
        count(last, *end);
    }
}

} // namespace

void warn_with_reason(runtime::engine& database, const std::string& event, std::string_view reason)
{
    constexpr std::size_t max_reason_bytes = 300;
    database.log_soon(
        log_level::warning,
        runtime::in_one_line(event + ": " + core::storable_error_text(reason, max_reason_bytes)));
}

void warn_of_failed_job(const job_lease& job, bool is_dead, std::string_view error)
{
    const std::string name = job.name();
    warn_with_reason(job.engine(),
                     is_dead ? name + " is a dead letter"
                             : core::format("{} has failed in attempt {} of {}", name,
                                            job.attempt.load(), job.max_attempts),
                     error);
}

void warn_of_failed_message(runtime::engine& database, const std::string& name,
                            std::int64_t attempt, std::string_view error)
{
    warn_with_reason(database, name + " has failed in attempt " + std::to_string(attempt), error);
}

void warn_of_moved_message(runtime::engine& database, const std::string& name,
                           std::string_view error)
{
    warn_with_reason(database, name + " has failed permanently, and is moved to its destination",
                     error);
}

void note_decision(job_lease& job, const job_action& action, retry_outcome outcome) noexcept
try {
    const std::optional<attempt_end> end = end_of_attempt(action, outcome);
    if (!end) {
        job.slot.end();
        return;
    }
    if (job.slot.has_worker()) {
        job.slot.record({.source = job.queue->name(),
                         .payload = job.payload,
                         .end = *end,
                         .waiting = job.time_in_queue()},
                        job.received_at.steady);
    }
    if (end == attempt_end::dead) {
        warn_of_failed_job(job, true,
                           action.error.empty() ? core::exhausted_error
                                                : std::string_view(action.error));
    } else if (end == attempt_end::retried && !action.error.empty()) {
        warn_of_failed_job(job, false, action.error);
    }
} catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): the decision is committed
}

void note_decision(message_lease& message, const message_action& action, bool is_applied) noexcept
try {
    const std::optional<attempt_end> end = is_applied ? end_of_attempt(action) : std::nullopt;
    message.slot.end();
    if (is_applied && message.slot.has_worker()) {
        count_attempts(message, action, end);
    }
    if (end == attempt_end::dead) {
        warn_of_moved_message(message.engine(), message.name(), action.error);
    } else if (end == attempt_end::retried) {
        warn_of_failed_message(message.engine(),
                               message.name_of(action.failed_follower.value_or(message.fence.seq)),
                               message.attempt, action.error);
    }
} catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): the decision is committed
}

} // namespace skein::backend
