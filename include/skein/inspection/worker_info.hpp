#pragma once

/// \file
/// Everything in this header is provisional: a minor release may change it. See COMPATIBILITY.md.

#include <skein/clock.hpp>
#include <skein/job_info.hpp>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace skein::inline v1_0 {

/// A worker, as it has last reported itself; see `database::workers`. That is one call of `run`, or
/// the claim loops of one database object: one worker for all its queues, and one for each
/// transport.
///
/// A worker reports when it starts, 2 s after its numbers have changed, and otherwise every 60 s.
/// It removes its entry when it stops. Claim loops start once their claims have waited or held
/// leases for 2 s. They stop after a minute with neither, or when the database is closed.
///
/// Times are whole seconds of the database's clock.
struct worker_info {
    std::string name; ///< see `worker_options::worker`; for claim loops, that of the first claim
    std::string host;
    std::int64_t pid = 0;
    std::string version; ///< the version of skein, such as "1.0.0"

    std::vector<std::string> queues;      ///< empty if it works on a transport
    std::optional<std::string> transport; ///< the prefix, in lower case

    /// The only kinds that its handler takes; see `handlers`. Empty if it may take any kind.
    std::vector<std::string> kinds;
    /// The kinds that the worker has given back in the last five minutes because it does not know
    /// them, by queue or transport; at most 20 in all, each cut after 1,000 bytes.
    std::map<std::string, std::set<std::string>> unknown_kinds;

    /// See `worker_options::concurrency`. For claim loops: the most waiting claims and unsettled
    /// handles that they have had at once.
    std::size_t slots = 0;
    std::size_t busy_slots = 0; ///< the number of running handlers, or of unsettled handles

    /// The work of the handlers that were cancelled and have not ended in time, such as "job 3 of
    /// 'mail'" or "message 7"; at most ten. Each keeps its lease and its slot until it ends. The
    /// strings are meant for people, and their wording may change.
    std::vector<std::string> hung_handlers;

    /// While the worker pauses and probes: the message of the latest `unavailable` that its handler
    /// has thrown, cut after 300 bytes.
    std::optional<std::string> outage;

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

/// A histogram of durations.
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

/// What all workers, past and present, have done with one queue or transport.
///
/// The numbers only rise, and are removed after 30 days without work. They leave out work that was
/// not reported, such as that of `skein claim`, the last seconds of a killed worker, and a report
/// that was lost with its connection.
struct work_totals {
    std::int64_t finished = 0; ///< attempts that have succeeded
    std::int64_t retried = 0;  ///< attempts that have failed, and are followed by another
    std::int64_t dead = 0;     ///< attempts that have failed for good
    /// How many of these attempts come from claim loops that ended too soon to register.
    std::int64_t unregistered = 0;

    /// The time from the due time of a job to its claim, in whole seconds. Messages have no due
    /// time.
    duration_histogram waiting;
    /// The time from the start of a handler to its end, or from a loop's claim to its decision.
    duration_histogram running;

    /// Adds other work to this.
    work_totals& operator+=(const work_totals& other) noexcept
    {
        finished += other.finished;
        retried += other.retried;
        dead += other.dead;
        unregistered += other.unregistered;
        waiting += other.waiting;
        running += other.running;
        return *this;
    }
};

/// How far a history reaches back.
enum class history_span {
    hour,  ///< 60 intervals of a minute
    day,   ///< 96 intervals of 15 minutes
    month, ///< 120 intervals of 6 hours
};

/// What `database::history` reads besides the sum of all queues.
struct history_options {
    /// How far the history reaches back.
    history_span span = history_span::hour;

    std::vector<std::string> queues = {};
    std::vector<std::string> transports = {}; ///< their prefixes, in lower case
    bool includes_kinds = false;              ///< whether to fill `source_history::kinds`
};

/// What workers have reported in one interval.
struct history_point {
    work_totals work; ///< the attempts that have ended

    /// The highest number of pending jobs that were counted. A queue is counted once a minute, and
    /// only while one of its workers is busy. Absent for kinds and transports.
    std::optional<std::size_t> backlog;
    /// Whether a count stopped at its limit, so that there may have been more jobs. The limit is
    /// 10,000, and lower for a worker with more than ten queues.
    bool is_backlog_capped = false;
};

/// Points by the number of their interval, where 0 is the oldest. An interval has no point if no
/// worker has reported work in it, because all workers were idle, or none was running.
using history_series = std::map<std::size_t, history_point>;

/// The history of one queue or transport.
struct source_history {
    history_series total;
    /// The part of `total` that each kind has. A stored interval has room for 50 kinds, with names
    /// of up to 100 bytes. Work of further kinds, or without a kind, counts only in `total`.
    std::map<std::string, history_series> kinds;
};

/// What workers have reported over time; see `database::history`. It leaves out the same work as
/// `work_totals`.
struct work_history {
    clock::wall_time begin; ///< the start of interval 0
    clock::wall_time end;   ///< the database's present time, which is in the last interval
    std::chrono::seconds interval{0};
    std::size_t interval_count = 0;

    history_series all_queues; ///< includes the queues that were not asked for

    /// The history of each queue or transport that was asked for.
    std::map<std::string, source_history> queues;
    std::map<std::string, source_history> transports;
};

} // namespace skein::inline v1_0
