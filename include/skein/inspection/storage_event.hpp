#pragma once

/// \file
/// Everything in this header is provisional: a minor release may change it. See COMPATIBILITY.md.

#include <skein/error.hpp>
#include <skein/export.hpp>

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace skein::inline v1_0 {

/// The database has completed some internal work, such as a commit. `what` says which, and holds
/// the details, as in a `job_event`. PostgreSQL reports only group commits, which also include
/// reads.
struct storage_event {
    /// A group commit has failed as a whole, and its operations with it.
    struct commit_failed {
        std::size_t operations;
        const error& failure;
    };

    /// A group commit has succeeded: the events reported since the previous one are stored.
    struct commit_finished {
        /// The time from BEGIN, once the lock was held, to after COMMIT. On PostgreSQL, the round
        /// trip.
        std::chrono::nanoseconds duration{};
        std::size_t operations = 0; ///< your calls in the commit, including failed ones
        std::size_t failed = 0;     ///< the calls that were rolled back individually
        /// The part of `duration` that COMMIT took, which is the time spent waiting for the disk.
        /// Absent on PostgreSQL.
        std::optional<std::chrono::nanoseconds> commit;
    };

    /// A wait for a lock that another process held is over.
    struct lock_awaited {
        /// The time from the first failed attempt to take the lock until the successful one.
        std::chrono::nanoseconds duration{};
        std::size_t timed_out = 0; ///< the operations that gave up with `errc::busy`
    };

    /// A read of the file has ended: `database::read`, or a call that lists, finds or counts.
    struct read_finished {
        std::chrono::nanoseconds duration{};
        bool has_failed = false;
    };

    /// Pages of the write-ahead log were copied into the database file. That happens between two
    /// commits, about every 16 MB written.
    struct checkpoint_finished {
        std::chrono::nanoseconds duration{};
        std::size_t pages = 0; ///< copied since the previous checkpoint
        /// Whether the whole log was copied, so that it can restart. Otherwise somebody still reads
        /// an older state of the file, and the log grows.
        bool is_complete = false;
    };

    /// The tables of an older program were upgraded, by the first write to their file.
    struct schema_upgraded {
        std::chrono::nanoseconds duration{}; ///< how long others could not write
        std::string_view tables;             ///< "main", "transport harel" or "workers"
    };

    /// The alternatives of `what`: one struct for each kind of work that the database reports.
    using details = std::variant<commit_failed, commit_finished, lock_awaited, read_finished,
                                 checkpoint_finished, schema_upgraded>;

    details what;
};

/// Returns the name of the alternative, such as "commit_finished": a label for a metric.
[[nodiscard]] SKEIN_EXPORT std::string to_string(const storage_event::details& what);

/// Describes an event in one line, for a log. Members that are absent are left out.
[[nodiscard]] SKEIN_EXPORT std::string to_string(const storage_event& event);

} // namespace skein::inline v1_0
