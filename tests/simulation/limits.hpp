#pragma once

#include "simulation/records.hpp"
#include "simulation/world.hpp"

#include <skein/queue_settings.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

namespace skein::simulation {

/// Remembers when permits were used. All rates of the simulation are for each second.
class rate_meter {
public:
    /// Records the use of a permit. Returns false if the rate does not allow it.
    [[nodiscard]] bool use(const paced& rate, const world& clocks);

    /// Whether at least a quarter of the latest permits were used. Then a job may wait for one.
    [[nodiscard]] bool is_busy(const paced& rate, const world& clocks) const;

private:
    [[nodiscard]] std::int64_t uses_after(instant time) const;

    std::deque<instant> uses_;
};

/// Follows the pauses, limits and rates of queues and keys, and checks that they hold. The names of
/// keys differ from those of queues, and from the keys of other queues.
class limits {
public:
    using job_map = std::map<std::int64_t, const item_record*>;

    explicit limits(world& surroundings) : world_(surroundings) {}

    // What operators and producers have done.

    void set_paused(const std::string& queue, bool is_paused);
    void replace_settings(const std::string& queue, const queue_settings& settings);
    void replace_settings(const std::string& key, const key_settings& settings);
    void on_request(const job_order& order);

    // What happens to jobs.

    /// Called after each change of a job. It keeps a pointer to the record.
    void follow(const item_record& job);
    /// Checks the stored rates.
    void on_claimed(const item_record& job);
    /// Checks the rate of `throttled`, when a handler begins.
    void on_permit(const paced& rate, const std::string& item);
    /// Checks that no claim has exceeded a limit. Called at the end of each tick, because a server
    /// may report a claim before the outcome that has made room for it.
    void check_claims();

    // Questions.

    [[nodiscard]] bool is_paused(const job_order& order) const;
    /// Whether a stored rate applies to such a job.
    [[nodiscard]] bool has_rate(const job_order& order) const;
    /// Whether the job has no key, or is the only live job of its key.
    [[nodiscard]] bool is_alone_in_key(const item_record& job) const;
    /// Returns how many live jobs of the queue have a key.
    [[nodiscard]] std::int64_t count_keyed_jobs(const std::string& queue) const;
    /// Whether a pause, a limit or a stored rate may be what keeps the job from being claimed.
    [[nodiscard]] bool may_keep_back(const item_record& job) const;
    [[nodiscard]] bool may_queue_be_full(const job_order& order) const;
    /// Whether the job's key has enough other jobs to take all its slots.
    [[nodiscard]] bool may_key_hold(const item_record& job) const;
    /// Whether healthy processes hold as many jobs as the key allows.
    [[nodiscard]] bool is_key_full(const job_order& order) const;
    [[nodiscard]] bool is_throttle_busy(const paced& rate) const;
    [[nodiscard]] bool has_one_slot(const job_order& order) const
    {
        return key_limit(order).highest == 1;
    }
    /// The highest limit that the key has ever had.
    [[nodiscard]] std::int64_t highest_limit(const job_order& order) const;

private:
    /// A queue or a key.
    struct usage {
        std::optional<std::int64_t> concurrency;
        std::optional<std::int64_t> key_concurrency; ///< of a queue
        std::optional<paced> rate;                   ///< likewise
        bool is_paused = false;
        std::int64_t highest_asked = 1;      ///< by the producers of a key
        std::int64_t highest_configured = 1; ///< for a key, or for the keys of a queue
        job_map live;                        ///< of a key
        job_map held;
        rate_meter meter;
        std::optional<std::int64_t> unchecked_limit; ///< at the latest claim of this tick
    };

    /// Which producer's limit applies to a key is not followed, so only its range is known.
    struct limit_range {
        std::int64_t lowest;
        std::int64_t highest;
    };

    [[nodiscard]] const usage& usage_of(const std::string& name) const;
    [[nodiscard]] limit_range key_limit(const job_order& order) const;
    [[nodiscard]] bool is_rate_busy(const usage& place) const;

    world& world_;
    std::map<std::string, usage> usages_;
    std::map<std::int64_t, rate_meter> throttles_; ///< by permits; each rate has its own
};

} // namespace skein::simulation
