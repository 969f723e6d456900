#pragma once

#include <skein/backoff.hpp>
#include <skein/clock.hpp>
#include <skein/message_destination.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace skein::inline v0_2 {

/// How `run` works. Where a duration is a limit, the longest duration means no limit.
struct worker_options {
    /// How many handlers run at once; 1 to 1000. Only as many jobs are leased; none are prefetched.
    std::size_t concurrency = 10;

    /// The worker's name, stored in the file for inspection. Empty: an id of the database object.
    std::string_view worker = {};

    /// How long a lease holds without a heartbeat, and so how long the jobs of a killed worker wait
    /// for another one. There are three heartbeats in that time. At least 1 s. Absent: the handle's
    /// visibility, which must then be at least 1 s.
    std::optional<duration> visibility = {};

    /// The pause before another attempt. It grows with the failures, across all processes; snoozes,
    /// releases and stops do not count. A queue rounds its end up to a whole second.
    skein::backoff backoff = {};

    /// How long one call of the handler may take before it is cancelled and counts as failed; more
    /// than zero. Absent: no limit.
    std::optional<duration> time_limit = {};

    /// How long after a stop request handlers may go on before they are cancelled, and before they
    /// are left behind; zero or more. The defaults fit into the 30 s after which Kubernetes, for
    /// example, kills a program. The time between the two is also what a handler gets to end after
    /// its time limit, or the loss of its lease.
    duration soft_deadline = std::chrono::seconds{20};
    duration hard_deadline = std::chrono::seconds{25};

    /// How long a handler's result is kept, see `results`; more than zero. `std::nullopt`: until it
    /// is removed.
    std::optional<duration> result_ttl = std::chrono::days{7};

    // The rest is for transports only: which messages `run` takes, and what it does with those that
    // fail for good. If one of these is set for a queue, `run` throws `errc::invalid_argument`.

    /// Select groups, as in `claim_options`.
    int min_priority = 0;
    std::optional<std::span<const std::string_view>> routing_keys = {};
    bool or_without_key = false;

    /// How many attempts a message gets, across all workers, before it moves to `destination`; 1 or
    /// more. The file counts them, so a message that kills its worker each time moves there, too.
    /// Snoozes and stops do not count. Absent: no limit, and nothing is counted.
    std::optional<std::int64_t> max_attempts = {};

    /// Where a message goes that has failed for good, so that its group can go on; required with
    /// `max_attempts`. If it names nothing, such a message blocks its group and is tried again
    /// after `backoff.max`.
    message_destination destination = {};
};

} // namespace skein::inline v0_2
