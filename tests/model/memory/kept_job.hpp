#pragma once

#include "core/job.hpp"

#include <skein/job_info.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace skein::memory {

/// How many jobs with the same key may run at once.
struct kept_limit {
    std::string key;
    std::int64_t max_concurrent = 1;
};

/// A job, whether live, finished or dead. Times are epoch seconds.
struct kept_job {
    std::int64_t id = 0;
    std::string queue;
    std::string payload;
    job_state state = job_state::pending;
    std::int64_t priority = 0;
    std::int64_t run_at = 0;
    std::int64_t attempts = 0;
    std::int64_t max_attempts = 0;
    std::int64_t created_at = 0;
    std::optional<std::int64_t> expires_at = {};

    // While it is scheduled; see `core::job_due`.
    std::optional<core::exact_time> scheduled_for = {};

    // While it is processing.
    std::string worker = {};
    std::int64_t claimed_at = 0;
    std::int64_t leased_until = 0;     ///< the last second in which the lease holds
    std::int64_t stopping_attempt = 0; ///< the attempt that was asked to stop

    core::attempt_history history = {};

    std::optional<std::string> unique_key = {};
    bool is_unique_while_running = false;
    core::exact_time requested_at = {}; ///< its longest wait counts from then
    std::optional<kept_limit> limit = {};

    std::optional<std::string> headers = {}; ///< as the port stores them
    std::vector<attempt_error> errors = {};
    std::optional<job_progress> progress = {};
    std::optional<std::string> checkpoint = {};

    // Once it has ended.
    std::int64_t ended_at = 0;
    std::int64_t kept_until = 0; ///< if finished
    std::string last_error = {}; ///< if dead

    [[nodiscard]] std::optional<std::string> concurrency_key() const
    {
        return limit ? std::optional(limit->key) : std::nullopt;
    }

    /// The attempts that users see.
    [[nodiscard]] std::int64_t used_attempts() const { return history.attempts_of(attempts); }

    /// Whether its next claim is that of a crash suspect.
    [[nodiscard]] bool is_suspect() const
    {
        return core::is_crash_suspect(attempts + 1, max_attempts,
                                      history.lapses + (state == job_state::processing ? 1 : 0));
    }

    /// Takes the job from its worker, if it has one. The lease must have lapsed.
    void end_lapsed_lease()
    {
        if (state == job_state::processing) {
            state = job_state::pending;
            ++history.lapses;
        }
    }

    void set_due(const core::job_due& due)
    {
        run_at = due.run_at;
        scheduled_for = due.scheduled_for;
        state = scheduled_for ? job_state::scheduled : job_state::pending;
    }
    /// Exact until it has come, and rounded down afterwards.
    [[nodiscard]] core::exact_time due_time(core::exact_time now) const
    {
        const core::exact_time due = scheduled_for.value_or(run_at);
        return due > now ? due : due.second;
    }

    /// Whether it can still be claimed, now or later.
    [[nodiscard]] bool is_wanted(std::int64_t now) const
    {
        return attempts < max_attempts && (!expires_at || *expires_at > now);
    }
    [[nodiscard]] bool is_leased(std::int64_t now) const
    {
        return state == job_state::processing && leased_until >= now;
    }
    /// Whether it has expired or used its last attempt, so that it becomes a dead letter.
    [[nodiscard]] bool is_over(std::int64_t now) const
    {
        return !is_leased(now) && !is_wanted(now);
    }

    /// Whether it is claimed before `other`.
    [[nodiscard]] bool precedes(const kept_job& other) const
    {
        return std::tie(other.priority, run_at, id) < std::tie(priority, other.run_at, other.id);
    }

    /// What its worker gets, while it is processing.
    [[nodiscard]] core::claimed_job claimed() const;

    void add_error(std::int64_t attempt, std::int64_t at, const std::string& text);
};

} // namespace skein::memory
