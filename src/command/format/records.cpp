#include "command/format/records.hpp"

#include "command/format/values.hpp"

namespace skein::command {

namespace {

json_object completed(json_object object, const headers& fields, const std::string& payload)
{
    if (!fields.empty()) {
        object.add("headers", fields);
    }
    return object.add_json("payload", payload);
}

} // namespace

std::string line_of(const output& out, std::string_view topic, const stream_event& event)
{
    if (!out.is_json()) {
        return event.payload;
    }
    json_object object;
    object.add("topic", topic)
        .add("offset", event.offset)
        .add("key", event.key)
        .add("created_at", json_time(event.created_at));
    return completed(object, event.headers, event.payload).text();
}

std::string line_of(const output& out, const notification& note)
{
    if (!out.is_json()) {
        return note.payload;
    }
    json_object object;
    object.add("id", note.id).add("created_at", json_time(note.created_at));
    return completed(object, note.headers, note.payload).text();
}

json_object object_of(const skein::schedule& schedule)
{
    json_object object;
    object.add("name", schedule.name)
        .add("queue", schedule.queue)
        .add("expression", schedule.expression)
        .add("next_at", json_time(schedule.next_at))
        .add("ends_at", json_time(schedule.ends_at))
        .add("runs_left", schedule.runs_left)
        .add("is_paused", schedule.is_paused)
        .add("priority", schedule.priority)
        .add("max_attempts", schedule.max_attempts)
        .add("missed", missed_names.at(static_cast<std::size_t>(schedule.missed)))
        .add("skips_overlap", schedule.skips_overlap);
    if (schedule.grace) {
        object.add("grace_s", schedule.grace->count());
    }
    if (schedule.expires_in) {
        object.add("expires_s", schedule.expires_in->count());
    }
    if (schedule.last_job_id) {
        object.add("last_job", *schedule.last_job_id);
    }
    if (!schedule.headers.empty()) {
        object.add("headers", schedule.headers);
    }
    return object.add_json("payload", schedule.payload);
}

} // namespace skein::command
