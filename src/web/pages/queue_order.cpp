#include "web/pages/queue_order.hpp"

#include "text/inventories.hpp"
#include "text/states.hpp"
#include "web/html/values.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <utility>

namespace skein::web {

namespace {

struct queue_sort_key {
    std::string name;
    std::string heading;
    std::size_t queue_counts::* count = nullptr;
};

std::vector<queue_sort_key> queue_sort_keys()
{
    std::vector<queue_sort_key> keys{
        {"name", "Queue"}, {"oldest", "Oldest due"}, {"workers", "Workers"}, {"size", "Size"}};
    for (const text::counted_state& entry : text::counted_states) {
        keys.push_back({to_string(entry.state), capitalized(to_string(entry.state)), entry.count});
    }
    return keys;
}

queue_sort_key requested_sort_key(const page_context& ctx)
{
    const std::string_view name = ctx.request.query.find("sort").value_or(
        ctx.latest().queues.size() > max_shown_queues ? "pending" : "name");
    const std::vector<queue_sort_key> keys = queue_sort_keys();
    const auto key = std::ranges::find(keys, name, &queue_sort_key::name);
    if (key == keys.end()) {
        throw error(errc::invalid_argument,
                    "sort: name, a state, oldest, workers or size is accepted");
    }
    return *key;
}

/// The queue with the lowest rank comes first.
std::int64_t queue_rank(const inventory& snapshot, const queue_sort_key& key,
                        const std::string& name, const queue_counts& counts)
{
    if (key.name == "oldest") {
        return text::oldest_due(snapshot, name)
            .value_or(clock::wall_time::max())
            .time_since_epoch()
            .count();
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
    const queue_sort_key key = requested_sort_key(ctx);
    std::vector<std::pair<std::int64_t, std::string_view>> ranked;
    for (const auto& [name, counts] : ctx.latest().queues) {
        if (name.contains(ctx.request.query["name"])) {
            ranked.emplace_back(queue_rank(ctx.latest(), key, name, counts), name);
        }
    }
    std::ranges::sort(ranked);
    if (ctx.request.query.find("reverse")) {
        std::ranges::reverse(ranked);
    }
    return ranked | std::views::values | std::ranges::to<std::vector<std::string>>();
}

std::vector<column> with_sort_links(const page_context& ctx, std::vector<column> columns)
{
    const bool is_reversed = ctx.request.query.find("reverse").has_value();
    const std::vector<queue_sort_key> keys = queue_sort_keys();
    for (column& head : columns) {
        const auto key = std::ranges::find(keys, head.name, &queue_sort_key::heading);
        if (key == keys.end()) {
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
