#pragma once

#include "backend/bulk.hpp"
#include "backend/rate_limit.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/operations/table_store.hpp"
#include "sqlite/store/rate_limits.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skein::sqlite::operations {

/// The prepared statements of both kinds of limits.
struct rate_limit_statements {
    rate_limit_statements(sqlite::connection connection, store::schema_state /*state*/)
        : windows(connection), paced(connection)
    {
    }

    store::rate_limits windows;
    store::paced_limits paced;
};

using rate_limit_store =
    table_store<module_tables<rate_limit_statements, store::rate_limit_tables>>;

/// Shared by all limits of one file.
[[nodiscard]] std::shared_ptr<rate_limit_store> rate_limit_store_of(engine::file_engine& engine);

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
    runtime::request<backend::turn_times> read_turn_times(std::string_view ticket,
                                                          std::string_view line,
                                                          std::string_view lifeline) const override;
    runtime::request<bool> write_turn_time(std::string_view label,
                                           std::optional<std::int64_t> time) const override;
    runtime::request<std::optional<std::int64_t>>
    book_slot(std::string_view label, backend::slot_range slots) const override;

    // For operations, on the strand.

    const std::shared_ptr<rate_limit_store> store;

    /// Returns when to try for a permit, or nothing to try now. Reads without the write lock.
    [[nodiscard]] std::optional<clock::wall_time>
    next_permit_time(rate_limit_statements& statements, clock::wall_time now) const;

    /// Takes a permit if there is one.
    [[nodiscard]] permit_result take_in(engine::batch& batch) const;

private:
    [[nodiscard]] std::string turn_key(std::string_view label) const;
    [[nodiscard]] permit_result take_paced(engine::batch& batch) const;
    [[nodiscard]] permit_result take_in_window(engine::batch& batch) const;
};

/// Removes the windows that began more than this many seconds ago, and the paced limits that have
/// their full burst.
[[nodiscard]] backend::bulk_operation prune_rate_limits(engine::file_engine& engine,
                                                        std::int64_t older_than);

/// See `backend::driver::find_ticket`.
[[nodiscard]] runtime::request<std::optional<std::string>> find_ticket(std::string label);

} // namespace skein::sqlite::operations
