#pragma once

#include "backend/bulk.hpp"
#include "backend/rate_limit.hpp"
#include "postgres/engine/engine.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace skein::postgres {

/// A rate limit with fixed windows, or a paced one.
class server_rate_limit final : public backend::rate_limit {
public:
    server_rate_limit(const std::shared_ptr<server_engine>& engine,
                      backend::rate_limit_settings settings)
        : rate_limit(engine, std::move(settings))
    {
    }

    std::shared_ptr<const backend::rate_limit>
    sibling(backend::rate_limit_settings settings) const override;
    runtime::request<permit_outcome> take(runtime::timeout timeout) const override;
    runtime::request<backend::turn_times> read_turn_times(std::string_view ticket,
                                                          std::string_view line,
                                                          std::string_view lifeline) const override;
    runtime::request<bool> write_turn_time(std::string_view label,
                                           std::optional<std::int64_t> time) const override;
    runtime::request<std::optional<std::int64_t>>
    book_slot(std::string_view label, backend::slot_range slots) const override;

private:
    [[nodiscard]] std::string turn_key(std::string_view label) const;
};

/// See `database::prune_rate_limits`. `older_than` is in seconds.
[[nodiscard]] backend::bulk_operation
prune_rate_limits(const std::shared_ptr<server_engine>& server, std::int64_t older_than);

/// See `backend::driver::find_ticket`.
[[nodiscard]] runtime::request<std::optional<std::string>> find_ticket(std::string_view label);

} // namespace skein::postgres
