#include "sqlite/operations/stream.hpp"

#include "core/saturating.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/lock.hpp"
#include "sqlite/store/streams.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::sqlite::operations {

file_topic::file_topic(const std::shared_ptr<engine::file_engine>& engine, std::string name)
    : topic(engine, std::move(name)), log_(*engine, store::log_kind::events, this->name())
{
}

std::shared_ptr<const backend::named_lock>
file_topic::make_lock(backend::lock_settings settings) const
{
    return std::make_shared<file_lock>(std::static_pointer_cast<engine::file_engine>(engine()),
                                       std::move(settings));
}

runtime::request<file_topic::page_handle> file_topic::next_page(const backend::log_cursor& cursor,
                                                                std::size_t max_count,
                                                                runtime::timeout timeout) const
{
    return wait_for_page<stream_event>(log(), cursor, max_count, timeout);
}

runtime::request<std::vector<std::int64_t>> file_topic::publish(backend::new_events events) const
{
    return append_to_log(log(), std::move(events));
}

namespace {

std::vector<stream_event> public_events(std::vector<sql::log::entry_row> rows)
{
    std::vector<stream_event> events;
    events.reserve(rows.size());
    for (sql::log::entry_row& row : rows) {
        events.push_back(public_event(std::move(row)));
    }
    return events;
}

} // namespace

runtime::request<list_page<stream_event, std::int64_t>>
file_topic::read_since(std::int64_t offset, std::int64_t limit) const
{
    return make_scan_op(
        engine(), [topic = name(), offset, limit](session& db, std::int64_t /*now*/) {
            store::event_page page = store::select_events(
                db, {.topic = topic, .offset = offset, .key = {}, .created_since = {}}, limit);
            return backend::page_of(public_events(std::move(page.events)), limit);
        });
}

runtime::request<list_page<stream_event, std::int64_t>>
file_topic::read_since(std::int64_t offset, backend::event_filter filter, std::int64_t limit) const
{
    const auto select = [topic = name(), offset, filter = std::move(filter),
                         limit](session& db, std::int64_t /*now*/) {
        store::event_page page = store::select_events(db,
                                                      {.topic = topic,
                                                       .offset = offset,
                                                       .key = filter.key,
                                                       .created_since = filter.created_since},
                                                      limit);
        return list_page<stream_event, std::int64_t>{public_events(std::move(page.events)),
                                                     page.next};
    };
    return make_scan_op(engine(), select);
}

runtime::request<std::int64_t> file_topic::first_offset() const
{
    const auto read = [topic = name()](session& db, std::int64_t /*now*/) {
        return sql::streams::first_offset(db, {.topic = topic}).value_or(0);
    };
    return make_read_op(engine(), read);
}

runtime::request<std::int64_t> file_topic::last_offset() const
{
    const auto read = [topic = name()](session& db, std::int64_t /*now*/) {
        return store::end_of_log(db, {store::log_kind::events, topic});
    };
    return make_read_op(engine(), read);
}

namespace {

// The count is limited because other operations wait while it runs.
constexpr std::int64_t max_backlog_count = 100'000;

constexpr std::int64_t min_offset = std::numeric_limits<std::int64_t>::min();

/// Returns the cursor before the first remaining event. Events that have already been removed do
/// not count as missed.
backend::log_cursor cursor_before_first(session& db, store::log_id topic)
{
    return {store::offset_before_first(db, topic.name), store::last_removed(db, topic)};
}

backend::log_cursor start_cursor(session& db, store::log_id topic,
                                 const backend::consumer_origin& origin,
                                 std::optional<std::int64_t> saved)
{
    if (origin.after) {
        return {*origin.after, 0};
    }
    if (saved && !origin.ignores_saved) {
        return {*saved, 0};
    }
    return origin.starts_at_end ? backend::log_cursor{store::end_of_log(db, topic), 0}
                                : cursor_before_first(db, topic);
}

/// Returns nothing if the consumer is new.
std::optional<backend::consumer_position> find_consumer(session& db, store::log_id topic,
                                                        std::string_view name,
                                                        const backend::consumer_origin& origin)
{
    const std::optional<std::int64_t> saved = store::saved_offset(db, name, topic.name);
    if (!saved) {
        return std::nullopt;
    }
    return backend::consumer_position{start_cursor(db, topic, origin, saved), *saved};
}

/// Registers a new consumer, unless another call has just done so, and returns its position.
backend::consumer_position register_consumer(session& db, store::log_id topic,
                                             std::string_view name,
                                             const backend::consumer_origin& origin)
{
    if (const auto position = find_consumer(db, topic, name, origin)) {
        return *position;
    }
    const backend::log_cursor start = start_cursor(db, topic, origin, std::nullopt);
    sql::streams::save_offset(db, {.consumer = name, .topic = topic.name, .offset = start.read});
    return {start, start.read};
}

asio::awaitable<backend::consumer_position>
find_or_register(std::shared_ptr<runtime::engine> engine, log_handle topic, std::string name,
                 backend::consumer_origin origin)
{
    const auto find = [topic, name, origin](session& db) {
        return find_consumer(db, topic->id, name, origin);
    };
    std::optional<backend::consumer_position> position = co_await read_start(engine, find);
    if (!position) {
        const auto add = [topic, name, origin](engine::batch& batch) {
            return register_consumer(batch.tables(), topic->id, name, origin);
        };
        position = co_await write(engine, add);
    }
    co_return *position;
}

} // namespace

