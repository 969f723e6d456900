#pragma once

#include <skein/backoff.hpp>
#include <skein/claim_options.hpp>
#include <skein/clock.hpp>
#include <skein/message_destination.hpp>
#include <skein/required.hpp>
#include <skein/text_ref.hpp>
#include <skein/time_to_live.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace skein::inline v0_3 {

/// How `run` and `testing::drain` work on jobs. Where a duration is a limit, the longest duration
/// means no limit.
struct worker_options {
    /// How many handlers run at once; 1 to 1000. Only as many jobs are leased, apart from those
    /// of `prefetch`. Absent: 10 in `run`, and 1 in `testing::drain`. With `batched`, each
    /// handler has a whole batch of jobs.
    std::optional<std::size_t> concurrency = {};

    /// How many more jobs are leased ahead; 0 to 1000. A free slot then starts its next job at
    /// once, without waiting for a claim or for the commit of the last outcome. That pays for
    /// handlers that take less time than a commit. Heartbeats keep these leases, and a stop gives
    /// the jobs back without counting their attempts.
    ///
    /// - **Order.** A new job of a higher priority waits for the prefetched ones. These count as
    ///   running: they occupy their concurrency keys, and start even if they expire or their queue
    ///   is paused meanwhile. A cancellation is noticed within a second.
    /// - **Fairness.** They wait for this worker's slots, even if other workers are idle, but for
    /// at
    ///   most a second. Then they are given back, and the worker prefetches fewer.
    /// - **Memory.** A worker stops prefetching at 16 MiB of payloads, so it holds at most twice
    /// that
    ///   much and one more job.
    /// - **Crashes.** A crash costs each of them an attempt, and repeats the jobs whose outcomes
    ///   were not committed yet. So a job in its last attempt, or whose last lease has lapsed, is
    ///   never prefetched: it stays in the queue, with those behind it, until a slot is free. Its
    ///   outcome is written before the next handler starts. Jobs with only one attempt therefore
    ///   gain nothing.
    std::size_t prefetch = 0;

    /// The worker's name, stored with its leases for inspection. Empty: "host:pid".
    text_ref worker = {};

    /// How long a lease holds without a heartbeat, and so how long the jobs of a killed worker wait
    /// for another one. There are three heartbeats in that time. A worker that cannot reach its
    /// database for two thirds of it may have to cancel its handlers. At least 1 s.
    ///
    /// Absent: the handle's visibility, which must then be at least 1 s. If a queue has none, a
    /// lease lasts for as long as its job has run, but at least 30 s and at most 5 minutes.
    std::optional<duration> visibility = {};

    /// The pause before another attempt. It grows with the failures, across all processes; snoozes,
    /// releases and stops do not count. A `job_kind` may have its own.
    skein::backoff backoff = {};

    /// How long one call of the handler may take before it is cancelled and counts as failed; more
    /// than zero. Absent: no limit. A `job_kind` may have its own. The time for which a job is
    /// suspended does not count, and each call after a wait has the whole limit.
    std::optional<duration> time_limit = {};

    /// How long after a stop request handlers may go on before they are cancelled, and before they
    /// are left behind; zero or more. The defaults fit into the 30 s after which Kubernetes, for
    /// example, kills a program. A handler that has not ended within the time between the two
    /// after its time limit, or after the end of its lease, is reported as hung.
    duration soft_deadline = std::chrono::seconds{20};
    duration hard_deadline = std::chrono::seconds{25};

    /// How long a handler's result is kept, see `results`; more than zero. By default 7 days;
    /// `skein::forever`: until it is removed.
    time_to_live result_ttl = {};

    /// Whether `run` reports itself and its work; see `worker_info` and `work_totals`. That costs
    /// one small write in 60 s while it is idle, and at most one in 2 s while it works. A stop
    /// waits for the last report, for at most 1 s. `testing::drain` never reports.
    bool registers = true;
};

/// What a worker does with a message that has failed for good.
struct message_failure_options {
    /// Where the message goes, so that its group can go on. Absent: nowhere; the message
    /// blocks its group, and is tried again after `backoff.max`.
    required<std::optional<message_destination>> destination;

    /// How many attempts a message gets, across all workers, before it moves there; 1 or more. The
    /// database counts them, so a message that kills its worker each time moves there, too. Snoozes
    /// and stops do not count. Absent: no limit, and nothing is counted.
    std::optional<std::int64_t> max_attempts = {};
};

/// How `run` and `testing::drain` work on the messages of a transport.
struct message_worker_options {
    /// As in `worker_options`.
    std::optional<std::size_t> concurrency = {};
    text_ref worker = {};
    std::optional<duration> visibility = {};
    skein::backoff backoff = {};
    std::optional<duration> time_limit = {};
    duration soft_deadline = worker_options().soft_deadline;
    duration hard_deadline = worker_options().hard_deadline;

    /// Select groups, as in `message_claim_options`.
    int min_priority = 0;
    routing_options routing = {.keys = detail::left_out};

    /// For example `{.destination = skein::to_dead_letters{"orders"}, .max_attempts = 5}`. By
    /// default a message stays in its group until a handler succeeds.
    message_failure_options failures = {.destination = detail::left_out};

    /// As in `worker_options`. The reports also carry the errors that `transport::peek` shows.
    bool registers = true;
};

} // namespace skein::inline v0_3
