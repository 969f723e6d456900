// `new_job`, `new_message` and `new_event`. Each keeps its options in a form of its own, which has
// no pointers to repair after a move, and no room for keys that it does not have.

#include <skein/parameters.hpp>
#include <skein/payload.hpp>
#include <skein/queue.hpp>
#include <skein/stream_event.hpp>
#include <skein/transport.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace skein::inline v1_0 {

namespace {

std::string owned_payload(const new_payload& payload)
{
    std::string buffer;
    const std::string_view text = payload.text(buffer);
    if (buffer.empty()) {
        buffer = text;
    }
    return buffer;
}

/// Of a key that is too long, only the length is known, by which the call refuses it.
std::optional<std::string> stored_key(const optional_key& key)
{
    if (!key) {
        return std::nullopt;
    }
    return key->size() > text_copy::max_size ? std::string(key->size(), '?') : std::string(*key);
}

headers stored_headers(const headers* values)
{
    return values != nullptr ? *values : headers();
}

const headers* pointer_to(const headers& values) noexcept
{
    return values.empty() ? nullptr : &values;
}

} // namespace

new_job::new_job(const new_payload& payload, const enqueue_options& options)
    : payload_(owned_payload(payload)),
      options_{.due = options.due,
               .priority = options.priority,
               .expires_in = options.expires_in,
               .max_attempts = options.max_attempts,
               .period = options.unique.period,
               .max_wait = options.unique.max_wait,
               .limit = options.concurrency.limit,
               .holds_while_running = options.unique.holds_while_running,
               .replaces_payload = options.unique.replaces_payload,
               .moves_due_time = options.unique.moves_due_time,
               .even_if_failed = options.even_if_failed},
      unique_key_(stored_key(options.unique.key)),
      concurrency_key_(stored_key(options.concurrency.key)),
      headers_(stored_headers(options.headers)), after_(options.after.begin(), options.after.end())
{
    detail::apply_defaults(payload.kind(), options_);
}

enqueue_options new_job::options() const& noexcept
{
    return {.due = options_.due,
            .priority = options_.priority,
            .expires_in = options_.expires_in,
            .max_attempts = options_.max_attempts,
            .unique = {.key = unique_key_,
                       .holds_while_running = options_.holds_while_running,
                       .period = options_.period,
                       .replaces_payload = options_.replaces_payload,
                       .moves_due_time = options_.moves_due_time,
                       .max_wait = options_.max_wait},
            .concurrency = {.key = concurrency_key_, .limit = options_.limit},
            .headers = pointer_to(headers_),
            .after = after_,
            .even_if_failed = options_.even_if_failed};
}

new_message::new_message(std::string_view group, const new_payload& payload,
                         const publish_options& options)
    : group_(group), payload_(owned_payload(payload)), priority_(options.priority),
      routing_key_(stored_key(options.routing_key)), headers_(stored_headers(options.headers))
{
}

publish_options new_message::options() const& noexcept
{
    return {.priority = priority_, .routing_key = routing_key_, .headers = pointer_to(headers_)};
}

new_event::new_event(const new_payload& payload, const event_options& options)
    : payload_(owned_payload(payload)), key_(stored_key(options.key)),
      headers_(stored_headers(options.headers))
{
}

event_options new_event::options() const& noexcept
{
    return {.headers = pointer_to(headers_), .key = key_};
}

} // namespace skein::inline v1_0
