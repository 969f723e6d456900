#pragma once

#include "core/attempts.hpp"
#include "core/job_due.hpp"

#include <skein/job_state.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein::core {

/// Identifies one claim of one job. `attempts` makes it a fencing token: every claim raises that
/// number and nothing lowers it, so an earlier fence matches nothing. A fence is valid until the
/// next claim, even after the lease has lapsed.
///
/// Programs that know only their worker name omit `attempts`. Their fence is valid until the lease
/// lapses, and cannot distinguish two claims by the same worker.
struct job_fence {
    std::int64_t id = 0;
    std::string worker_id;
    std::optional<std::int64_t> attempts = std::nullopt;
};

/// The part of a job's metadata that a claim returns.
struct claim_metadata {
    std::optional<std::string> headers;
    std::optional<std::string> checkpoint;
    std::optional<std::string> unique_key;
    std::optional<std::string> concurrency_key;
};

/// A claimed job. Times are epoch seconds.
struct claimed_job {
    job_fence fence;
    std::string payload;
    std::int64_t max_attempts = 0; ///< as stored; see core/attempts.hpp
    std::int64_t claimed_at = 0;
    std::int64_t claim_expires_at = 0; ///< the last second of the lease
    std::int64_t run_at = 0;           ///< when it was due
    bool had_lapsed = false;           ///< whether the claim took over a lapsed lease
    claim_metadata metadata = {};
    attempt_history history = {}; ///< includes the lapse that this claim has ended

    /// The number of this attempt, as users see it.
    [[nodiscard]] std::int64_t attempt() const noexcept
    {
        return history.attempts_of(*fence.attempts);
    }
    [[nodiscard]] bool is_crash_suspect() const noexcept
    {
        return core::is_crash_suspect(*fence.attempts, max_attempts, history.lapses);
    }
};

/// Limits a claim of jobs that will wait for a slot or share a batch. The claim stops before the
/// first job that these limits refuse.
struct prefetch_limits {
    std::int64_t max_bytes = 0; ///< of all payloads together
    /// How many attempts a job must have left, since another job's crash may cost it this one.
    std::int64_t spare_attempts = 1;

    /// Also refuses a job whose last lease has lapsed, so that the crashes of other jobs never cost
    /// it two attempts in a row.
    [[nodiscard]] constexpr bool admits(std::int64_t attempt, std::int64_t max_attempts,
                                        bool had_lapsed) const noexcept
    {
        return attempt <= max_attempts - spare_attempts && !had_lapsed;
    }

    friend bool operator==(const prefetch_limits&, const prefetch_limits&) = default;
};

/// A job to enqueue. Times are epoch seconds and are clamped to their range.
struct new_job {
    std::string_view queue;
    std::string_view payload; ///< JSON text, stored byte for byte
    /// When the job is due; immediately if neither is given. `delay` takes precedence.
    /// A time in the past makes the job due immediately, but still determines its claim order.
    std::optional<exact_time> run_at = std::nullopt;
    std::optional<exact_length> delay = std::nullopt;
    std::int64_t priority = 0; ///< highest first
    std::int64_t max_attempts = 3;
    /// Seconds from now until the job expires. If not positive, the job is dead at once.
    std::optional<std::int64_t> expires_in = std::nullopt;
};

/// Returns when a job that is enqueued at `now` expires, or `nullopt` if it never does.
[[nodiscard]] std::optional<std::int64_t> expiry_of(const new_job& job, std::int64_t now);

/// Both throw `invalid_argument`; `require_job` also throws `invalid_payload`.
void require_max_attempts(std::int64_t max_attempts);
void require_job(const new_job& job);

/// A key that at most one job of a queue holds, and for how long.
struct unique_key {
    std::string_view key;
    bool while_running = false; ///< whether a processing job still holds the key
    /// Seconds from now for which the key stays taken even if the job finishes.
    std::optional<std::int64_t> period = std::nullopt;
    /// How long after its first request the job is due at the latest.
    std::optional<exact_length> max_wait = std::nullopt;
};

