#pragma once

#include "backend/stream.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/operations/log.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace skein::sqlite::operations {

class file_topic final : public backend::topic {
public:
    file_topic(const std::shared_ptr<engine::file_engine>& engine, std::string name);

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
    runtime::request<bool> forget_consumer(std::string name) const override;
    runtime::request<stream_backlog> backlog(std::string consumer) const override;

    backend::bulk_operation prune(backend::event_limits limits) const override;

private:
    [[nodiscard]] log_handle log() const { return {shared_from_this(), &log_}; }

    const file_log log_;
};

} // namespace skein::sqlite::operations
