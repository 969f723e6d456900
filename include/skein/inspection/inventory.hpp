#pragma once

/// \file
/// Everything in this header is provisional: a minor release may change it. See COMPATIBILITY.md.

#include <skein/clock.hpp>
#include <skein/consumer.hpp>
#include <skein/inspection/worker_info.hpp>
#include <skein/inspection/workflow_info.hpp>
#include <skein/job_info.hpp>
#include <skein/named_lock.hpp>
#include <skein/queue_settings.hpp>
#include <skein/rate_limit.hpp>
#include <skein/transport.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace skein::inline v1_0 {

/// What an `inventory` knows about a queue beyond its counts. Each member comes from a bounded
/// number of rows. The members about running jobs consider the 1,000 leases that end last.
struct job_vitals {
    /// The size of the payloads of its live, finished and dead jobs. It is an estimate from at most
    /// 16 jobs in each state, so it can miss a few large jobs among many small ones.
    std::uint64_t payload_bytes = 0;

    /// When the job that has been running longest was claimed. Absent if no lease is active.
    std::optional<clock::wall_time> running_since;
    std::int64_t running_job = 0; ///< the id of the job that has been running longest

    /// The highest number of leases that any claimed job has lost, including a lease that has just
    /// lapsed.
    std::int64_t most_lapses = 0;
    std::int64_t lapsing_job = 0; ///< the job with the most lapses, unless `most_lapses` is zero

    /// The id of the last dead letter whose last attempt ended with a lost lease. Only the newest
    /// 101 dead letters of the last hour are considered.
    std::optional<std::int64_t> crashed_job;
    /// The id of the last job that has expired, among the newest 101 dead letters of the last hour.
    std::optional<std::int64_t> expired_job;
    /// When the oldest dead letter died.
    std::optional<clock::wall_time> dead_since;
    /// When the queue's capacity last dropped a job or a dead letter.
    std::optional<clock::wall_time> dropped_at;

    /// The due time of the oldest job that a concurrency key or a rate limit holds. Absent if that
    /// job's key is paused; see `key_paused_since`.
    std::optional<clock::wall_time> held_since;
    /// The due time of that job if its key has a stored limit of 0.
    std::optional<clock::wall_time> key_paused_since;
    std::int64_t held_job = 0; ///< the job that either time refers to
    job_hold hold = {};        ///< what holds `held_job`

    /// For a paused queue: when the oldest of its next jobs fell due. Absent if none is due.
    std::optional<clock::wall_time> paused_due_since;
    /// When the oldest lapsed lease ended.
    std::optional<clock::wall_time> lapsed_since;
    /// When a job that only needs a claim got its signal, or began to wait for other jobs; see
    /// `job_wait::is_over`.
    std::optional<clock::wall_time> resumable_since;

    /// How many leases, delays and waits begin more than five minutes in the future, among the 100
    /// leases and the 100 delays that end last; see `database::repair_future_times`.
    std::int64_t future_times = 0;
};

/// What an `inventory` knows about a transport beyond its counts. Each member comes from a bounded
/// number of rows.
struct message_vitals {
    /// The size of its payloads, estimated from at most 16 messages.
    std::uint64_t payload_bytes = 0;

    /// When the oldest waiting message was published. If that message has no timestamp, or one from
    /// a wrong clock, this is the first usable time among the next 100 messages. Absent if there is
    /// none.
    std::optional<clock::wall_time> waiting_since;

    /// When the message that has been in flight longest was claimed, among the 1,000 leases and
    /// delays that end next. Absent if no lease is active.
    std::optional<clock::wall_time> running_since;
    std::string running_group; ///< the group that has been in flight longest

    /// When the oldest message that has a `message_info::last_error` was published, among the first
    /// 10,000 errors. Absent if there is none.
    std::optional<clock::wall_time> failing_since;
    std::string failing_group; ///< the group of that message

    /// How many leases and parks begin more than five minutes in the future, among the 100 that end
    /// last; see `database::repair_future_times`.
    std::int64_t future_times = 0;
};

/// The events of one topic, and who reads them.
struct stream_inventory {
    std::int64_t first_offset = 0; ///< the offset of the oldest stored event
    std::int64_t last_offset = 0;
    std::size_t consumers = 0;
    std::map<std::string, stream_backlog> backlogs = {}; ///< by consumer
};