/// Throws `invalid_argument`.
void require_unique_key(const unique_key& unique);

/// Limits how many jobs of a queue with the same key may be processing at once.
struct job_limit {
    std::string_view key;
    std::int64_t max_concurrent = 1;
};

/// Throws `invalid_argument`.
void require_limit(const job_limit& limit);

/// What an enqueue does to the job that already holds its unique key. A job that is changed takes
/// the new job's expiry.
enum class on_conflict {
    skip,             ///< leave it unchanged
    replace_payload,  ///< give it the new payload
    move_due_time,    ///< make it due when the new one would be
    replace_and_move, ///< both
};

[[nodiscard]] constexpr bool moves_due_time(on_conflict conflict) noexcept
{
    return conflict == on_conflict::move_due_time || conflict == on_conflict::replace_and_move;
}

/// Convert to and from the name that is stored. An unknown name means `skip`.
[[nodiscard]] std::string_view text_of(on_conflict conflict) noexcept;
[[nodiscard]] on_conflict conflict_of(std::string_view name) noexcept;

/// The optional keys, headers and dependencies of a job, which are stored outside its row.
struct job_keys {
    std::optional<unique_key> unique = std::nullopt;
    core::on_conflict on_conflict = on_conflict::skip;
    std::optional<job_limit> limit = std::nullopt;
    /// A JSON object of strings, replaced together with the payload.
    std::optional<std::string_view> headers = std::nullopt;
    /// The jobs whose ends it waits for, sorted and distinct; see `enqueue_options::after`.
    std::span<const std::int64_t> after = {};
    bool even_if_failed = false;

    [[nodiscard]] bool any() const noexcept { return unique || limit || headers || !after.empty(); }
};

/// Throws `invalid_argument`.
void require_keys(const job_keys& keys);

/// A change to a pending or scheduled job. Absent members stay unchanged. Times are epoch seconds.
struct job_change {
    std::optional<std::string> payload = std::nullopt; ///< JSON text
    std::optional<std::int64_t> priority = std::nullopt;
    /// When it is due, as in `new_job`.
    std::optional<exact_time> run_at = std::nullopt;
    std::optional<exact_length> delay = std::nullopt;
    bool starts_over = false;
    /// With `starts_over`: the name of the first step to remove. Absent: all are removed.
    std::optional<std::string> first_step = std::nullopt;
    /// The queue to which the job moves; never its own.
    std::optional<std::string> queue = std::nullopt;

    /// Whether it changes anything apart from the queue.
    [[nodiscard]] bool edits_job() const noexcept
    {
        return payload || priority || run_at || delay || starts_over;
    }
};

/// Throws `invalid_payload`.
void require_change(const job_change& change);

/// The ids to which a filter is limited; by default all. Copies share the list, because each slice
/// of a bulk operation copies its filter.
class id_condition {
public:
    id_condition() = default;
    explicit id_condition(std::span<const std::int64_t> ids);

    [[nodiscard]] bool is_set() const noexcept { return sorted_ != nullptr; }
    [[nodiscard]] bool accepts(std::int64_t id) const noexcept;

    friend bool operator==(const id_condition&, const id_condition&) = default;

private:
    std::shared_ptr<const std::vector<std::int64_t>> sorted_;
};

/// Selects live jobs that meet every given condition. Times are epoch seconds.
struct job_filter {
    std::optional<live_state> state = std::nullopt;
    std::optional<std::string> unique_key = std::nullopt;
    std::optional<std::string> concurrency_key = std::nullopt;
    std::optional<std::int64_t> min_priority = std::nullopt;
    std::optional<std::int64_t> created_before = std::nullopt;
    std::optional<std::int64_t> created_since = std::nullopt;
    std::optional<std::int64_t> due_before = std::nullopt; ///< ignores whether a job is held
    std::optional<std::string> payload_part = std::nullopt;
    std::optional<std::string> kind = std::nullopt; ///< see `kind_of`
    bool is_retrying = false;
    id_condition ids = {};

