#include "operations/log/notification_upkeep.hpp"

#include "rules/saturating.hpp"
#include "runtime/seconds.hpp"

namespace skein::operations {

namespace {

removal removal_by_age(const std::shared_ptr<notification_store>& there, std::int64_t age)
{
    return [there, age](engine::batch& batch, std::int64_t most) {
        const std::int64_t now = runtime::to_seconds(batch.now());
        return there->ready(batch).purge(rules::saturating_subtract(now, age), most);
    };
}

removal removal_by_number(const std::shared_ptr<notification_store>& there, std::int64_t kept)
{
    return removal_up_to(
        [there, kept](engine::batch& batch) { return there->ready(batch).newest_but(kept); },
        [there](engine::batch& batch, std::int64_t last, std::int64_t most) {
            return there->ready(batch).remove_through(last, most);
        });
}

} // namespace

std::vector<removal> notification_removals(const std::shared_ptr<notification_store>& there,
                                           std::optional<std::int64_t> older_than,
                                           std::optional<std::int64_t> keep)
{
    std::vector<removal> removals;
    if (older_than) {
        removals.push_back(removal_by_age(there, *older_than));
    }
    if (keep) {
        removals.push_back(removal_by_number(there, *keep));
    }
    return removals;
}

} // namespace skein::operations
