#pragma once

#include "backend/job.hpp"
#include "backend/queue.hpp"
#include "backend/transport.hpp"
#include "runtime/engine.hpp"
#include "runtime/event_sink.hpp"

#include <skein/observer.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skein::backend {

// Makes and reports the events that an `observer` receives, so that all engines report the same.
// `stored_headers` is the result of `header_text`.

/// The job that an event is about. It owns its texts, since an event may outlive its operation.
struct reported_job {
    reported_job(std::string_view queue_name, std::int64_t job_id, std::string_view payload);
    explicit reported_job(const job_lease& lease);

    std::string queue;
    std::int64_t id;
    std::string kind;
};

/// The claim of a job, at the moment when its holder acts on it.
struct reported_claim {
    explicit reported_claim(const job_lease& lease);

    reported_job job;
    std::int64_t attempt;
    held_time held;
};

/// What has added a job.
enum class job_origin { program, schedule, redrive };

/// Returns the time since `since`, if that is known; see `lease::held_since`.
[[nodiscard]] held_time time_since(const runtime::engine& database,
                                   const std::optional<runtime::steady_time>& since);

/// Returns the name that events and SQL functions use for an action.
[[nodiscard]] std::string_view name_of(job_action::kind type) noexcept;

/// Returns the error to record when this action uses up a job's last attempt.
[[nodiscard]] std::string_view last_attempt_error(const job_action& action) noexcept;

/// Reports a new job.
void emit_enqueued(runtime::event_sink& sink, const reported_job& job, job_origin origin,
                   const std::optional<std::string>& stored_headers);

void emit_cancelled(runtime::event_sink& sink, const reported_job& job);
void emit_dropped(runtime::event_sink& sink, const reported_job& job);

/// Reports a job that became a dead letter while no worker held it. `reason` is the dead letter's
/// error, and `lapsed_attempt` the attempt whose lease had lapsed, or 0.
void emit_swept(runtime::event_sink& sink, const reported_job& job, std::string_view reason,
                std::int64_t lapsed_attempt);

/// Reports an attempt whose lease has lapsed.
void emit_lapsed(runtime::event_sink& sink, const reported_job& job, std::int64_t attempt);

void emit_claimed(runtime::event_sink& sink, const job_lease& lease);

/// Reports what the holder of a claim has done, unless it has only extended the lease.
void emit_outcome(runtime::event_sink& sink, const reported_claim& claim, const job_action& action,
                  retry_outcome outcome);

/// `verb` is what the holder of the claim tried to do.
void emit_lease_lost(runtime::event_sink& sink, const reported_claim& claim, std::string_view verb);

/// Reports a new message.
void emit_message_published(runtime::event_sink& sink, std::string_view transport,
                            std::string_view group,
                            const std::optional<std::string>& stored_headers);

/// Reports a new stream event.
void emit_event_published(runtime::event_sink& sink, std::string_view topic, std::int64_t offset,
                          const std::optional<std::string>& stored_headers);
/// Reports a new notification.
void emit_notification_published(runtime::event_sink& sink, std::string_view channel,
                                 std::int64_t id, const std::optional<std::string>& stored_headers);

/// Reports that the previous lease of a message has lapsed.
void emit_lapsed(runtime::event_sink& sink, std::string_view transport,
                 const core::message_fence& fence);

void emit_claimed(runtime::event_sink& sink, std::string_view transport, const message_lease& lease,
                  std::string_view worker);

/// Reports what the holder of a message has done, unless it has only extended the lease. `is_ours`
/// is false if its fence was stale.
void emit_outcome(runtime::event_sink& sink, std::string_view transport,
                  const core::message_fence& fence, held_time held, const message_action& action,
                  bool is_ours);

/// Returns a job's name in log lines: "job 3 of 'mail'".
[[nodiscard]] std::string name_of_job(std::string_view queue, std::int64_t id);

/// Logs that a claim has dead-lettered a job whose worker died. No worker sees that job, so the
/// engine has to log it.
void log_lapsed_dead_letter(const runtime::engine& database, std::string_view queue,
                            std::int64_t id) noexcept;

} // namespace skein::backend