    friend bool operator==(const job_filter&, const job_filter&) = default;

    [[nodiscard]] bool selects_all() const { return *this == job_filter(); }

    /// Whether it has conditions that SQL cannot decide, and whether a job meets those.
    [[nodiscard]] bool needs_contents() const noexcept { return kind || payload_part; }
    [[nodiscard]] bool accepts(std::string_view payload) const;
};

/// The limits of a `job_standing`.
inline constexpr std::int64_t max_jobs_ahead = 10'000;
inline constexpr std::int64_t max_key_holders = 10;

/// Where a live job stands among the others of its queue.
struct job_standing {
    std::int64_t jobs_ahead = 0; ///< those that are due, not held, and claimed before it
    std::optional<std::string> concurrency_key = std::nullopt;
    std::int64_t key_slots = 0;      ///< the limit of that key
    std::int64_t claimed_of_key = 0; ///< the jobs of that key that are processing
    /// Whether its due time decides when it is ready. Otherwise it is due whatever the clock says.
    bool is_delayed = false;
    bool has_been_claimed = false;     ///< including claims that have used no attempt
    bool may_have_more_ahead = false;  ///< whether counting has stopped early
    std::int64_t claimed_of_queue = 0; ///< the jobs of its queue that are processing
    /// The first jobs that have a slot of its key, the processing ones first.
    std::vector<std::int64_t> key_holders = {};
    /// What a full disk keeps the database from doing, in words. Empty if it has room.
    std::string disk_shortage = {};
    std::optional<std::string> former_key_rates = {}; ///< see `inventory::former_key_rates`
    bool is_stop_requested = false;                   ///< in its latest attempt
};

/// Selects dead letters of one queue that meet every given condition.
struct dead_letter_filter {
    std::string queue = {}; ///< filled in by the queue that receives the filter
    std::optional<std::int64_t> died_before = std::nullopt; ///< epoch seconds
    std::optional<std::int64_t> died_since = std::nullopt;  ///< epoch seconds
    std::optional<std::string> last_error = std::nullopt;   ///< must match the whole text
    std::optional<std::string> error_part = std::nullopt;
    std::optional<std::string> payload_part = std::nullopt;
    std::optional<std::string> kind = std::nullopt;        ///< see `kind_of`
    std::optional<std::string> error_group = std::nullopt; ///< see `error_group_of`
    std::optional<std::string> unique_key = std::nullopt;
    std::optional<std::string> concurrency_key = std::nullopt;
    bool newest_first = false; ///< the order of a list; not a condition
    id_condition ids = {};

    [[nodiscard]] bool selects_all() const
    {
        return !died_before && !died_since && !last_error && !error_part && !payload_part &&
               !kind && !error_group && !unique_key && !concurrency_key && !ids.is_set();
    }

    /// Whether it has conditions that SQL cannot decide, and whether a letter meets those.
    [[nodiscard]] bool needs_contents() const noexcept
    {
        return kind || payload_part || error_group;
    }
    [[nodiscard]] bool accepts(std::string_view payload, std::string_view error) const;
};

/// Which dead letters or notifications to keep. An entry that exceeds either limit is removed.
/// Without limits, nothing is kept.
struct retention_limits {
    std::optional<std::int64_t> older_than = std::nullopt; ///< seconds
    std::optional<std::int64_t> keep = std::nullopt;       ///< the number of newest entries to keep
};

[[nodiscard]] constexpr std::string_view text_of(job_state state)
{
    constexpr std::array<std::string_view, 8> names{"pending",    "scheduled", "held", "suspended",
                                                    "processing", "finished",  "dead", "other"};
    return names.at(static_cast<std::size_t>(state));
}

/// The live states come first in `job_state`, in the same order.
[[nodiscard]] constexpr job_state to_job_state(live_state state) noexcept
{
    return static_cast<job_state>(state);
}
static_assert(to_job_state(live_state::processing) == job_state::processing);

} // namespace skein::core
