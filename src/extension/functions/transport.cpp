// Creating, inspecting and repairing the transports of ordered message groups.

#include "extension/functions/functions.hpp"

#include "core/error.hpp"
#include "extension/host.hpp"
#include "extension/interface/arguments.hpp"
#include "extension/options.hpp"
#include "sqlite/store/transport/inspect.hpp"
#include "sqlite/store/transport/lease_tokens.hpp"
#include "sqlite/store/transport/messages.hpp"
#include "sqlite/store/transport/repair.hpp"

#include <algorithm>
#include <array>
#include <vector>

namespace skein::extension {

namespace {

constexpr std::array groups_options{"limit", "after", "prefix"};
constexpr std::array prefix_option{"prefix"};

/// The schema of a transport. Refuses a transport that the file does not have, since the prefix may
/// be misspelled. Call it inside the transaction.
store::schema existing_transport(store::file_tables& file, std::string_view prefix)
{
    store::schema transport = store::transport_schema(prefix);
    const std::vector<std::string>& missing = file.plan(transport).missing_tables;
    if (!missing.empty() &&
        std::ranges::count(missing, transport.with_prefix("harel_transport_messages")) != 0) {
        throw core::invalid_argument("prefix: the file has no tables of \"" + std::string(prefix) +
                                     "\"; skein_transport_bootstrap creates them");
    }
    return transport;
}

/// The session in which a function reads a transport. It never changes the file.
sqlite::session& transport_to_read(host_connection& host, const json_options& options)
{
    store::file_tables& file = host.prepared().tables;
    return file.to_read(existing_transport(file, prefix_of(options)));
}

void bootstrap_transport(function_call& call)
{
    bootstrap_schema(call,
                     store::transport_schema(call.count() > 0 ? call.text(0) : default_prefix));
}

void unpark(function_call& call)
{
    const std::string_view group = call.text(0);
    const json_options options(call, 1, prefix_option);
    host_connection& host = call.host();
    call.result(host.with_write_lock([&] {
        return store::unpark_group(transport_to_write(host, prefix_of(options)), group,
                                   host.read_exact_clock());
    }));
}

void repair(function_call& call)
{
    const json_options options(call, 0, prefix_option);
    host_connection& host = call.host();
    const store::repaired_groups repaired = host.atomically(call, [&] {
        return store::repair_transport(transport_to_write(host, prefix_of(options)));
    });
    call.result(
        text_of(json{{"ghosts_removed", repaired.ghosts}, {"orphans_healed", repaired.orphans}}));
}

json to_json(const store::message_counts& counts)
{
    const json oldest{{"group", counts.oldest_waiting_group},
                      {"seq", or_null(counts.oldest_waiting_seq)}};
    return {{"ghosts", counts.ghosts},
            {"groups", counts.groups},
            {"in_flight", counts.in_flight},
            {"messages", counts.messages},
            {"oldest_waiting", counts.oldest_waiting_seq ? oldest : json()},
            {"orphans", counts.orphans},
            {"parked", counts.parked},
            {"waiting", counts.waiting}};
}

void counts(function_call& call)
{
    const json_options options(call, 0, prefix_option);
    host_connection& host = call.host();
    call.result(text_of(to_json(host.in_snapshot([&] {
        return store::count_transport(transport_to_read(host, options), host.read_exact_clock());
    }))));
}

json to_json(const store::group_row& group)
{
    return {
        {"group", group.group_id},
        {"last_claimed_at", group.last_claimed_at != 0 ? json(group.last_claimed_at) : json()},
        {"messages", group.messages},
        {"priority", group.priority},
        {"routing_key", or_null(group.routing_key)},
        {"state", group.state},
        {"until", or_null(group.until)},
        {"worker", group.state == "in_flight" ? json(store::worker_of(group.locked_by)) : json()}};
}

void groups(function_call& call)
{
    const json_options options(call, 0, groups_options);
    const std::int64_t limit = options.number_or_null("limit", 1).value_or(100);
    const std::optional<std::string_view> after = options.text_or_null("after");
    host_connection& host = call.host();
    const store::group_page page = host.in_snapshot([&] {
        return store::list_groups(transport_to_read(host, options), {}, limit, after,
                                  host.read_exact_clock());
    });
    json list = json::array();
    for (const store::group_row& group : page.groups) {
        list.push_back(to_json(group));
    }
    call.result(text_of(list));
}

} // namespace

sqlite::session& transport_to_write(host_connection& host, std::string_view prefix)
{
    store::file_tables& file = host.prepared().tables;
    const store::schema transport = existing_transport(file, prefix);
    const store::upgrade_plan& plan = file.plan(transport);
    if (plan.needs_idle_connection()) {
        throw core::invalid_argument("prefix: the tables of this transport need an upgrade; run "
                                     "skein_transport_bootstrap first");
    }
    if (!plan.empty()) {
        file.upgrade(transport, host.read_clock());
    }
    return file.to_write(transport);
}

std::vector<function> transport_functions()
{
    return {{"skein_transport_bootstrap", {}, {"prefix"}, bootstrap_transport},
            {"skein_transport_unpark", {"group"}, {"options"}, unpark},
            {"skein_transport_repair", {}, {"options"}, repair},
            {"skein_transport_counts", {}, {"options"}, counts},
            {"skein_transport_groups", {}, {"options"}, groups}};
}

} // namespace skein::extension
