#pragma once

#include "core/worker_report.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/store/schema_module.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// The worker registry; see `backend::worker_registry`. Times are epoch seconds.

namespace skein::sqlite::store {

[[nodiscard]] schema_module worker_tables();

/// Needs the tables, and a write transaction with a savepoint.
class worker_reports {
public:
    worker_reports(sqlite::connection connection, schema_state state);

    void write(const core::worker_report& report, std::int64_t now);

private:
    sqlite::statement write_worker_;
    sqlite::statement remove_worker_;
    sqlite::statement add_totals_;
    sqlite::statement write_error_;
    sqlite::statement prune_workers_;
    sqlite::statement prune_totals_;
    sqlite::statement prune_errors_;
};

// These only read, and work without the tables.

[[nodiscard]] core::registry_rows read_registry(sqlite::connection connection, std::int64_t now);
[[nodiscard]] std::optional<std::string>
find_message_error(sqlite::connection connection, std::string_view transport, std::int64_t seq);

} // namespace skein::sqlite::store
