#pragma once

#include "backend/stream.hpp"
#include "postgres/engine/engine.hpp"

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace skein::postgres {

/// A topic on PostgreSQL.
class server_topic final : public backend::topic {
public:
    server_topic(std::shared_ptr<server_engine> engine, std::string name)
        : topic(engine, std::move(name)), server_(std::move(engine))
    {
    }

    std::shared_ptr<const backend::named_lock>
    make_lock(backend::lock_settings settings) const override;
    runtime::request<page_handle> next_page(const backend::log_cursor& cursor,
                                            std::size_t max_count,
                                            runtime::timeout timeout) const override;
    runtime::request<std::vector<std::int64_t>> publish(backend::new_events events) const override;
    runtime::request<list_page<stream_event, std::int64_t>>
    read_since(std::int64_t offset, std::int64_t limit) const override;
    runtime::request<list_page<stream_event, std::int64_t>>
    read_since(std::int64_t offset, backend::event_filter filter,
               std::int64_t limit) const override;
    runtime::request<std::int64_t> first_offset() const override;
    runtime::request<std::int64_t> last_offset() const override;

    asio::awaitable<backend::consumer_position>
    open_consumer(std::string consumer, backend::consumer_origin origin) const override;
    runtime::request<bool> save_offset(std::string consumer,
                                       std::optional<std::int64_t> offset) const override;
    runtime::request<std::optional<std::int64_t>>
    exchange_offset(std::string consumer, std::int64_t offset) const override;
    runtime::request<std::map<std::string, std::int64_t>> consumers() const override;
    runtime::request<bool> forget_consumer(std::string consumer) const override;
    runtime::request<stream_backlog> backlog(std::string consumer) const override;

    backend::bulk_operation prune(backend::event_limits limits) const override;

private:
    const std::shared_ptr<server_engine> server_;
};

} // namespace skein::postgres
