#pragma once

#include "sqlite/store/queue/inspect.hpp"
#include "sqlite/store/queue/metadata.hpp"

#include <skein/job_info.hpp>

#include <cstdint>
#include <optional>

// Converts stored jobs to the public `job_info`, adding their metadata. `now`
// decides whether a job is due and whether its lease holds.

namespace skein::sqlite::operations {

[[nodiscard]] job_info make_info(session& db, store::live_job job, core::exact_time now);
[[nodiscard]] job_info make_info(store::finished_job job);
[[nodiscard]] job_info make_info(session& db, store::dead_job job);

/// `nullopt` if no job was found.
[[nodiscard]] std::optional<job_info> make_info(session& db, store::found_job job,
                                                core::exact_time now);

[[nodiscard]] std::optional<job_progress> progress_of(store::stored_metadata metadata);

} // namespace skein::sqlite::operations
