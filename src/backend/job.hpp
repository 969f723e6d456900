#pragma once

#include "backend/lease.hpp"
#include "core/job.hpp"
#include "core/waiting_list.hpp"
#include "core/workflow.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <skein/job_info.hpp>
#include <skein/retry.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::backend {

/// A job to enqueue. It owns its headers and ids; the other strings are views, usually into
/// `new_jobs`.
struct job_request {
    core::new_job job;
    core::job_keys plain_keys;               ///< without the headers and ids; see `keys`
    std::optional<std::string> headers = {}; ///< see `header_text`

    // The exact durations that the user gave. `job` and `plain_keys` hold them in whole seconds.
    std::optional<duration> expires_in = {};
    std::optional<duration> unique_period = {};

    std::vector<std::int64_t> after = {}; ///< see `core::job_keys::after`

    /// Recomputes the whole seconds for an enqueue at `now`; see `runtime::seconds_until`.
    void count_from(clock::wall_time now) noexcept
    {
        if (expires_in) {
            job.expires_in = runtime::seconds_until(now, *expires_in);
        }
        if (unique_period && plain_keys.unique) {
            plain_keys.unique->period = runtime::seconds_until(now, *unique_period);
        }
    }

    [[nodiscard]] bool has_keys() const noexcept
    {
        return headers || !after.empty() || plain_keys.any();
    }

    /// Returns the keys together with views of the headers and the ids.
    [[nodiscard]] core::job_keys keys() const
    {
        core::job_keys result = plain_keys;
        if (headers) {
            result.headers = *headers;
        }
        result.after = after;
        return result;
    }
};

/// The jobs of one enqueue, with their payloads and keys in a single buffer. Views into the buffer
/// survive a move.
class new_jobs {
public:
    /// Reserves room for `count` jobs whose strings take `length` bytes in total.
    new_jobs(std::size_t count, std::size_t length)
    {
        jobs.reserve(count);
        texts_.reserve(length);
    }
    new_jobs(new_jobs&&) noexcept = default;
    new_jobs& operator=(new_jobs&&) noexcept = default;
    ~new_jobs() = default;

    /// Copies a string into the buffer and returns a view of the copy.
    [[nodiscard]] std::string_view keep(std::string_view text)
    {
        const std::size_t start = texts_.size();
        texts_.insert(texts_.end(), text.begin(), text.end());
        return {texts_.data() + start, text.size()};
    }

    runtime::small_vector<job_request> jobs;

private:
    std::vector<char> texts_; ///< never reallocates
};

/// A backoff policy with its jitter already drawn.
struct retry_backoff {
    backoff policy;
    double random = 0; ///< from 0 to 1; see `backoff::delay`

    /// Returns the delay after the given number of failures.
    [[nodiscard]] duration after(std::int64_t failures) const noexcept
    {
        return policy.delay(failures, random);
    }
};

/// What the holder of a lease does with its job; see `queue::finish`.
struct job_action {
    enum class kind {
        ack,     ///< the job is done
        retry,   ///< it failed; retry it if attempts are left, otherwise dead-letter it
        fail,    ///< it failed permanently; dead-letter it
        extend,  ///< renew the lease, as a heartbeat does
        release, ///< return it immediately; the attempt does not count
        snooze,  ///< return it after a delay; the attempt does not count
    };

    kind what = kind::ack;
    std::int64_t seconds = 0; ///< `extend`: the new length of the lease
    duration delay{0};        ///< `retry` and `snooze`
    std::string error = {};   ///< `retry` and `fail`
    /// `retry`: replaces `delay`. The engine applies it, because only the engine knows how often
    /// the job has failed.
    std::optional<retry_backoff> backoff = {};
    /// `snooze`: replaces `delay`. The job is held in a waiting list: at its end, or at the place
    /// that the job had if that list has released it for this claim.
    std::shared_ptr<const core::permit_wait> permit_wait = {};
    /// `snooze`: the job is suspended in this wait; see backend/workflows.hpp.
    std::shared_ptr<const core::suspended_wait> wait = {};
    /// `ack`: the result as JSON, and how many seconds to keep it. 0 keeps it until it is pruned.
    std::optional<std::string> result = {};
    std::int64_t result_ttl = 0;
    /// `extend`: it comes from a heartbeat. If the fence is stale, only the heartbeat can
    /// tell whether the lease is lost or has just been settled, so the engine reports nothing.
    bool is_heartbeat = false;
    /// Whether it comes from the handle, and not from a worker; see `note_decision`.
    bool is_holders_decision = false;

