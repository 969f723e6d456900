#pragma once

#include "web/html/chart.hpp"

#include <skein/inspection/inventory.hpp>
#include <skein/inspection/worker_info.hpp>

#include <string>
#include <vector>

// The values of backlog charts. Only busy workers count pending jobs, so the history has gaps
// exactly where a queue has no worker. The present count always comes from the inventory.

namespace skein::web {

/// `series`: the part of `history` for the queue that has these counts now.
[[nodiscard]] chart_line queue_backlog(const work_history& history, const history_series& series,
                                       const queue_counts& counts);

/// Returns the sum of all queues. An interval in which a queue was not counted has a lower bound,
/// or no value at all if most jobs may have been in such queues.
///
/// `history`: should include the `fullest_queues`. Others are treated as not counted.
[[nodiscard]] chart_line total_backlog(const work_history& history, const inventory& snapshot);

/// Returns the names of the 100 queues with the most pending jobs.
[[nodiscard]] std::vector<std::string> fullest_queues(const inventory& snapshot);

} // namespace skein::web
