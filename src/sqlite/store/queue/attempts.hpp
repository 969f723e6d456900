#pragma once

#include "core/attempts.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <span>

namespace skein::sqlite::store {

/// Returns the attempt history of a live job or a dead letter. `claims` is its stored `attempts`,
/// from which a caller may subtract a claim that has not ended. If it is 0, no statement runs.
[[nodiscard]] core::attempt_history find_attempt_history(session& db, std::int64_t id,
                                                         std::int64_t claims);

/// Call one of these when a lapsed lease is taken from its worker.
void count_job_lapse(session& db, std::int64_t id);
void count_job_lapses(session& db, std::span<const std::int64_t> ids);

} // namespace skein::sqlite::store
