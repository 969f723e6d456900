#include "postgres/operations/notifications.hpp"

#include "postgres/operations/bulk.hpp"
#include "postgres/operations/log.hpp"
#include "postgres/sql/notifications.hpp"
#include "runtime/await.hpp"

namespace skein::postgres {

runtime::request<std::int64_t> server_channel::notify(std::string payload,
                                                      std::optional<std::string> headers) const
{
    backend::new_events entries;
    entries.push_back({std::nullopt, std::move(payload), std::move(headers)});
    const auto publish = std::make_shared<log_publish>(server_, log_kind::notifications(), name(),
                                                       std::move(entries));
    return {publish, publish->result.front()};
}

runtime::request<server_channel::page_handle>
server_channel::next_page(const backend::log_cursor& cursor, std::size_t max_count,
                          runtime::timeout timeout) const
{
    return std::make_shared<log_waiter<notification>>(log_kind::notifications(), name(), cursor,
                                                      max_count, timeout);
}

asio::awaitable<backend::log_cursor> server_channel::end() const
{
    const auto to_cursor = [](std::optional<std::int64_t> last_id) {
        return backend::log_cursor{last_id.value_or(0), 0};
    };
    const auto find_end =
        make_query(log_schema(), sql::notifications::last_id({.channel = name()}), to_cursor);
    return runtime::await_result(engine(), find_end);
}

backend::bulk_operation prune_notifications(const std::shared_ptr<server_engine>& server,
                                            core::retention_limits limits)
{
    const auto run_slice = [](const backend::slice_range& range) {
        return make_slice(log_schema(),
                          sql::notifications::prune_slice({.after_time = range.after.time,
                                                           .after_id = range.after.id,
                                                           .last_time = range.last.time,
                                                           .last_id = range.last.id,
                                                           .max_count = backend::slice_size}));
    };
    return backend::removal_within(limits, [&](core::retention_limits limit) {
        const auto find_last = [server, limit] {
            return make_bound(log_schema(),
                              sql::notifications::prune_bound({.clock = server->clock_argument(),
                                                               .older_than = limit.older_than,
                                                               .keep = limit.keep}));
        };
        return backend::bulk_step{find_last, run_slice};
    });
}

} // namespace skein::postgres
