#pragma once

#include "core/history.hpp"
#include "core/worker_report.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstdint>

// The history of work; see core/history.hpp. Times are epoch seconds.

namespace skein::sqlite::store {

/// Adds a report to the present minute, and rolls up a slice of old rows. Does nothing for an idle
/// worker. Needs a write transaction, and the main schema if the report has entries for queues.
void record_history(session& db, const core::worker_report& report, std::int64_t now);

[[nodiscard]] core::history_rows read_history(session& db, const core::history_request& request,
                                              std::int64_t now);

} // namespace skein::sqlite::store
