#include "file/maintenance/file_upkeep.hpp"

#include "arguments/events.hpp"
#include "arguments/locks.hpp"
#include "arguments/retention.hpp"
#include "operations/lock/file_lock.hpp"
#include "operations/log/file_topic.hpp"
#include "operations/log/notification_upkeep.hpp"
#include "operations/queue/file_queue.hpp"
#include "operations/queue/results_upkeep.hpp"
#include "operations/rate_limit/rate_limit_upkeep.hpp"
#include "operations/small_unit.hpp"

#include <array>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace skein::file {

namespace {

/// What the steps work with.
struct upkeep_state {
    std::shared_ptr<engine::file_engine> engine;
    maintenance_options options;
};

using state_handle = std::shared_ptr<const upkeep_state>;
using removed_count = asio::awaitable<std::size_t>;

/// Removes rows only if the tables exist; maintenance does not create them.
template <class Store>
removed_count remove_where_there(const state_handle& state, const std::shared_ptr<Store>& store,
                                 std::vector<operations::removal> removals)
{
    for (operations::removal& removal : removals) {
        removal = [store, remove = std::move(removal)](engine::batch& batch, std::int64_t most) {
            return store->is_there(batch.connection()) ? remove(batch, most) : std::int64_t{0};
        };
    }
    return operations::remove_in_slices(state->engine, std::move(removals));
}

/// The same for a table that only some queues use: `sweep(jobs, most, now)` removes some rows.
template <class Store, class Sweep>
removed_count sweep_feature(const state_handle& state, const std::shared_ptr<Store>& store,
                            Sweep sweep)
{
    const operations::removal sweep_slice = [store, sweep](engine::batch& batch,
                                                           std::int64_t most) {
        return sweep(store->ready(batch).jobs, most, runtime::to_seconds(batch.now()));
    };
    return remove_where_there(state, store, {sweep_slice});
}

/// Returns the result of `list(statements)`, or nothing without tables.
template <class Store>
auto names_in(const state_handle& state, const std::shared_ptr<Store>& store,
              std::vector<std::string> (*list)(typename Store::statements&))
{
    return operations::write(state->engine, [store, list](engine::batch& batch) {
        return store->is_there(batch.connection()) ? list(store->ready(batch))
                                                   : std::vector<std::string>();
    });
}

removed_count remove_results(const state_handle& state)
{
    const retention& limits = state->options.results;
    const auto results = std::make_shared<const operations::file_results>(state->engine);
    return remove_where_there(state, results->store,
                              operations::result_removals(results,
                                                          arguments::age_of(limits.older_than),
                                                          arguments::kept_of(limits.keep)));
}

removed_count remove_finished_jobs(const state_handle& state)
{
    const auto features = operations::queue_features_of(*state->engine);
    const std::shared_ptr<operations::finished_job_store> store(features, &features->finished);
    return sweep_feature(state, store,
                         [](store::finished_jobs& jobs, std::int64_t most, std::int64_t now) {
                             return jobs.sweep(most, now);
                         });
}

removed_count remove_unique_keys(const state_handle& state)
{
    const auto features = operations::queue_features_of(*state->engine);
    const std::shared_ptr<operations::unique_job_store> store(features, &features->unique);
    return sweep_feature(state, store,
                         [](store::unique_jobs& jobs, std::int64_t most, std::int64_t now) {
                             return jobs.sweep(most, now);
                         });
}

removed_count remove_notifications(const state_handle& state)
{
    const retention& limits = state->options.notifications;
    const auto store = operations::notification_store_of(*state->engine);
    return remove_where_there(
        state, store,
        operations::notification_removals(store, arguments::age_of(limits.older_than),
                                          arguments::kept_of(limits.keep)));
}

removed_count remove_rate_limits(const state_handle& state)
{
    const auto store = operations::rate_limit_store_of(*state->engine);
    std::vector<operations::removal> removals;
    if (state->options.rate_limits) {
        removals = operations::rate_limit_removals(
            store, arguments::checked_age(*state->options.rate_limits));
    }
    return remove_where_there(state, store, std::move(removals));
}

std::vector<std::string> queues_with_letters(operations::queue_statements& there)
{
    std::vector<std::string> names;
    for (auto name = there.inspection.first_name(); name;
         name = there.inspection.next_name(*name)) {
        if (there.dead.newest_but(*name, 0)) {
            names.push_back(*name);
        }
    }
    return names;
}

removed_count prune_each_queue(state_handle state, rules::dead_letter_limits limits)
{
    std::size_t removed = 0;
    const auto store = operations::queue_store_of(*state->engine);
    const auto names = co_await names_in(state, store, queues_with_letters);
    for (const std::string& each : names) {
        const auto queue = std::make_shared<const operations::file_queue>(state->engine, each,
                                                                          port::queue_settings());
        const std::size_t more = co_await queue->remove_letters({}, limits);
        removed += more;
    }
    co_return removed;
}

removed_count remove_dead_letters(const state_handle& state)
{
    const retention& limits = state->options.dead_letters;
    return limits.older_than || limits.keep
               ? prune_each_queue(state, arguments::checked_limits(limits))
               : operations::remove_in_slices(state->engine, {});
}

std::vector<std::string> topics_with_events(store::streams& there)
{
    return there.topics();
}

removed_count prune_each_topic(state_handle state, port::event_limits limits)
{
    std::size_t removed = 0;
    const auto store = operations::stream_store_of(*state->engine);
    const auto topics = co_await names_in(state, store, topics_with_events);
    for (const std::string& each : topics) {
        const auto topic = std::make_shared<const operations::file_topic>(state->engine, each);
        const std::size_t more = co_await topic->prune(limits);
        removed += more;
    }
    co_return removed;
}

removed_count remove_events(const state_handle& state)
{
    const retention& limits = state->options.events;
    return limits.older_than || limits.keep || limits.passed_by_all
               ? prune_each_topic(state, arguments::checked_event_limits(limits))
               : operations::remove_in_slices(state->engine, {});
}

struct part {
    std::size_t maintenance_report::* count;
    removed_count (*remove)(const state_handle& state);
};

constexpr std::array parts{part{&maintenance_report::results, remove_results},
                           part{&maintenance_report::finished_jobs, remove_finished_jobs},
                           part{&maintenance_report::unique_keys, remove_unique_keys},
                           part{&maintenance_report::notifications, remove_notifications},
                           part{&maintenance_report::rate_limits, remove_rate_limits},
                           part{&maintenance_report::dead_letters, remove_dead_letters},
                           part{&maintenance_report::events, remove_events}};

} // namespace

std::shared_ptr<const api::upkeep> make_upkeep(const std::shared_ptr<engine::file_engine>& engine,
                                               const maintenance_options& options)
{
    const auto made = std::make_shared<api::upkeep>();
    made->lock = std::make_shared<operations::file_lock>(
        engine,
        arguments::checked_lock(*engine, api::maintenance_lock, api::maintenance_lock_ttl, {}));
    const auto state = std::make_shared<const upkeep_state>(upkeep_state{engine, options});
    for (const part& each : parts) {
        made->steps.push_back(
            {each.count, [state, remove = each.remove] { return remove(state); }});
    }
    return made;
}

} // namespace skein::file
