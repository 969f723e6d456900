#include "sqlite/operations/notifications.hpp"

#include "backend/events.hpp"
#include "core/saturating.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/log_entries.hpp"
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace skein::sqlite::operations {

/// Adds one notification. The result is its id.
class notify_op final : public grouped_write_op {
public:
    notify_op(std::shared_ptr<const file_channel> owner, std::string payload,
              std::optional<std::string> headers)
        : channel_(std::move(owner)), payload_(std::move(payload)), headers_(std::move(headers))
    {
    }

    void run_together(std::span<engine::write_op* const> group, engine::batch& batch) override;

    std::int64_t result = 0;

private:
    void after_insert(engine::batch& batch);
    void emit_published(engine::batch& batch) const;

    std::shared_ptr<const file_channel> channel_;
    std::string payload_;
    std::optional<std::string> headers_;
};

void notify_op::run_together(std::span<engine::write_op* const> group, engine::batch& batch)
{
    batch.note_addition();
    std::vector<store::new_notification> rows;
    rows.reserve(group.size());
    for (const engine::write_op* op : group) {
        const auto& notify = static_cast<const notify_op&>(*op);
        rows.push_back({notify.channel_->name(), notify.payload_});
    }
    const std::vector<std::int64_t> ids =
        channel_->ready(batch).notify(rows, runtime::to_seconds(batch.now()));
    for (std::size_t index = 0; index != group.size(); ++index) {
        auto& notify = static_cast<notify_op&>(*group[index]);
        notify.result = ids[index];
        notify.after_insert(batch);
    }
}

void notify_op::after_insert(engine::batch& batch)
{
    store_headers(channel_->ready(batch).headers(), result, headers_,
                  channel_->store->creates_schema());
    batch.notify_waiters_by_prefix(channel_->wait_key_prefix);
    if (batch.is_observed()) {
        emit_published(batch);
    }
}

void notify_op::emit_published(engine::batch& batch) const
{
    batch.record_event([owner = channel_, id = result, text = headers_](runtime::event_sink& sink) {
        backend::emit_notification_published(sink, owner->name(), id, text);
    });
}

namespace {

/// Returns the id of the channel's last notification, even if it has been removed. The file's last
/// id is not used, so that new listeners share a cursor with existing ones that have caught up.
std::int64_t end_of_channel(store::notifications& statements, const std::string& name)
{
    return std::max(statements.newest(name), statements.newest_removed(name).value_or(0));
}

asio::awaitable<backend::log_cursor> find_end(std::shared_ptr<const file_channel> owner)
{
    // If the tables and all our additions exist, nothing needs to be written.
    const auto read = [owner](store::notifications& statements, std::int64_t /*now*/) {
        return owner->store->is_ready() ? std::optional(end_of_channel(statements, owner->name()))
                                        : std::nullopt;
    };
    std::optional<std::int64_t> end = co_await read_tables(owner->engine(), owner->store, read);
    if (!end) {
        const auto create_and_read = [owner](engine::batch& batch) {
            return end_of_channel(owner->ready(batch), owner->name());
        };
        end = co_await write(owner->engine(), create_and_read);
    }
    co_return backend::log_cursor{*end, 0};
}

} // namespace

file_channel::file_channel(const std::shared_ptr<engine::file_engine>& engine, std::string name)
    : channel(engine, std::move(name)), store(notification_store_of(*engine)),
      // The length keeps one channel's prefix from being a prefix of another's.
      wait_key_prefix("listen " + std::to_string(this->name().size()) + ':' + this->name() + '@')
{
}

runtime::request<file_channel::page_handle>
file_channel::next_page(const backend::log_cursor& cursor, std::size_t max_count,
                        runtime::timeout timeout) const
{
    return std::make_shared<log_waiter<file_channel>>(self(), cursor, max_count, timeout);
}

runtime::request<std::int64_t> file_channel::notify(std::string payload,
                                                    std::optional<std::string> headers) const
{
    return std::make_shared<notify_op>(self(), std::move(payload), std::move(headers));
}

asio::awaitable<backend::log_cursor> file_channel::end() const
{
    return find_end(self());
}

backend::bulk_operation prune_notifications(engine::file_engine& engine,
                                            core::retention_limits limits)
{
    const std::shared_ptr<notification_store> tables = notification_store_of(engine);
    backend::bulk_operation steps;
    if (limits.older_than) {
        steps.push_back(make_removal(
            [tables, age = *limits.older_than](engine::batch& batch, std::int64_t limit) {
                const std::int64_t now = runtime::to_seconds(batch.now());
                return tables->ready(batch).purge(core::saturating_subtract(now, age), limit);
            }));
    }
    if (limits.keep) {
        steps.push_back(make_removal(
            [tables, kept = *limits.keep](engine::batch& batch) {
                return tables->ready(batch).newest_but(kept);
            },
            [tables](engine::batch& batch, std::int64_t last, std::int64_t limit) {
                return tables->ready(batch).remove_through(last, limit);
            }));
    }
    return steps;
}

} // namespace skein::sqlite::operations
