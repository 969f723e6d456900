#pragma once

/// \file
/// Everything in this header is provisional: a minor release may change it. See COMPATIBILITY.md.

#include <skein/clock.hpp>
#include <skein/detail/enum_formatter.hpp>
#include <skein/export.hpp>
#include <skein/log.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace skein::inline v1_0 {

struct inventory;

/// What a `finding` is about.
enum class finding_subject {
    database, ///< the file or the server as a whole
    queue,
    dead_letters, ///< the dead letters of one queue
    transport,
    stream,
    schedule,
    worker,
};

/// What is wrong. The names are also labels of metrics, where they are stable, so alert rules can
/// rely on them. Later versions may add kinds.
enum class finding_kind {
    no_worker,        ///< jobs or messages wait, and their registered workers are gone
    backlog,          ///< jobs or messages wait for too long
    limited_backlog,  ///< jobs wait for too long behind a limit or a rate
    long_running,     ///< a job or a message has been in its handler for unusually long
    crashing_job,     ///< a job keeps losing its worker, or has become a dead letter that way
    crashing_workers, ///< the workers of a queue or a transport die one after the other
    lapsed_leases,    ///< leases have lapsed, and no worker takes over
    unknown_kind,     ///< no live worker has a handler for a kind
    out_of_order,     ///< handlers do not pass the stored steps of jobs in their order
    paused,           ///< a paused queue has jobs
    queue_full,       ///< a queue has reached its capacity
    dropped_jobs,     ///< a bounded queue has dropped jobs or dead letters
    expired_jobs,     ///< a job has recently expired before it could finish
    waiting_jobs,     ///< jobs wait for signals or for other jobs
    dead_letters,     ///< a queue has dead letters
    failing_message,  ///< an old message has failed, and still blocks its group
    parked_groups,    ///< groups wait for the delay of their first message
    orphaned_groups,  ///< claims cannot find groups, because their rows are missing
    empty_groups,     ///< rows of groups are left without messages
    consumer_lag,     ///< a consumer is far behind its stream
    overdue_schedule, ///< a schedule has not fired in time
    dead_worker,      ///< a worker has stopped reporting
    hung_handler,     ///< a handler ignores its cancellation
    low_disk,         ///< the disk of a file has little room left
    disk_full,        ///< the disk of a file is so full that new work is refused
    damage,           ///< a file is damaged
    unchecked,        ///< a part of a file was not checked for damage
    large_log,        ///< the write-ahead log keeps growing
    free_pages,       ///< most of a large file is unused
    wrong_clock,      ///< the clock is behind the stored times, or was ahead
    unsafe_location,  ///< a file is stored where SQLite cannot protect it
    sqlite_bug,       ///< the loaded SQLite has a bug that can affect other programs
    altered_index,    ///< an index is not defined as skein needs it
    older_program,    ///< a program that is too old shares the file
    unknown_state,    ///< another program has given a job a state that no claim takes
    open_transaction, ///< a transaction on the server stays open
    ambiguous_schema, ///< the search path may lead to the wrong installation or table
    no_tables,        ///< the database is the wrong one, or nothing was ever written to it
    missing_jobs,     ///< a queue still counts or waits for jobs that were deleted by hand
    unsafe_wrapper,   ///< a role can take over a SECURITY DEFINER function that calls skein
    locked,           ///< another program keeps the write lock of a file
};

/// Returns the name of the enumerator, such as "no_worker".
[[nodiscard]] SKEIN_EXPORT std::string to_string(finding_kind kind);

/// A problem that `database::check` has found. The wording of `what` and `advice` may change.
struct finding {
    finding_kind kind = finding_kind::no_worker;
    log_level level = log_level::info; ///< the severity
    std::string what;                  ///< the description, without a full stop
    std::string advice;                ///< what to do about it, without a full stop
    finding_subject subject = finding_subject::database;
    std::string name = {}; ///< the subject's name; for dead letters, the name of their queue
    /// A job that shows the problem; `database::explain_job` says more about it.
    std::optional<std::int64_t> job = {};
};

/// The thresholds of `database::check`. A value above its threshold is a warning, and one above ten
/// times the threshold is an error. Durations are zero or more; `skein::forever` switches a check
/// off.
struct check_options {
    /// How long a job may wait once it is due, and a message once it is published. If the
    /// registered workers of its queue or transport are gone, a tenth of this is already a warning.
    /// Behind a limit or a rate, the finding never becomes an error. Behind a pause, it is a
    /// warning after ten times as long.
    ///
    /// A dead letter, and a wait that may never end, get a warning after a day, or after this
    /// threshold if that is longer.
    ///
    /// A handler gets a warning once it has run for longer than all of these: this threshold, 15
    /// minutes, and ten times the average running time of its queue or transport.
    duration max_job_age = std::chrono::minutes{10};

    /// The maximum age of the oldest event that a consumer has not read.
    duration max_consumer_lag = std::chrono::minutes{10};

    /// How long a schedule may be overdue.
    duration max_schedule_delay = std::chrono::minutes{1};

    /// How many dead letters a queue may have. Fewer are only a note until they are old.
    std::size_t max_dead_letters = 100;
};

/// Returns the findings of `database::check` that follow from an inventory: all but those about
/// `finding_subject::database`, and `finding_kind::missing_jobs`. It reads nothing, so a monitor
/// can call it for every inventory.
///
/// Returns: the findings, the most severe first; empty when all is well.
/// Throws: `errc::invalid_argument` for a negative threshold.
[[nodiscard]] SKEIN_EXPORT std::vector<finding> diagnose(const inventory& contents,
                                                         const check_options& options = {});

} // namespace skein::inline v1_0
