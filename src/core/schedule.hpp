#pragma once

#include "core/cron_expression.hpp"
#include "core/job.hpp"

#include <skein/schedule_policy.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::core {

/// Convert to and from the names that are stored. An unknown name means `all` or `allow`.
[[nodiscard]] std::string_view text_of(missed_occurrences missed) noexcept;
[[nodiscard]] missed_occurrences missed_of(std::string_view name) noexcept;
[[nodiscard]] std::string_view text_of(overlap_policy overlap) noexcept;
[[nodiscard]] overlap_policy overlap_of(std::string_view name) noexcept;

/// A `unique_key` that owns its string.
struct scheduled_unique_key {
    std::string key;
    bool while_running = false;
    std::optional<std::int64_t> period = std::nullopt; ///< seconds
    core::on_conflict on_conflict = on_conflict::skip;

    bool operator==(const scheduled_unique_key&) const = default;
};

/// A `job_limit` that owns its string.
struct scheduled_limit {
    std::string key;
    std::int64_t max_concurrent = 1;

    bool operator==(const scheduled_limit&) const = default;
};

/// The keys and headers that a schedule gives its jobs. Other programs ignore them.
struct job_options {
    std::optional<scheduled_unique_key> unique = std::nullopt;
    std::optional<scheduled_limit> limit = std::nullopt;
    std::optional<std::string> headers = std::nullopt; ///< a JSON object of strings

    [[nodiscard]] bool any() const noexcept { return unique || limit || headers; }

    /// Returns views into this object.
    [[nodiscard]] job_keys keys() const;

    bool operator==(const job_options&) const = default;
};

/// Returns a copy that owns its strings.
[[nodiscard]] job_options copy_of(const job_keys& keys);

/// The most jobs that one schedule enqueues in one tick.
inline constexpr int max_occurrences_per_tick = 64;

/// A rule by which jobs are enqueued. Times are epoch seconds.
struct schedule {
    std::string name;
    std::string queue;
    std::string expression; ///< as in `cron_expression::text`
    std::string payload;
    std::int64_t priority = 0;
    std::optional<std::int64_t> expires_in = std::nullopt; ///< seconds, for each job
    std::int64_t max_attempts = 3;                         ///< for each job
    bool is_enabled = true;
    /// `nullopt` if the schedule has ended, or if another program stored a time that never comes.
    /// Pausing does not change it.
    std::optional<std::int64_t> next_fire_at = std::nullopt;

    // The remaining members have no column in the table that is shared with other programs.
    std::optional<std::int64_t> ends_at = std::nullopt;   ///< the latest time at which it may fire
    std::optional<std::int64_t> runs_left = std::nullopt; ///< how many more times it fires
    missed_occurrences missed = missed_occurrences::all;
    std::int64_t grace = 60; ///< seconds, for `missed_occurrences::skip`
    overlap_policy overlap = overlap_policy::allow;
    job_options jobs = {};
    std::optional<std::int64_t> last_job = std::nullopt;    ///< the id of the last job enqueued
    std::optional<std::int64_t> last_job_at = std::nullopt; ///< when that was, if known

    bool operator==(const schedule&) const = default;
};

/// Returns `schedule "<name>"` for an error message. Shortens the name and replaces NUL bytes,
/// which would truncate the message.
[[nodiscard]] std::string describe_schedule(std::string_view name);

/// A due schedule that cannot fire because its row is invalid.
struct schedule_refusal {
    std::string name;
    std::string reason; ///< such as an invalid expression, zone or number of attempts

    bool operator==(const schedule_refusal&) const = default;
};

/// A schedule that stays due, because it waits for room in its queue.
struct waiting_schedule {
    std::string queue;
    bool has_advanced = false; ///< whether this tick has got any job into that queue
};

/// Selects schedules that meet every given condition.
struct schedule_filter {
    std::optional<std::string_view> queue = std::nullopt;
    std::optional<std::string_view> name_part = std::nullopt;
    std::optional<bool> is_enabled = std::nullopt;
    std::optional<bool> has_ended = std::nullopt;

    [[nodiscard]] bool includes(const schedule& candidate) const;
};

/// A schedule to register; see `schedule`.
struct new_schedule {
    std::string_view name;
    std::string_view queue;
    std::string_view expression; ///< as `parse_cron` accepts it for registration
    std::string_view payload;    ///< JSON text
    std::int64_t priority = 0;
    std::optional<std::int64_t> expires_in = std::nullopt;
    std::int64_t max_attempts = 3;
    std::optional<std::int64_t> ends_at = std::nullopt;
    std::optional<std::int64_t> runs = std::nullopt; ///< at least 1
    missed_occurrences missed = missed_occurrences::all;
    /// Seconds, not negative. Not stored in the shared table, whose schedules never need it.
    std::int64_t grace = 60;
    overlap_policy overlap = overlap_policy::allow;
    job_options jobs = {}; ///< no unique key if `overlap` is `skip`
};

