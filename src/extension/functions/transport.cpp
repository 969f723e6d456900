// Ordered message groups: publishing, claiming, finishing and maintenance.

#include "extension/functions/functions.hpp"

#include "core/error.hpp"
#include "extension/host.hpp"
#include "extension/options.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <vector>

namespace skein::extension {

namespace {

/// The most messages that one call claims.
constexpr std::int64_t max_claim_count = 1000;

constexpr std::array publish_options{"priority", "routing_key", "fair_turns", "headers", "prefix"};
constexpr std::array claim_options{"min_priority", "routing_keys", "or_without_key", "prefix"};
constexpr std::array groups_options{"limit", "after", "prefix"};
constexpr std::array prefix_option{"prefix"};

constexpr std::string_view default_prefix = "harel";

/// The options of the functions that have only `prefix`.
json_options prefix_options_of(const function_call& call, std::size_t index)
{
    return {call, index, prefix_option, R"({"prefix":"harel"})"};
}

/// Reads the length of a lease in seconds: 0 or more, with or without a fraction.
double lease_of(const function_call& call, std::size_t index)
{
    const double seconds = call.number(index);
    if (seconds < 0) {
        throw core::invalid_argument("seconds: a lease of " + std::to_string(seconds) +
                                     " is not accepted; 0 and more is");
    }
    return seconds;
}

/// The transport that the option `prefix` names. Call it inside the transaction.
open_transport& transport_of(host_connection& host, const json_options& options)
{
    return host.prepared().transports.get(
        options.has("prefix") ? std::string_view(options.text("prefix")) : default_prefix);
}

void bootstrap_transport(function_call& call)
{
    const store::transport_names names(call.count() > 0 ? call.text(0) : default_prefix);
    host_connection& host = call.host();
    const bool is_complete =
        store::inspect_transport(host.connection(), names) == store::schema_state::complete &&
        !store::has_outdated_triggers(host.connection(), names);
    call.result(is_complete || host.atomically(call, [&] {
        store::create_transport(host.connection(), names);
        return true;
    }));
}

int priority_of(const json_options& options, const char* name)
{
    if (!options.has(name)) {
        return 0;
    }
    const std::int64_t priority = options.number(name);
    core::require_priority(name, priority);
    return static_cast<int>(priority);
}

void publish(function_call& call)
{
    store::new_message message;
    message.group_id = call.text(0);
    message.payload = call.text(1);
    const json_options options(call, 2, publish_options, R"({"priority":2,"routing_key":"mail"})");
    message.priority = priority_of(options, "priority");
    if (options.has("routing_key")) {
        message.routing_key = options.text_or_null("routing_key");
    }
    message.takes_last_turn = options.has("fair_turns") && options.flag("fair_turns");
    const std::string headers = options.has_value("headers") ? options.headers("headers") : "{}";
    host_connection& host = call.host();
    const auto publish_now = [&] {
        host.require_room(message.payload.size());
        store::transport& messages = transport_of(host, options).messages;
        if (headers != "{}") {
            messages.create_metadata_table();
            message.headers = headers;
        }
        messages.publish(message);
        return host.connection().last_insert_rowid();
    };
    // The first headers in a file create a table.
    call.result(headers == "{}" ? host.atomically_anywhere(publish_now)
                                : host.atomically(call, publish_now));
}

/// The options of functions that look for messages.
json_options claim_options_of(const function_call& call, std::size_t index)
{
    return {call, index, claim_options, R"({"min_priority":2,"routing_keys":["mail"]})"};
}

core::claim_filter filter_of(const json_options& options)
{
    core::claim_filter filter;
    filter.min_priority = priority_of(options, "min_priority");
    if (options.has("routing_keys")) {
        filter.routing_keys = options.texts_or_null("routing_keys");
    }
    filter.or_without_key = options.has("or_without_key") && options.flag("or_without_key");
    return filter;
}

json to_json(const core::claimed_message& message)
{
    json object{{"group", message.fence.group_id},
                {"leased_until", message.expires_at},
                {"payload", message.payload},
                {"seq", message.fence.seq},
                {"token", message.fence.locked_by}};
    add_headers(object, message.metadata.headers);
    return object;
}

/// Refuses a result that is too long for SQLite while the claims can still be undone.
std::string result_of(const function_call& call, const store::claim_result& claimed)
{
    json messages = json::array();
    for (const core::claimed_message& message : claimed.messages) {
        messages.push_back(to_json(message));
    }
    std::string text = text_of(messages);
    if (text.size() > call.host().connection().length_limit()) {
        throw core::invalid_argument("n: " + std::to_string(claimed.messages.size()) +
                                     " messages are longer than SQLite's longest text; fewer"
                                     " may fit");
    }
    return text;
}

void require_count(std::int64_t max_count)
{
    if (max_count < 1 || max_count > max_claim_count) {
        throw core::invalid_argument("n: " + std::to_string(max_count) + " is not accepted; 1 to " +
                                     std::to_string(max_claim_count) + " is");
    }
}

void claim(function_call& call)
{
    const std::string_view worker = call.text(0);
    const std::int64_t max_count = call.integer(1);
    const double seconds = lease_of(call, 2);
    const json_options options = claim_options_of(call, 3);
    const core::claim_filter filter = filter_of(options);
    require_count(max_count);
    host_connection& host = call.host();
    std::string claimed;
    bool is_done = false;
    while (!is_done) { // a claim that must repair many groups takes several transactions
        claimed = host.atomically(call, [&] {
            store::transport& messages = transport_of(host, options).messages;
            const std::vector<store::claim_request> requests(static_cast<std::size_t>(max_count),
                                                             {worker, seconds});
            const store::claim_result result =
                messages.claim(filter, requests, host.read_exact_clock());
            is_done = result.is_finished || !result.messages.empty();
            return result_of(call, result);
        });
    }
    call.result(claimed);
}

/// The resolution of SQLite's clock, in seconds. A lease or a delay still holds at its very end, so
/// a message is due one step later.
constexpr double clock_step = 0.001;

void next_due(function_call& call)
{
    const json_options options = claim_options_of(call, 0);
    const core::claim_filter filter = filter_of(options);
    host_connection& host = call.host();
    const std::optional<double> due = host.in_snapshot([&]() -> std::optional<double> {
        store::transport& messages = transport_of(host, options).messages;
        const double now = host.read_exact_clock();
        if (messages.has_work(filter, now)) {
            return now;
        }
        const std::optional<double> end = messages.next_lapse(now);
        return end ? std::optional(*end + clock_step) : std::nullopt;
    });
    if (due) {
        call.result(*due);
    } else {
        call.result_null();
    }
}

void unpark(function_call& call)
{
    const std::string_view group = call.text(0);
    const json_options options = prefix_options_of(call, 1);
    host_connection& host = call.host();
    call.result(host.with_write_lock([&] {
        return transport_of(host, options).messages.unpark(group, host.read_exact_clock());
    }));
}

void repair(function_call& call)
{
    const json_options options = prefix_options_of(call, 0);
    host_connection& host = call.host();
    const store::repaired_groups repaired =
        host.atomically(call, [&] { return transport_of(host, options).repair.run(); });
    call.result(
        text_of(json{{"ghosts_removed", repaired.ghosts}, {"orphans_healed", repaired.orphans}}));
}

json to_json(const store::message_counts& counts)
{
    const auto& oldest = counts.oldest_waiting;
    return {{"ghosts", counts.ghosts},
            {"groups", counts.groups},
            {"in_flight", counts.in_flight},
            {"messages", counts.messages},
            {"oldest_waiting",
             oldest ? json{{"group", oldest->group_id}, {"seq", oldest->seq}} : json()},
            {"orphans", counts.orphans},
            {"parked", counts.parked},
            {"waiting", counts.messages - counts.in_flight - counts.parked}};
}

void counts(function_call& call)
{
    const json_options options = prefix_options_of(call, 0);
    host_connection& host = call.host();
    call.result(text_of(to_json(host.in_snapshot(
        [&] { return transport_of(host, options).inspection.counts(host.read_exact_clock()); }))));
}

json to_json(const store::inspected_group& group)
{
    const bool is_parked = group.lock && group.lock->locked_by == core::parked_marker;
    const bool is_in_flight = group.lock && !is_parked;
    return {{"group", group.group_id},
            {"last_claimed_at", group.last_claimed_at != 0 ? json(group.last_claimed_at) : json()},
            {"messages", group.messages},
            {"priority", group.priority},
            {"routing_key", or_null(group.routing_key)},
            {"state", is_parked      ? "parked"
                      : is_in_flight ? "in_flight"
                                     : "free"},
            {"until", group.lock ? json(group.lock->expiry) : json()},
            {"worker", is_in_flight ? json(store::worker_of(group.lock->locked_by)) : json()}};
}

void groups(function_call& call)
{
    const json_options options(call, 0, groups_options, R"({"limit":50,"after":"orders"})");
    const std::int64_t limit = options.has("limit") ? options.number("limit") : 100;
    if (limit < 1) {
        options.refuse("limit", "must be at least 1");
    }
    const std::optional<std::string_view> after =
        options.has("after") ? options.text_or_null("after") : std::nullopt;
    host_connection& host = call.host();
    const store::group_page page = host.in_snapshot([&] {
        return transport_of(host, options)
            .inspection.groups({}, limit, after, host.read_exact_clock());
    });
    json list = json::array();
    for (const store::inspected_group& group : page.groups) {
        list.push_back(to_json(group));
    }
    call.result(text_of(list));
}

/// Reads the first three arguments. A fence is the same here and in C++, see `message::detach`.
core::message_fence message_fence_of(const function_call& call)
{
    return {call.integer(0), std::string(call.text(1)), std::string(call.text(2))};
}

void ack_message(function_call& call)
{
    const core::message_fence fence = message_fence_of(call);
    const json_options options = prefix_options_of(call, 3);
    host_connection& host = call.host();
    call.result(
        host.atomically(call, [&] { return transport_of(host, options).messages.ack(fence); }));
}

/// Ignores other members, so that the result of a claim can be passed as it is.
std::vector<core::message_fence> fences_in(std::string_view text)
{
    const json list = json::parse(text, nullptr, false);
    const auto has = [](const json& element, const char* name, auto has_type) {
        return element.contains(name) && (element.at(name).*has_type)();
    };
    const auto is_fence = [&](const json& element) {
        return element.is_object() && has(element, "seq", &json::is_number_integer) &&
               has(element, "group", &json::is_string) && has(element, "token", &json::is_string);
    };
    if (!list.is_array() || !std::ranges::all_of(list, is_fence)) {
        throw core::invalid_argument("fences must be a JSON array of objects with seq, group and"
                                     " token, as skein_transport_claim returns them");
    }
    std::vector<core::message_fence> fences;
    for (const json& element : list) {
        fences.push_back({element.at("seq"), element.at("group"), element.at("token")});
    }
    return fences;
}

void ack_messages(function_call& call)
{
    const std::string_view text = call.text(0);
    const json_options options = prefix_options_of(call, 1);
    const std::vector<core::message_fence> fences = fences_in(text);
    host_connection& host = call.host();
    call.result(host.atomically(call, [&] {
        store::transport& messages = transport_of(host, options).messages;
        std::vector<const core::message_fence*> pointers;
        std::ranges::transform(fences, std::back_inserter(pointers),
                               [](const core::message_fence& fence) { return &fence; });
        return std::int64_t{std::ranges::count(messages.ack(pointers), true)};
    }));
}

void nack(function_call& call)
{
    const core::message_fence fence = message_fence_of(call);
    const double delay = call.number(3);
    const json_options options = prefix_options_of(call, 4);
    host_connection& host = call.host();
    call.result(host.with_write_lock([&] {
        store::transport& messages = transport_of(host, options).messages;
        return delay > 0 ? messages.park(fence, host.read_exact_clock() + delay)
                         : messages.release(fence);
    }));
}

void extend(function_call& call)
{
    const core::message_fence fence = message_fence_of(call);
    const double seconds = lease_of(call, 3);
    const json_options options = prefix_options_of(call, 4);
    host_connection& host = call.host();
    call.result(host.with_write_lock([&] {
        return transport_of(host, options)
            .messages.extend(fence, host.read_exact_clock() + seconds);
    }));
}

} // namespace

std::vector<function> transport_functions()
{
    return {{"skein_transport_bootstrap", {}, bootstrap_transport},
            {"skein_transport_bootstrap", {"prefix"}, bootstrap_transport},
            {"skein_transport_publish", {"group", "payload"}, publish},
            {"skein_transport_publish", {"group", "payload", "options"}, publish},
            {"skein_transport_claim", {"worker", "n", "seconds"}, claim},
            {"skein_transport_claim", {"worker", "n", "seconds", "options"}, claim},
            {"skein_transport_next_due", {}, next_due},
            {"skein_transport_next_due", {"options"}, next_due},
            {"skein_transport_unpark", {"group"}, unpark},
            {"skein_transport_unpark", {"group", "options"}, unpark},
            {"skein_transport_repair", {}, repair},
            {"skein_transport_repair", {"options"}, repair},
            {"skein_transport_counts", {}, counts},
            {"skein_transport_counts", {"options"}, counts},
            {"skein_transport_groups", {}, groups},
            {"skein_transport_groups", {"options"}, groups},
            {"skein_transport_ack", {"seq", "group", "token"}, ack_message},
            {"skein_transport_ack", {"seq", "group", "token", "options"}, ack_message},
            {"skein_transport_ack_batch", {"fences"}, ack_messages},
            {"skein_transport_ack_batch", {"fences", "options"}, ack_messages},
            {"skein_transport_nack", {"seq", "group", "token", "delay_s"}, nack},
            {"skein_transport_nack", {"seq", "group", "token", "delay_s", "options"}, nack},
            {"skein_transport_extend", {"seq", "group", "token", "seconds"}, extend},
            {"skein_transport_extend", {"seq", "group", "token", "seconds", "options"}, extend}};
}

} // namespace skein::extension
