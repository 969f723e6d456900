#include "postgres/engine/call_plan.hpp"

#include <algorithm>
#include <iterator>

namespace skein::postgres {

namespace {

// More would save little, and the call would keep its locks for longer.
constexpr std::size_t max_sharers = 64;

/// The rows that a shared call has for one of its waiters; see `waiter::encode_shared`.
result_splitter rows_of_sharer(const shared_result& result, std::size_t number) noexcept
{
    constexpr int owner_column = 2;
    const auto is_own = [&](int row) {
        return rows::number<std::size_t>(result.get(), row, owner_column) == number;
    };
    const int row_count = PQntuples(result.get());
    int first = 0;
    while (first != row_count && !is_own(first)) {
        ++first;
    }
    int end = first;
    while (end != row_count && is_own(end)) {
        ++end;
    }
    return {result, first, end};
}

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
        if (can_share) {
            chosen->sharers.push_back(group.waiters.front());
        }
        places_.push_back({static_cast<std::size_t>(std::distance(calls_.begin(), chosen)),
                           chosen->sharers.size()});
    }
}

std::vector<call> call_plan::encode(const batch& groups) const
{
    std::vector<call> encoded;
    encoded.reserve(calls_.size());
    for (const auto& [first_group, sharers] : calls_) {
        encoded.push_back(sharers.empty() ? groups[first_group].encode()
                                          : sharers.front()->encode_shared(sharers));
    }
    return encoded;
}

result_splitter call_plan::rows_of(std::size_t group, const shared_result& result) const noexcept
{
    return is_shared(group) ? rows_of_sharer(result, places_[group].number)
                            : result_splitter(result);
}

} // namespace skein::postgres
