// The events of streams, and the offsets of their consumers.

#include "extension/functions/functions.hpp"

#include "core/json.hpp"
#include "core/saturating.hpp"
#include "extension/host.hpp"
#include "extension/options.hpp"
#include "sqlite/store/streams.hpp"

namespace skein::extension {

namespace {

namespace stream_sql = sqlite::sql::streams;

void publish_event(function_call& call)
{
    const std::string_view topic = call.text(0);
    const std::optional<std::string_view> key = call.text_or_null(1);
    const std::string_view payload = call.text(2);
    core::require_json(payload);
    call.result(call.host().add(payload.size(), [&] {
        return store::append(call.host().tables(), store::log_kind::events,
                             {.name = topic, .payload = payload, .key = key}, call.now());
    }));
}

json to_json(const sqlite::sql::log::entry_row& event, std::string_view topic)
{
    return {{"created_at", event.created_at},
            {"key", or_null(event.key)},
            {"offset", event.number},
            {"payload", event.payload},
            {"topic", topic}};
}

void read_since(function_call& call)
{
    const std::string_view topic = call.text(0);
    const std::int64_t offset = call.integer(1);
    const std::int64_t limit = call.integer(2);
    sqlite::session& db = call.host().tables_to_read();
    require_types(db, type_checks::events, {.topic = topic, .after = offset, .limit = limit});
    json events = json::array();
    for (const auto& event :
         sqlite::sql::log::read_events(db, {.name = topic, .after = offset, .limit = limit})) {
        events.push_back(to_json(event, topic));
    }
    call.result(text_of(events));
}

void save_offset(function_call& call)
{
    const std::string_view consumer = call.text(0);
    const std::string_view topic = call.text(1);
    const std::int64_t offset = call.integer(2);
    call.result(call.host().with_write_lock([&] {
        return stream_sql::save_offset(call.host().tables(),
                                       {.consumer = consumer, .topic = topic, .offset = offset}) ==
               1;
    }));
}

void get_offset(function_call& call)
{
    const std::string_view consumer = call.text(0);
    const std::string_view topic = call.text(1);
    call.result(store::saved_offset(call.host().tables_to_read(), consumer, topic).value_or(0));
}

void consumers(function_call& call)
{
    const std::string_view topic = call.text(0);
    sqlite::session& db = call.host().tables_to_read();
    require_types(db, type_checks::consumers, {.topic = topic});
    json offsets = json::object();
    for (const auto& consumer : stream_sql::list_consumers(db, {.topic = topic})) {
        offsets[consumer.name] = consumer.offset;
    }
    call.result(text_of(offsets));
}

void forget_consumer(function_call& call)
{
    const std::string_view consumer = call.text(0);
    const std::string_view topic = call.text(1);
    call.result(call.host().with_write_lock([&] {
        return stream_sql::delete_consumer(call.host().tables(),
                                           {.consumer = consumer, .topic = topic}) == 1;
    }));
}

void trim(function_call& call)
{
    const std::string_view topic = call.text(0);
    const retention limits = retention_of(call, 1);
    call.result(call.host().atomically(call, [&] {
        sqlite::session& db = call.host().tables();
        std::int64_t count = 0;
        if (limits.older_than) {
            const std::int64_t before = core::saturating_subtract(call.now(), *limits.older_than);
            count += store::trim_older(db, topic, before, no_limit, call.now());
        }
        if (limits.keep) {
            if (const auto last =
                    stream_sql::last_but(db, {.topic = topic, .kept = *limits.keep})) {
                count += stream_sql::delete_through(
                    db, {.topic = topic, .offset = *last, .limit = no_limit});
            }
        }
        return count;
    }));
}

void trim_passed(function_call& call)
{
    const std::string_view topic = call.text(0);
    call.result(call.host().atomically(
        call, [&] { return store::trim_consumed(call.host().tables(), topic, no_limit); }));
}

} // namespace

std::vector<function> stream_functions()
{
    return {{"honker_stream_publish", {"topic", "key", "payload"}, publish_event},
            {"honker_stream_read_since", {"topic", "offset", "limit"}, read_since},
            {"honker_stream_save_offset", {"consumer", "topic", "offset"}, save_offset},
            {"honker_stream_get_offset", {"consumer", "topic"}, get_offset},
            {"skein_stream_consumers", {"topic"}, consumers},
            {"skein_stream_forget_consumer", {"consumer", "topic"}, forget_consumer},
            {"skein_stream_trim", {"topic", "older_than_s", "keep"}, trim},
            {"skein_stream_trim_passed", {"topic"}, trim_passed}};
}

} // namespace skein::extension
