#pragma once

#include "simulation/process.hpp"
#include "simulation/world.hpp"

#include <skein/job_state.hpp>
#include <skein/rate_limit.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

// What the simulation knows by itself of workers, jobs and messages.

namespace skein::simulation {

inline const std::string plain_queue = "plain";
inline const std::string throttled_queue = "throttled";
inline const std::string mixed_queue = "mixed"; ///< some of its workers do not know all its kinds
inline const std::array all_queues{plain_queue, throttled_queue, mixed_queue};
inline const std::string bounded_queue = "bounded"; ///< see capacities.hpp
inline const std::string flood_queue = "flood";     ///< see floods.hpp
inline const std::string ring_queue = "ring";       ///< likewise
inline const std::string loop_source = "loops"; ///< a queue and a transport; see claim_loops.hpp

/// With so many attempts, none of these jobs takes the place of a crash suspect.
inline constexpr std::int64_t attempts_of_bounded_jobs = 1000;

/// The longest pauses of all workers, after the first failure and after many.
inline constexpr instant first_backoff{200};
inline constexpr instant longest_backoff{2'000};

/// Of some jobs on a device that is switched off every night.
inline constexpr instant long_delay = std::chrono::hours{36};

/// What is known of a worker whose handler has thrown `unavailable`, until a probe has succeeded.
struct outage_record {
    instant noticed_at{}; ///< the calls that are claimed later are probes
    instant longest_pause{50};
    instant pauses_until{};
    bool is_certain = false; ///< otherwise the worker may have resumed
};

/// One call of `skein::run`.
struct worker {
    process* host = nullptr;
    std::string name;
    std::string queue; ///< empty for a worker on messages
    std::size_t concurrency = 1;
    std::optional<instant> time_limit;
    std::optional<paced> rate; ///< if its handler is throttled
    bool knows_novel_jobs = true;
    instant started_at{};
    std::stop_source stopper = {};
    instant stopped_at = long_ago;
    std::size_t running = 0;    ///< handlers
    instant full_at = long_ago; ///< the last time at which it had no free slot, or had not started
    std::optional<outage_record> outage = {};
    bool has_had_outage = false;
};

/// One call of a handler.
struct call {
    worker* runner = nullptr;
    std::string item; ///< such as "job 3"
    /// What only a limited number of calls may have at once: a key, a group, and the item itself.
    std::vector<std::string> places;
    std::stop_token stop;
    std::optional<instant> time_limit;
    instant began_at{};
    bool is_of_suspect = false;
    bool is_probe = false;
    /// All items of its batch, which have an entry each; empty if the handler takes no batches.
    std::vector<std::string> batch = {};

    [[nodiscard]] bool occupies_slot() const { return batch.empty() || batch.front() == item; }
};

/// How a handler ends.
enum class ending {
    succeeds,
    fails,
    fails_for_good,
    snoozes,
    waits,
    finds_outage,
    is_interrupted,
    is_killed
};

struct item_record;
struct scripted_step;
using job_list = std::vector<const item_record*>;

/// What a producer has asked for. The defaults are those of a job without options.
struct job_order {
    std::string queue = plain_queue;
    std::string key = {}; ///< its concurrency key; empty if it has none
    std::int64_t key_limit = 1;
    std::string unique_key = {};
    bool holds_while_running = true;
    bool is_novel = false;
    std::int64_t priority = 0;
    std::int64_t max_attempts = 10;
    instant delay{};
    std::optional<instant> longest_wait = {}; ///< of a debounce
    std::optional<instant> lifetime = {};
    std::size_t script = 0; ///< its number, if the job is a workflow
    job_list after = {};
    bool even_if_failed = false;
};

/// A delay or a lifetime that has begun. It ends by the wall clock: a step ahead shortens it, and a
/// step back lengthens it.
struct countdown {
    instant began_at = long_ago;
    instant length{};
    instant earliest_end{};    ///< see `world::apparent_now`
    instant wall_end{};        ///< see `world::wall_now`
    bool was_clock_set = true; ///< when it began

    [[nodiscard]] static countdown from_now(const world& clocks, instant length)
    {
        return {clocks.now(), length, clocks.apparent_now() + length, clocks.wall_now() + length,
                clocks.is_clock_set()};
    }

    /// Whether its length may have passed, which alone ends a lifetime.
    [[nodiscard]] bool may_have_passed(const world& clocks) const
    {
        return clocks.apparent_now() >= earliest_end;
    }

    /// A delay from 1970 also ends when the clock is set.
    [[nodiscard]] bool may_be_over(const world& clocks) const
    {
        return may_have_passed(clocks) || (!was_clock_set && clocks.set_at() >= began_at);
    }

    [[nodiscard]] bool is_overdue(const world& clocks) const
    {
        return clocks.wall_now() > wall_end;
    }

    [[nodiscard]] bool is_over(const world& clocks) const
    {
        return length <= instant::zero() ||
               (clocks.stepped_at() < began_at && clocks.now() > began_at + length);
    }
};

/// What a job waits for: as a suspended workflow, or because of its `after`.
struct wait_record {
    step_kind kind = step_kind::jobs;
    job_list jobs = {};
    std::size_t since = 0;         ///< for `jobs`: a position in the history
    scripted_step* step = nullptr; ///< null for `after`
    std::optional<instant> longest_delay = {};
    bool is_certain = true; ///< otherwise the job may not be waiting
};

/// What is known of one job or message.
struct item_record {
    struct claim {
        process* holder = nullptr;
        instant at{};
        countdown since_claim = {};
        bool has_outcome = false;
        std::int64_t attempt = 0;             ///< of a job
        bool is_of_suspect = false;           ///< see `is_suspect`
        std::optional<instant> snooze = {};   ///< what its handler has asked for
        std::optional<wait_record> wait = {}; ///< likewise
        bool is_suspended = false;            ///< a step or a wait has thrown `suspension`
        /// Its process has closed a locked database, or the disk had no room for a step.
        bool may_have_dropped_step = false;
        const worker* runner = nullptr;                   ///< once its handler has begun
        instant longest_lease = std::chrono::seconds{30}; ///< unless its handler asks for more
    };

    std::vector<claim> claims;
    bool is_held = false;     ///< the latest claim has not ended, although its lease may have
    int own_failures = 0;     ///< of its handlers
    int charged_failures = 0; ///< according to the observer
    bool has_succeeded = false;
    bool has_failed_for_good = false;
    bool has_lapsed = false;
    bool is_acknowledged = false;
    bool is_dead = false;
    bool is_cancelled = false;
    bool is_asked_to_stop = false;

    // Jobs only.
    std::int64_t id = 0;
    job_order order;
    countdown since_enqueue; ///< its length is zero
    countdown delay;
    std::optional<countdown> lifetime;
    std::int64_t retries = 0;          ///< since the latest redrive, restart or new step
    std::int64_t lost_claims = 0;      ///< likewise: those that have ended without an outcome
    std::int64_t doubtful_retries = 0; ///< see `doubt_attempts`
    std::int64_t doubtful_lost_claims = 0;
    int awaited_releases = 0; ///< those whose event the next claim has overtaken
    bool lacks_unique_key = false;
    std::optional<wait_record> wait; ///< until its next claim
    scripted_step* latest_wait = nullptr;
    bool has_begun = false; ///< it surely has a stored step
    bool may_have_begun = false;
    bool is_done_in_sql = false;
    instant acknowledged_at{}; ///< see `world::apparent_now`
    job_list children;
    std::size_t redriven_at = 0; ///< a position in the history

    [[nodiscard]] bool has_ended() const { return is_acknowledged || is_dead || is_cancelled; }

    /// Whether `holder`, or any holder if that is null, was impaired after it had claimed the item.
    [[nodiscard]] bool had_impaired_holder(const process* holder = nullptr) const;

    /// Whether it is held by a process that has had no reason to lose its lease.
    [[nodiscard]] bool has_safe_lease() const;

    /// Returns the latest claim of that process, or null.
    [[nodiscard]] claim* claim_of(const process& holder);

    /// The attempt of a job's next claim. If the job is still held, that lease lapses first.
    [[nodiscard]] std::int64_t next_attempt() const;

    /// Whether a job has lost a lease by its next claim, which is its last attempt.
    [[nodiscard]] bool is_suspect() const;
    /// Whether the job is a suspect for some way of counting its doubtful attempts.
    [[nodiscard]] bool may_be_suspect() const;

    void reset_attempts();
    /// Notes that the attempts so far may have been reset. The next claim shows whether they were.
    void doubt_attempts();
    [[nodiscard]] std::int64_t doubtful_attempts() const
    {
        return doubtful_retries + doubtful_lost_claims;
    }
    void resolve_doubt(bool were_reset);

    [[nodiscard]] bool may_have_expired(const world& clocks) const
    {
        return !has_begun && lifetime && lifetime->may_have_passed(clocks);
    }
};

[[nodiscard]] std::string name_of_job(std::int64_t id);
[[nodiscard]] std::string name_of_message(std::int64_t seq);

} // namespace skein::simulation
