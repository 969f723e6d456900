#pragma once

#include "web/html/chart.hpp"
#include "web/pages/page.hpp"

#include <skein/inspection/worker_info.hpp>

// The parts of the history page that the overview shows too. `series` is a part of `history`.

namespace skein::web {

/// Return a chart below a heading and a summary: one tile for the backlog, and three for the
/// throughput and for the times of waiting and running.
[[nodiscard]] markup backlog_tile(const work_history& history, const chart_line& backlog,
                                  const markup& summary);
[[nodiscard]] markup work_tiles(const work_history& history, const history_series& series);

/// Return cells of a table: a chart of the backlog, and one of the throughput followed by the
/// numbers of finished and failed attempts.
[[nodiscard]] markup backlog_cell(const work_history& history, const chart_line& backlog);
[[nodiscard]] markup throughput_cells(const work_history& history, const history_series& series);

} // namespace skein::web
