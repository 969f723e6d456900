#pragma once

#include "core/worker_report.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstdint>

// The worker registry; see `backend::worker_registry`. Times are epoch seconds.

namespace skein::sqlite::store {

/// Records a report, and removes what has expired. Needs a write transaction.
void write_report(session& db, const core::worker_report& report, std::int64_t now);

[[nodiscard]] core::registry_rows read_registry(session& db, std::int64_t now);

} // namespace skein::sqlite::store
