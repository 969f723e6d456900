#pragma once

#include <skein/clock.hpp>
#include <skein/job_info.hpp>
#include <skein/job_state.hpp>
#include <skein/text_ref.hpp>

#include <cstdint>
#include <optional>

namespace skein::inline v0_3 {

/// Selects the live jobs of a queue that meet every given condition.
///
///     co_await queue.cancel_many({.concurrency_key = "customer 7", .created_before = yesterday});
struct job_filter {
    /// Selects all live jobs; refused together with a condition. `cancel_many` and `change_many`
    /// need either this or a condition, so that a forgotten filter does no harm.
    bool all = false;

    /// Absent: all three states.
    std::optional<live_state> state = {};

    /// The key that a job was enqueued with, see `enqueue_options::unique` and `concurrency`.
    std::optional<text_ref> unique_key = {};
    std::optional<text_ref> concurrency_key = {};

    /// This priority and higher ones.
    std::optional<std::int64_t> min_priority = {};

    /// Enqueued before this moment.
    std::optional<clock::wall_time> created_before = {};

    /// Due before this moment. A held job counts by when it would be due if nothing held it.
    /// The due time of a scheduled job is rounded up to a whole second for this comparison.
    std::optional<clock::wall_time> due_before = {};

    /// A part of the payload as stored, byte for byte. Not empty.
    std::optional<text_ref> payload_contains = {};

    /// Exactly this kind, see `job_info::kind`. Not empty.
    std::optional<text_ref> kind = {};

    /// Selects the jobs that are being retried: an earlier attempt has failed or lost its lease.
    /// Snoozes and releases do not count. False: no condition.
    bool is_retrying = false;

    /// Among these ids; an empty list selects no job. With the ids of an earlier `queue::list`, an
    /// operation leaves alone the jobs that have come to match since.
    std::optional<list_ref<std::int64_t>> ids = {};
};

} // namespace skein::inline v0_3
