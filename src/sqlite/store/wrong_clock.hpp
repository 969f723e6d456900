#pragma once

#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <string_view>

// Leases and parks that have begun in the future, because the clock was set back since. They begin
// again now and keep their length, so a healthy holder loses no time. Times are epoch seconds.

namespace skein::sqlite::store {

[[nodiscard]] bool has_future_job_leases(session& db, std::string_view queue, std::int64_t now);

/// Restarts one slice of the job leases that begin in the future. Needs a write transaction.
void restart_future_job_leases(session& db, std::string_view queue, std::int64_t now);

/// These detect and correct the wrong times of a transport's leased or parked groups. Parks follow
/// `core::corrected_start`, so they are also corrected after the clock has been set forward.
[[nodiscard]] bool has_misdated_blocks(session& db, double now);
void correct_misdated_blocks(session& db, double now);

} // namespace skein::sqlite::store
