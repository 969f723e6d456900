#include "sqlite/store/transport/inspect.hpp"

#include "core/message.hpp"
#include "core/saturating.hpp"
#include "sqlite/sql/transport/inspect.hpp"
#include "sqlite/store/slices.hpp"

#include <algorithm>
#include <utility>

namespace skein::sqlite::store {

namespace {

/// Adapts a query to the transport's prefix, and to a file with an older table of groups or none.
std::string group_query(std::string_view query, const transport_names& names,
                        const transport_layout& layout)
{
    constexpr std::string_view table = "harel_transport_groups";
    if (layout.has_messages && !layout.has_groups) {
        return names.in(substitute(query, table, sql::transport::inspect::no_groups));
    }
    if (!layout.has_routing_keys) {
        return names.in(substitute(query, table, sql::transport::inspect::groups_with_routing_key));
    }
    return names.in(query);
}

/// The state as `read_group` spells it.
std::optional<std::string_view> state_name(std::optional<head_state> state)
{
    if (!state) {
        return std::nullopt;
    }
    return state == head_state::free ? "free" : state == head_state::leased ? "leased" : "parked";
}

} // namespace

transport_inspection::transport_inspection(sqlite::connection connection,
                                           const transport_names& names,
                                           const transport_layout& layout)
    : count_messages_(connection,
                      group_query(sql::transport::inspect::count_messages, names, layout)),
      count_rows_(connection,
                  group_query(sql::transport::inspect::count_group_rows, names, layout)),
      count_groups_(connection, group_query(sql::transport::inspect::count_groups, names, layout)),
      find_oldest_(connection, group_query(sql::transport::inspect::oldest_waiting, names, layout)),
      read_names_(connection, group_query(sql::transport::inspect::list_names, names, layout)),
      read_group_(connection, group_query(sql::transport::inspect::read_group, names, layout))
{
}

message_counts transport_inspection::counts(double now)
{
    message_counts counts;
    counts.messages = count_messages_.start().single_integer().value_or(0);
    if (sqlite::execution row = count_groups_.start(now, core::parked_marker); row.step()) {
        using column = sql::transport::inspect::count_groups_columns;
        counts.groups = row.integer(column::groups);
        counts.in_flight = row.integer(column::in_flight);
        counts.parked = row.integer(column::parked);
        counts.orphans = row.integer(column::orphans);
    }
    const std::int64_t group_rows = count_rows_.start().single_integer().value_or(0);
    counts.ghosts = group_rows - (counts.groups - counts.orphans);
    if (sqlite::execution row = find_oldest_.start(now); row.step()) {
        using column = sql::transport::inspect::oldest_waiting_columns;
        counts.oldest_waiting = {row.integer(column::seq), std::string(row.text(column::group_id))};
    }
    return counts;
}

group_page transport_inspection::groups(const group_filter& filter, std::int64_t limit,
                                        std::optional<std::string_view> after, double now)
{
    using column = sql::transport::inspect::list_names_columns;
    const bool selects_all = !filter.state && !filter.min_priority && !filter.routing_key;
    const std::int64_t scan_limit =
        selects_all ? limit : core::saturating_add(limit, max_skipped_rows);
    const std::string_view first = std::max(filter.name_prefix, after.value_or(""));
    group_page page;
    std::int64_t skipped = 0;
    sqlite::execution names = read_names_.start(scan_limit, first, after);
    while (names.step()) {
        std::string name(names.text(column::group_id));
        if (!name.starts_with(filter.name_prefix)) {
            break;
        }
        if (auto group = find_group(names.integer(column::rowid), name, filter, now)) {
            page.groups.push_back(*std::move(group));
        } else {
            ++skipped;
        }
        if (static_cast<std::int64_t>(page.groups.size()) == limit || skipped == max_skipped_rows) {
            page.next = std::move(name);
            break;
        }
    }
    return page;
}

std::optional<inspected_group> transport_inspection::find_group(std::int64_t rowid,
                                                                std::string name,
                                                                const group_filter& filter,
                                                                double now)
{
    using column = sql::transport::inspect::read_group_columns;
    sqlite::execution row =
        read_group_.start(rowid, now, core::parked_marker, state_name(filter.state),
                          filter.min_priority, filter.routing_key);
    if (!row.step()) {
        return std::nullopt;
    }
    inspected_group group;
    group.group_id = std::move(name);
    group.priority = row.integer(column::priority);
    group.routing_key = row.optional_text(column::routing_key);
    group.last_claimed_at = row.real(column::last_claimed_at);
    group.messages = row.integer(column::messages);
    if (row.integer(column::is_locked) != 0) {
        group.lock = {std::string(row.text(column::locked_by)), row.real(column::lock_expiry)};
    }
    return group;
}

} // namespace skein::sqlite::store