    [[nodiscard]] lease_stage final_stage() const noexcept
    {
        return what == kind::ack     ? lease_stage::acked
               : what == kind::retry ? lease_stage::retried
               : what == kind::fail  ? lease_stage::failed
                                     : lease_stage::left;
    }
};

/// Returns `job_info::holds` for the facts that an engine has stored.
[[nodiscard]] inline std::vector<job_hold> holds_of(bool is_paused,
                                                    const std::optional<std::string>& key,
                                                    const std::optional<std::string>& list)
{
    std::vector<job_hold> holds;
    if (is_paused) {
        holds.push_back({hold_reason::pause});
    }
    if (key) {
        holds.push_back({hold_reason::concurrency_key, *key});
    }
    if (list) {
        holds.push_back({hold_reason::rate_limit, *list});
    }
    return holds;
}

/// Converts the columns in which an engine describes the wait of a suspended job. `wait_kind` is
/// NULL unless the wait is a step.
template <class Row>
[[nodiscard]] job_wait wait_of(const Row& row)
{
    job_wait wait{.kind = row.wait_kind ? core::step_kind_of(*row.wait_kind) : step_kind::jobs,
                  .is_step = row.wait_kind.has_value(),
                  .is_over = row.is_wait_over};
    if (wait.kind == step_kind::jobs) {
        wait.awaited_job = row.awaited_job;
    } else {
        wait.name = row.wait_name;
    }
    if (row.wait_deadline) {
        wait.deadline = runtime::from_microseconds(*row.wait_deadline);
    }
    return wait;
}

/// The strings of a job that a search checks.
struct job_texts {
    std::int64_t id = 0;
    std::string queue;
    std::string payload;
    std::optional<std::string> unique_key;      ///< absent for a finished job
    std::optional<std::string> concurrency_key; ///< absent for a finished job
    std::optional<std::string> headers;         ///< see `header_text`
    std::optional<std::string> errors;          ///< a JSON array of objects with a member `text`
    std::optional<std::string> last_error;      ///< of a dead letter
    bool is_in_state = true;                    ///< false if the search asks for another state

    /// Takes the strings out of the row of an engine's query.
    template <class Row>
    [[nodiscard]] static job_texts from(Row row)
    {
        return {row.id,
                std::move(row.queue),
                std::move(row.payload),
                std::move(row.unique_key),
                std::move(row.concurrency_key),
                std::move(row.headers),
                std::move(row.errors),
                std::move(row.last_error)};
    }
};

/// A position in a list of jobs. It stays valid whatever happens to the job at that position.
struct job_cursor {
    std::int64_t priority = 0; ///< used in lists of pending jobs only
    std::int64_t time = 0;     ///< epoch seconds: when the job is due, lapses, finished or died
    std::int64_t id = 0;
    double fraction = 0; ///< added to `time`; other programs may store fractional seconds
    job_state state = job_state::pending; ///< used in lists of several states only

    /// Encodes it as the opaque cursor that users see.
    [[nodiscard]] std::string text() const;

    /// Decodes `list_options::after`. Throws `errc::invalid_argument` if it is not a cursor.
    [[nodiscard]] static std::optional<job_cursor>
    from(const std::optional<std::string_view>& after);
};

/// The refusal to redrive a dead letter whose unique key `holder` keeps while it runs.
[[nodiscard]] error key_taken_error(const runtime::engine& database, std::int64_t letter,
                                    std::int64_t holder);

} // namespace skein::backend
