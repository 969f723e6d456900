#pragma once

#include "core/job.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/store/queue/time_order.hpp"

#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>
#include <vector>

// Filtering and listing live jobs. Everything here only reads.

namespace skein::sqlite::store {

/// A range of the live jobs of a file, by id.
struct job_slice {
    std::vector<std::int64_t> ids; ///< of the selected jobs
    std::int64_t end = 0;          ///< the next slice begins after this id
    bool is_last = true;
};

/// Whether the queue has this live job and the filter selects it.
[[nodiscard]] bool is_job_selected(session& db, std::string_view queue, std::int64_t id,
                                   const core::job_filter& filter, core::exact_time now);

/// The highest id of a live job; the smallest integer if there is none.
[[nodiscard]] std::int64_t last_live_job_id(session& db);

/// Reads the next `limit` live jobs of all queues with ids in (`after`, `last`]. Ids never
/// change, so a walk meets each job exactly once.
[[nodiscard]] job_slice next_job_slice(session& db, std::string_view queue,
                                       const core::job_filter& filter, std::int64_t after,
                                       std::int64_t last, std::int64_t limit, core::exact_time now);

/// A position in the list of a queue's live jobs: after this job, as it was when it was listed.
struct job_position {
    live_state state = live_state::scheduled;                         ///< as it is stored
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
///
/// At most `limit` selected jobs after `after`. The cost grows with the jobs on the page and
/// those that the filter skips. In a list of pending jobs, the scheduled ones that are due come
/// first.
[[nodiscard]] job_positions list_jobs(session& db, std::string_view queue,
                                      const core::job_filter& filter, const job_position& after,
                                      std::int64_t limit, core::exact_time now);

} // namespace skein::sqlite::store
