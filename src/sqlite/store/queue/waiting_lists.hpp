#pragma once

#include "core/exact_time.hpp"
#include "core/job.hpp"
#include "core/waiting_list.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

// The waiting lists of throttled jobs; see core/waiting_list.hpp and sql/tables/holds.sql. Changes
// need a write transaction with a savepoint.

namespace skein::sqlite::store {

[[nodiscard]] core::list_standing standing_at_list(session& db, std::string_view queue,
                                                   std::string_view list,
                                                   const core::job_fence& fence);

/// Gives a job back without counting the attempt, and holds it in a list. Returns false if the
/// fence is stale.
bool hold_job_in_list(session& db, const core::job_fence& fence, const core::permit_wait& wait,
                      core::exact_time now);

/// Precedes a claim in a queue that is not paused, and serves a slice of the lists that are due.
void serve_waiting_lists(session& db, std::string_view queue, core::exact_time now);

/// When a list is next due, which may be in the past. There is no such time in a paused queue.
[[nodiscard]] std::optional<core::exact_time> next_list_release(session& db, std::string_view queue,
                                                                core::exact_time now);

/// Gives a rate to at most `limit` lists that are slower, and makes them due. Returns their number.
std::int64_t speed_up_lists(session& db, std::string_view queue, const core::list_rate& rate,
                            std::int64_t limit, core::exact_time now);

} // namespace skein::sqlite::store
