// Ordered message groups: publishing, claiming, finishing and maintenance.

#include "extension/functions/functions.hpp"

#include "core/error.hpp"
#include "extension/host.hpp"
#include "extension/options.hpp"
#include "sqlite/sql/transport/groups.hpp"
#include "sqlite/store/transport/claim.hpp"
#include "sqlite/store/transport/groups.hpp"
#include "sqlite/store/transport/inspect.hpp"
#include "sqlite/store/transport/lease_tokens.hpp"
#include "sqlite/store/transport/messages.hpp"
#include "sqlite/store/transport/repair.hpp"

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

std::string_view prefix_of(const json_options& options)
{
    return options.has("prefix") ? std::string_view(options.text("prefix")) : default_prefix;
}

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
    if (headers != "{}") {
        message.headers = headers;
    }
    host_connection& host = call.host();
    const auto publish_now = [&] {
        host.require_room(message.payload.size());
        store::publish_message(transport_to_write(host, prefix_of(options)), message);
        return host.connection().last_insert_rowid();
    };
    // The first headers of a transport create a trigger.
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
            sqlite::session& db = transport_to_write(host, prefix_of(options));
            const std::vector<store::claim_request> requests(static_cast<std::size_t>(max_count),
                                                             {worker, seconds});
            const store::claim_result result =
                store::claim_messages(db, filter, requests, host.read_exact_clock());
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
        sqlite::session& db = transport_to_read(host, options);
        const double now = host.read_exact_clock();
        if (store::has_claimable_group(db, filter, now)) {
            return now;
        }
        const std::optional<double> end =
            sqlite::sql::transport::groups::next_lapse(db, {.now = now});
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
        return store::unpark_group(transport_to_write(host, prefix_of(options)), group,
                                   host.read_exact_clock());
    }));
}

void repair(function_call& call)
{
    const json_options options = prefix_options_of(call, 0);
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
    const json_options options = prefix_options_of(call, 0);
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
    const json_options options(call, 0, groups_options, R"({"limit":50,"after":"orders"})");
    const std::int64_t limit = options.has("limit") ? options.number("limit") : 100;
    if (limit < 1) {
        options.refuse("limit", "must be at least 1");
    }
    const std::optional<std::string_view> after =
        options.has("after") ? options.text_or_null("after") : std::nullopt;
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
    call.result(host.atomically(call, [&] {
        return store::ack_message(transport_to_write(host, prefix_of(options)), fence);
    }));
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
        sqlite::session& db = transport_to_write(host, prefix_of(options));
        std::vector<const core::message_fence*> pointers;
        std::ranges::transform(fences, std::back_inserter(pointers),
                               [](const core::message_fence& fence) { return &fence; });
        return std::int64_t{std::ranges::count(store::ack_messages(db, pointers), true)};
    }));
}

void nack(function_call& call)
{
    const core::message_fence fence = message_fence_of(call);
    const double delay = call.number(3);
    const json_options options = prefix_options_of(call, 4);
    host_connection& host = call.host();
    call.result(host.atomically_anywhere([&] {
        sqlite::session& db = transport_to_write(host, prefix_of(options));
        return store::nack_message(db, fence, delay, delay > 0 ? host.read_exact_clock() : 0);
    }));
}

void extend(function_call& call)
{
    const core::message_fence fence = message_fence_of(call);
    const double seconds = lease_of(call, 3);
    const json_options options = prefix_options_of(call, 4);
    host_connection& host = call.host();
    call.result(host.atomically_anywhere([&] {
        const double now = host.read_exact_clock();
        return store::extend_message(transport_to_write(host, prefix_of(options)), fence,
                                     now + seconds, now);
    }));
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
