// `new_job`, `new_message` and `new_event`. Each keeps its options without the members that refer
// to something, and fills those in on request, so that a copy or a move has nothing to repair.

#include <skein/parameters.hpp>
#include <skein/payload.hpp>
#include <skein/queue.hpp>
#include <skein/stream_event.hpp>
#include <skein/transport.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <utility>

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

/// Returns a copy of the text, and clears the reference to it.
std::optional<std::string> detach_copy(std::optional<text_ref>& text)
{
    return std::optional<std::string>(std::exchange(text, std::nullopt));
}

headers detach_copy(const headers*& values)
{
    return values != nullptr ? *std::exchange(values, nullptr) : headers();
}

const headers* pointer_to(const headers& values) noexcept
{
    return values.empty() ? nullptr : &values;
}

} // namespace

new_job::new_job(const new_payload& payload, const enqueue_options& options)
    : payload_(owned_payload(payload)), options_(options),
      unique_key_(detach_copy(options_.unique.key)),
      concurrency_key_(detach_copy(options_.concurrency.key)),
      headers_(detach_copy(options_.headers)), after_(options.after.begin(), options.after.end())
{
    options_.after = {};
    detail::apply_defaults(payload.kind(), options_);
}

enqueue_options new_job::options() const& noexcept
{
    enqueue_options options = options_;
    options.unique.key = unique_key_;
    options.concurrency.key = concurrency_key_;
    options.headers = pointer_to(headers_);
    options.after = after_;
    return options;
}

new_message::new_message(std::string_view group, const new_payload& payload,
                         const publish_options& options)
    : group_(group), payload_(owned_payload(payload)), options_(options),
      routing_key_(detach_copy(options_.routing_key)), headers_(detach_copy(options_.headers))
{
}

publish_options new_message::options() const& noexcept
{
    publish_options options = options_;
    options.routing_key = routing_key_;
    options.headers = pointer_to(headers_);
    return options;
}

new_event::new_event(const new_payload& payload, const event_options& options)
    : payload_(owned_payload(payload)), options_(options), key_(detach_copy(options_.key)),
      headers_(detach_copy(options_.headers))
{
}

event_options new_event::options() const& noexcept
{
    event_options options = options_;
    options.key = key_;
    options.headers = pointer_to(headers_);
    return options;
}

} // namespace skein::inline v1_0
