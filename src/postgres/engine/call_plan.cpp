#include "postgres/engine/call_plan.hpp"

#include <algorithm>
#include <iterator>

namespace skein::postgres {

namespace {

// More would save little, and the call would keep its locks for longer.
constexpr std::size_t max_sharers = 64;

} // namespace

call_plan::call_plan(const batch& groups)
{
    places_.reserve(groups.size());
    for (const call_group& group : groups) {
        const bool can_share = group.waiters.size() == 1 && !group.needs_own_call &&
                               group.waiters.front()->can_share_call();
        const auto has_room = [&](const planned_call& planned) {
            return !planned.sharers.empty() && planned.sharers.size() < max_sharers &&
                   group.waiters.front()->can_join(planned.sharers);
        };
        auto chosen = can_share ? std::ranges::find_if(calls_, has_room) : calls_.end();
        if (chosen == calls_.end()) {
            chosen = calls_.insert(chosen, {.first_group = places_.size(), .sharers = {}});
        }
        const std::size_t size = can_share ? group.waiters.front()->size() : 0;
        places_.push_back(
            {static_cast<std::size_t>(std::distance(calls_.begin(), chosen)), chosen->size, size});
        if (can_share) {
            chosen->sharers.push_back(group.waiters.front());
            chosen->size += size;
        }
    }
}

std::vector<call> call_plan::encode(const batch& groups) const
{
    std::vector<call> encoded;
    encoded.reserve(calls_.size());
    for (const auto& [first_group, sharers, size] : calls_) {
        encoded.push_back(sharers.empty() ? groups[first_group].encode()
                                          : sharers.front()->encode(sharers));
    }
    return encoded;
}

result_splitter call_plan::rows_of(std::size_t group, const shared_result& result) const noexcept
{
    return is_shared(group) ? result_splitter(result, places_[group].offset, places_[group].size)
                            : result_splitter(result);
}

} // namespace skein::postgres