/// One rate limit, and how many of its permits are in use.
struct rate_limit_inventory {
    std::string name;
    /// The rate that the limit allows. Absent for fixed windows, whose options are not stored.
    std::optional<paced> pace;
    /// How many permits were taken in the last window. For a paced limit, how many have not been
    /// refilled yet.
    std::int64_t taken = 0;
    std::optional<clock::wall_time> window; ///< when the last window began; absent if paced
};

/// Everything that is in a database, as `database::inspect` returns it.
struct inventory {
    clock::wall_time at; ///< when it was taken, by the database's clock

    std::string engine;  ///< "SQLite" or "PostgreSQL"
    std::string version; ///< the version of the SQLite library or the server, such as "3.40.1"
    std::string place;   ///< the path of the file, or the name of the database on its server

    std::uint64_t size = 0; ///< in bytes; on PostgreSQL, of everything in the database
    /// The size of the write-ahead log (`-wal`) in bytes, which `size` does not include. Zero on
    /// PostgreSQL.
    std::uint64_t log_size = 0;
    std::uint64_t page_size = 0; ///< in bytes
    /// The number of free pages in a SQLite file. They are used before the file grows;
    /// `maintenance_options` says when they go back to the disk. Zero on PostgreSQL.
    std::uint64_t free_pages = 0;
    /// The version that skein has recorded for each schema and for optional triggers, by name.
    std::map<std::string, std::int64_t> additions;

    std::map<std::string, transport_counts> transports; ///< by prefix
    /// The position of the newest message of each of the `transports`, in the order of all its
    /// messages. The difference between two inventories is how many were published in between.
    std::map<std::string, std::int64_t> last_seqs;

    /// The counts of each queue, by name. A queue is included if it has live jobs, finished jobs or
    /// dead letters, is paused or configured, or appears in `workers` or `queue_totals`.
    std::map<std::string, queue_counts> queues;
    std::set<std::string> paused_queues; ///< the names of the paused queues
    /// The queues that an upgrade has paused because their keys had stored rates, and those rates
    /// in words. Resuming a queue removes its entry.
    std::map<std::string, std::string> former_key_rates;
    /// The stored settings of the queues that have any, by name. The settings of keys are not
    /// included.
    std::map<std::string, queue_settings> configured_queues;
    /// The usage of each queue that has a capacity, by name.
    std::map<std::string, queue_usage> bounded_queues;
    /// The id of the newest job. The difference between two inventories is how many jobs were
    /// enqueued in between, in all queues. It is slightly too high if ids were skipped.
    std::int64_t last_job = 0;
    /// The jobs that wait for signals or for other jobs, ordered by queue and kind.
    std::vector<queue_waits> waits;
    std::vector<out_of_order_jobs> out_of_order; ///< ordered by queue

    /// The vitals of each queue by its name, and of each transport by its prefix. A queue without
    /// jobs and a transport without messages may be missing.
    std::map<std::string, job_vitals> queue_vitals;
    std::map<std::string, message_vitals> transport_vitals;

    std::vector<worker_info> workers;                    ///< as `database::workers`, without jobs
    std::map<std::string, work_totals> queue_totals;     ///< by name
    std::map<std::string, work_totals> transport_totals; ///< by prefix

    std::map<std::string, stream_inventory> streams; ///< the topics that have events
    std::map<std::string, std::size_t> channels;     ///< the notifications per channel
    std::set<std::string> estimated_channels;        ///< channels with an estimated count

    std::size_t active_schedules = 0; ///< the schedules that are neither paused nor ended
    std::optional<clock::wall_time> next_schedule_at; ///< when the next schedule is due
    /// The active schedules that were due before `at`, by name, with their due times.
    std::map<std::string, clock::wall_time> overdue_schedules;

    std::map<std::string, lock_holder> locks; ///< the locks that are held, by name
    /// The rate limits, ordered by name: at most 1000 for each algorithm. A limit is listed until
    /// it is pruned; see `maintenance_options::rate_limits`.
    std::vector<rate_limit_inventory> rate_limits;

    /// The time of the newest job, event or notification. If it is later than `at`, a clock is
    /// wrong. Absent on PostgreSQL, where all clients use the server's clock.
    std::optional<clock::wall_time> newest;
};

} // namespace skein::inline v1_0
