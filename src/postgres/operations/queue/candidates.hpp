#pragma once

#include "backend/bulk.hpp"
#include "core/job.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/schema.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

// The server cannot tell the kind of a job, or decode its payload: its JSON functions fail on a
// payload that is not JSON, and on some that are. Nor does it know the pattern of an error. So
// statements only narrow the jobs down to candidates, and the rules in `core` decide among those.
// They also apply the ids of a filter, which may be too many to send with every slice.

namespace skein::postgres {

/// The jobs that one slice of a bulk operation may change, if they match its filter.
struct slice_scope {
    backend::slice_range range;
    /// The payloads and the ids that they may have; any, if absent.
    std::optional<array<std::string_view>> payloads = {};
    std::optional<array<std::int64_t>> ids = {};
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

/// The result of a slice that only reads.
struct candidates {
    backend::slice_result slice;
    std::optional<slice_scope> matches; ///< absent if none of them matches
};

using slice_runner = std::function<runtime::request<backend::slice_result>(const slice_scope&)>;

/// Decides whether a candidate matches. Empty if the server can apply the whole filter.
using candidate_test =
    std::function<bool(std::int64_t id, std::string_view payload, std::string_view error)>;

[[nodiscard]] candidate_test test_of(const core::job_filter& filter);
[[nodiscard]] candidate_test test_of(const core::dead_letter_filter& filter);

/// Applies a test to the rows of a query `find_candidates`, which come in the order of the slices.
template <class Row>
[[nodiscard]] candidates test_candidates(const std::vector<Row>& found,
                                         const candidate_test& matches, backend::slice_range range)
{
    backend::slice_result slice;
    array<std::string_view> payloads;
    array<std::int64_t> ids;
    bool has_match = false;
    for (const Row& row : found) {
        slice.has_more = true;
        slice.end = {.time = row.time, .id = row.id};
        if (matches(row.id, row.payload, optional_view(row.last_error).value_or(""))) {
            ids.add(row.id);
            payloads.add(row.payload);
            has_match = true;
        }
    }
    if (!has_match) {
        return {slice, std::nullopt};
    }
    // The position advances only with the slice that runs on the matches, since that may fail.
    range.last = std::exchange(slice.end, range.after);
    return {slice, slice_scope{range, std::move(payloads), std::move(ids), true}};
}

/// Returns the `bulk_step::run_slice` for the jobs that pass a test.
///
/// With a test, two sorts of slice take turns. One reads candidates. The next runs on those that
/// have matched. If the filter tests payloads, a live job must also still have one of the matching
/// payloads, so that a job which has got another payload in between is left alone.
///
/// `find_candidates` takes a `slice_scope`, and returns the call that reads the next candidates.
template <class Finder>
[[nodiscard]] decltype(backend::bulk_step::run_slice)
matching_slices(candidate_test matches, Finder find_candidates, slice_runner run_slice)
{
    // The result of the previous slice, if that has read candidates.
    const auto previous = std::make_shared<std::shared_ptr<candidates>>();
    return [matches = std::move(matches), find_candidates = std::move(find_candidates),
            run_slice = std::move(run_slice), previous](const backend::slice_range& range) {
        if (!matches) {
            return run_slice({range});
        }
        if (const auto read = std::exchange(*previous, nullptr); read && read->matches) {
            return run_slice(*read->matches);
        }
        const auto search = make_query(
            queue_schema(), find_candidates(slice_scope{range}),
            [matches, range](const auto& found) { return test_candidates(found, matches, range); });
        *previous = std::shared_ptr<candidates>(search, &search->result);
        return runtime::request<backend::slice_result>(search, search->result.slice);
    };
}

} // namespace skein::postgres
