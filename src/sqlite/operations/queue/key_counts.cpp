// `queue::key_counts`: finds the concurrency keys with the most jobs.

#include "sqlite/sql/queue/key_counts.hpp"
#include "backend/census.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/sql/queue/settings.hpp"
#include "sqlite/store/table_sample.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <tuple>
#include <utility>

namespace skein::sqlite::operations {

namespace {

namespace key_counts_sql = sql::queue::key_counts;

std::vector<key_counts_sql::key_row> estimate_keys(session& db, std::string_view queue,
                                                   std::int64_t limit)
{
    constexpr std::size_t max_windows = 2048;
    std::map<std::string, double> estimates;
    for (const store::sample_window& window :
         store::sample_table(db.connection(), "_skein_limited_jobs", max_windows)) {
        for (const std::string& key : key_counts_sql::sample(
                 db, {.queue = queue, .first = window.first, .last = window.last})) {
            estimates[key] += window.weight;
        }
    }
    std::vector<key_counts_sql::key_row> keys;
    keys.reserve(estimates.size());
    for (const auto& [key, jobs] : estimates) {
        keys.push_back({key, std::llround(jobs)});
    }
    std::ranges::sort(keys, [](const auto& a, const auto& b) {
        return std::tie(b.jobs, a.key) < std::tie(a.jobs, b.key);
    });
    keys.resize(std::min(keys.size(), to_size(limit)));
    return keys;
}

std::vector<key_count> count_keys(session& db, std::string_view queue, std::int64_t limit)
{
    const bool is_estimated = key_counts_sql::has_more_jobs(
        db, {.queue = queue, .max_jobs = backend::max_counted_keyed_jobs});
    std::vector<key_count> counts;
    for (const auto& [key, jobs] :
         is_estimated ? estimate_keys(db, queue, limit)
                      : key_counts_sql::count(db, {.queue = queue, .limit = limit})) {
        const auto running = sql::queue::settings::count_running(db, {.queue = queue, .key = key});
        counts.push_back(
            {.key = key,
             .live = to_size(jobs),
             .processing = to_size(running.value_or(0)),
             .is_estimated = is_estimated,
             .settings = {sql::queue::settings::find_key_limit(db, {.queue = queue, .key = key})}});
    }
    return counts;
}

} // namespace

runtime::request<std::vector<key_count>> file_queue::key_counts(std::int64_t limit) const
{
    return make_scan_op(engine(), [queue = self(), limit](session& db, std::int64_t /*now*/) {
        return count_keys(db, queue->name(), limit);
    });
}

} // namespace skein::sqlite::operations
