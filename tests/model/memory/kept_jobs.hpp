#pragma once

#include "backend/job.hpp"
#include "core/job.hpp"
#include "core/message.hpp"
#include "model/memory/kept_job.hpp"
#include "model/memory/kept_results.hpp"
#include "runtime/engine.hpp"

#include <skein/dead_letters.hpp>
#include <skein/job.hpp>
#include <skein/job_info.hpp>
#include <skein/job_keys.hpp>
#include <skein/results.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::memory {

/// The jobs of all queues, and their outcomes. Times are epoch seconds.
class kept_jobs {
public:
    /// `owner`: for its log.
    explicit kept_jobs(const runtime::engine& owner) noexcept : owner_(owner) {}

    /// Adds a job, unless another one holds its key.
    enqueued_job enqueue(const backend::job_request& request, std::int64_t now);

    // Claims.

    /// What a claim does first: due jobs become ready, and jobs that are over become dead letters.
    /// Returns whether there is a new dead letter.
    bool keep_house(std::string_view queue, std::int64_t now);
    [[nodiscard]] std::optional<core::claimed_job> claim(std::string_view queue,
                                                         const std::string& worker,
                                                         std::int64_t visibility, std::int64_t now,
                                                         bool skips_suspects);
    /// Whether the next job is one that cannot be prefetched.
    [[nodiscard]] bool stops_prefetch(std::string_view queue, std::int64_t now, bool skips_suspects,
                                      const core::prefetch_limits& limits);
    /// When time alone next changes what can be claimed.
    [[nodiscard]] std::optional<core::exact_time> next_change(std::string_view queue) const;
    /// When a claim can next succeed if nothing else happens.
    [[nodiscard]] std::optional<core::exact_time> next_due(std::string_view queue,
                                                           std::int64_t now) const;

    /// The job, if the fence still holds; else null.
    [[nodiscard]] kept_job* find_held(const core::job_fence& fence);
    retry_outcome finish(kept_job& held, const backend::job_action& action, clock::wall_time time);

    // Control.

    bool cancel(std::string_view queue, std::int64_t id);
    bool change(std::string_view queue, std::int64_t id, const core::job_change& requested,
                std::int64_t now);
    bool request_stop(std::string_view queue, std::int64_t id, std::int64_t now);
    bool pause(const std::string& queue) { return paused_.insert(queue).second; }
    bool resume(const std::string& queue) { return paused_.erase(queue) == 1; }
    [[nodiscard]] bool is_paused(const std::string& queue) const { return paused_.contains(queue); }
    bool store_keep_finished(const std::string& queue, std::optional<std::int64_t> seconds)
    {
        return std::exchange(keep_finished_[queue], seconds) != seconds;
    }
    /// Stores or lifts the limit of a key, or without a name the default of the queue's keys.
    bool store_limit(const std::string& queue, const std::optional<std::string>& name,
                     std::optional<std::int64_t> slots);
    /// Turn jobs that are over into dead letters. Return whether it was over, and how many were.
    bool bury_if_over(std::int64_t id, std::int64_t now);
    std::size_t bury_all(std::string_view queue, std::int64_t now);
    /// The ids of the jobs that the filter selects.
    [[nodiscard]] std::vector<std::int64_t>
    select(std::string_view queue, const core::job_filter& filter, std::int64_t now) const;

    // Inspection.

    [[nodiscard]] std::optional<job_info> find(std::string_view queue, std::int64_t id,
                                               std::int64_t now) const;
    [[nodiscard]] list_page<job_info> list(std::string_view queue, const core::job_filter& filter,
                                           std::optional<backend::job_cursor> after,
                                           std::int64_t limit, std::int64_t now) const;
    [[nodiscard]] list_page<job_info> list_finished(std::string_view queue,
                                                    const std::optional<backend::job_cursor>& after,
                                                    std::int64_t limit) const;
    [[nodiscard]] queue_counts counts(std::string_view queue, std::int64_t now) const;
    [[nodiscard]] std::vector<key_count> key_counts(const std::string& queue,
                                                    std::int64_t limit) const;

    // Dead letters.

