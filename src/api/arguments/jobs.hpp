#pragma once

#include "backend/job.hpp"
#include "backend/queue.hpp"
#include "core/job.hpp"

#include <skein/claim_options.hpp>
#include <skein/clock.hpp>
#include <skein/dead_letters.hpp>
#include <skein/job_filter.hpp>
#include <skein/queue.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein::arguments {

// Checks and copies the arguments of queue operations. Every function throws
// `errc::invalid_argument`. Those that take a payload also throw `errc::invalid_payload` and
// `errc::payload_too_large`.

/// Returns the length of a lease in seconds.
[[nodiscard]] std::int64_t checked_visibility(duration visibility);

[[nodiscard]] backend::queue_defaults checked_settings(const queue_options& options);

/// The result holds views of the arguments.
[[nodiscard]] core::job_keys stored_keys(const unique_options& unique,
                                         const concurrency_options& concurrency);

/// The queue that new jobs are checked for. It refers to the name.
struct job_target {
    job_target(const backend::queue& handle); // NOLINT(google-explicit-constructor)
    job_target(std::string_view name, std::size_t row_limit) : queue(name), length_limit(row_limit)
    {
    }

    std::string_view queue;
    std::size_t length_limit;
    std::int64_t max_attempts = queue_options().max_attempts; ///< unless a job has its own
};

/// The results own all their texts, except the name of the queue. The first is for a single job,
/// whose payload is copied once.
[[nodiscard]] backend::new_jobs checked_jobs(const job_target& target, std::string_view payload,
                                             const enqueue_options& options);
[[nodiscard]] backend::new_jobs checked_jobs(const job_target& target, range_of<new_job> range);

[[nodiscard]] std::vector<std::int64_t> sorted_and_distinct(std::span<const std::int64_t> job_ids);

/// Checks and copies the name of a step, a wait or a signal.
[[nodiscard]] std::string owned_step_name(std::string_view argument, std::string_view name);

/// `limit` is the size of a row, in bytes.
[[nodiscard]] core::new_signal checked_signal(std::size_t limit, std::string_view name,
                                              const new_payload& value, time_to_live ttl);

[[nodiscard]] core::job_change checked_change(const backend::queue& queue,
                                              const job_change& changes);

[[nodiscard]] backend::job_claim_request
checked_claim(const runtime::engine& database, std::size_t max_count, const claim_options& options);

[[nodiscard]] core::job_filter checked_filter(const backend::queue& queue,
                                              const job_filter& filter);
[[nodiscard]] core::dead_letter_filter checked_filter(const backend::queue& queue,
                                                      const dead_letter_filter& filter);

/// Like `checked_filter`, for operations that change many jobs. A filter without a condition may be
/// a mistake there, so it must set `all`.
[[nodiscard]] core::job_filter checked_selection(const backend::queue& queue,
                                                 const job_filter& filter);
[[nodiscard]] core::dead_letter_filter checked_selection(const backend::queue& queue,
                                                         const dead_letter_filter& filter);

} // namespace skein::arguments

/// Builds each kind of `job_action` from checked arguments.
namespace skein::arguments::job_actions {

[[nodiscard]] backend::job_action ack();
[[nodiscard]] backend::job_action retry(std::optional<duration> delay, std::string_view error);
[[nodiscard]] backend::job_action fail(std::string_view error);
[[nodiscard]] backend::job_action extend(duration visibility);
[[nodiscard]] backend::job_action release();
[[nodiscard]] backend::job_action snooze(duration delay);

} // namespace skein::arguments::job_actions
