#include "sqlite/operations/census.hpp"

#include "backend/census.hpp"
#include "core/message.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/transport/transport.hpp"
#include "sqlite/sql/census.hpp"
#include "sqlite/sql/notifications.hpp"
#include "sqlite/sql/queue/states.hpp"
#include "sqlite/store/queue/due_times.hpp"
#include "sqlite/store/queue/inspect.hpp"
#include "sqlite/store/schema/catalog.hpp"
#include "sqlite/store/table_sample.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <set>
#include <vector>

namespace skein::sqlite::operations {

namespace {

/// `arguments` are those of `source`, apart from the window.
template <class Query, class Parameters>
void add_table_sample(session& db, backend::census& counts, const std::string& table,
                      const Query& source, Parameters arguments)
{
    // The backlog deserves the finest sample.
    const std::size_t max_windows = table == "_honker_live" ? 2048 : 256;
    for (const auto& window : store::sample_table(db.connection(), table, max_windows)) {
        arguments.first = window.first;
        arguments.last = window.last;
        for (const auto& row : source(db, arguments)) {
            counts.add_sample(row.name, row.part, window.weight);
        }
    }
}

void count_tally(session& db, const backend::census& counts, backend::tally& entry,
                 std::int64_t now)
{
    auto row =
        sql::queue::states::count_part(db, {.queue = entry.name,
                                            .part = entry.part,
                                            .now = now,
                                            .exact_now = core::exact_time(now).microseconds(),
                                            .limit = counts.limit()})
            .value();
    if (entry.part == "pending" && row.count == counts.limit()) {
        if (const auto oldest = sql::queue::states::oldest_of_low_priorities(
                db, {.queue = entry.name, .now = now, .limit = backend::max_examined_priorities})) {
            row.earliest = std::min(*oldest, row.earliest.value_or(*oldest));
        }
    }
    std::optional<clock::wall_time> earliest;
    if (row.earliest && entry.part == "later") {
        earliest = runtime::from_exact_time(
            store::first_exact_due_time(db, entry.name, *row.earliest, now));
    } else if (row.earliest && entry.part == "due") {
        earliest = runtime::from_seconds(
            store::first_exact_due_time(db, entry.name, *row.earliest).second);
    } else if (row.earliest) {
        earliest = runtime::from_seconds(*row.earliest);
    }
    counts.record(entry, row.count, row.skipped, earliest);
}

void sample_job_tables(session& db, backend::census& counts, std::int64_t now)
{
    std::set<std::string> parts;
    for (const backend::tally* entry : counts.open()) {
        parts.insert(entry->part);
    }
    if (parts.erase("dead") != 0) {
        add_table_sample(db, counts, "_honker_dead", sql::census::sample_dead,
                         sql::census::sample_dead_parameters{});
    }
    if (parts.erase("finished") != 0) {
        add_table_sample(db, counts, "_skein_finished_jobs", sql::census::sample_finished,
                         sql::census::sample_finished_parameters{});
    }
    if (!parts.empty()) {
        add_table_sample(db, counts, "_honker_live", sql::queue::states::sample,
                         sql::queue::states::sample_parameters{
                             .first = 0,
                             .last = 0,
                             .now = now,
                             .exact_now = core::exact_time(now).microseconds()});
    }
}

} // namespace

void survey_queues(session& db, std::int64_t now, inventory& contents)
{
    std::vector<std::string> names;
    for (auto name = store::first_queue_name(db); name; name = store::next_queue_name(db, *name)) {
        names.push_back(*name);
    }
    backend::census counts = backend::census::of_queues(names);
    while (counts.begin_round()) {
        for (backend::tally* entry : counts.open()) {
            count_tally(db, counts, *entry, now);
        }
    }
    sample_job_tables(db, counts, now);
    for (const std::string& name : names) {
        contents.queues[name] = counts.counts_of(name, false);
    }
}

void survey_channels(session& db, inventory& contents)
{
    backend::census counts = backend::census::of_channels(sql::notifications::list_channels(db));
    while (counts.begin_round()) {
        for (backend::tally* entry : counts.open()) {
            const auto count = sql::census::count_notifications(
                db, {.channel = entry->name, .limit = counts.limit()});
            counts.record(*entry, count.value_or(0));
        }
    }
    if (!counts.open().empty()) {
        add_table_sample(db, counts, "_honker_notifications", sql::census::sample_notifications,
                         sql::census::sample_notifications_parameters{});
    }
    counts.put_channels(contents);
}

transport_counts survey_transport(session& db, const std::string& prefix, double now)
{
    const std::string group_table = prefix + "_transport_groups"; // the first format lacks it
    if (!sql::census::is_large_transport(db, {.limit = backend::max_counted_messages}) ||
        !store::catalog(db).has(group_table)) {
        return count_messages(db, now);
    }
    double messages = 0;
    for (const auto& window :
         store::sample_table(db.connection(), prefix + "_transport_messages")) {
        const auto count =
            sql::census::sample_messages(db, {.first = window.first, .last = window.last});
        messages += window.weight * static_cast<double>(count.value_or(0));
    }
    double groups = 0;
    double blocked = 0;
    for (const auto& window : store::sample_table(db.connection(), group_table)) {
        const auto row =
            sql::census::sample_groups(db, {.first = window.first, .last = window.last, .now = now})
                .value();
        groups += window.weight * static_cast<double>(row.groups);
        blocked += window.weight * static_cast<double>(row.blocked);
    }
    const auto row = sql::census::estimate_transport(db, {.messages = std::llround(messages),
                                                          .groups = std::llround(groups),
                                                          .blocked = std::llround(blocked),
                                                          .now = now,
                                                          .parked = core::parked_marker,
                                                          .limit = backend::max_examined_rows});
    return backend::estimated_transport(row.value());
}

} // namespace skein::sqlite::operations
