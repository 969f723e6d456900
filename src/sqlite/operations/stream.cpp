#include "sqlite/operations/stream.hpp"

#include "backend/events.hpp"
#include "core/saturating.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/lock.hpp"
#include "sqlite/operations/log_entries.hpp"
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace skein::sqlite::operations {

/// Appends events to a topic, all or none. The result is their offsets.
class publish_events_op final : public grouped_write_op {
public:
    publish_events_op(std::shared_ptr<const file_topic> owner, backend::new_events events)
        : topic_(std::move(owner)), events_(std::move(events))
    {
        result.reserve(events_.size());
    }

    void run_together(std::span<engine::write_op* const> group, engine::batch& batch) override;

    std::vector<std::int64_t> result;

private:
    void after_insert(engine::batch& batch);
    void emit_published(engine::batch& batch) const;

    std::shared_ptr<const file_topic> topic_;
    backend::new_events events_;
};

void publish_events_op::run_together(std::span<engine::write_op* const> group, engine::batch& batch)
{
    batch.note_addition();
    std::vector<store::new_event> rows;
    rows.reserve(group.size());
    for (const engine::write_op* op : group) {
        const auto& publish = static_cast<const publish_events_op&>(*op);
        for (const backend::new_event& event : publish.events_) {
            rows.push_back({publish.topic_->name(), event.key, event.payload});
        }
    }
    const std::vector<std::int64_t> offsets =
        topic_->ready(batch).publish(rows, runtime::to_seconds(batch.now()));
    auto next = offsets.begin();
    for (engine::write_op* const op : group) {
        auto& publish = static_cast<publish_events_op&>(*op);
        const auto end = next + static_cast<std::ptrdiff_t>(publish.events_.size());
        publish.result.assign(std::exchange(next, end), end);
        publish.after_insert(batch);
    }
}

void publish_events_op::after_insert(engine::batch& batch)
{
    store::entry_headers& headers = topic_->ready(batch).headers();
    for (std::size_t index = 0; index != result.size(); ++index) {
        store_headers(headers, result[index], events_[index].headers,
                      topic_->store->creates_schema());
    }
    batch.notify_waiters_by_prefix(topic_->wait_key_prefix);
    if (batch.is_observed()) {
        emit_published(batch);
    }
}

void publish_events_op::emit_published(engine::batch& batch) const
{
    std::vector<std::optional<std::string>> header_texts;
    header_texts.reserve(events_.size());
    for (const backend::new_event& event : events_) {
        header_texts.push_back(event.headers);
    }
    batch.record_event([owner = topic_, offsets = result,
                        header_texts = std::move(header_texts)](runtime::event_sink& sink) {
        for (std::size_t index = 0; index < offsets.size(); ++index) {
            backend::emit_event_published(sink, owner->name(), offsets[index], header_texts[index]);
        }
    });
}

file_topic::file_topic(const std::shared_ptr<engine::file_engine>& engine, std::string name)
    : topic(engine, std::move(name)), store(stream_store_of(*engine)),
      // The length keeps one topic's prefix from being a prefix of another's.
      wait_key_prefix("stream " + std::to_string(this->name().size()) + ':' + this->name() + '@')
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
    return std::make_shared<log_waiter<file_topic>>(self(), cursor, max_count, timeout);
}

runtime::request<std::vector<std::int64_t>> file_topic::publish(backend::new_events events) const
{
    return std::make_shared<publish_events_op>(self(), std::move(events));
}

runtime::request<list_page<stream_event, std::int64_t>>
file_topic::read_since(std::int64_t offset, std::int64_t limit) const
{
    const auto read = [topic = name(), offset, limit](store::streams& streams,
                                                      std::int64_t /*now*/) {
        std::vector<store::stream_event> events =
            streams.select_since(topic, offset, {}, limit).events;
        return backend::page_of(public_entries(std::move(events)), limit);
    };
    return make_scan_op(engine(), store, read);
}

