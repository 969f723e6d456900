#include "postgres/operations/queue/candidates.hpp"

#include "core/envelope.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/schema.hpp"

#include <memory>
#include <string_view>
#include <utility>

namespace skein::postgres {

namespace {

/// The result of a slice that only reads.
struct candidates {
    backend::slice_result slice;
    std::optional<slice_scope> matches; ///< absent if none of them matches
};

candidates read_candidates(rows row, const candidate_test& matches, backend::slice_range range)
{
    enum : int { time_column, id_column, payload_column, error_column };
    backend::slice_result slice;
    array<std::string_view> payloads;
    array<std::int64_t> ids;
    bool has_match = false;
    while (row.next()) {
        slice.has_more = true;
        slice.end = {.time = row.integer(time_column), .id = row.integer(id_column)};
        if (matches(slice.end.id, row.text(payload_column), row.text(error_column))) {
            ids.add(slice.end.id);
            payloads.add(row.text(payload_column));
            has_match = true;
        }
    }
    if (!has_match) {
        return {slice, std::nullopt};
    }
    range.last = slice.end;
    return {slice, slice_scope{range, payloads.take(), ids.take(), true}};
}

} // namespace

candidate_test test_of(const core::job_filter& filter)
{
    if (!filter.kind && !filter.ids.is_set()) {
        return {};
    }
    return [filter](std::int64_t id, std::string_view payload, std::string_view /*error*/) {
        return filter.ids.accepts(id) && (!filter.kind || core::kind_of(payload) == *filter.kind);
    };
}

candidate_test test_of(const core::dead_letter_filter& filter)
{
    if (!filter.needs_contents() && !filter.ids.is_set()) {
        return {};
    }
    return [filter](std::int64_t id, std::string_view payload, std::string_view error) {
        return filter.ids.accepts(id) && filter.accepts(payload, error);
    };
}

decltype(backend::bulk_step::run_slice)
matching_slices(candidate_test matches, candidate_finder find_candidates, slice_runner run_slice)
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
        const auto search =
            make_query(queue_schema(), find_candidates({range}), [matches, range](rows row) {
                return read_candidates(std::move(row), matches, range);
            });
        *previous = std::shared_ptr<candidates>(search, &search->result);
        return runtime::request<backend::slice_result>(search, search->result.slice);
    };
}

} // namespace skein::postgres
