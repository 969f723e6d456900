#pragma once

#include <skein/clock.hpp>
#include <skein/inspection/inventory.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

// How an inventory counts at a bounded cost. No counters are stored, since every enqueue, claim and
// ack would pay for them.

namespace skein::backend {

/// A transport with more messages or groups than this is estimated.
inline constexpr std::int64_t max_counted_messages = 20'000;

/// The concurrency keys of a queue with more such jobs than this are estimated.
inline constexpr std::int64_t max_counted_keyed_jobs = 100'000;

/// How many rows are read where each needs lookups of its own, such as the waits of jobs.
inline constexpr std::int64_t max_examined_rows = 5000;

/// How many priorities of an estimated queue are searched for its oldest job.
inline constexpr std::int64_t max_examined_priorities = 20;

/// How many rows each of several counts may read.
[[nodiscard]] std::int64_t share_of_counting(std::int64_t counts) noexcept;

/// For a group whose messages were counted up to one more than its share of a page.
void cap_messages(transport_group& group, std::int64_t page_limit) noexcept;

/// The number of rows in one range of an index.
struct tally {
    std::string name; ///< of the queue or the channel
    std::string part;
    std::int64_t counted = 0;
    std::optional<clock::wall_time> earliest = {}; ///< the first due time among the counted rows
    double sampled = 0;
    bool is_exact = false;

    [[nodiscard]] std::size_t count() const noexcept;
};

/// Counts in rounds. In each, the tallies that are not exact yet share a budget of rows. When a
/// round would not get twice as far as the last, a sample of the table estimates what is left.
class census {
public:
    /// Each job is in one of these parts:
    ///
    /// - "suspended", if it is; otherwise:
    /// - "pending", "held", "finished" and "dead", by its stored state;
    /// - "due" and "later", if it is stored as scheduled;
    /// - "leased" and "lapsed", if it has a worker.
    [[nodiscard]] static census of_queues(const std::vector<std::string>& names);

    /// The only part of a channel is "".
    [[nodiscard]] static census of_channels(const std::vector<std::string>& names);

    /// Returns false if there is no further round. Otherwise the engine counts each of the `open`
    /// tallies up to `limit`, and records it.
    [[nodiscard]] bool begin_round();
    [[nodiscard]] std::vector<tally*> open();
    [[nodiscard]] std::int64_t limit() const noexcept { return share_ + 1; }

    /// `rows`: how many were read. `skipped`: how many of those belong to another part.
    void record(tally& entry, std::int64_t rows, std::int64_t skipped = 0,
                std::optional<clock::wall_time> earliest = {}) const noexcept;

    /// Adds the rows that a piece of the sample stands for. Unknown names and parts are ignored.
    void add_sample(const std::string& name, const std::string& part, double rows);

    /// `holds_all`: whether a pause holds the queue's jobs although their rows do not say so.
    [[nodiscard]] queue_counts counts_of(const std::string& queue, bool holds_all) const;
    void put_channels(inventory& contents) const;

private:
    census(const std::vector<std::string>& names, const std::vector<std::string>& parts);

    std::unordered_map<std::string, std::vector<tally>> tallies_; ///< by name
    std::vector<std::string> names_; ///< in the order of the indexes, so that pages are read once
    std::int64_t share_ = 0;
};

/// Converts the row of an engine's query `estimate_transport`. Its numbers come from different
/// samples, so this also makes them agree.
template <class Row>
[[nodiscard]] transport_counts estimated_transport(const Row& row)
{
    transport_counts counts;
    counts.is_estimated = true;
    counts.messages = static_cast<std::size_t>(row.messages);
    counts.orphans = static_cast<std::size_t>(row.orphans);
    counts.ghosts = static_cast<std::size_t>(row.ghosts);
    counts.groups =
        static_cast<std::size_t>(std::min(row.groups + row.orphans - row.ghosts, row.messages));
    const std::size_t blocked = std::min(static_cast<std::size_t>(row.blocked), counts.groups);
    counts.in_flight = std::min(static_cast<std::size_t>(row.in_flight), blocked);
    counts.parked = blocked - counts.in_flight;
    counts.waiting = counts.messages - blocked;
    counts.oldest_waiting_seq = row.oldest_seq;
    counts.oldest_waiting_group = row.oldest_group;
    return counts;
}

} // namespace skein::backend
