#pragma once

#include "backend/bulk.hpp"
#include "backend/rate_limit.hpp"
#include "sqlite/engine/engine.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skein::sqlite::operations {

struct permit_result {
    bool is_taken = false;
    clock::wall_time next_free; ///< when the next permit is free; only set if none was taken
};

class file_rate_limit final : public backend::rate_limit {
public:
    file_rate_limit(const std::shared_ptr<engine::file_engine>& engine,
                    backend::rate_limit_settings settings);

    std::shared_ptr<const backend::rate_limit>
    sibling(backend::rate_limit_settings settings) const override;
    runtime::request<permit_outcome> take(runtime::timeout timeout) const override;

    // For operations, on the strand.

    /// The wait source for all rate limits of the database.
    [[nodiscard]] engine::wait_source& source() const noexcept { return *source_; }

    /// Returns when to try for a permit, or nothing to try now. Reads without the write lock.
    [[nodiscard]] std::optional<clock::wall_time> next_permit_time(session& db,
                                                                   clock::wall_time now) const;

    /// Takes a permit if there is one.
    [[nodiscard]] permit_result take_in(engine::batch& batch) const;

private:
    const std::shared_ptr<engine::wait_source> source_;
};

/// Removes the windows that began more than this many seconds ago, and the paced limits that have
/// their full burst.
[[nodiscard]] backend::bulk_operation prune_rate_limits(engine::file_engine& engine,
                                                        std::int64_t older_than);

} // namespace skein::sqlite::operations
