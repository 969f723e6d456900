#pragma once

#include "text/states.hpp"

#include <skein/inspection/finding.hpp>
#include <skein/inspection/inventory.hpp>
#include <skein/inspection/worker_info.hpp>
#include <skein/job_info.hpp>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::text {

/// Looks up a name in a map of an inventory.
template <class Value>
[[nodiscard]] std::optional<Value> find_named(const std::map<std::string, Value>& entries,
                                              const std::string& name)
{
    const auto entry = entries.find(name);
    return entry == entries.end() ? std::nullopt : std::optional<Value>(entry->second);
}

[[nodiscard]] inline job_vitals queue_vitals(const inventory& contents, const std::string& name)
{
    return find_named(contents.queue_vitals, name).value_or(job_vitals());
}

[[nodiscard]] inline message_vitals transport_vitals(const inventory& contents,
                                                     const std::string& prefix)
{
    return find_named(contents.transport_vitals, prefix).value_or(message_vitals());
}

/// Returns the earliest due time of the jobs that are pending, or held by a key or a rate limit.
[[nodiscard]] inline std::optional<clock::wall_time> oldest_due(const inventory& contents,
                                                                const std::string& queue)
{
    const auto pending = find_named(contents.queues, queue).value_or(queue_counts()).oldest_ready;
    const auto held = queue_vitals(contents, queue).held_since;
    return held && (!pending || *held < *pending) ? held : pending;
}

/// Adds up the counts of queues; of the times, the earliest ones are kept.
[[nodiscard]] inline queue_counts sum_of(const std::map<std::string, queue_counts>& queues)
{
    const auto keep_earlier = [](auto& earliest, const auto& candidate) {
        if (candidate && (!earliest || *candidate < *earliest)) {
            earliest = candidate;
        }
    };
    queue_counts sum;
    for (const auto& [name, counts] : queues) {
        for (const counted_state& entry : counted_states) {
            sum.*entry.count += counts.*entry.count;
            sum.estimated.*entry.is_estimated |= counts.estimated.*entry.is_estimated;
        }
        sum.lapsed += counts.lapsed;
        keep_earlier(sum.oldest_ready, counts.oldest_ready);
        keep_earlier(sum.next_due, counts.next_due);
    }
    return sum;
}

/// The live workers of a queue or a transport. Those of several queues count for each.
struct worker_capacity {
    std::size_t workers = 0;
    std::size_t slots = 0;
    std::size_t busy_slots = 0;
};

template <class Predicate>
[[nodiscard]] worker_capacity capacity_where(const std::vector<worker_info>& workers,
                                             Predicate serves)
{
    worker_capacity sum;
    for (const worker_info& worker : workers) {
        if (worker.is_alive && serves(worker)) {
            ++sum.workers;
            sum.slots += worker.slots;
            sum.busy_slots += worker.busy_slots;
        }
    }
    return sum;
}

[[nodiscard]] inline worker_capacity queue_capacity(const std::vector<worker_info>& workers,
                                                    const std::string& queue)
{
    return capacity_where(workers, [&](const worker_info& worker) {
        return std::ranges::contains(worker.queues, queue);
    });
}

[[nodiscard]] inline worker_capacity transport_capacity(const std::vector<worker_info>& workers,
                                                        const std::string& prefix)
{
    return capacity_where(workers,
                          [&](const worker_info& worker) { return worker.transport == prefix; });
}

/// The default of `transport_options::prefix`. The shared format of the tables fixes it.
inline constexpr std::string_view default_transport = "harel";

/// `skein init` creates the tables of the default transport, also for those who only have jobs.
/// Overviews leave that transport out until it has had a message.
[[nodiscard]] inline bool is_unused_default(const inventory& contents, const std::string& prefix)
{
    const transport_counts& counts = contents.transports.at(prefix);
    return prefix == default_transport && counts.messages == 0 && counts.groups == 0 &&
           find_named(contents.last_seqs, prefix).value_or(0) == 0;
}

/// The name of a transport in a table. The default transport is marked, since no user has named it.
[[nodiscard]] inline std::string transport_label(const std::string& prefix)
{
    return prefix == default_transport ? prefix + " (default)" : prefix;
}

/// Orders the consumers of a stream by their offsets, then by their names.
[[nodiscard]] inline std::multimap<std::int64_t, std::string>
slowest_first(const std::map<std::string, std::int64_t>& consumers)
{
    std::multimap<std::int64_t, std::string> ranked;
    for (const auto& [name, offset] : consumers) {
        ranked.emplace(offset, name);
    }
    return ranked;
}

/// Whether a queue has a limit, a rate or a capacity.
[[nodiscard]] inline bool is_limited(const inventory& contents, const std::string& queue)
{
    queue_settings limits =
        find_named(contents.configured_queues, queue).value_or(queue_settings());
    limits.keep_finished.reset();
    limits.on_death.reset();
    return limits != queue_settings();
}

/// Whether a locked file explains a finding whose own advice would not help: workers and schedulers
/// can neither work nor report then.
[[nodiscard]] inline bool may_be_due_to_lock(const finding& problem)
{
    using enum finding_kind;
    return problem.kind == no_worker || problem.kind == backlog || problem.kind == lapsed_leases ||
           problem.kind == dead_worker || problem.kind == overdue_schedule;
}

} // namespace skein::text
