#include "sqlite/store/transport/inspect.hpp"

#include "core/message.hpp"
#include "core/saturating.hpp"
#include "sqlite/store/slices.hpp"

#include <algorithm>
#include <utility>

namespace skein::sqlite::store {

message_counts count_transport(session& db, double now)
{
    return sql::transport::inspect::count_all(db, {.now = now, .parked = core::parked_marker})
        .value_or(message_counts());
}

group_page list_groups(session& db, const group_filter& filter, std::int64_t limit,
                       std::optional<std::string_view> after, double now)
{
    const bool selects_all = !filter.state && !filter.min_priority && !filter.routing_key;
    const std::int64_t scan_limit =
        selects_all ? limit : core::saturating_add(limit, max_skipped_rows);
    const std::string_view first = std::max(filter.name_prefix, after.value_or(""));
    group_page page;
    std::int64_t skipped = 0;
    auto names = sql::transport::inspect::list_names.open(
        db, {.first = first, .excluded = after, .limit = scan_limit});
    while (auto row = names.next()) {
        if (!row->group_id.starts_with(filter.name_prefix)) {
            break;
        }
        std::optional<group_row> group =
            sql::transport::inspect::read_group(db, {.rowid = row->number,
                                                     .now = now,
                                                     .parked = core::parked_marker,
                                                     .state = filter.state,
                                                     .min_priority = filter.min_priority,
                                                     .routing_key = filter.routing_key,
                                                     .max_messages = filter.max_messages});
        if (group) {
            page.groups.push_back(*std::move(group));
        } else {
            ++skipped;
        }
        if (static_cast<std::int64_t>(page.groups.size()) == limit || skipped == max_skipped_rows) {
            page.next = std::move(row->group_id);
            break;
        }
    }
    return page;
}

} // namespace skein::sqlite::store
