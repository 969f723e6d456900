#pragma once

#include <skein/clock.hpp>
#include <skein/export.hpp>
#include <skein/log.hpp>

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

namespace skein::inline v0_3 {

struct inventory;

/// What a `finding` is about.
enum class finding_subject {
    database, ///< the file or the server as a whole
    queue,
    dead_letters, ///< those of one queue
    transport,
    stream,
    schedule,
    worker,
};

/// Something that `database::check` has found.
struct finding {
    log_level level = log_level::info; ///< how bad it is
    std::string what;                  ///< a sentence without its full stop
    std::string advice;                ///< what to do about it, likewise
    finding_subject subject = finding_subject::database;
    std::string name = {}; ///< of the subject, or of the queue of dead letters
};

/// The thresholds of `database::check`. A value above its threshold is a warning, and one above ten
/// times the threshold is an error. Durations are zero or more; the longest switches a check off.
struct check_options {
    /// How long a job may wait once it is due. If nobody works on its queue, a tenth of this is
    /// already a warning. If the queue's own limit or rate keeps the job waiting, the finding is
    /// one level lower.
    duration max_job_age = std::chrono::minutes{10};

    /// How old the first event may be that a consumer has not read.
    duration max_consumer_lag = std::chrono::minutes{10};

    /// How long a schedule may be overdue.
    duration max_schedule_delay = std::chrono::minutes{1};

    /// How many dead letters a queue may have. Fewer are reported as `log_level::info`.
    std::size_t max_dead_letters = 100;
};

/// Returns the findings of `database::check` that follow from an inventory: all but those about
/// `finding_subject::database`. It reads nothing, so a monitor can call it for every inventory.
///
/// Returns: the worst first; none when all is well.
/// Throws: `errc::invalid_argument` for a negative threshold.
[[nodiscard]] SKEIN_EXPORT std::vector<finding> diagnose(const inventory& contents,
                                                         const check_options& options = {});

} // namespace skein::inline v0_3