/// A change to a schedule; absent members stay unchanged.
struct schedule_change {
    std::optional<std::string_view> expression = std::nullopt;
    std::optional<std::string_view> payload = std::nullopt;
    std::optional<std::int64_t> priority = std::nullopt;
    /// Inner `nullopt`: its jobs no longer expire.
    std::optional<std::optional<std::int64_t>> expires_in = std::nullopt;
    std::optional<std::int64_t> max_attempts = std::nullopt;
    /// Inner `nullopt`: it no longer ends.
    std::optional<std::optional<std::int64_t>> ends_at = std::nullopt;
    /// Runs from now on, at least 1. Inner `nullopt`: no limit.
    std::optional<std::optional<std::int64_t>> runs = std::nullopt;
    std::optional<missed_occurrences> missed = std::nullopt;
    std::optional<std::int64_t> grace = std::nullopt; ///< see `new_schedule::grace`
    std::optional<overlap_policy> overlap = std::nullopt;
    // Inner `nullopt`: its jobs no longer have one.
    std::optional<std::optional<scheduled_unique_key>> unique = std::nullopt;
    std::optional<std::optional<scheduled_limit>> limit = std::nullopt;
    std::optional<std::optional<std::string>> headers = std::nullopt;

    /// Returns the keys and headers that the change sets, which determine the tables it needs.
    [[nodiscard]] job_options jobs() const;

    [[nodiscard]] bool is_empty() const noexcept
    {
        return !expression && !payload && !priority && !expires_in && !max_attempts && !ends_at &&
               !runs && !missed && !grace && !overlap && !unique && !limit && !headers;
    }
};

/// Makes the checks that depend neither on the time nor on the expression. Throws
/// `invalid_argument` or `invalid_payload`.
void require_schedule(const new_schedule& definition);

/// Returns a schedule that starts from scratch. Of `existing`, it keeps only the last job and
/// whether it is enabled. Throws `invalid_argument` or `invalid_payload`, also if the expression
/// never occurs.
[[nodiscard]] schedule restarted_schedule(const std::optional<schedule>& existing,
                                          const new_schedule& definition, std::int64_t now);

/// Returns the schedule to store when `definition` is added and may replace `existing`.
///
/// If the expression is the same, the schedule keeps its next occurrence, and its remaining runs
/// unless the new number is smaller. Everything else comes from `definition`. A program can
/// therefore add its schedules at every start without missing an occurrence. A schedule that has
/// ended resumes only if it gets a different end or loses its limit.
///
/// The schedule restarts if the expression differs, or if another program stored a next occurrence
/// that never comes. Throws like `restarted_schedule` and `apply_change`.
[[nodiscard]] schedule added_schedule(const std::optional<schedule>& existing,
                                      const new_schedule& definition, std::int64_t now);

/// Makes the checks that do not depend on the existing schedule: attempts, payload, runs, grace and
/// keys, in that order. Throws `invalid_argument` or `invalid_payload`.
void require_change(const schedule_change& change);

/// Applies a change that `require_change` has accepted. The next occurrence is recomputed from
/// `now` only if the expression changes, or if a new end or number of runs restarts an ended
/// schedule. Throws `invalid_argument` if the expression never occurs, or if the end is before the
/// next occurrence.
void apply_change(schedule& changed, const schedule_change& change, std::int64_t now);

/// The `next_fire_at` with which a paused schedule goes on at `now`, so that all it has missed
/// yields one job. An `@every` stays aligned. `_skein_resume_schedule` does the same on a server.
[[nodiscard]] std::optional<std::int64_t> next_after_pause(const schedule& paused,
                                                           std::int64_t now);

/// Throws `invalid_argument` if `changed` has a new expression that names hours or days, and no
/// time zone. The hosts that share a server need not agree on one.
void require_time_zone(const std::optional<schedule>& existing, const schedule& changed);

/// What one tick does with a due schedule.
struct due_occurrences {
    std::vector<std::int64_t> occurrences; ///< each gets a job, in this order
    /// The first occurrence that is not due yet, or `nullopt` if the schedule ends before it.
    std::optional<std::int64_t> next;
};

/// Finds the occurrences that are due at `due`, in epoch seconds. `stored.next_fire_at` must be
/// set. The number of runs, and whether the schedule is enabled, are ignored. A schedule whose
/// next occurrence is from before the clock was set has missed nothing, and goes on after `due`.
///
/// If occurrences are dropped, an `@every` stays aligned with its earlier ones. With the shared
/// grammar it restarts from `due` instead, as it does in other programs.
///
/// Throws `invalid_argument` if the expression is invalid, or if an expression of the shared
/// grammar has no further occurrence.
[[nodiscard]] due_occurrences find_due_occurrences(const schedule& stored, cron_grammar grammar,
                                                   std::int64_t due);

/// Returns, for each of the due `occurrences`, the `next_fire_at` to store if the queue is full at
/// that occurrence. Usually that is the occurrence itself. If more occurrences were missed than one
/// tick enqueues, it is a later one, so that the schedule catches up only on the rest of this tick.
[[nodiscard]] std::vector<std::int64_t> resume_times(const schedule& stored, cron_grammar grammar,
                                                     std::vector<std::int64_t> occurrences,
                                                     std::int64_t due);

/// Whether a wrong clock has computed `next_fire_at`, because more than one occurrence lies between
/// `now` and it. A single one may have fired already. False if the expression is invalid.
[[nodiscard]] bool is_out_of_reach(std::string_view expression, std::int64_t next_fire_at,
                                   std::int64_t now);

} // namespace skein::core
