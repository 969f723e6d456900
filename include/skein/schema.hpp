#pragma once

#include <skein/export.hpp>

#include <string>
#include <string_view>
#include <vector>

/// The tables as SQL. If you run your own migrations, take the statements from here, and open
/// databases with `database_options::create_schema = false`.
///
/// They are the same statements that skein otherwise runs itself. Run them in order, each once, in
/// one write transaction (`BEGIN IMMEDIATE`), so that only one of several programs that start
/// together does the work. They have no `;` at the end and no parameters to bind.
namespace skein::schema {

/// The sets of tables, one for each feature.
///
/// `transport`, `queue` and `schedules` are for a file that has none of their tables; for others
/// see `upgrade`. All other sets create only what is missing and leave existing tables alone, so
/// they can be run again.
enum class tables {
    transport,     ///< messages and groups of one prefix: `skein::transport`
    message_notes, ///< headers and counted attempts of messages; needs `transport`, same prefix

    queue,         ///< jobs, dead letters and results of all queues: `skein::queue`, `results`
    unique_jobs,   ///< `enqueue_options::unique`; needs `queue`
    held_jobs,     ///< `enqueue_options::concurrency` and `queue::pause`; needs `queue`
    stop_requests, ///< `queue::request_stop`; needs `queue`
    finished_jobs, ///< `queue_options::keep_finished`; needs `queue`
    job_notes,     ///< headers, errors, progress and checkpoints of jobs; needs `queue`

    notifications,        ///< `channel::notify` and `listen`
    notification_headers, ///< headers of notifications; needs `notifications`
    streams,              ///< events and consumers: `skein::stream`
    event_headers,        ///< headers of events; needs `streams`

    locks,       ///< `skein::named_lock`; also relays and `database::maintain`
    rate_limits, ///< `skein::rate_limit`

    schedules,      ///< `skein::scheduler`; schedules that fire need `queue`
    scheduled_jobs, ///< keys and headers of their jobs, `schedule::last_job_id`; needs `schedules`

    workers, ///< what `skein::run` reports; see `worker_options::registers`
};

/// Returns the statements that create tables.
///
/// `prefix`: that of a transport, as in `transport_options`; ignored for other tables.
/// Throws: `skein::error` with `errc::invalid_argument` for an invalid prefix, and for an invalid
/// value of `tables`.
[[nodiscard]] SKEIN_EXPORT std::vector<std::string> create(tables what,
                                                           std::string_view prefix = "harel");

/// The shapes of tables that older programs made; for each feature the oldest first.
///
/// Those `without_additions` have the newest shape of the format, but lack skein's additions: skein
/// works with them, but some calls cost more the more rows there are.
enum class older_tables {
    /// A table `messages` alone: the first version of the format. Stop all programs that use it
    /// before the upgrade, which renames it.
    transport_unprefixed_messages,
    /// Tables `messages` and `groups`, with or without their indexes `messages_by_group` and
    /// `groups_by_last_claimed`. Stop all programs that use them before the upgrade, which renames
    /// them.
    transport_unprefixed,
    /// `<prefix>_transport_messages` alone.
    transport_messages_only,
    /// `<prefix>_transport_groups` has no column `routing_key`; with or without the indexes.
    transport_without_routing_keys,
    transport_without_additions, ///< a claim costs more the more groups there are
    transport_of_skein_0_1,      ///< the same until it is upgraded

    /// `_honker_live` has no column `claimed_at`. Stop all programs that use it before the upgrade:
    /// they would no longer see jobs that are due in the future.
    queue_without_claimed_at,
    /// `_honker_live` has an index `_honker_live_claim`, and jobs that are due in the future are
    /// pending. Stop all programs that use it before the upgrade, as above.
    queue_without_scheduled_state,
    /// Listing and pruning dead letters and results costs more the more of them there are.
    queue_without_additions,

    schedules_without_enabled,      ///< `_honker_scheduler_tasks` has no column `enabled`
    schedules_without_max_attempts, ///< it has no column `max_attempts`
    schedules_without_additions,
};

/// Returns the statements that upgrade older tables to what `create` makes. Their contents stay:
/// - transports: messages, leases and delays;
/// - queues: jobs, leases, dead letters and results. Jobs due in the future become scheduled, by
///   SQLite's clock; pending jobs without attempts left, which no claim would take, become dead
///   letters;
/// - schedules: they are enabled, and their jobs get 3 attempts.
///
/// `from`: the current shape of the tables.
/// `prefix`: of a transport: the prefix that the tables have. Tables without one get this prefix;
/// no tables with it may exist then.
/// Throws: as `create`.
[[nodiscard]] SKEIN_EXPORT std::vector<std::string> upgrade(older_tables from,
                                                            std::string_view prefix = "harel");

} // namespace skein::schema
