#pragma once

#include "core/job.hpp"
#include "sqlite/c_api/connection.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/store/queue/finish.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/queue/schema.hpp"
#include "sqlite/store/queue/time_order.hpp"

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string_view>
#include <vector>

// Filtering and listing live jobs. Everything here only reads. Where a function gets `now`, in
// epoch seconds, a scheduled job that is due counts as pending.

namespace skein::sqlite::store {

/// A range of the live jobs of a file, by id.
struct job_slice {
    std::vector<std::int64_t> ids; ///< of the selected jobs
    std::int64_t end = 0;          ///< the next slice begins after this id
    bool is_last = true;
};

/// Finds the jobs that a filter selects.
class job_selection {
public:
    explicit job_selection(sqlite::connection connection, const live_rows& rows = {});

    /// Whether the queue has this live job and the filter selects it.
    [[nodiscard]] bool includes(std::string_view queue, std::int64_t id,
                                const core::job_filter& filter,
                                std::optional<std::int64_t> now = std::nullopt);

    /// The highest id of a live job; the smallest integer if there is none.
    [[nodiscard]] std::int64_t last_id();

    /// Reads the next `limit` live jobs of all queues with ids in (`after`, `last`]. Ids never
    /// change, so a walk meets each job exactly once.
    [[nodiscard]] job_slice next_slice(std::string_view queue, const core::job_filter& filter,
                                       std::int64_t after, std::int64_t last, std::int64_t limit,
                                       std::optional<std::int64_t> now = std::nullopt);

private:
    [[nodiscard]] bool is_of_kind(std::int64_t id, std::string_view kind);
    [[nodiscard]] bool has_unique_key(std::string_view queue, std::int64_t id,
                                      std::string_view key);
    [[nodiscard]] bool has_concurrency_key(std::string_view queue, std::int64_t id,
                                           std::string_view key);

    sqlite::connection connection_;
    held_jobs held_;
    uncounted_attempts uncounted_;
    sqlite::statement match_filter_;
    sqlite::statement select_payload_;
    sqlite::statement has_unique_key_;
    sqlite::statement had_unique_key_;
    sqlite::statement has_concurrency_key_;
    sqlite::statement last_id_;
    sqlite::statement scan_ids_;
};

/// A position in the list of a queue's live jobs: after this job, as it was when it was listed.
struct job_position {
    core::job_state state = core::job_state::scheduled;
    std::int64_t priority = std::numeric_limits<std::int64_t>::max(); ///< of a pending job
    time_cursor at = {}; ///< the due time, or the end of the lease
};

struct job_positions {
    std::vector<job_position> jobs;
    std::optional<job_position> next; ///< where the next page begins; `nullopt` after the last one
};

/// Lists the live jobs of a queue: scheduled ones by due time, pending ones in claim order, then
/// processing ones by the end of their lease. Jobs advance in that order, so a reader of all pages
/// misses none.
class job_lists {
public:
    explicit job_lists(sqlite::connection connection, const live_rows& rows = {});

    /// At most `limit` selected jobs after `after`. The cost grows with the jobs on the page and
    /// those that the filter skips. In a list of pending jobs, the scheduled ones that are due come
    /// first.
    [[nodiscard]] job_positions page(std::string_view queue, const core::job_filter& filter,
                                     const job_position& after, std::int64_t limit,
                                     std::optional<std::int64_t> now = std::nullopt);

private:
    using visitor = std::function<bool(const job_position&)>;

    // Each returns false if the visitor ended the walk.
    bool walk_state(std::string_view queue, const job_position& after, const visitor& visit);
    bool walk_scheduled(std::string_view queue, const job_position& after,
                        core::job_state listed_state, std::int64_t now, const visitor& visit);
    bool walk_pending(std::string_view queue, const job_position& after, const visitor& visit);
    bool walk_priority(std::string_view queue, std::int64_t priority, const time_cursor& after,
                       const time_order::visitor& visit);

    [[nodiscard]] std::optional<std::int64_t> next_priority(std::string_view queue,
                                                            std::int64_t after);

    job_selection selection_;
    time_order scheduled_;
    time_order pending_; ///< of one priority
    time_order processing_;
    sqlite::statement select_irregular_priorities_;
    sqlite::statement next_priority_;
};

} // namespace skein::sqlite::store
