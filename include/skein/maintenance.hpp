#pragma once

#include <skein/clock.hpp>

#include <chrono>
#include <cstddef>
#include <optional>

namespace skein::inline v1_0 {

/// What is kept when old rows are removed. A limit that is absent removes nothing.
struct retention {
    /// Removes what is older than this: zero or more, rounded up to whole seconds.
    std::optional<duration> older_than = {};

    /// Keeps this many of the newest rows, and removes the rest. Zero: keeps none.
    std::optional<std::size_t> keep = {};
};

/// What is kept when old events are removed from a topic. An event is removed if it meets any of
/// the conditions.
struct event_retention {
    /// Limits on the age and the number of events, as in `retention`.
    std::optional<duration> older_than = {};
    std::optional<std::size_t> keep = {};

    /// Removes the events that every consumer of the topic has passed, by the saved offsets.
    /// Removes none while there is no consumer, since one may still come.
    bool passed_by_all = false;

    /// Removes at most this many events of a topic, the oldest first. This is a cap, and not a
    /// condition. Pass the result of `stream::count_prunable` to keep the events that have started
    /// to meet a condition since that call. With a cap, the events are read first, which costs as
    /// much as counting them.
    std::optional<std::size_t> at_most = {};
};

/// What `database::maintain` removes, and how often.
///
/// Always removed, because nothing reads them any longer: expired results, signals and finished
/// jobs, and unique keys whose period has ended. Removed by default: old notifications, and counts
/// of old rate limits. **Dead letters and events are data**: none is removed unless these options
/// say so.
///
/// Without maintenance, new notifications and rate limits remove a few that are older than their
/// default ages. That stops for good once they have been pruned with a longer retention.
///
/// A pass also calls `queue::sweep_expired` for each queue with `queue_settings::on_death`, and for
/// all queues while any job waits for other jobs.
///
/// Each pass ends by giving the free pages of a SQLite file back to the file system, once they
/// amount to 256 KiB and a tenth of the file. It also empties a write-ahead log of 256 KiB or more.
/// Both need `PRAGMA auto_vacuum = INCREMENTAL`, which skein sets only for the files that it
/// creates. If another connection is using the log, a later pass reclaims the space.
struct maintenance_options {
    /// The dead letters of each queue. By default all are kept.
    retention dead_letters = {};

    /// Results that have not expired. By default all are kept.
    retention results = {};

    /// The notifications of all channels together. Without any limit, notifications are kept for 7
    /// days; `{.older_than = skein::forever}` keeps all.
    retention notifications = {};

    /// Which events are removed from each topic, for example those that all its consumers have
    /// passed. By default none.
    event_retention events = {};

    /// How long the counts of a rate limit are kept after the start of their window. Choose it
    /// longer than any window in use: if a current window is removed, its permits can be taken
    /// again. The default is 32 days, the longest `fixed_window`. A paced limit is removed once
    /// its burst is full again. `skein::forever` keeps all limits of both kinds.
    time_to_live rate_limits = {};

    /// The pause between two passes; more than zero. It is also how long other processes wait
    /// before they take over if this process dies, but that wait is at least 30 s and at most 5
    /// minutes. `database::maintain_once` ignores it.
    duration interval = std::chrono::minutes{5};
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

} // namespace skein::inline v1_0
