// The events of streams, and notifications.

#include "extension/interface/interface.hpp"

#include "core/error.hpp"
#include "extension/host.hpp"
#include "extension/interface/arguments.hpp"
#include "sqlite/store/log.hpp"
#include "sqlite/store/streams.hpp"

#include <string>

namespace skein::extension {

namespace {

using store::log_kind;

/// Returns the topic or channel that the first argument names.
store::log_id log_of(const function_call& call, log_kind kind)
{
    return {kind, checked_name(kind == log_kind::events ? "topic" : "channel", call.text(0))};
}

std::optional<std::string_view> optional_text(const function_call& call, std::size_t index)
{
    return index < call.count() ? call.text_or_null(index) : std::nullopt;
}

void append(function_call& call, log_kind kind, std::optional<std::string_view> key,
            std::optional<std::string_view> header_text)
{
    const std::optional<std::string> headers =
        stored_headers(json::parse(header_text.value_or("null"), nullptr, false));
    const store::new_entry entry{.name = log_of(call, kind).name,
                                 .payload = checked_json("payload", call.text(1)),
                                 .key = key,
                                 .headers = headers};
    host_connection& host = call.host();
    call.result(host.atomically_anywhere([&] {
        host.require_room(entry.payload.size());
        return store::append(host.tables(), kind, entry, call.now());
    }));
}

void publish_event(function_call& call)
{
    append(call, log_kind::events, optional_text(call, 2), optional_text(call, 3));
}

void notify(function_call& call)
{
    append(call, log_kind::notifications, std::nullopt, optional_text(call, 2));
}

sqlite::sql::log::read_events_parameters page_of(const function_call& call, log_kind kind)
{
    return {.name = log_of(call, kind).name,
            .after = call.count() > 1 ? call.integer(1) : 0,
            .limit = max_count_of(call, 2, 100)};
}

result_rows read_events(function_call& call)
{
    result_rows rows;
    for (auto& event : sqlite::sql::log::read_events(call.host().tables_to_read(),
                                                     page_of(call, log_kind::events))) {
        rows.push_back({event.number, nullable(event.key), std::move(event.payload),
                        nullable(event.headers), event.created_at});
    }
    return rows;
}

result_rows read_notifications(function_call& call)
{
    result_rows rows;
    for (auto& entry : sqlite::sql::log::read_notifications(
             call.host().tables_to_read(), page_of(call, log_kind::notifications))) {
        rows.push_back(
            {entry.number, std::move(entry.payload), nullable(entry.headers), entry.created_at});
    }
    return rows;
}

void last_notification(function_call& call)
{
    const store::log_id channel = log_of(call, log_kind::notifications);
    call.result(store::end_of_log(call.host().tables_to_read(), channel));
}

void open_consumer(function_call& call)
{
    const std::string_view topic = log_of(call, log_kind::events).name;
    const std::string_view consumer = checked_name("consumer", call.text(1));
    call.result(call.host().with_write_lock([&] {
        sqlite::session& db = call.host().tables();
        if (const auto saved = store::saved_offset(db, consumer, topic)) {
            return *saved;
        }
        const std::int64_t start = store::offset_before_first(db, topic);
        sqlite::sql::streams::save_offset(db,
                                          {.consumer = consumer, .topic = topic, .offset = start});
        return start;
    }));
}

void save_offset(function_call& call)
{
    const sqlite::sql::streams::save_offset_parameters position{
        .consumer = checked_name("consumer", call.text(1)),
        .topic = log_of(call, log_kind::events).name,
        .offset = call.integer(2)};
    if (position.offset < 0) {
        throw core::invalid_argument("event_offset must be zero or more");
    }
    call.result(call.host().with_write_lock(
        [&] { return sqlite::sql::streams::save_offset(call.host().tables(), position) == 1; }));
}

} // namespace

interface_functions log_interface()
{
    return {
        .values = {{"skein_publish_event", {"topic", "payload"}, {"key", "headers"}, publish_event},
                   {"skein_open_consumer", {"topic", "consumer"}, open_consumer},
                   {"skein_save_offset", {"topic", "consumer", "event_offset"}, save_offset},
                   {"skein_notify", {"channel", "payload"}, {"headers"}, notify},
                   {"skein_last_notification", {"channel"}, last_notification}},
        .tables = {{.name = "skein_read_events",
                    .parameters = {"topic", "after", "max_count"},
                    .optional_count = 2,
                    .columns = {"event_offset", "key", "payload", "headers", "published_at"},
                    .run = read_events},
                   {.name = "skein_read_notifications",
                    .parameters = {"channel", "after", "max_count"},
                    .optional_count = 1,
                    .columns = {"id", "payload", "headers", "published_at"},
                    .run = read_notifications}}};
}

} // namespace skein::extension
