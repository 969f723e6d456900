#include "backend/events.hpp"

#include "backend/headers.hpp"
#include "core/envelope.hpp"
#include "core/error.hpp"
#include "core/saturating.hpp"
#include "runtime/errors.hpp"
#include "runtime/time.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace skein::backend {

namespace {

std::string_view name_of(message_action::kind type) noexcept
{
    switch (type) {
    case message_action::kind::ack:
        return "ack";
    case message_action::kind::nack:
        return "nack";
    case message_action::kind::snooze:
        return "snooze";
    case message_action::kind::extend:
        return "extend";
    case message_action::kind::fail:
        break;
    }
    return "fail";
}

const headers* headers_or_null(const headers& values) noexcept
{
    return values.empty() ? nullptr : &values;
}

/// Calls `notify(observer, headers)`. The headers are null if there are none.
template <class Notify>
void emit_with_headers(runtime::event_sink& sink, const std::optional<std::string>& stored_headers,
                       const Notify& notify)
{
    sink.emit([&](observer& target) {
        const headers decoded = stored_headers ? read_headers(*stored_headers) : headers();
        notify(target, headers_or_null(decoded));
    });
}

void emit_job(runtime::event_sink& sink, const reported_job& job, const job_event::details& what)
{
    sink.emit([&](observer& target) { target.on_job({job.queue, job.id, job.kind, what}); });
}

void emit_message(runtime::event_sink& sink, std::string_view transport,
                  const core::message_fence& fence, const message_event::details& what)
{
    sink.emit([&](observer& target) { target.on_message({transport, fence.group_id, what}); });
}

job_event::details new_job_details(job_origin origin, const headers* job_headers) noexcept
{
    switch (origin) {
    case job_origin::schedule:
        return job_event::fired{job_headers};
    case job_origin::redrive:
        return job_event::redriven{job_headers};
    case job_origin::program:
        break;
    }
    return job_event::enqueued{job_headers};
}

} // namespace

reported_job::reported_job(std::string_view queue_name, std::int64_t job_id,
                           std::string_view payload)
    : queue(queue_name), id(job_id), kind(core::kind_of(payload))
{
}

reported_job::reported_job(const job_lease& lease)
    : reported_job(lease.queue->name(), lease.fence.id, lease.payload)
{
}

reported_claim::reported_claim(const job_lease& lease)
    : job(lease), attempt(lease.attempt), held(time_since(*lease.queue->engine(), lease.held_since))
{
}

held_time time_since(const runtime::engine& database,
                     const std::optional<runtime::steady_time>& since)
{
    return since ? held_time(database.steady_now() - *since) : std::nullopt;
}

std::string_view name_of(job_action::kind type) noexcept
{
    switch (type) {
    case job_action::kind::ack:
        return "ack";
    case job_action::kind::retry:
        return "retry";
    case job_action::kind::fail:
        return "fail";
    case job_action::kind::extend:
        return "extend";
    case job_action::kind::release:
        return "release";
    case job_action::kind::snooze:
        break;
    }
    return "snooze";
}

std::string_view last_attempt_error(const job_action& action) noexcept
{
    return action.error.empty() ? core::exhausted_error : std::string_view(action.error);
}

void emit_enqueued(runtime::event_sink& sink, const reported_job& job, job_origin origin,
                   const std::optional<std::string>& stored_headers)
{
    emit_with_headers(sink, stored_headers, [&](observer& target, const headers* decoded) {
        target.on_job({job.queue, job.id, job.kind, new_job_details(origin, decoded)});
    });
}

void emit_cancelled(runtime::event_sink& sink, const reported_job& job)
{
    emit_job(sink, job, job_event::cancelled{});
}

void emit_dropped(runtime::event_sink& sink, const reported_job& job)
{
    emit_job(sink, job, job_event::dropped{});
}

void emit_swept(runtime::event_sink& sink, const reported_job& job, std::string_view reason,
                std::int64_t lapsed_attempt)
{
    if (lapsed_attempt != 0) {
        emit_lapsed(sink, job, lapsed_attempt);
    }
    if (reason == core::expired_error) {
        emit_job(sink, job, job_event::expired{});
    } else if (reason.starts_with(core::dependency_error_prefix)) {
        emit_job(sink, job, job_event::dependency_failed{reason});
    } else {
        emit_job(sink, job, job_event::abandoned{});
    }
}

void emit_lapsed(runtime::event_sink& sink, const reported_job& job, std::int64_t attempt)
{
    emit_job(sink, job, job_event::lease_lapsed{attempt});
}

void emit_claimed(runtime::event_sink& sink, const job_lease& lease)
{
    const std::int64_t waited = core::saturating_subtract(lease.claimed_at, lease.run_at);
    emit_job(sink, reported_job(lease),
             job_event::claimed{.attempt = lease.attempt,
                                .max_attempts = lease.max_attempts,
                                .worker = lease.fence.worker_id,
                                .waited = std::chrono::seconds{std::max<std::int64_t>(waited, 0)},
                                .headers = headers_or_null(lease.headers)});
}

