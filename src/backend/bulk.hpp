#pragma once

#include "core/job.hpp"
#include "core/true_time.hpp"
#include "runtime/operation.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <utility>
#include <vector>

namespace skein::backend {

/// The most rows that one transaction of a bulk operation touches. It bounds how long other
/// operations have to wait.
inline constexpr std::int64_t slice_size = 500;

/// A position in the order in which an engine scans rows. The default precedes all rows. Only the
/// engine that created a position interprets its members.
struct row_position {
    std::int64_t time = std::numeric_limits<std::int64_t>::min();
    double fraction = 0;
    std::int64_t id = std::numeric_limits<std::int64_t>::min();

    friend bool operator==(const row_position&, const row_position&) = default;
};

/// The rows that one slice may touch: at most `max_rows` rows in (`after`, `last`].
struct slice_range {
    row_position after;
    row_position last; ///< the result of `bulk_step::find_last`
    bool is_first = true;
    std::int64_t max_rows = slice_size; ///< lower while there is no room for a whole slice
};

/// What one slice has done.
struct slice_result {
    std::size_t count = 0; ///< the number of rows changed or removed
    bool has_more = false;
    row_position end = {}; ///< the next slice starts after this position
};

/// One scan over any number of rows. The engine provides its two atomic operations, and
/// `api::run_bulk` runs the loop.
struct bulk_step {
    /// Finds the upper bound of the scan, once, before the first slice. Rows that are added later
    /// are left alone, so the scan ends however fast they arrive. Leave it empty if new rows never
    /// qualify.
    std::function<runtime::request<row_position>()> find_last = {};
    /// Processes one slice in one transaction.
    std::function<runtime::request<slice_result>(const slice_range&)> run_slice = {};
};

/// The scans of one bulk operation, which run one after the other.
using bulk_operation = std::vector<bulk_step>;

/// The scans that remove the rows which `limits` do not keep. `make_step(limit)` makes the scan for
/// at most one limit, in the order of time. The scan by age skips the rows from before the clock
/// was set, so its `find_last` must find no row if the age reaches back that far.
template <class MakeStep>
[[nodiscard]] bulk_operation removal_within(core::retention_limits limits, MakeStep make_step)
{
    bulk_operation steps;
    if (limits.keep || !limits.older_than) {
        steps.push_back(make_step({.keep = limits.keep}));
    }
    if (limits.older_than) {
        bulk_step& by_age = steps.emplace_back(make_step({.older_than = limits.older_than}));
        by_age.run_slice = [run_slice = std::move(by_age.run_slice)](slice_range range) {
            if (core::is_untrue_time(range.after.time, range.last.time)) {
                range.after = {.time = core::earliest_true_time};
            }
            return run_slice(range);
        };
    }
    return steps;
}

} // namespace skein::backend
