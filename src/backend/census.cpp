#include "backend/census.hpp"

#include <cmath>

namespace skein::backend {

std::int64_t share_of_counting(std::int64_t counts) noexcept
{
    constexpr std::int64_t budget = 100'000;
    constexpr std::int64_t smallest_share = 100;
    return std::max(budget / counts, smallest_share);
}

void cap_messages(transport_group& group, std::int64_t page_limit) noexcept
{
    const auto share = static_cast<std::size_t>(share_of_counting(page_limit));
    group.has_more_messages = group.messages > share;
    group.messages = std::min(group.messages, share);
}

std::size_t tally::count() const noexcept
{
    const std::int64_t estimate = std::llround(sampled);
    return static_cast<std::size_t>(std::max(counted, estimate));
}

census::census(const std::vector<std::string>& names, const std::vector<std::string>& parts)
    : names_(names)
{
    for (const std::string& name : names) {
        for (const std::string& part : parts) {
            tallies_[name].push_back({.name = name, .part = part});
        }
    }
}

census census::of_queues(const std::vector<std::string>& names)
{
    return {
        names,
        {"pending", "due", "later", "held", "suspended", "leased", "lapsed", "finished", "dead"}};
}

census census::of_channels(const std::vector<std::string>& names)
{
    return {names, {std::string()}};
}

bool census::begin_round()
{
    const std::int64_t remaining = std::ssize(open());
    if (remaining == 0 || share_of_counting(remaining) < 2 * share_) {
        return false;
    }
    share_ = share_of_counting(remaining);
    return true;
}

std::vector<tally*> census::open()
{
    std::vector<tally*> entries;
    for (const std::string& name : names_) {
        for (tally& entry : tallies_.at(name)) {
            if (!entry.is_exact) {
                entries.push_back(&entry);
            }
        }
    }
    return entries;
}

void census::record(tally& entry, std::int64_t rows, std::int64_t skipped,
                    std::optional<clock::wall_time> earliest) const noexcept
{
    entry.counted = rows - skipped;
    entry.earliest = earliest;
    entry.is_exact = rows < limit();
}

void census::add_sample(const std::string& name, const std::string& part, double rows)
{
    const auto named = tallies_.find(name);
    if (named == tallies_.end()) {
        return;
    }
    for (tally& entry : named->second) {
        if (!entry.is_exact && entry.part == part) {
            entry.sampled += rows;
        }
    }
}

queue_counts census::counts_of(const std::string& queue, bool holds_all) const
{
    const auto add = [&](const std::string& part, std::size_t& sum, bool& is_estimated) {
        const tally& entry = *std::ranges::find(tallies_.at(queue), part, &tally::part);
        sum += entry.count();
        is_estimated = is_estimated || !entry.is_exact;
        return entry.earliest;
    };
    queue_counts counts;
    estimated_counts& estimated = counts.estimated;
    if (holds_all) {
        for (const char* part : {"pending", "due", "later"}) {
            add(part, counts.held, estimated.held);
        }
    } else {
        const auto pending = add("pending", counts.pending, estimated.pending);
        const auto due = add("due", counts.pending, estimated.pending);
        counts.oldest_ready = !pending || (due && *due < *pending) ? due : pending;
        counts.next_due = add("later", counts.scheduled, estimated.scheduled);
    }
    add("held", counts.held, estimated.held);
    add("suspended", counts.suspended, estimated.suspended);
    add("lapsed", counts.lapsed, estimated.processing);
    counts.processing = counts.lapsed;
    add("leased", counts.processing, estimated.processing);
    add("finished", counts.finished, estimated.finished);
    add("dead", counts.dead, estimated.dead);
    return counts;
}

void census::put_channels(inventory& contents) const
{
    for (const std::string& name : names_) {
        const tally& entry = tallies_.at(name).front();
        contents.channels[entry.name] = entry.count();
        if (!entry.is_exact) {
            contents.estimated_channels.insert(entry.name);
        }
    }
}

} // namespace skein::backend
