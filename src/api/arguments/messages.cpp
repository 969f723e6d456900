#include "api/arguments/messages.hpp"

#include "api/arguments/common.hpp"
#include "backend/headers.hpp"
#include "core/message.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <optional>
#include <string>
#include <variant>

namespace skein::arguments {

namespace {

using message_kind = backend::message_action::kind;

core::claim_filter checked_filter(const runtime::engine& database,
                                  const message_claim_options& options)
{
    checked([&] { core::require_priority("min_priority", options.min_priority); });
    core::claim_filter filter;
    filter.min_priority = options.min_priority;
    if (const auto& accepted = options.routing.keys) {
        filter.or_without_key = options.routing.or_without_key;
        auto& keys = filter.routing_keys.emplace();
        for (const std::string_view routing_key : *accepted) {
            keys.push_back(owned_text(database, "routing.keys", routing_key));
        }
        std::ranges::sort(keys);
        const auto repeated = std::ranges::unique(keys);
        keys.erase(repeated.begin(), repeated.end());
    }
    return filter;
}

backend::message_action make_action(message_kind type, double seconds)
{
    backend::message_action action;
    action.what = type;
    action.seconds = seconds;
    return action;
}

double checked_delay(duration delay)
{
    return std::max(checked_length("delay", delay, accepted_length::any).count(), 0.0);
}

backend::new_message checked_message(std::string_view group, std::string_view payload,
                                     const publish_options& options, bool fair_turns,
                                     std::size_t length_limit)
{
    checked([&] { core::require_priority("priority", options.priority); });
    require_name("group", group, core::max_group_bytes);
    const auto routing_key = checked_key("routing_key", options.routing_key);
    require_name("routing_key", routing_key.value_or(""));
    require_room(length_limit, payload,
                 {{"group", group}, {"routing_key", routing_key.value_or("")}});
    backend::new_message message{std::string(group), std::string(payload),
                                 options.priority,   std::optional<std::string>(routing_key),
                                 fair_turns,         backend::header_text(options.headers)};
    if (const auto key = checked_key("unique.key", options.unique.key)) {
        require_name("unique.key", *key);
        message.unique_key = *key;
        message.unique_period =
            checked_length("unique.period", options.unique.period, accepted_length::more_than_zero)
                .count();
    }
    return message;
}

} // namespace

double checked_lease(duration visibility)
{
    return checked_length("visibility", visibility, accepted_length::zero_or_more).count();
}

backend::new_messages checked_messages(std::string_view group, std::string_view payload,
                                       const publish_options& options, bool fair_turns,
                                       std::size_t length_limit)
{
    backend::new_messages messages;
    messages.push_back(checked_message(group, payload, options, fair_turns, length_limit));
    return messages;
}

backend::new_messages checked_messages(range_of<new_message> range, bool fair_turns,
                                       std::size_t length_limit)
{
    std::vector<new_message> buffer;
    const std::span<const new_message> items = range.items(buffer);
    backend::new_messages messages;
    messages.reserve(items.size());
    for (const new_message& message : items) {
        messages.push_back(checked_message(message.group(), message.payload(), message.options(),
                                           fair_turns, length_limit));
    }
    return messages;
}

backend::message_claim_request checked_claim(const backend::transport& transport,
                                             std::size_t max_count,
                                             const message_claim_options& options)
{
    const runtime::engine& database = *transport.engine();
    return {.max_count = checked_max_count(max_count),
            .worker = owned_worker(database, options.worker),
            .visibility =
                options.visibility ? checked_lease(*options.visibility) : transport.visibility(),
            .renews_handles = !options.visibility && !transport.has_named_visibility(),
            .filter = checked_filter(database, options)};
}

std::shared_ptr<const backend::failure_destination>
checked_destination(const backend::transport& transport, const message_destination& destination)
{
    auto result = std::make_shared<backend::failure_destination>();
    if (const auto* const letters = std::get_if<to_dead_letters>(&destination)) {
        result->dead_letter_queue =
            transport.make_queue(owned_name("destination.queue", letters->queue));
        return result;
    }
    const auto& target = std::get<to_group>(destination);
    require_name("destination.group", target.group, core::max_group_bytes);
    const auto routing_key = checked_key("destination.routing_key", target.routing_key);
    require_name("destination.routing_key", routing_key.value_or(""));
    result->group = target.group;
    result->routing_key = routing_key;
    return result;
}

} // namespace skein::arguments

namespace skein::arguments::message_actions {

backend::message_action ack()
{
    return make_action(message_kind::ack, 0);
}

backend::message_action nack(duration delay, std::string_view error)
{
    backend::message_action action = make_action(message_kind::nack, checked_delay(delay));
    action.error = error;
    return action;
}

backend::message_action snooze(duration delay)
{
    return make_action(message_kind::snooze, checked_delay(delay));
}

backend::message_action extend(duration visibility)
{
    return make_action(message_kind::extend, checked_lease(visibility));
}

backend::message_action fail(const backend::transport& transport, std::string_view group,
                             std::string_view error, const message_destination& destination)
{
    backend::message_action action = make_action(message_kind::fail, 0);
    action.error = error;
    action.destination = checked_destination(transport, destination);
    if (!action.destination->accepts(group)) {
        throw skein::error(
            errc::invalid_argument,
            "destination: the message is already in that group; choose another group");
    }
    return action;
}

} // namespace skein::arguments::message_actions
