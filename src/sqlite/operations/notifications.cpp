#include "sqlite/operations/notifications.hpp"

#include "core/saturating.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/sql/notifications.hpp"

#include <utility>

namespace skein::sqlite::operations {

namespace {

/// A listener starts at the end of its channel, not at the file's last id, so that it shares a
/// cursor with the listeners that have caught up.
asio::awaitable<backend::log_cursor> find_end(std::shared_ptr<runtime::engine> engine,
                                              log_handle log)
{
    const auto read = [log](session& db) { return std::optional(store::end_of_log(db, log->id)); };
    std::optional<std::int64_t> end = co_await read_start(engine, read);
    if (!end) {
        const auto upgrade_and_read = [log](engine::batch& batch) {
            return store::end_of_log(batch.tables(), log->id);
        };
        end = co_await write(engine, upgrade_and_read);
    }
    co_return backend::log_cursor{*end, 0};
}

} // namespace

file_channel::file_channel(const std::shared_ptr<engine::file_engine>& engine, std::string name)
    : channel(engine, std::move(name)), log_(*engine, store::log_kind::notifications, this->name())
{
}

runtime::request<file_channel::page_handle>
file_channel::next_page(const backend::log_cursor& cursor, std::size_t max_count,
                        runtime::timeout timeout) const
{
    return wait_for_page<notification>(log(), cursor, max_count, timeout);
}

runtime::request<std::int64_t> file_channel::notify(std::string payload,
                                                    std::optional<std::string> headers) const
{
    return append_to_log(log(),
                         backend::new_event{std::nullopt, std::move(payload), std::move(headers)});
}

asio::awaitable<backend::log_cursor> file_channel::end() const
{
    return find_end(engine(), log());
}

backend::bulk_operation prune_notifications(core::retention_limits limits)
{
    backend::bulk_operation steps;
    if (limits.older_than) {
        steps.push_back(
            make_removal([age = *limits.older_than](engine::batch& batch, std::int64_t limit) {
                const std::int64_t now = runtime::to_seconds(batch.now());
                return sql::notifications::delete_older(
                    batch.tables(), {.created_before = core::saturating_subtract(now, age),
                                     .now = now,
                                     .limit = limit});
            }));
    }
    if (limits.keep) {
        steps.push_back(make_removal(
            [kept = *limits.keep](engine::batch& batch) {
                return sql::notifications::newest_but(batch.tables(), {.kept = kept});
            },
            [](engine::batch& batch, std::int64_t last, std::int64_t limit) {
                return sql::notifications::delete_through(batch.tables(),
                                                          {.id = last, .limit = limit});
            }));
    }
    return steps;
}

} // namespace skein::sqlite::operations