runtime::request<list_page<stream_event, std::int64_t>>
file_topic::read_since(std::int64_t offset, backend::event_filter filter, std::int64_t limit) const
{
    const auto select = [topic = name(), offset, filter = std::move(filter),
                         limit](store::streams& streams, std::int64_t /*now*/) {
        store::event_page page = streams.select_since(
            topic, offset, {.key = filter.key, .created_since = filter.created_since}, limit);
        return list_page<stream_event, std::int64_t>{public_entries(std::move(page.events)),
                                                     page.next};
    };
    return make_scan_op(engine(), store, select);
}

runtime::request<std::int64_t> file_topic::first_offset() const
{
    const auto read = [topic = name()](store::streams& streams, std::int64_t /*now*/) {
        return streams.first_offset(topic);
    };
    return make_read_op(engine(), store, read);
}

runtime::request<std::int64_t> file_topic::last_offset() const
{
    const auto read = [topic = name()](store::streams& streams, std::int64_t /*now*/) {
        return streams.last_offset(topic);
    };
    return make_read_op(engine(), store, read);
}

namespace {

using topic_handle = std::shared_ptr<const file_topic>;

// The count is limited because other operations wait while it runs.
constexpr std::int64_t max_backlog_count = 100'000;

constexpr std::int64_t min_offset = std::numeric_limits<std::int64_t>::min();

/// Returns the cursor before the first remaining event. Events that have already been removed do
/// not count as missed.
backend::log_cursor cursor_before_first(store::streams& streams, const std::string& topic)
{
    const std::vector<store::stream_event> first = streams.read_since(topic, min_offset, 1);
    return {first.empty() ? streams.last_offset(topic)
                          : core::saturating_subtract(first.front().offset, 1),
            streams.last_removed(topic).value_or(0)};
}

backend::log_cursor start_cursor(store::streams& streams, const std::string& topic,
                                 const backend::consumer_origin& origin,
                                 std::optional<std::int64_t> saved)
{
    if (origin.after) {
        return {*origin.after, 0};
    }
    if (saved && !origin.ignores_saved) {
        return {*saved, 0};
    }
    return origin.starts_at_end ? backend::log_cursor{streams.last_offset(topic), 0}
                                : cursor_before_first(streams, topic);
}

/// Returns the position of an existing consumer, or nothing if a write is needed first.
asio::awaitable<std::optional<backend::consumer_position>>
find_consumer(const topic_handle& topic, const std::string& name,
              const backend::consumer_origin& origin)
{
    const auto read = [topic, name, origin](store::streams& streams, std::int64_t /*now*/) {
        std::optional<backend::consumer_position> position;
        const auto saved = streams.saved_offset(name, topic->name());
        if (topic->store->is_ready() && saved) {
            position = {start_cursor(streams, topic->name(), origin, saved), *saved};
        }
        return position;
    };
    return read_tables(topic->engine(), topic->store, read);
}

/// Registers a new consumer, unless another call has just done so, and returns its position.
asio::awaitable<backend::consumer_position>
register_consumer(const topic_handle& topic, const std::string& name,
                  const backend::consumer_origin& origin)
{
    const auto work = [topic, name, origin](engine::batch& batch) {
        store::streams& streams = topic->ready(batch);
        const auto saved = streams.saved_offset(name, topic->name());
        const backend::log_cursor start = start_cursor(streams, topic->name(), origin, saved);
        if (!saved) {
            streams.save_offset(name, topic->name(), start.read);
        }
        return backend::consumer_position{start, saved.value_or(start.read)};
    };
    return write(topic->engine(), work);
}

asio::awaitable<backend::consumer_position> find_or_register(topic_handle topic, std::string name,
                                                             backend::consumer_origin origin)
{
    std::optional<backend::consumer_position> position =
        co_await find_consumer(topic, name, origin);
    if (!position) {
        position = co_await register_consumer(topic, name, origin);
    }
    co_return *position;
}

} // namespace

asio::awaitable<backend::consumer_position>
file_topic::open_consumer(std::string consumer, backend::consumer_origin origin) const
{
    return find_or_register(self(), std::move(consumer), origin);
}

