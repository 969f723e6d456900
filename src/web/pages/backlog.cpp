#include "web/pages/backlog.hpp"

#include "text/estimates.hpp"
#include "text/format.hpp"
#include "text/inventories.hpp"

#include <algorithm>
#include <functional>
#include <map>

namespace skein::web {

namespace {

/// By interval: how many jobs may have been pending in the queues that were not counted.
using uncounted_jobs = std::map<std::size_t, std::size_t>;

/// Returns an upper bound for the longest wait, or zero if none has lasted more than a minute.
duration longest_wait(const duration_histogram& waits)
{
    const auto& bounds = duration_histogram::bounds;
    if (waits.counts.back() != 0) {
        return std::max(waits.sum, duration(bounds.back()));
    }
    for (std::size_t index = bounds.size() - 1; bounds.at(index) > 60; --index) {
        if (waits.counts.at(index) != 0) {
            return duration(bounds.at(index));
        }
    }
    return duration::zero();
}

/// Estimates a queue's backlog in the intervals without a count, from the newest to the oldest.
/// Jobs were pending in such a gap if the oldest pending job, or a job claimed later, was due by
/// then.
void add_gaps(uncounted_jobs& gaps, const work_history& history, const history_series& series,
              const queue_counts& counts)
{
    std::size_t waiting = counts.pending;
    duration since = text::from_now(counts.oldest_ready.value_or(history.end), history.begin);
    for (std::size_t number = history.interval_count; number-- != 0;) {
        const duration start = history.interval * static_cast<int>(number);
        if (since >= start + history.interval) {
            waiting = 0;
        }
        const auto point = series.find(number);
        if (point == series.end() || !point->second.backlog) {
            gaps[number] += waiting;
            continue;
        }
        const work_totals& work = point->second.work;
        const auto claimed = static_cast<std::size_t>(work.finished + work.retried + work.dead);
        waiting = std::max(waiting, point->second.backlog.value_or(0) + claimed);
        since = std::min(since, start - longest_wait(work.waiting));
    }
}

} // namespace

chart_line queue_backlog(const work_history& history, const history_series& series,
                         const queue_counts& counts)
{
    chart_line line{"pending"};
    for (const auto& [number, point] : series) {
        if (point.backlog) {
            line.values[number] = {static_cast<double>(*point.backlog),
                                   (point.is_backlog_capped ? "≥ " : "") +
                                       text::grouped(*point.backlog)};
        }
    }
    chart_value& last = line.values[history.interval_count - 1];
    if (const auto height = static_cast<double>(counts.pending); height >= last.height) {
        last = {height, text::marked(counts.pending, counts.estimated.pending)};
    }
    return line;
}

chart_line total_backlog(const work_history& history, const inventory& snapshot)
{
    const history_series no_points;
    uncounted_jobs gaps;
    for (const auto& [name, counts] : snapshot.queues) {
        const auto source = history.queues.find(name);
        add_gaps(gaps, history, source == history.queues.end() ? no_points : source->second.total,
                 counts);
    }
    history_series sum = history.all_queues;
    for (auto& [number, point] : sum) {
        if (const auto gap = gaps.find(number); gap != gaps.end()) {
            point.is_backlog_capped = true;
            if (gap->second > point.backlog) {
                point.backlog.reset();
            }
        }
    }
    return queue_backlog(history, sum, text::sum_of(snapshot.queues));
}

std::vector<std::string> fullest_queues(const inventory& snapshot)
{
    constexpr std::size_t max_count = 100;
    std::multimap<std::size_t, std::string_view, std::greater<>> ranked;
    for (const auto& [name, counts] : snapshot.queues) {
        ranked.emplace(counts.pending, name);
    }
    std::vector<std::string> names;
    for (auto entry = ranked.begin(); entry != ranked.end() && names.size() < max_count; ++entry) {
        names.emplace_back(entry->second);
    }
    return names;
}

} // namespace skein::web
