#include "web/pages/queue_order.hpp"

#include "text/inventories.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

namespace skein::web {

namespace {

struct queue_sort_key {
    std::string_view name;
    std::string_view heading;
    std::size_t queue_counts::* count = nullptr;
};

constexpr std::array<queue_sort_key, 8> queue_sort_keys{{
    {"name", "Queue"},
    {"pending", "Pending", &queue_counts::pending},
    {"processing", "Processing", &queue_counts::processing},
    {"scheduled", "Scheduled", &queue_counts::scheduled},
    {"dead", "Dead", &queue_counts::dead},
    {"oldest", "Oldest pending"},
    {"workers", "Workers"},
    {"size", "Size"},
}};

const queue_sort_key& requested_sort_key(const page_context& ctx)
{
    const std::string_view name = ctx.request.query.find("sort").value_or(
        ctx.latest().queues.size() > max_shown_queues ? "pending" : "name");
    const auto key = std::ranges::find(queue_sort_keys, name, &queue_sort_key::name);
    if (key == queue_sort_keys.end()) {
        throw error(errc::invalid_argument, "sort: name, pending, processing, scheduled, dead, "
                                            "oldest, workers or size is accepted");
    }
    return *key;
}

/// The queue with the lowest rank comes first.
std::int64_t queue_rank(const inventory& snapshot, const queue_sort_key& key,
                        const std::string& name, const queue_counts& counts)
{
    if (key.name == "oldest") {
        return counts.oldest_ready.value_or(clock::wall_time::max()).time_since_epoch().count();
    }
    if (key.name == "workers") {
        return -static_cast<std::int64_t>(text::queue_capacity(snapshot.workers, name).workers);
    }
    if (key.name == "size") {
        return -static_cast<std::int64_t>(text::queue_vitals(snapshot, name).payload_bytes);
    }
    return key.count == nullptr ? 0 : -static_cast<std::int64_t>(counts.*key.count);
}

} // namespace

std::vector<std::string> sorted_queue_names(const page_context& ctx)
{
    const queue_sort_key& key = requested_sort_key(ctx);
    std::vector<std::pair<std::int64_t, std::string_view>> ranked;
    for (const auto& [name, counts] : ctx.latest().queues) {
        if (name.find(ctx.request.query["name"]) != std::string::npos) {
            ranked.emplace_back(queue_rank(ctx.latest(), key, name, counts), name);
        }
    }
    std::ranges::sort(ranked);
    if (ctx.request.query.find("reverse")) {
        std::ranges::reverse(ranked);
    }
    std::vector<std::string> names;
    names.reserve(ranked.size());
    for (const auto& entry : ranked) {
        names.emplace_back(entry.second);
    }
    return names;
}

std::vector<column> with_sort_links(const page_context& ctx, std::vector<column> columns)
{
    const bool is_reversed = ctx.request.query.find("reverse").has_value();
    for (column& head : columns) {
        const auto key = std::ranges::find(queue_sort_keys, head.name, &queue_sort_key::heading);
        if (key == queue_sort_keys.end()) {
            continue;
        }
        const bool is_current = key->name == requested_sort_key(ctx).name;
        const form query = ctx.request.query.with("sort", key->name)
                               .with("reverse", is_current && !is_reversed ? "1" : "");
        head.sort_address = url("", query) + "#queues";
        if (is_current) {
            head.order = (key->name == "name") != is_reversed ? "ascending" : "descending";
        }
    }
    return columns;
}

} // namespace skein::web
