#pragma once

#include "backend/bulk.hpp"
#include "core/job.hpp"
#include "postgres/wire/call.hpp"

#include <functional>
#include <optional>
#include <string_view>

// The server cannot tell the kind of a job: its JSON functions fail on a payload that is not JSON,
// and on some that are. Nor does it know the pattern of an error. So statements only narrow the
// jobs down to candidates, and the rules in `core` decide among those. They also apply
// the ids of a filter, which may be too many to send with every slice.

namespace skein::postgres {

/// The jobs that one slice of a bulk operation may change, if they match its filter.
struct slice_scope {
    backend::slice_range range;
    parameter payloads = {}; ///< an array of the payloads that they may have; NULL: any
    parameter ids = {};      ///< the same for their ids
    /// Whether `range` ends before the last row of the operation.
    bool is_partial = false;

    /// Returns a function that corrects the result of the slice: the end of a partial range is not
    /// the end of the operation.
    [[nodiscard]] auto continuation() const
    {
        return [is_partial = is_partial, last = range.last](backend::slice_result& slice) {
            if (is_partial && !slice.has_more) {
                slice.has_more = true;
                slice.end = last;
            }
        };
    }
};

/// Makes the call that reads the next candidates, in the order of the slices. Each row has a time,
/// an id, a payload and an error.
using candidate_finder = std::function<call(const slice_scope&)>;

using slice_runner = std::function<runtime::request<backend::slice_result>(const slice_scope&)>;

/// Decides whether a candidate matches. Empty if the server can apply the whole filter.
using candidate_test =
    std::function<bool(std::int64_t id, std::string_view payload, std::string_view error)>;

[[nodiscard]] candidate_test test_of(const core::job_filter& filter);
[[nodiscard]] candidate_test test_of(const core::dead_letter_filter& filter);

/// Returns the `bulk_step::run_slice` for the jobs that pass a test.
///
/// With a test, two sorts of slice take turns. One reads candidates. The next runs on those that
/// have matched. If the filter names a kind, a live job must also still have one of the matching
/// payloads, so that a job which has got another kind in between is left alone.
[[nodiscard]] decltype(backend::bulk_step::run_slice)
matching_slices(candidate_test matches, candidate_finder find_candidates, slice_runner run_slice);

} // namespace skein::postgres