void emit_outcome(runtime::event_sink& sink, const reported_claim& claim, const job_action& action,
                  retry_outcome outcome)
{
    if (action.is_heartbeat) {
        return;
    }
    if (outcome == retry_outcome::stale) {
        return emit_lease_lost(sink, claim, name_of(action.what));
    }
    const auto& [job, attempt, held] = claim;
    const duration delay =
        action.backoff ? action.backoff->after(attempt) : std::max(action.delay, duration::zero());
    switch (action.what) {
    case job_action::kind::ack:
        return emit_job(sink, job, job_event::acked{attempt, held});
    case job_action::kind::retry:
        if (outcome == retry_outcome::dead) {
            return emit_job(sink, job,
                            job_event::exhausted{attempt, held, last_attempt_error(action)});
        }
        return emit_job(sink, job, job_event::retried{attempt, held, delay, action.error});
    case job_action::kind::fail:
        return emit_job(sink, job, job_event::failed{attempt, held, action.error});
    case job_action::kind::release:
    case job_action::kind::snooze:
        if (action.wait) {
            const auto time_left = action.wait->has_deadline ? std::optional(delay) : std::nullopt;
            return emit_job(sink, job,
                            job_event::suspended{attempt, held, action.wait->kind,
                                                 action.wait->name, time_left});
        }
        if (action.permit_wait) {
            return emit_job(sink, job, job_event::held{attempt, held, action.permit_wait->list});
        }
        return emit_job(sink, job, job_event::released{attempt, held, delay});
    case job_action::kind::extend:
        return;
    }
}

void emit_lease_lost(runtime::event_sink& sink, const reported_claim& claim, std::string_view verb)
{
    emit_job(sink, claim.job, job_event::lease_lost{claim.attempt, claim.held, verb});
}

void emit_message_published(runtime::event_sink& sink, std::string_view transport,
                            std::string_view group,
                            const std::optional<std::string>& stored_headers)
{
    emit_with_headers(sink, stored_headers, [&](observer& target, const headers* decoded) {
        target.on_message({transport, group, message_event::published{decoded}});
    });
}

void emit_event_published(runtime::event_sink& sink, std::string_view topic, std::int64_t offset,
                          const std::optional<std::string>& stored_headers)
{
    emit_with_headers(sink, stored_headers, [&](observer& target, const headers* decoded) {
        target.on_event({topic, offset, decoded});
    });
}

void emit_notification_published(runtime::event_sink& sink, std::string_view channel,
                                 std::int64_t id, const std::optional<std::string>& stored_headers)
{
    emit_with_headers(sink, stored_headers, [&](observer& target, const headers* decoded) {
        target.on_notification({channel, id, decoded});
    });
}

void emit_lapsed(runtime::event_sink& sink, std::string_view transport,
                 const core::message_fence& fence)
{
    emit_message(sink, transport, fence, message_event::lease_lapsed{fence.seq});
}

void emit_claimed(runtime::event_sink& sink, std::string_view transport, const message_lease& lease,
                  std::string_view worker)
{
    emit_message(sink, transport, lease.fence,
                 message_event::claimed{lease.fence.seq, worker, headers_or_null(lease.headers)});
}

void emit_outcome(runtime::event_sink& sink, std::string_view transport,
                  const core::message_fence& fence, held_time held, const message_action& action,
                  bool is_ours)
{
    const auto emit = [&](const message_event::details& what) {
        emit_message(sink, transport, fence, what);
    };
    if (action.is_heartbeat) {
        return;
    }
    if (!is_ours) {
        return emit(message_event::lease_lost{fence.seq, held, name_of(action.what)});
    }
    if (action.what == message_action::kind::ack || action.failed_follower) {
        emit(message_event::acked{fence.seq, held});
        for (const std::int64_t seq : action.followers) {
            emit(message_event::acked{seq, held});
        }
    }
    switch (action.what) {
    case message_action::kind::ack:
        return;
    case message_action::kind::nack:
    case message_action::kind::snooze:
        return emit(message_event::nacked{action.failed_follower.value_or(fence.seq), held,
                                          duration(action.seconds > 0 ? action.seconds : 0)});
    case message_action::kind::fail:
        return emit(message_event::failed{fence.seq, held, action.error});
    case message_action::kind::extend:
        return;
    }
}

std::string name_of_job(std::string_view queue, std::int64_t id)
{
    return "job " + std::to_string(id) + " of '" + runtime::in_one_line(std::string(queue)) + '\'';
}

void log_lapsed_dead_letter(const runtime::engine& database, std::string_view queue,
                            std::int64_t id) noexcept
{
    try {
        database.log(log_level::warning, name_of_job(queue, id) + " is a dead letter: " +
                                             std::string(core::lapsed_error));
    } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): the dead letter has the error
    }
}

} // namespace skein::backend
