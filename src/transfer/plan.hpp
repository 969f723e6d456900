#pragma once

#include "sqlite/c_api/connection.hpp"

#include <functional>
#include <string>
#include <vector>

namespace skein::transfer {

/// SQL with the values of its parameters.
struct statement {
    std::string sql;
    std::vector<std::string> arguments = {};
};

/// Rows that are copied from the source to one table of the target.
struct copy_step {
    std::string label; ///< their key in `transfer_counts`; empty if they are not reported
    std::string table; ///< of the target, which must have no rows; empty if it may have some
    std::string read;  ///< a query in the source's `source.sql`
    std::string write; ///< its counterpart in the target's `target.sql`
    /// Installs the optional triggers that the rows need in a file; may be empty.
    std::function<void(sqlite::connection)> install_triggers = {};
};

/// A statement that runs on the target once all rows have arrived.
struct final_step {
    statement write;
    statement read = {}; ///< if present, a query on the source for the last argument of `write`
};

/// Everything that a transfer copies, in order.
struct plan {
    std::vector<copy_step> copies;
    std::vector<final_step> final_steps;
};

using make_plan_function = plan (*)(const std::vector<std::string>& prefixes);

/// `prefixes`: those of the source's transports.
[[nodiscard]] plan plan_to_postgres(const std::vector<std::string>& prefixes);
[[nodiscard]] plan plan_to_sqlite(const std::vector<std::string>& prefixes);

} // namespace skein::transfer
