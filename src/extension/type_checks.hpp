// Refuses values of the wrong type, which other programs may have stored.
//
// The store reads such rows as well as it can, since one bad row must not stop a service. The
// callers of honker's functions get an error instead, since they would take 0 or an empty result to
// mean that there is nothing.

#pragma once

#include "sqlite/c_api/query.hpp"
#include "sqlite/sql/extension/type_checks.hpp"

#include <string_view>

namespace skein::extension {

namespace type_checks = sqlite::sql::extension::type_checks;

/// Compares a row with a signature such as "run_at: int, queue: text". NULL fits every type.
/// Throws `sqlite::api_error`, such as "Invalid column type text of run_at in _honker_live".
void require_row_types(const sqlite::row_source& row, std::string_view signature,
                       std::string_view table);

/// Checks each row that `query`, which is one of `type_checks`, selects from `table`.
template <class Parameters, class Row>
void require_types(sqlite::session& db, std::string_view table,
                   const sqlite::query<Parameters, core::many<Row>>& query,
                   const Parameters& arguments = {})
{
    sqlite::run(db, query, arguments.values(), [table](const sqlite::row_source& row) {
        require_row_types(row, Row::signature, table);
    });
}

} // namespace skein::extension
