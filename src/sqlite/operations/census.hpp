#pragma once

#include "sqlite/c_api/session.hpp"

#include <skein/inspection/inventory.hpp>

#include <cstdint>
#include <string>

// The bounded counts of an inventory; see backend/census.hpp. Times are epoch seconds.

namespace skein::sqlite::operations {

void survey_queues(session& db, std::int64_t now, inventory& contents);

void survey_channels(session& db, inventory& contents);

/// `db` is a session for the transport with that prefix.
[[nodiscard]] transport_counts survey_transport(session& db, const std::string& prefix, double now);

} // namespace skein::sqlite::operations
