#pragma once

/// \file
/// Everything in this header is provisional: a minor release may change it. See COMPATIBILITY.md.

#include <skein/detail/enum_formatter.hpp>
#include <skein/export.hpp>
#include <skein/job_info.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace skein::inline v1_0 {

/// Why a job runs, or does not.
enum class reason_kind {
    running,        ///< a worker holds it
    not_due,        ///< it was delayed, or waits for its next attempt
    given_back,     ///< a worker has given it back without a failure, and it is not due yet
    sleeping,       ///< it is suspended in `job::sleep`
    awaits_signal,  ///< it is suspended in `job::wait_for`
    awaits_jobs,    ///< it waits for other jobs, in `job::wait_all` or by `enqueue_options::after`
    rate_limited,   ///< it needs a permit: of its queue's rate, or under `throttled`
    paused,         ///< its queue is paused
    key_full,       ///< other jobs occupy all places of its concurrency key
    key_paused,     ///< its concurrency key has a stored limit of 0
    queue_at_limit, ///< its queue runs as many jobs as `queue_settings::concurrency` allows
    no_worker,      ///< no live worker is registered for its queue
    unknown_kind,   ///< its queue has live workers, but none of them knows its kind
    out_of_order,   ///< its handler does not pass its stored steps in their order
    unavailable,    ///< a worker of its queue pauses, because a handler has thrown `unavailable`
    disk_full,      ///< the disk of the file is full, which can delay its claim and its steps
    queued,         ///< it can be claimed, after the jobs ahead of it
    lease_lapsed,   ///< its worker no longer extends its lease
    crash_suspect,  ///< it has lost a lease, and has one attempt left; see `run`
    expired,        ///< it is about to become a dead letter
    dead,           ///< it is a dead letter
    ended,          ///< it has finished, was cancelled, or is no longer stored
    unknown,        ///< no job has had this id, or its state is `job_state::other`
};

/// Returns the name of the enumerator, such as "not_due".
[[nodiscard]] SKEIN_EXPORT std::string to_string(reason_kind kind);

/// One part of a `job_explanation`. The strings are meant for people, and their wording may change.
struct job_reason {
    reason_kind kind = reason_kind::unknown;
    std::string what;        ///< the description, without a full stop
    std::string advice = {}; ///< what would change it; empty if there is nothing to do
    /// For `reason_kind::key_full`: the first ten jobs that hold the key. For
    /// `reason_kind::awaits_jobs`: the first ten jobs that have not ended. For `reason_kind::dead`:
    /// up to 100 dead letters that the job depends on, in the order in which to redrive them.
    std::vector<std::int64_t> blocking_jobs = {};
    /// The concurrency key, if its limit is the reason.
    std::optional<std::string> concurrency_key = {};
    /// For `reason_kind::dead`: whether a job that it requires is gone, so that a redrive would
    /// only make it die again.
    bool is_permanent = false;
};

/// The result of `database::explain_job`.
struct job_explanation {
    std::optional<job_info> job;     ///< absent if it is not stored
    std::vector<job_reason> reasons; ///< all that apply; never empty
};

} // namespace skein::inline v1_0
