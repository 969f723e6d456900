#include "sqlite/store/streams.hpp"

#include "core/page_size.hpp"
#include "core/saturating.hpp"
#include "sqlite/store/slices.hpp"

#include <cstddef>
#include <utility>

namespace skein::sqlite::store {

namespace {

/// The offset up to which the first `limit` events of a topic were created `before`. An event whose
/// time is wrong is as old as the next one whose time is true.
std::optional<std::int64_t> last_older_event(session& db, std::string_view topic,
                                             std::int64_t before, std::int64_t limit,
                                             std::int64_t now)
{
    std::optional<std::int64_t> last_older;
    std::optional<std::int64_t> last_read;
    auto rows = sql::streams::scan_ages.open(
        db, {.topic = topic, .created_before = before, .now = now, .limit = limit});
    while (const auto row = rows.next()) {
        if (row->has_true_time && !row->is_older) {
            return last_older;
        }
        last_read = row->offset;
        last_older = row->has_true_time ? last_read : last_older;
    }
    if (last_read != last_older &&
        sql::streams::is_followed_by_older(
            db, {.topic = topic, .offset = *last_read, .created_before = before, .now = now})) {
        return last_read;
    }
    return last_older;
}

} // namespace

event_page select_events(session& db, const sql::streams::select_since_parameters& selection,
                         std::int64_t limit)
{
    event_page page;
    std::int64_t skipped = 0;
    std::size_t bytes = 0;
    auto rows = sql::streams::select_since.open(db, selection);
    while (std::cmp_less(page.events.size(), limit) && skipped < max_skipped_rows &&
           bytes < core::max_page_bytes) {
        auto row = rows.next();
        if (!row) {
            page.next.reset();
            break;
        }
        page.next = row->offset;
        if (row->payload) {
            bytes += row->payload->size();
            page.events.push_back({row->offset, std::move(row->key), std::move(*row->payload),
                                   row->created_at.value_or(0), std::move(row->headers)});
        } else {
            ++skipped;
        }
    }
    return page;
}

std::optional<std::int64_t> saved_offset(session& db, std::string_view consumer,
                                         std::string_view topic)
{
    const auto saved = sql::streams::saved_offset(db, {.consumer = consumer, .topic = topic});
    if (!saved) {
        return std::nullopt;
    }
    if (saved->type != "integer") {
        // Converting it to 0 would restart the consumer at the beginning of the stream.
        throw sqlite::api_error(SQLITE_MISMATCH, "Invalid column type " + saved->type +
                                                     " of offset in _honker_stream_consumers");
    }
    return saved->offset;
}

std::int64_t offset_before_first(session& db, std::string_view topic)
{
    const std::optional<std::int64_t> first = sql::streams::first_offset(db, {.topic = topic});
    return first ? core::saturating_subtract(*first, 1) : end_of_log(db, {log_kind::events, topic});
}

std::int64_t trim_older(session& db, std::string_view topic, std::int64_t created_before,
                        std::int64_t limit, std::int64_t now)
{
    const std::optional<std::int64_t> last =
        last_older_event(db, topic, created_before, limit, now);
    if (!last) {
        return 0;
    }
    return sql::streams::delete_through(db, {.topic = topic, .offset = *last, .limit = limit});
}

std::int64_t trim_consumed(session& db, std::string_view topic, std::int64_t limit)
{
    const std::optional<std::int64_t> last = sql::streams::slowest_offset(db, {.topic = topic});
    if (!last) {
        return 0;
    }
    return sql::streams::delete_through(db, {.topic = topic, .offset = *last, .limit = limit});
}

} // namespace skein::sqlite::store
