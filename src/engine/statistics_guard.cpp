#include "engine/statistics_guard.hpp"

#include "store/planner_statistics.hpp"

#include <chrono>

namespace skein::engine {

namespace {

// A queue must grow for a while before a plan for a small one hurts.
constexpr std::chrono::seconds between_checks{1};

class statistics_removal final : public unit {
public:
    void run(batch& batch) override { store::remove_planner_statistics(batch.connection()); }
};

} // namespace

void statistics_guard::check(std::deque<std::shared_ptr<unit>>& queue, runtime::steady_time now)
{
    if (checked_at_ && now - *checked_at_ < between_checks) {
        return;
    }
    if (store::has_planner_statistics(connection_)) {
        queue.push_front(std::make_shared<statistics_removal>());
    }
    checked_at_ = now;
}

} // namespace skein::engine
