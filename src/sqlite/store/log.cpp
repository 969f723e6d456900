#include "sqlite/store/log.hpp"

#include "core/page_size.hpp"
#include "core/retention.hpp"
#include "sqlite/sql/retention.hpp"
#include "sqlite/store/insert_rows.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace skein::sqlite::store {

namespace {

/// What differs between the two kinds of logs, apart from the columns of a new row.
struct log_tables {
    std::string_view log; ///< the name of the kind in the tables that both kinds share
    decltype(sql::log::read_events)& read;
    decltype(sql::log::last_event)& last_entry;
};

const log_tables& tables_of_log(log_kind kind)
{
    static constexpr log_tables events{
        .log = "events", .read = sql::log::read_events, .last_entry = sql::log::last_event};
    static constexpr log_tables notifications{.log = "notifications",
                                              .read = sql::log::read_notifications,
                                              .last_entry = sql::log::last_notification};
    return kind == log_kind::events ? events : notifications;
}

/// Returns `insert(query, arguments_for)`, where `arguments_for(entry)` suits the kind's INSERT.
template <class Insert>
auto with_insert_of(log_kind kind, std::int64_t now, const Insert& insert)
{
    if (kind == log_kind::events) {
        return insert(sql::log::insert_event, [now](const new_entry& entry) {
            return sql::log::insert_event_parameters{
                .name = entry.name, .key = entry.key, .created_at = now, .payload = entry.payload};
        });
    }
    return insert(sql::log::insert_notification, [now](const new_entry& entry) {
        return sql::log::insert_notification_parameters{
            .name = entry.name, .created_at = now, .payload = entry.payload};
    });
}

void insert_entry_headers(session& db, log_kind kind, std::span<const new_entry> entries,
                          std::span<const std::int64_t> numbers)
{
    for (std::size_t index = 0; index != entries.size(); ++index) {
        if (const std::optional<std::string_view>& headers = entries[index].headers) {
            sql::log::insert_headers(
                db,
                {.log = tables_of_log(kind).log, .number = numbers[index], .headers = *headers});
        }
    }
}

void clean_up_after(session& db, log_kind kind, std::span<const std::int64_t> numbers,
                    std::int64_t now)
{
    if (kind != log_kind::notifications) {
        return;
    }
    const std::int64_t cleanups = std::ranges::count_if(
        numbers, [](std::int64_t id) { return id % core::notifications_per_cleanup == 0; });
    if (cleanups != 0) {
        sql::retention::delete_notifications(
            db, {.age = core::notification_age,
                 .now = now,
                 .limit = 2 * cleanups * core::notifications_per_cleanup});
    }
}

} // namespace

std::int64_t append(session& db, log_kind kind, const new_entry& entry, std::int64_t now)
{
    const std::int64_t number = append_without_cleanup(db, kind, entry, now);
    clean_up_after(db, kind, {&number, 1}, now);
    return number;
}

std::int64_t append_without_cleanup(session& db, log_kind kind, const new_entry& entry,
                                    std::int64_t now)
{
    const std::int64_t number =
        with_insert_of(kind, now, [&](const auto& insert, const auto& arguments_for) {
            return insert_numbered(db, insert, arguments_for(entry));
        });
    insert_entry_headers(db, kind, {&entry, 1}, {&number, 1});
    return number;
}

std::vector<std::int64_t> append(session& db, log_kind kind, std::span<const new_entry> entries,
                                 std::int64_t now)
{
    std::vector<std::int64_t> numbers =
        with_insert_of(kind, now, [&](const auto& insert, const auto& arguments_for) {
            return insert_numbered(db, insert, entries, arguments_for);
        });
    insert_entry_headers(db, kind, entries, numbers);
    clean_up_after(db, kind, numbers, now);
    return numbers;
}

std::int64_t read_page(session& db, log_id log, std::int64_t after, std::int64_t limit,
                       const std::function<void(sql::log::entry_row&&)>& sink)
{
    const log_tables& tables = tables_of_log(log.kind);
    // Keep this statement running so that both statements see the same snapshot: an entry that is
    // removed concurrently is then either read or reported as removed.
    cursor<std::int64_t> removed =
        sql::log::last_removed.open(db, {.log = tables.log, .name = log.name});
    const std::int64_t removed_through = removed.next().value_or(0);

    auto rows = tables.read.open(db, {.name = log.name, .after = after, .limit = limit});
    for (std::size_t length = 0; length < core::max_page_bytes;) {
        std::optional<sql::log::entry_row> row = rows.next();
        if (!row) {
            break;
        }
        length += row->payload.size() + (row->headers ? row->headers->size() : 0);
        sink(*std::move(row));
    }
    return removed_through;
}

std::int64_t end_of_log(session& db, log_id log)
{
    const log_tables& tables = tables_of_log(log.kind);
    // In this order, an entry that is removed between the two queries still counts.
    const std::optional<std::int64_t> existing = tables.last_entry(db, {.name = log.name});
    const std::optional<std::int64_t> removed =
        sql::log::last_removed(db, {.log = tables.log, .name = log.name});
    return std::max(existing, removed).value_or(0);
}

std::int64_t last_removed(session& db, log_id log)
{
    return sql::log::last_removed(db, {.log = tables_of_log(log.kind).log, .name = log.name})
        .value_or(0);
}

} // namespace skein::sqlite::store
