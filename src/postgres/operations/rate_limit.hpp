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
};

/// See `maintenance_options::rate_limits`. `older_than` is in seconds.
[[nodiscard]] backend::bulk_operation
prune_rate_limits(const std::shared_ptr<server_engine>& server, std::int64_t older_than);

} // namespace skein::postgres
