#include "api/arguments/streams.hpp"

#include "api/arguments/common.hpp"
#include "backend/headers.hpp"
#include "core/json.hpp"
#include "runtime/time.hpp"

#include <skein/error.hpp>

#include <optional>
#include <string>
#include <variant>

namespace skein::arguments {

namespace {

backend::new_event checked_event(std::string_view topic, std::string_view payload,
                                 const event_options& options, std::size_t length_limit)
{
    require_name("topic", topic);
    const auto key = checked_key("key", options.key);
    require_room(length_limit, payload, {{"key", key.value_or("")}, {"topic", topic}});
    checked([&] { core::require_json(payload); });
    return {std::optional<std::string>(key), std::string(payload),
            backend::header_text(options.headers)};
}

} // namespace

backend::new_events checked_events(std::string_view topic, std::string_view payload,
                                   const event_options& options, std::size_t length_limit)
{
    backend::new_events result;
    result.push_back(checked_event(topic, payload, options, length_limit));
    return result;
}

backend::new_events checked_events(std::string_view topic, range_of<new_event> range,
                                   std::size_t length_limit)
{
    std::vector<new_event> buffer;
    const std::span<const new_event> events = range.items(buffer);
    backend::new_events result;
    result.reserve(events.size());
    for (const new_event& event : events) {
        result.push_back(checked_event(topic, event.payload(), event.options(), length_limit));
    }
    return result;
}

backend::new_event checked_notification(std::string_view channel, std::string_view payload,
                                        const notification_options& options,
                                        std::size_t length_limit)
{
    std::optional<std::string> stored_headers = backend::header_text(options.headers);
    require_name("channel", channel);
    require_room(length_limit, payload, {{"channel", channel}});
    checked([&] { core::require_json(payload); });
    return {std::nullopt, std::string(payload), std::move(stored_headers)};
}

backend::event_filter checked_filter(const runtime::engine& database, const event_filter& filter)
{
    backend::event_filter result;
    result.key = owned_condition(database, "key", checked_key("key", filter.key));
    if (filter.created_since) {
        result.created_since = runtime::to_seconds_or_later(*filter.created_since);
    }
    return result;
}

backend::consumer_origin checked_origin(const consumer_options& options)
{
    if (const auto* const after = std::get_if<after_offset>(&options.start)) {
        return {.after = after->offset};
    }
    switch (std::get<consumer_start>(options.start)) {
    case consumer_start::saved_or_first:
        return {};
    case consumer_start::saved_or_end:
        return {.starts_at_end = true};
    case consumer_start::first:
        return {.ignores_saved = true};
    case consumer_start::end:
        return {.ignores_saved = true, .starts_at_end = true};
    }
    throw error(errc::invalid_argument, "start: not a value of consumer_start");
}

backend::event_limits checked_event_limits(const event_retention& limits)
{
    if (!limits.older_than && !limits.keep && !limits.passed_by_all) {
        throw error(errc::invalid_argument,
                    "older_than, keep, passed_by_all: none is given; set at least one of them");
    }
    return {checked_age(limits.older_than), checked_keep(limits.keep), limits.passed_by_all};
}

} // namespace skein::arguments
