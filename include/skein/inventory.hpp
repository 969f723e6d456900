#pragma once

#include <skein/clock.hpp>
#include <skein/job_info.hpp>
#include <skein/named_lock.hpp>
#include <skein/queue_settings.hpp>
#include <skein/rate_limit.hpp>
#include <skein/stream_backlog.hpp>
#include <skein/transport_inspection.hpp>
#include <skein/vitals.hpp>
#include <skein/worker_info.hpp>
#include <skein/workflow_info.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace skein::inline v0_3 {

/// The events of one topic, and who reads them.
struct stream_inventory {
    std::int64_t first_offset = 0; ///< of the first event that is still there
    std::int64_t last_offset = 0;
    std::size_t consumers = 0;
    std::map<std::string, stream_backlog> backlogs = {}; ///< by consumer
};

/// One rate limit, and what was taken of it.
struct rate_limit_inventory {
    std::string name;
    /// What it allows. Absent for fixed windows, whose options are not stored.
    std::optional<paced> pace;
    /// How many permits were taken in the last window, or have not come back yet if it is paced.
    std::int64_t taken = 0;
    std::optional<clock::wall_time> window; ///< when the last window began; absent if paced
};

/// Everything that is in a database, as `database::inspect` returns it.
struct inventory {
    clock::wall_time at; ///< when it was taken, by the database's clock

    std::string engine;  ///< "SQLite" or "PostgreSQL"
    std::string version; ///< of the engine that is loaded or that answers, such as "3.40.1"
    std::string place;   ///< the path of the file, or the name of the database on its server

    std::uint64_t size = 0; ///< in bytes; on PostgreSQL, of everything in the database
    /// Of the write-ahead log (`-wal`), in bytes, which comes on top. Zero on PostgreSQL.
    std::uint64_t log_size = 0;
    std::uint64_t page_size = 0; ///< in bytes
    /// Pages of a file that are free. They are used before the file grows; `maintenance_options`
    /// says when they go back to the disk. Zero on PostgreSQL.
    std::uint64_t free_pages = 0;
    /// The versions that skein has recorded, by name: of each schema, and of optional triggers.
    std::map<std::string, std::int64_t> additions;

    std::map<std::string, transport_counts> transports; ///< by prefix
    /// The position of the newest message of each of the `transports`, in the order of all its
    /// messages. The difference between two inventories is how many were published in between.
    std::map<std::string, std::int64_t> last_seqs;

    /// By name: those that have jobs, finished jobs or dead letters, paused and configured ones,
    /// and those of `workers` and `queue_totals`.
    std::map<std::string, queue_counts> queues;
    std::set<std::string> paused_queues; ///< the names of those that are paused
    /// By name: the settings of the queues that have any. Those of keys are not included.
    std::map<std::string, queue_settings> configured_queues;
    /// By name: the usage of those of the `configured_queues` that have a capacity.
    std::map<std::string, queue_usage> bounded_queues;
    /// The id of the newest job. The difference between two inventories is how many were enqueued
    /// in between, in all queues; a few less where ids are left out.
    std::int64_t last_job = 0;
    /// The jobs that wait for signals or for other jobs, ordered by queue and kind.
    std::vector<queue_waits> waits;

    /// By name and by prefix. A queue without jobs and a transport without messages may be missing.
    std::map<std::string, job_vitals> queue_vitals;
    std::map<std::string, message_vitals> transport_vitals;

    std::vector<worker_info> workers;                    ///< as `database::workers`, without jobs
    std::map<std::string, work_totals> queue_totals;     ///< by name
    std::map<std::string, work_totals> transport_totals; ///< by prefix

    std::map<std::string, stream_inventory> streams; ///< by topic: those that have events
    std::map<std::string, std::size_t> channels;     ///< how many notifications each one has
    std::set<std::string> estimated_channels;        ///< those whose count is an estimate

    std::size_t active_schedules = 0; ///< those that fire again: neither paused nor ended
    std::optional<clock::wall_time> next_schedule_at; ///< when the first of them is due
    /// The active schedules that were due before `at`, by name, with their due times.
    std::map<std::string, clock::wall_time> overdue_schedules;

    std::map<std::string, lock_holder> locks; ///< those that are held
    /// By name, at most 1000 of each algorithm, until they are removed: see
    /// `database::prune_rate_limits`.
    std::vector<rate_limit_inventory> rate_limits;

    /// The time of the newest job, event or notification. After `at`: a clock is wrong. Absent on
    /// PostgreSQL, where one clock counts.
    std::optional<clock::wall_time> newest;
};

} // namespace skein::inline v0_3
