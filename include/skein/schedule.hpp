#pragma once

#include <skein/clock.hpp>
#include <skein/headers.hpp>
#include <skein/job_keys.hpp>
#include <skein/payload.hpp>
#include <skein/payload_ref.hpp>
#include <skein/required.hpp>
#include <skein/results.hpp>
#include <skein/schedule_policy.hpp>
#include <skein/text_ref.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>

namespace skein::inline v0_3 {

/// Like `missed_moments::skip`, with another time: `skip_after{5min}`.
struct skip_after {
    /// How late a job may be enqueued; zero or more.
    duration grace = std::chrono::seconds{60};
};

/// Options of a schedule.
struct schedule_options {
    /// Priority of each job; see `enqueue_options::priority`.
    std::optional<std::int64_t> priority = {};

    /// How long until an unclaimed job expires, see `enqueue_options::expires_in`. Absent: never.
    std::optional<duration> expires_in = {};

    /// How many attempts each job gets; at least 1. Absent: as the payload's `job_kind` says, or 3.
    std::optional<std::int64_t> max_attempts = {};

    /// Accepts an expression without a time zone that restricts both the day of the month and the
    /// day of the week. Both must match: "0 0 13 * 5" is Friday the 13th.
    bool match_both_days = false;

    /// The last moment at which it may fire. Absent: no end.
    std::optional<clock::wall_time> ends_at = {};

    /// How many jobs it enqueues in total, at least 1; see `scheduler::add`. Absent: no limit.
    std::optional<std::int64_t> runs = {};

    /// What becomes of missed moments: `missed_moments::once` or `skip_after{5min}`, for example.
    std::variant<missed_moments, skip_after> missed = missed_moments::all;

    /// Whether a moment gets a job while an earlier one is still there: `overlap_policy::skip`, or
    /// `unique_options{.key = "report"}` for a unique key that all jobs of the queue share, whoever
    /// enqueues them. A moment whose key is taken gets no job and does not count as a run.
    std::variant<overlap_policy, unique_options> overlap = overlap_policy::allow;

    /// The concurrency key of its jobs, as in `enqueue_options`.
    concurrency_options concurrency = {.key = detail::left_out};

    /// The headers of its jobs, as in `enqueue_options`.
    const skein::headers* headers = nullptr;
};

/// A new expression for which both days must match, see `schedule_options::match_both_days`.
struct match_both_days {
    required<text_ref> expression;
};

/// Removes the concurrency key of a schedule, see `schedule_change::concurrency`.
inline constexpr concurrency_options no_concurrency_key{.key = detail::left_out};

/// Changes to a schedule. What is not given stays as it is.
struct schedule_change {
    /// A new expression moves the next moment to its first one after now. Other changes leave the
    /// next moment alone, unless the schedule had ended and starts again. It is a text, or
    /// `match_both_days{"0 0 13 * 5"}`.
    std::optional<std::variant<text_ref, match_both_days>> expression = {};

    /// Text or a value, as for `add`. The change only refers to it, so it must live until the
    /// function that takes the change returns. A temporary does not compile.
    std::optional<payload_ref> payload = {};

    std::optional<std::int64_t> priority = {};

    /// `duration::max()`: its jobs no longer expire.
    std::optional<duration> expires_in = {};

    std::optional<std::int64_t> max_attempts = {};

    /// `clock::wall_time::max()`: no end.
    std::optional<clock::wall_time> ends_at = {};

    /// How many jobs it enqueues from now on. The greatest number: no limit.
    std::optional<std::int64_t> runs = {};

    std::optional<std::variant<missed_moments, skip_after>> missed = {};

    /// Replaces the policy or the unique key that it had. `overlap_policy::allow` removes either.
    std::optional<std::variant<overlap_policy, unique_options>> overlap = {};

    /// The concurrency key and limit of the jobs that it enqueues from now on.
    /// With `no_concurrency_key`, they have none.
    std::optional<concurrency_options> concurrency = {};

    /// Null: unchanged. Empty headers: the jobs have none.
    const skein::headers* headers = nullptr;
};

/// A schedule as stored in the file.
struct schedule {
    std::string name;
    std::string queue;
    /// In normalised form: "MON" is 1 and "@daily" is "0 0 * * *"; after "CRON_TZ=<zone> ", if any.
    std::string expression;

    std::string payload;
    std::int64_t priority = 0;
    std::optional<std::chrono::seconds> expires_in;
    std::int64_t max_attempts = 0;
    bool is_paused = false;
    /// When it fires next, even if paused; absent when it has ended.
    std::optional<clock::wall_time> next_at;

    std::optional<clock::wall_time> ends_at;
    std::optional<std::int64_t> runs_left; ///< absent: no limit
    missed_moments missed = missed_moments::all;
    std::optional<std::chrono::seconds> grace; ///< present with `missed_moments::skip`
    bool skips_overlap = false;                ///< see `overlap_policy::skip`

    /// The unique key of its jobs, and the other members of their `unique_options`.
    std::optional<std::string> unique_key;
    bool unique_holds_while_running = false;
    std::optional<std::chrono::seconds> unique_period;
    bool unique_replaces_payload = false;
    bool unique_moves_due_time = false;

    std::optional<std::string> concurrency_key; ///< of its jobs
    std::int64_t concurrency_limit = 1;
    skein::headers headers; ///< of its jobs

    /// The job that skein enqueued last, at a moment or by `scheduler::run_now`. Absent when there
    /// was none.
    std::optional<std::int64_t> last_job_id;
    /// When that job was enqueued, in whole seconds. Also absent when skein 0.1 enqueued the job,
    /// and the job is done.
    std::optional<clock::wall_time> last_job_at;
    /// Whether a worker holds that job.
    bool is_last_job_running = false;
    /// How that job ended; absent while it waits or runs.
    std::optional<job_end> last_job_end;
};

/// Selects the schedules that meet every given condition.
///
///     const auto resting = co_await scheduler.list({.queue = "reports", .is_paused = true});
struct schedule_filter {
    /// The queue that the jobs go to.
    std::optional<text_ref> queue = {};

    /// A part of the name, byte for byte. Not empty.
    std::optional<text_ref> name_contains = {};

    /// Whether it is paused, see `scheduler::pause`.
    std::optional<bool> is_paused = {};

    /// Whether it has ended: it has no `schedule::next_at`.
    std::optional<bool> has_ended = {};
};

} // namespace skein::inline v0_3
