#include "operations/queue/results_upkeep.hpp"

#include "rules/saturating.hpp"
#include "runtime/seconds.hpp"

namespace skein::operations {

std::vector<removal> result_removals(const std::shared_ptr<const file_results>& where,
                                     std::optional<std::int64_t> older_than,
                                     std::optional<std::int64_t> keep)
{
    std::vector<removal> removals;
    if (older_than) {
        removals.emplace_back([where, age = *older_than](engine::batch& batch, std::int64_t most) {
            const std::int64_t now = runtime::to_seconds(batch.now());
            return where->ready(batch).results.purge(rules::saturating_subtract(now, age), most);
        });
    }
    if (keep) {
        removals.emplace_back([where, kept = *keep](engine::batch& batch, std::int64_t most) {
            return where->ready(batch).results.keep_newest(kept, most);
        });
    }
    removals.emplace_back([where](engine::batch& batch, std::int64_t most) {
        const std::int64_t now = runtime::to_seconds(batch.now());
        return where->ready(batch).results.sweep(most, now);
    });
    return removals;
}

} // namespace skein::operations