asio::awaitable<backend::consumer_position>
file_topic::open_consumer(std::string consumer, backend::consumer_origin origin) const
{
    return find_or_register(engine(), log(), std::move(consumer), origin);
}

runtime::request<bool> file_topic::save_offset(std::string consumer,
                                               std::optional<std::int64_t> offset) const
{
    return make_write_op(
        [topic = log(), consumer = std::move(consumer), offset](engine::batch& batch) {
            return offset && sql::streams::save_offset(batch.tables(), {.consumer = consumer,
                                                                        .topic = topic->id.name,
                                                                        .offset = *offset}) == 1;
        });
}

runtime::request<std::optional<std::int64_t>> file_topic::exchange_offset(std::string consumer,
                                                                          std::int64_t offset) const
{
    return make_write_op(
        [topic = log(), consumer = std::move(consumer), offset](engine::batch& batch) {
            session& db = batch.tables();
            const std::optional<std::int64_t> before =
                store::saved_offset(db, consumer, topic->id.name);
            if (before) {
                sql::streams::save_offset(
                    db, {.consumer = consumer, .topic = topic->id.name, .offset = offset});
            }
            return before;
        });
}

runtime::request<std::map<std::string, std::int64_t>> file_topic::consumers() const
{
    const auto list = [topic = name()](session& db, std::int64_t /*now*/) {
        std::map<std::string, std::int64_t> offsets;
        for (auto& consumer : sql::streams::list_consumers(db, {.topic = topic})) {
            offsets.emplace(std::move(consumer.name), consumer.offset);
        }
        return offsets;
    };
    return make_scan_op(engine(), list);
}

runtime::request<bool> file_topic::forget_consumer(std::string name) const
{
    return make_write_op([topic = log(), consumer = std::move(name)](engine::batch& batch) {
        return sql::streams::delete_consumer(batch.tables(),
                                             {.consumer = consumer, .topic = topic->id.name}) == 1;
    });
}

runtime::request<stream_backlog> file_topic::backlog(std::string consumer) const
{
    const auto read = [topic = name(), consumer = std::move(consumer)](session& db,
                                                                       std::int64_t now) {
        const std::int64_t saved = store::saved_offset(db, consumer, topic).value_or(min_offset);
        const sql::streams::backlog_row unread =
            sql::streams::backlog(db, {.topic = topic, .offset = saved, .limit = max_backlog_count})
                .value_or(sql::streams::backlog_row());
        const std::int64_t age =
            core::saturating_subtract(now, unread.first_created_at.value_or(now));
        // The clock may have been set back since.
        return stream_backlog{static_cast<std::size_t>(unread.count),
                              std::chrono::seconds{std::max<std::int64_t>(age, 0)}};
    };
    return make_read_op(engine(), read);
}

namespace {

backend::bulk_step removal_by_age(log_handle topic, std::int64_t age)
{
    return make_removal([topic = std::move(topic), age](engine::batch& batch, std::int64_t limit) {
        const std::int64_t now = runtime::to_seconds(batch.now());
        const std::int64_t before = core::saturating_subtract(now, age);
        return store::trim_older(batch.tables(), topic->id.name, before, limit, now);
    });
}

backend::bulk_step removal_by_count(const log_handle& topic, std::int64_t kept)
{
    return make_removal(
        [topic, kept](engine::batch& batch) {
            return sql::streams::last_but(batch.tables(), {.topic = topic->id.name, .kept = kept});
        },
        [topic](engine::batch& batch, std::int64_t last, std::int64_t limit) {
            return sql::streams::delete_through(
                batch.tables(), {.topic = topic->id.name, .offset = last, .limit = limit});
        });
}

backend::bulk_step removal_through(log_handle topic, std::int64_t last)
{
    return make_removal([topic = std::move(topic), last](engine::batch& batch, std::int64_t limit) {
        return sql::streams::delete_through(
            batch.tables(), {.topic = topic->id.name, .offset = last, .limit = limit});
    });
}

/// Removes the events that all consumers have passed. The bound is recomputed for each slice,
/// because a new consumer may need the remaining events.
backend::bulk_step removal_of_consumed(log_handle topic)
{
    return make_removal([topic = std::move(topic)](engine::batch& batch, std::int64_t limit) {
        return store::trim_consumed(batch.tables(), topic->id.name, limit);
    });
}

} // namespace

backend::bulk_operation file_topic::prune(backend::event_limits limits) const
{
    backend::bulk_operation removals;
    if (limits.older_than) {
        removals.push_back(removal_by_age(log(), *limits.older_than));
    }
    if (limits.keep) {
        removals.push_back(removal_by_count(log(), *limits.keep));
    }
    if (limits.through) {
        removals.push_back(removal_through(log(), *limits.through));
    }
    if (limits.passed_by_all) {
        removals.push_back(removal_of_consumed(log()));
    }
    return removals;
}

} // namespace skein::sqlite::operations
