#pragma once

#include <skein/clock.hpp>
#include <skein/job_info.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace skein::inline v0_3 {

/// One call of `run`, as it has last reported itself; see `database::workers`.
///
/// A worker reports when it starts, 2 s after its numbers have changed, and otherwise every 60 s.
/// It removes its entry when it stops. Times are whole seconds of the database's clock.
struct worker_info {
    std::string name; ///< see `worker_options::worker`
    std::string host;
    std::int64_t pid = 0;
    std::string version; ///< of skein, such as "0.3.0"

    std::vector<std::string> queues;      ///< empty if it works on a transport
    std::optional<std::string> transport; ///< the prefix, in lower case

    /// The only kinds that its handler takes, see `handlers`. Empty if it may take any kind.
    std::vector<std::string> kinds;
    /// The kinds that it has given back in the last five minutes because it does not know them, by
    /// queue or transport; at most 20 in all, each cut after 1,000 bytes.
    std::map<std::string, std::set<std::string>> unknown_kinds;

    std::size_t slots = 0;      ///< see `worker_options::concurrency`
    std::size_t busy_slots = 0; ///< the number of running handlers

    /// The work of the handlers that were cancelled and have not ended in time, such as
    /// "job 3 of 'mail'" or "message 7"; at most ten. Each keeps its lease and its slot until it
    /// ends. The texts are for people, and their wording may change.
    std::vector<std::string> hung_handlers;

    clock::wall_time started_at;
    clock::wall_time last_heartbeat; ///< its last report
    /// False after 90 s without a report: its process was killed, or cannot write. The entry is
    /// removed an hour after its last report.
    bool is_alive = true;

    std::int64_t finished = 0; ///< attempts that have succeeded since it started
    std::int64_t failed = 0;   ///< attempts that have failed, whether or not they are retried

    /// The jobs of its queues that are leased under its name now, without their payloads. Workers
    /// that share a name and a queue also show each other's jobs. Empty in an `inventory`.
    std::vector<job_info> jobs;
};

/// How often something has taken how long.
struct duration_histogram {
    /// The upper bounds of the buckets, in seconds.
    static constexpr std::array<double, 11> bounds{0.005, 0.025, 0.1, 0.5, 1,   5,
                                                   15,    60,    300, 900, 3600};

    /// `counts[i]` durations were at most `bounds[i]`, and above the previous bound. The last
    /// element counts those above all bounds.
    std::array<std::int64_t, bounds.size() + 1> counts{};

    duration sum{0};

    /// Adds the durations of another histogram.
    duration_histogram& operator+=(const duration_histogram& other) noexcept
    {
        for (std::size_t index = 0; index != counts.size(); ++index) {
            counts[index] += other.counts[index];
        }
        sum += other.sum;
        return *this;
    }
};

/// What all registered workers, past and present, have done with one queue or transport.
///
/// The numbers only rise, and are removed after 30 days without work. They leave out work that was
/// claimed without `run`, the last seconds of a killed worker, and a report that was lost with its
/// connection.
struct work_totals {
    std::int64_t finished = 0; ///< attempts that have succeeded
    std::int64_t retried = 0;  ///< attempts that have failed, and are followed by another
    std::int64_t dead = 0;     ///< attempts that have failed for good

    /// From the due time of a job to its claim, in whole seconds. Messages have no due time.
    duration_histogram waiting;
    /// From the start of a handler to its end.
    duration_histogram running;

    /// Adds other work to this.
    work_totals& operator+=(const work_totals& other) noexcept
    {
        finished += other.finished;
        retried += other.retried;
        dead += other.dead;
        waiting += other.waiting;
        running += other.running;
        return *this;
    }
};

} // namespace skein::inline v0_3
