#pragma once

#include "core/schedule.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/store/queue/results.hpp"

#include <cstdint>
#include <optional>

namespace skein::sqlite::store {

struct last_job {
    std::int64_t id = 0;
    std::optional<std::int64_t> enqueued_at = std::nullopt; ///< epoch seconds
    bool is_running = false;                                ///< a worker holds it
    std::optional<stored_job_end> end = std::nullopt;       ///< `nullopt` while it waits or runs
};

/// Returns `nullopt` if the schedule has no recorded last job. `now` is in epoch seconds: a job
/// that has expired, or whose last lease has lapsed, is dead from then on. Only reads.
[[nodiscard]] std::optional<last_job> find_last_job(session& db, const core::schedule& schedule,
                                                    std::int64_t now);

} // namespace skein::sqlite::store
