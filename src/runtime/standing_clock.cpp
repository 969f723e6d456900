#include "runtime/standing_clock.hpp"
#include "core/immortal.hpp"

#include <skein/testing/manual_clock.hpp>

#include <mutex>
#include <set>

namespace skein::runtime {

namespace {

struct standing_clocks {
    std::mutex mutex;
    std::multiset<const clock*> clocks;
};

standing_clocks& registry()
{
    static const core::immortal<standing_clocks> instance;
    return *instance;
}

testing::manual_clock* manual_clock_of(const engine& database)
{
    return dynamic_cast<testing::manual_clock*>(database.custom_clock());
}

} // namespace

standing_clock::standing_clock(const engine& database) : clock_(manual_clock_of(database))
{
    if (clock_ != nullptr) {
        const std::lock_guard lock(registry().mutex);
        registry().clocks.insert(clock_);
    }
}

standing_clock::~standing_clock()
{
    if (clock_ != nullptr) {
        const std::lock_guard lock(registry().mutex);
        registry().clocks.erase(registry().clocks.find(clock_));
    }
}

bool standing_clock::affects(const engine& database)
{
    // A forked child must not lock a mutex.
    if (database.is_forked_child() || database.custom_clock() == nullptr) {
        return false;
    }
    const std::lock_guard lock(registry().mutex);
    return registry().clocks.contains(database.custom_clock());
}

void standing_clock::advance_to(const engine& database, steady_time time)
{
    // The lock keeps two waiters for the same time from both advancing the clock.
    const std::lock_guard lock(registry().mutex);
    testing::manual_clock* const manual = manual_clock_of(database);
    if (manual != nullptr && time > manual->steady_now()) {
        manual->advance(time - manual->steady_now());
    }
}

} // namespace skein::runtime
