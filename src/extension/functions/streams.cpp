// The events of streams, and the offsets of their consumers.

#include "extension/functions/functions.hpp"

#include "core/json.hpp"
#include "core/saturating.hpp"
#include "extension/host.hpp"
#include "extension/options.hpp"

namespace skein::extension {

namespace {

store::streams& streams_of(const function_call& call)
{
    return call.host().prepared().streams;
}

void publish_event(function_call& call)
{
    const std::string_view topic = call.text(0);
    const std::optional<std::string_view> key = call.text_or_null(1);
    const std::string_view payload = call.text(2);
    core::require_json(payload);
    call.result(call.host().add(
        payload.size(), [&] { return streams_of(call).publish(topic, key, payload, call.now()); }));
}

json to_json(const store::stream_event& event, std::string_view topic)
{
    return {{"created_at", event.created_at},
            {"key", or_null(event.key)},
            {"offset", event.offset},
            {"payload", event.payload},
            {"topic", topic}};
}

void read_since(function_call& call)
{
    const std::string_view topic = call.text(0);
    const std::int64_t offset = call.integer(1);
    const std::int64_t limit = call.integer(2);
    call.host().prepared().types.events.require(topic, offset, limit);
    json events = json::array();
    for (const auto& event : streams_of(call).read_since(topic, offset, limit)) {
        events.push_back(to_json(event, topic));
    }
    call.result(text_of(events));
}

void save_offset(function_call& call)
{
    const std::string_view consumer = call.text(0);
    const std::string_view topic = call.text(1);
    call.result(streams_of(call).save_offset(consumer, topic, call.integer(2)));
}

void get_offset(function_call& call)
{
    const std::string_view consumer = call.text(0);
    call.result(streams_of(call).offset(consumer, call.text(1)));
}

void consumers(function_call& call)
{
    const std::string_view topic = call.text(0);
    call.host().prepared().types.consumers.require(topic);
    json offsets = json::object();
    for (const store::stream_consumer& consumer : streams_of(call).consumers(topic)) {
        offsets[consumer.name] = consumer.offset;
    }
    call.result(text_of(offsets));
}

void forget_consumer(function_call& call)
{
    const std::string_view consumer = call.text(0);
    call.result(streams_of(call).forget_consumer(consumer, call.text(1)));
}

void trim(function_call& call)
{
    const std::string_view topic = call.text(0);
    const retention limits = retention_of(call, 1);
    call.result(call.host().atomically(call, [&] {
        store::streams& streams = streams_of(call);
        std::int64_t count = 0;
        if (limits.older_than) {
            const std::int64_t before = core::saturating_subtract(call.now(), *limits.older_than);
            count += streams.trim_older(topic, before, no_limit);
        }
        if (const auto last = limits.keep ? streams.last_but(topic, *limits.keep) : std::nullopt) {
            count += streams.trim_through(topic, *last, no_limit);
        }
        return count;
    }));
}

void trim_passed(function_call& call)
{
    const std::string_view topic = call.text(0);
    call.result(call.host().atomically(call, [&] {
        store::streams& streams = streams_of(call);
        const std::optional<std::int64_t> last = streams.passed_by_all(topic);
        return last ? streams.trim_through(topic, *last, no_limit) : 0;
    }));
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