runtime::request<bool> file_topic::save_offset(std::string consumer,
                                               std::optional<std::int64_t> offset) const
{
    return make_write_op(
        [owner = self(), name = std::move(consumer), offset](engine::batch& batch) {
            return offset && owner->ready(batch).save_offset(name, owner->name(), *offset);
        });
}

runtime::request<std::map<std::string, std::int64_t>> file_topic::consumers() const
{
    const auto list = [topic = name()](store::streams& streams, std::int64_t /*now*/) {
        std::map<std::string, std::int64_t> offsets;
        for (store::stream_consumer& consumer : streams.consumers(topic)) {
            offsets.emplace(std::move(consumer.name), consumer.offset);
        }
        return offsets;
    };
    return make_scan_op(engine(), store, list);
}

runtime::request<bool> file_topic::forget_consumer(std::string name) const
{
    return make_write_op([owner = self(), consumer = std::move(name)](engine::batch& batch) {
        return owner->ready(batch).forget_consumer(consumer, owner->name());
    });
}

runtime::request<stream_backlog> file_topic::backlog(std::string consumer) const
{
    const auto read = [topic = name(), consumer = std::move(consumer)](store::streams& streams,
                                                                       std::int64_t now) {
        const std::int64_t saved = streams.saved_offset(consumer, topic).value_or(min_offset);
        const store::events_behind unread = streams.behind(topic, saved, max_backlog_count);
        const std::int64_t age =
            core::saturating_subtract(now, unread.first_created_at.value_or(now));
        // The clock may have been set back since.
        return stream_backlog{static_cast<std::size_t>(unread.count),
                              std::chrono::seconds{std::max<std::int64_t>(age, 0)}};
    };
    return make_read_op(engine(), store, read);
}

namespace {

using topic_handle = std::shared_ptr<const file_topic>;

backend::bulk_step removal_by_age(topic_handle topic, std::int64_t age)
{
    return make_removal([topic = std::move(topic), age](engine::batch& batch, std::int64_t limit) {
        const std::int64_t before =
            core::saturating_subtract(runtime::to_seconds(batch.now()), age);
        return topic->ready(batch).trim_older(topic->name(), before, limit);
    });
}

backend::bulk_step removal_by_count(const topic_handle& topic, std::int64_t kept)
{
    return make_removal(
        [topic, kept](engine::batch& batch) {
            return topic->ready(batch).last_but(topic->name(), kept);
        },
        [topic](engine::batch& batch, std::int64_t last, std::int64_t limit) {
            return topic->ready(batch).trim_through(topic->name(), last, limit);
        });
}

backend::bulk_step removal_through(topic_handle topic, std::int64_t last)
{
    return make_removal([topic = std::move(topic), last](engine::batch& batch, std::int64_t limit) {
        return topic->ready(batch).trim_through(topic->name(), last, limit);
    });
}

/// Removes the events that all consumers have passed. The bound is recomputed for each slice,
/// because a new consumer may need the remaining events.
backend::bulk_step removal_of_consumed(topic_handle topic)
{
    return make_removal([topic = std::move(topic)](engine::batch& batch, std::int64_t limit) {
        store::streams& streams = topic->ready(batch);
        const std::optional<std::int64_t> last = streams.passed_by_all(topic->name());
        return last ? streams.trim_through(topic->name(), *last, limit) : 0;
    });
}

} // namespace

backend::bulk_operation file_topic::prune(backend::event_limits limits) const
{
    backend::bulk_operation removals;
    if (limits.older_than) {
        removals.push_back(removal_by_age(self(), *limits.older_than));
    }
    if (limits.keep) {
        removals.push_back(removal_by_count(self(), *limits.keep));
    }
    if (limits.through) {
        removals.push_back(removal_through(self(), *limits.through));
    }
    if (limits.passed_by_all) {
        removals.push_back(removal_of_consumed(self()));
    }
    return removals;
}

} // namespace skein::sqlite::operations
