// The events of streams, and the offsets of their consumers.

#include "extension/functions/functions.hpp"

#include "core/json.hpp"
#include "extension/host.hpp"
#include "extension/options.hpp"
#include "extension/type_checks.hpp"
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
    require_types(db, "_honker_stream", type_checks::events,
                  {.topic = topic, .after = offset, .limit = limit});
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

} // namespace

std::vector<function> stream_functions()
{
    return {{"honker_stream_publish", {"topic", "key", "payload"}, publish_event},
            {"honker_stream_read_since", {"topic", "offset", "limit"}, read_since},
            {"honker_stream_save_offset", {"consumer", "topic", "offset"}, save_offset},
            {"honker_stream_get_offset", {"consumer", "topic"}, get_offset}};
}

} // namespace skein::extension