    /// Turns a message that failed for good into a dead letter.
    void dead_letter(std::string_view queue, const core::claimed_message& failed, std::string error,
                     std::int64_t now);
    [[nodiscard]] std::optional<job_info> find_dead_letter(std::string_view queue,
                                                           std::int64_t id) const;
    [[nodiscard]] list_page<job_info>
    list_dead_letters(const core::dead_letter_filter& filter,
                      const std::optional<backend::job_cursor>& after, std::int64_t limit) const;
    /// The ids, in the order of death.
    [[nodiscard]] std::vector<std::int64_t> select_letters(const core::dead_letter_filter& filter,
                                                           const core::retention_limits& limits,
                                                           std::int64_t now) const;
    /// The job that keeps a dead letter from being redriven.
    [[nodiscard]] std::optional<std::int64_t> rival_of(std::string_view queue, std::int64_t id,
                                                       std::int64_t now) const;
    bool redrive(std::string_view queue, std::int64_t id, std::int64_t now);
    void remove_dead_letter(std::int64_t id);

    // Outcomes.

    kept_results results;

    /// How a job has ended; nothing while it is live and has no result.
    [[nodiscard]] std::optional<job_end> find_end(std::int64_t id, std::int64_t now) const;
    /// When time alone turns a live job into a dead letter, if it does.
    [[nodiscard]] std::optional<std::int64_t> dies_at(std::int64_t id, std::int64_t now) const;
    [[nodiscard]] std::optional<job_progress> progress(std::int64_t id) const;

private:
    /// The job that has a unique key, or had it last.
    struct key_holder {
        std::int64_t id = 0;
        std::optional<std::int64_t> ends_at; ///< the key is taken until then, whatever the job does
    };
    using jobs = std::map<std::int64_t, kept_job>;
    using key = std::pair<std::string, std::string>; ///< the names of the queue and of the key

    [[nodiscard]] kept_job* find_live(std::string_view queue, std::int64_t id);
    kept_job& add(kept_job fresh);
    [[nodiscard]] core::exact_time exact_now() const
    {
        return runtime::to_exact_time(owner_.wall_now());
    }
    void set_requested_due(kept_job& job, const backend::job_request& request) const;
    void apply_clock(kept_job& scheduled) const;
    void dead_letter(kept_job& live, std::string_view error, std::int64_t now);
    retry_outcome retry(kept_job& held, const backend::job_action& action, clock::wall_time time);

    [[nodiscard]] std::optional<std::int64_t> holder(const key& which, std::int64_t now) const;
    enqueued_job change_holder(std::int64_t id, const backend::job_request& request,
                               std::int64_t now);
    void take_key(kept_job& job, std::optional<std::int64_t> ends_at);
    void take_key_again(kept_job& job, const kept_job& letter, std::int64_t now);
    void limit(kept_job& job, kept_limit new_limit);
    void limit_again(kept_job& job, kept_limit new_limit);
    bool move(kept_job& job, const std::string& target, std::int64_t now);

    void free_overtaken(std::string_view queue, std::int64_t now);
    [[nodiscard]] std::int64_t slots_of(const kept_job& job) const;
    [[nodiscard]] bool is_blocked(const kept_job& job) const;
    [[nodiscard]] bool is_held(const kept_job& job) const;
    [[nodiscard]] kept_job* first_claimable(std::string_view queue, std::int64_t now,
                                            bool skips_suspects);
    [[nodiscard]] bool is_claimable(const kept_job& job, std::int64_t now) const;
    [[nodiscard]] backend::job_cursor place_of(const kept_job& live) const;
    [[nodiscard]] job_state shown_state(const kept_job& live, std::int64_t now) const;
    [[nodiscard]] job_info shown_live(const kept_job& job, std::int64_t now) const;
    [[nodiscard]] bool meets(const kept_job& job, const core::job_filter& filter,
                             std::int64_t now) const;

    const runtime::engine& owner_;
    jobs live_;
    jobs finished_;
    jobs dead_;
    std::int64_t last_id_ = 0;
    std::set<std::string> paused_;
    std::map<std::string, std::optional<std::int64_t>> keep_finished_; ///< seconds, by queue
    std::map<std::pair<std::string, std::optional<std::string>>, std::int64_t> stored_limits_;
    std::map<key, key_holder> keys_;
    std::set<std::int64_t> cancelled_;
    std::map<std::int64_t, std::int64_t> died_; ///< when removed letters died
};

} // namespace skein::memory
