#pragma once

#include <skein/claim_options.hpp>
#include <skein/clock.hpp>
#include <skein/message.hpp>
#include <skein/parameters.hpp>
#include <skein/retry.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace skein::inline v1_0 {

/// How `run` and `testing::drain` work on jobs. Where a duration is a limit, `skein::forever` means
/// no limit.
struct worker_options {
    /// How many handlers run at once; 1 to 1000. This is the worker's number of slots. It leases
    /// only that many jobs, plus those of `prefetch`. Absent: 10 in `run`, and 1 in
    /// `testing::drain`. With `batched`, each handler has a whole batch of jobs.
    std::optional<std::size_t> concurrency = {};

    /// How many more jobs are leased ahead; 0 to 1000, and 0 with `batched`. A free slot then
    /// starts its next job at once, without waiting for a claim or for the commit of the last
    /// outcome. That helps handlers that take less time than a commit. Heartbeats keep these
    /// leases, and a stop gives the jobs back without counting their attempts.
    ///
    /// - **Order.** A new job of a higher priority waits for the prefetched ones. These count as
    ///   running: they occupy their concurrency keys, and start even if they expire or their queue
    ///   is paused meanwhile. A cancellation is noticed within a second.
    /// - **Fairness.** Prefetched jobs wait for this worker's slots, even if other workers are
    ///   idle, but for at most a second. Then they are given back, and the worker prefetches fewer.
    /// - **Memory.** A worker stops prefetching at 16 MiB of payloads, so it holds at most twice
    ///   that much ahead.
    /// - **Crashes.** A crash costs each prefetched job an attempt, and repeats the jobs whose
    ///   outcomes were not committed yet. So a job in one of its last two attempts, or whose last
    ///   lease has lapsed, is never prefetched: it stays in the queue, with those behind it, until
    ///   a slot is free. Its outcome is written before the next handler starts. Jobs with fewer
    ///   than three attempts therefore gain nothing.
    std::size_t prefetch = 0;

    /// The worker's name, stored with its leases for inspection. At most 1,000 bytes. Empty:
    /// "host:pid".
    std::string worker = {};

    /// The visibility timeout: how long a lease lasts without a heartbeat, and so how long the jobs
    /// of a killed worker wait for another worker. There are three heartbeats in that time. A
    /// worker that cannot reach its database for two thirds of that time may have to cancel its
    /// handlers. At least 1 s.
    ///
    /// Absent: the visibility of the queue or transport, which must then be at least 1 s. If a
    /// queue has no visibility either, a lease lasts for as long as its job has run, but at least
    /// 30 s and at most 5 minutes.
    std::optional<duration> visibility = {};

    /// The pause before another attempt: exponential backoff with jitter, so each pause is random.
    /// Its upper bound grows with the job's failures, across all processes; snoozes, releases and
    /// stops do not count. A `job_kind` may have its own.
    skein::backoff backoff = {};

    /// How long one call of the handler may take before it is cancelled and counts as failed; more
    /// than zero. Absent: no limit. A `job_kind` may have its own. The time for which a job is
    /// suspended does not count, and each call after a wait has the whole limit.
    std::optional<duration> time_limit = {};

    /// The deadlines of a graceful shutdown, counted from the stop request; zero or more. Handlers
    /// are cancelled at `soft_deadline`, and `run` returns without them at `hard_deadline`. The
    /// defaults fit into the 30 s after which Kubernetes, for example, kills a program.
    ///
    /// The difference between the two deadlines is also how long a handler has to end after its
    /// time limit or its lease has run out. After that, it is reported as hung.
    duration soft_deadline = std::chrono::seconds{20};
    duration hard_deadline = std::chrono::seconds{25};

    /// How long a handler's result is kept, see `results`; more than zero. By default 7 days;
    /// `skein::forever`: until it is removed.
    time_to_live result_ttl = {};

    /// Whether `run` reports itself and its work; see `worker_info` and `work_totals`. That costs
    /// one small write every 60 s while the worker is idle, and at most one every 2 s while it
    /// works. A stop waits for the last report, for at most 1 s. `testing::drain` never reports.
    bool report_status = true;
};

/// What a worker does with a message that has failed permanently.
struct message_failure_options {
    /// Where the message goes, so that its group can continue. Absent: nowhere; the message blocks
    /// its group, and is tried again after `backoff.max`.
    required<std::optional<message_destination>> destination;

    /// How many attempts a message gets, across all workers, before it moves to the destination; 1
    /// or more. The database counts the attempts, so a message that kills its worker each time
    /// moves there, too. Snoozes and stops do not count. Absent: no limit.
    std::optional<std::int64_t> max_attempts = {};
};

/// How `run` and `testing::drain` work on the messages of a transport.
struct message_worker_options {
    /// Has the same meaning as the member of `worker_options` with this name.
    std::optional<std::size_t> concurrency = {};
    std::string worker = {};
    std::optional<duration> visibility = {};
    skein::backoff backoff = {};
    std::optional<duration> time_limit = {};
    duration soft_deadline = worker_options().soft_deadline;
    duration hard_deadline = worker_options().hard_deadline;

    /// Selects the groups that the worker accepts, as in `message_claim_options`.
    int min_priority = 0;
    routing_options routing = {.keys = detail::left_out};

    /// What happens to messages that fail permanently, for example
    /// `{.destination = skein::to_dead_letters{"orders"}, .max_attempts = 5}`. By default a message
    /// stays in its group until a handler succeeds.
    message_failure_options failures = {.destination = detail::left_out};

    /// Whether `run` reports itself and its work, as in `worker_options`.
    bool report_status = true;
};

/// When a batch of jobs or events is complete; see `batched`.
struct batch_options {
    /// The maximum number of jobs or events in a batch; 1 to 1000.
    std::size_t max_size = 100;

    /// How long a batch waits for more items once it has the first one; zero to 24 hours. With
    /// zero, it takes only the items that are already available.
    duration max_wait = duration::zero();

    /// The maximum size of the stored payloads of a batch together, in bytes; 1 or more. A job or
    /// event that is larger gets a batch of its own. If the receiver limits the size of a request,
    /// leave room for what the handler adds.
    std::size_t max_bytes = std::size_t{1024} * 1024;
};

} // namespace skein::inline v1_0

namespace skein::detail {

template <class Handler>
class batched_handler;

/// Whether a handler or a sink is made by `batched`.
template <class Handler>
inline constexpr bool is_batched = false;
template <class Handler>
inline constexpr bool is_batched<batched_handler<Handler>> = true;

} // namespace skein::detail
