#include "web/pages/typed_names.hpp"

#include "text/typed_values.hpp"
#include "web/pages/fields.hpp"

#include <skein/dead_letters.hpp>

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace skein::web {

namespace {

asio::awaitable<bool> is_stored_queue(context_ptr ctx, std::string name)
{
    const inventory& contents = ctx->latest();
    co_return contents.queues.contains(name) || contents.configured_queues.contains(name) ||
        contents.paused_queues.contains(name);
}

/// Returns whether a live or a dead job of the page's queue has this name in that member.
template <auto of_job, auto of_letter>
asio::awaitable<bool> is_stored_in_job(context_ptr ctx, std::string name)
{
    const skein::queue queue = ctx->monitor->db.queue(ctx->request.query["name"]);
    job_filter jobs;
    jobs.*of_job = name;
    dead_letter_filter letters;
    letters.*of_letter = name;
    const std::size_t live = co_await queue.count(jobs);
    const std::size_t dead = co_await queue.dead_letters().count(letters);
    co_return live + dead != 0;
}

asio::awaitable<bool> is_stored_key(context_ptr ctx, std::string name)
{
    const skein::queue queue = ctx->monitor->db.queue(ctx->request.query["name"]);
    const key_settings settings = co_await queue.settings(name);
    // The link to a key's form has chosen it, so it was not typed.
    if (settings.concurrency || ctx->request.query["key"] == name) {
        co_return true;
    }
    co_return co_await is_stored_in_job<&job_filter::concurrency_key,
                                        &dead_letter_filter::concurrency_key>(ctx, name);
}

asio::awaitable<bool> begins_stored_group(context_ptr ctx, std::string name)
{
    const skein::transport transport = ctx->monitor->db.transport({.prefix = transport_of(*ctx)});
    const auto groups = co_await transport.groups({.name_prefix = name}, {.limit = 1});
    co_return !groups.empty();
}

asio::awaitable<bool> is_stored_event_key(context_ptr ctx, std::string name)
{
    const skein::stream stream = ctx->monitor->db.stream(ctx->request.query["topic"]);
    for (std::optional<std::int64_t> next = 0; next;) {
        const auto events = co_await stream.read_since(*next, 1, {.key = name});
        if (!events.empty()) {
            co_return true;
        }
        next = events.next;
    }
    co_return false;
}

struct name_field {
    std::string_view page;
    form request::* part;
    std::string_view name;
    asio::awaitable<bool> (*is_stored)(context_ptr, std::string);
};

constexpr std::array<name_field, 10> name_fields{{
    {"", &request::query, "name", is_stored_queue},
    {"queue", &request::query, "kind",
     is_stored_in_job<&job_filter::kind, &dead_letter_filter::kind>},
    {"queue", &request::query, "unique",
     is_stored_in_job<&job_filter::unique_key, &dead_letter_filter::unique_key>},
    {"queue", &request::query, "limited", is_stored_key},
    {"queue", &request::body, "queue", is_stored_queue},
    {"job", &request::body, "queue", is_stored_queue},
    {"settings", &request::body, "on_death", is_stored_queue},
    {"settings", &request::body, "key", is_stored_key},
    {"groups", &request::query, "prefix", begins_stored_group},
    {"stream", &request::query, "key", is_stored_event_key},
}};

} // namespace

asio::awaitable<context_ptr> with_trimmed_names(context_ptr ctx)
{
    for (const name_field& field : name_fields) {
        const form& fields = ctx->request.*field.part;
        const std::string typed(fields[field.name]);
        const std::string_view name = text::trimmed(typed);
        if (field.page != ctx->request.page || name == typed ||
            fields.values(field.name).size() != 1 || !is_edited(fields, field.name)) {
            continue;
        }
        if (const bool is_stored = co_await field.is_stored(ctx, typed); !is_stored) {
            const auto trimmed = std::make_shared<page_context>(*ctx);
            trimmed->request.*field.part = fields.with(field.name, name);
            ctx = trimmed;
        }
    }
    co_return ctx;
}

} // namespace skein::web
