#pragma once

#include "backend/bulk.hpp"
#include "backend/stream.hpp"
#include "core/job.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/operations/log.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace skein::sqlite::operations {

class file_channel final : public backend::channel {
public:
    file_channel(const std::shared_ptr<engine::file_engine>& engine, std::string name);

    runtime::request<page_handle> next_page(const backend::log_cursor& cursor,
                                            std::size_t max_count,
                                            runtime::timeout timeout) const override;
    runtime::request<std::int64_t> notify(std::string payload,
                                          std::optional<std::string> headers) const override;
    asio::awaitable<backend::log_cursor> end() const override;

private:
    [[nodiscard]] log_handle log() const { return {shared_from_this(), &log_}; }

    const file_log log_;
};

/// Removes the notifications of all channels that the limits do not keep.
[[nodiscard]] backend::bulk_operation prune_notifications(core::retention_limits limits);

} // namespace skein::sqlite::operations
