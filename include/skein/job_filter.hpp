#pragma once

#include <skein/clock.hpp>
#include <skein/job_state.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace skein::inline v1_0 {

/// Selects the live jobs of a queue that meet every given condition.
///
///     co_await queue.cancel_many({.concurrency_key = "customer 7", .created_before = yesterday});
struct job_filter {
    /// Selects all live jobs. It cannot be combined with a condition. `cancel_many` and
    /// `change_many` need either this or a condition, so that a forgotten filter does no harm.
    bool all = false;

    /// Matches jobs in this state. Absent: all live states.
    std::optional<live_state> state = {};

    /// Matches the key that a job was enqueued with; see `enqueue_options::unique` and
    /// `concurrency`.
    std::optional<std::string> unique_key = {};
    std::optional<std::string> concurrency_key = {};

    /// Matches this priority and higher ones.
    std::optional<std::int64_t> min_priority = {};

    /// Matches jobs that were enqueued before this time.
    std::optional<clamped_time> created_before = {};

    /// Matches jobs whose `job_info::created_at` is this time or later. That is rounded down, so a
    /// time within a second leaves out all jobs of that second.
    std::optional<clamped_time> created_since = {};

    /// Matches jobs that are due before this time. For a held job, the time at which it would
    /// otherwise be due is used. The due time of a scheduled job is rounded up to a whole second
    /// for this comparison.
    std::optional<clamped_time> due_before = {};

    /// Matches a substring of the payload, either as stored or with its JSON escapes decoded: `a/b`
    /// also finds `"a\/b"`. Case matters. It must not be empty.
    std::optional<std::string> payload_contains = {};

    /// Matches exactly this kind; see `job_info::kind`. It must not be empty.
    std::optional<std::string> kind = {};

    /// Selects the jobs that are being retried: an earlier attempt has failed or lost its lease.
    /// Snoozes and releases do not count. False: no condition.
    bool is_retrying = false;

    /// Matches only these ids; an empty list selects no job. Pass the ids from an earlier
    /// `queue::list` to keep an operation from affecting jobs that have started to match since.
    std::optional<std::vector<std::int64_t>> ids = {};
};

} // namespace skein::inline v1_0
