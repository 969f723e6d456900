#include "postgres/operations/queue/candidates.hpp"

#include <string_view>

namespace skein::postgres {

candidate_test test_of(const core::job_filter& filter)
{
    if (!filter.needs_contents() && !filter.ids.is_set()) {
        return {};
    }
    return [filter](std::int64_t id, std::string_view payload, std::string_view /*error*/) {
        return filter.ids.accepts(id) && filter.accepts(payload);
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

} // namespace skein::postgres
