#pragma once

#include <skein/clock.hpp>
#include <skein/job_keys.hpp>
#include <skein/parameters.hpp>
#include <skein/payload.hpp>
#include <skein/results.hpp>
#include <skein/schedule_policy.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>

namespace skein::inline v1_0 {

/// Like `missed_occurrences::skip`, with a grace period of your choice: `skip_after{5min}`.
struct skip_after {
    /// How late a job may be enqueued; zero or more.
    duration grace = std::chrono::seconds{60};
};

/// Options of a schedule.
struct schedule_options {
    /// Priority of each job; see `enqueue_options::priority`.
    std::optional<std::int64_t> priority = {};

    /// How long until an unclaimed job expires; see `enqueue_options::expires_in`. Absent: never.
    std::optional<duration> expires_in = {};

    /// How many attempts each job gets; at least 1. Absent: as the payload's `job_kind` says, or
    /// else 10.
    std::optional<std::int64_t> max_attempts = {};

    /// Accepts an expression without a time zone that restricts both the day of the month and the
    /// day of the week. Both must match: "0 0 13 * 5" is Friday the 13th.
    bool match_both_days = false;

    /// The latest time at which the schedule may fire. Absent: no end.
    std::optional<clamped_time> ends_at = {};

    /// How many jobs the schedule enqueues in total, at least 1; see `scheduler::add`. Absent: no
    /// limit.
    std::optional<std::int64_t> runs = {};

    /// What becomes of missed occurrences: `missed_occurrences::once` or `skip_after{5min}`, for
    /// example.
    std::variant<missed_occurrences, skip_after> missed = missed_occurrences::all;

    /// Whether an occurrence gets a job while an earlier job is still waiting or running:
    /// `overlap_policy::skip`, or `unique_options{.key = "report"}` for a unique key that all jobs
    /// of the queue share, whoever enqueues them. An occurrence whose key is taken gets no job and
    /// does not count as a run.
    std::variant<overlap_policy, unique_options> overlap = overlap_policy::allow;

    /// The concurrency key of its jobs, as in `enqueue_options`.
    concurrency_options concurrency = {.key = detail::left_out};

    /// The headers of its jobs, as in `enqueue_options`.
    skein::headers headers = {};
};

/// A new expression for which both the day of the month and the day of the week must match; see
/// `schedule_options::match_both_days`.
struct match_both_days {
    required<std::string> expression;
};

/// Removes the concurrency key of a schedule; see `schedule_change::concurrency`.
inline constexpr concurrency_options no_concurrency_key{.key = detail::left_out};

/// Changes to a schedule. An absent member leaves that property unchanged.
struct schedule_change {
    /// The new cron expression: a string, or `match_both_days{"0 0 13 * 5"}`. The schedule then
    /// continues with that expression's first occurrence after now. Other changes keep the next
    /// occurrence, unless the schedule had ended and starts again.
    std::optional<std::variant<std::string, match_both_days>> expression = {};

    /// The new payload: JSON text or a value, as for `add`.
    std::optional<encoded_payload> payload = {};

    std::optional<std::int64_t> priority = {};

    /// How long until each new job expires. With `duration::max()`, the jobs no longer expire.
    std::optional<duration> expires_in = {};

    std::optional<std::int64_t> max_attempts = {};

    /// The new end of the schedule. `clock::wall_time::max()` removes the end.
    std::optional<clamped_time> ends_at = {};

    /// How many jobs the schedule enqueues from now on. The largest `std::int64_t` removes the
    /// limit.
    std::optional<std::int64_t> runs = {};

    std::optional<std::variant<missed_occurrences, skip_after>> missed = {};

    /// Replaces the schedule's overlap policy or unique key. `overlap_policy::allow` removes
    /// either.
    std::optional<std::variant<overlap_policy, unique_options>> overlap = {};

    /// The concurrency key and limit of the jobs that the schedule enqueues from now on. With
    /// `no_concurrency_key`, they have none.
    std::optional<concurrency_options> concurrency = {};

    /// The new headers of the jobs: `skein::headers{{"tenant", "7"}}`. An empty map removes them.
    std::optional<skein::headers> headers = {};
};

/// A schedule as stored in the database.
struct schedule {
    std::string name;
    std::string queue;
    /// The cron expression in normalised form: "MON" becomes 1, and "@daily" becomes "0 0 * * *".
    /// It begins with "CRON_TZ=<zone> " if it has a time zone.
    std::string expression;

    std::string payload;
    std::int64_t priority = 0;
    std::optional<std::chrono::seconds> expires_in;
    std::int64_t max_attempts = 0;
    bool is_paused = false;
    /// The next occurrence, even if the schedule is paused. Absent if it has ended.
    std::optional<clock::wall_time> next_at;

    std::optional<clock::wall_time> ends_at;
    std::optional<std::int64_t> runs_left; ///< absent: no limit
    missed_occurrences missed = missed_occurrences::all;
    std::optional<std::chrono::seconds> grace; ///< present with `missed_occurrences::skip`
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

    /// The job that skein enqueued last, at an occurrence or by `scheduler::run_now`. Absent when
    /// there was none.
    std::optional<std::int64_t> last_job_id;
    /// When the last job was enqueued, in whole seconds. Also absent if the job is done, and its
    /// time was not recorded.
    std::optional<clock::wall_time> last_job_at;
    /// Whether a worker holds the last job.
    bool is_last_job_running = false;
    /// How the last job ended; absent while it waits or runs.
    std::optional<job_end> last_job_end;
};

/// Selects the schedules that meet every given condition.
///
///     const auto resting = co_await scheduler.list({.queue = "reports", .is_paused = true});
struct schedule_filter {
    /// The queue that the jobs go to.
    std::optional<std::string> queue = {};

    /// Matches a substring of the name, byte for byte. It must not be empty.
    std::optional<std::string> name_contains = {};

    /// Whether the schedule is paused; see `scheduler::pause`.
    std::optional<bool> is_paused = {};

    /// Whether the schedule has ended: it has no `schedule::next_at`.
    std::optional<bool> has_ended = {};
};

} // namespace skein::inline v1_0
