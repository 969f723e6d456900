#pragma once

#include <skein/clock.hpp>
#include <skein/retention.hpp>
#include <skein/time_to_live.hpp>

#include <chrono>
#include <cstddef>

namespace skein::inline v0_3 {

/// What `database::maintain` removes.
///
/// Always removed, because nothing reads them any longer: expired results, signals and finished
/// jobs, and unique keys whose period has ended. Removed by default: old notifications, and counts
/// of old rate limits. **Dead letters and events are data**: none is removed unless these options
/// say so.
///
/// While any job waits for other jobs, a pass also calls `queue::sweep_expired` for all queues.
///
/// Each pass ends by giving the free pages of a SQLite file back to the file system, once they
/// amount to 256 KiB and a tenth of the file. It also empties a write-ahead log of 256 KiB or more.
/// Both need `PRAGMA auto_vacuum = INCREMENTAL`, which skein sets only for the files that it
/// creates. If another connection is using the log, the room comes back with a later pass.
struct maintenance_options {
    /// The dead letters of each queue. By default all are kept.
    retention dead_letters = {};

    /// Results that have not expired. By default all are kept.
    retention results = {};

    /// The notifications of all channels together. Without any limit, they are kept for 7 days;
    /// `{.older_than = skein::forever}` keeps all.
    retention notifications = {};

    /// Which events are removed from each topic, for example those that all its consumers have
    /// passed. By default none.
    event_retention events = {};

    /// How long the counts of a rate limit are kept after the start of their window; longer than
    /// any window in use, as for `database::prune_rate_limits`. The default of 32 days suits
    /// windows of up to a month. `skein::forever`: until they are removed.
    time_to_live rate_limits = {};
};

/// How many rows of each kind one maintenance pass has removed.
struct maintenance_report {
    std::size_t dead_letters = 0;
    std::size_t results = 0;
    std::size_t finished_jobs = 0;
    std::size_t unique_keys = 0;
    std::size_t notifications = 0;
    std::size_t events = 0;
    std::size_t rate_limits = 0;
    std::size_t signals = 0;

    /// Pages that were removed from a file; see `inventory::page_size`. Zero on PostgreSQL.
    std::size_t free_pages = 0;

    friend bool operator==(const maintenance_report&, const maintenance_report&) = default;
};

} // namespace skein::inline v0_3
