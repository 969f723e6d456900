#include "operations/rate_limit/rate_limit_upkeep.hpp"

#include "runtime/microseconds.hpp"
#include "runtime/seconds.hpp"

#include <utility>

namespace skein::operations {

namespace {

using store_handle = std::shared_ptr<rate_limit_store>;

removal removal_of_windows(store_handle there, std::int64_t older_than)
{
    return [there = std::move(there), older_than](engine::batch& batch, std::int64_t most) {
        store::rate_limits& windows = there->ready(batch).windows;
        const std::int64_t forgotten =
            windows.sweep(older_than, most, runtime::to_seconds(batch.now()));
        if (forgotten != 0) {
            // The current window may be among them.
            batch.touch(*there);
        }
        return forgotten;
    };
}

/// A limit with its full burst allows the same without its row, so no waiter is woken.
removal removal_of_paced(store_handle there)
{
    return [there = std::move(there)](engine::batch& batch, std::int64_t most) {
        store::paced_limits& paced = there->ready(batch).paced;
        return there->has_additions() ? paced.sweep(most, runtime::to_microseconds(batch.now()))
                                      : std::int64_t{0};
    };
}

} // namespace

std::vector<removal> rate_limit_removals(const store_handle& there, std::int64_t older_than)
{
    return {removal_of_windows(there, older_than), removal_of_paced(there)};
}

} // namespace skein::operations
