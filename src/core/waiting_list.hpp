#pragma once

#include "core/pace.hpp"

#include <cstdint>
#include <optional>
#include <string>

// A *waiting list* holds the jobs of one queue that wait for a permit of one rate limit, in the
// order of their arrival; see `skein::throttled`. The list stores its next release time; its jobs
// have no due time. Once that time has come, a claim releases the first jobs, which then try for
// their permits. A list that has too few jobs for a release is removed.
//
// Lengths are in microseconds, and times in epoch microseconds.

namespace skein::core {

/// How fast a waiting list releases its jobs: `batch` jobs after each `spacing`. A list that is
/// served late makes up for at most `slack` of the lost time.
struct release_rule {
    /// No length exceeds a hundred years, so that sums cannot overflow.
    static constexpr std::int64_t max_length = std::int64_t{100} * 365 * 24 * 3600 * 1'000'000;
    /// The most jobs of one release.
    static constexpr std::int64_t max_jobs = 500;

    [[nodiscard]] static release_rule of_pace(const pace& rate);
    [[nodiscard]] static release_rule of_windows(std::int64_t permits, std::int64_t seconds);

    [[nodiscard]] std::int64_t time_per_job() const noexcept { return spacing / batch; }

    std::int64_t spacing = 1;
    std::int64_t batch = 1;
    std::int64_t slack = 0;
};

/// One release of jobs from a waiting list.
struct list_release {
    /// `release_at` is the stored release time. If it is after `now`, the clock has been set back.
    list_release(const release_rule& rule, std::int64_t release_at, std::int64_t now) noexcept;

    std::int64_t jobs;    ///< how many it releases
    std::int64_t next_at; ///< its next time
};

/// The rate that a handler has for a limit, and so for the lists of all keys of that limit.
struct list_rate {
    std::string limit; ///< its name, without a key
    release_rule rule;
};

/// What a job or a message without a permit waits for.
struct permit_wait {
    std::string list; ///< the name of the limit, with the key
    list_rate rate;
    /// The time until a permit is free, from which the list gets its next release time; the list
    /// also adopts the rate. Absent if the job has not tried for a permit, because others are
    /// waiting.
    std::optional<std::int64_t> until_permit;
};

/// The position of a claimed job relative to a waiting list.
enum class list_standing {
    alone,    ///< there is no such list
    behind,   ///< the permits are meant for the jobs of the list
    released, ///< this is its first claim since it has left a list
};

} // namespace skein::core
