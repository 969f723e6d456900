#pragma once

#include <skein/clock.hpp>
#include <skein/worker_info.hpp>

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace skein::inline v0_3 {

/// How far a history reaches back.
enum class history_span {
    hour,  ///< 60 intervals of a minute
    day,   ///< 96 intervals of 15 minutes
    month, ///< 120 intervals of 6 hours
};

/// What `database::history` reads besides the sum of all queues. The call copies the names.
struct history_options {
    history_span span = history_span::hour;
    std::span<const std::string> queues = {};
    std::span<const std::string> transports = {}; ///< their prefixes, in lower case
    bool includes_kinds = false;                  ///< whether to fill `source_history::kinds`
};

/// What workers have reported in one interval.
struct history_point {
    work_totals work; ///< the attempts that have ended

    /// The most pending jobs that were counted. A queue is counted once a minute, and only while
    /// one of its workers is busy. Absent for kinds and transports.
    std::optional<std::size_t> backlog;
    /// Whether a count stopped at its limit, so that there may have been more jobs. The limit is
    /// 10,000, and lower for a worker with more than ten queues.
    bool is_backlog_capped = false;
};

/// Points by the number of their interval, where 0 is the oldest. An interval has no point if no
/// worker has reported work in it: all were idle, or none was running.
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
    clock::wall_time begin; ///< of interval 0
    clock::wall_time end;   ///< the database's present time, which is in the last interval
    std::chrono::seconds interval{0};
    std::size_t interval_count = 0;

    history_series all_queues; ///< includes the queues that were not asked for

    /// These have an entry for each name that was asked for.
    std::map<std::string, source_history> queues;
    std::map<std::string, source_history> transports;
};

} // namespace skein::inline v0_3
