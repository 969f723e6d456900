#pragma once

#include "runtime/engine.hpp"

#include <skein/job_state.hpp>

#include <cstdint>
#include <string>
#include <string_view>

// What is logged and counted when an attempt ends, under `run` and in a claim loop alike.

namespace skein::backend {

struct job_action;
struct job_lease;
struct message_action;
struct message_lease;

/// Logs an event soon, followed by the beginning of an error text.
void warn_with_reason(runtime::engine& database, const std::string& event, std::string_view reason);

void warn_of_failed_job(const job_lease& job, bool is_dead, std::string_view error);
/// `name` is that of the message.
void warn_of_failed_message(runtime::engine& database, const std::string& name,
                            std::int64_t attempt, std::string_view error);
void warn_of_moved_message(runtime::engine& database, const std::string& name,
                           std::string_view error);

/// Logs and counts what the holder of a handle has decided, once that is committed.
void note_decision(job_lease& job, const job_action& action, retry_outcome outcome) noexcept;
void note_decision(message_lease& message, const message_action& action, bool is_applied) noexcept;

} // namespace skein::backend
