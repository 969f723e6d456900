// The functions of honker's contract, and `skein_transport_bootstrap`.
// examples/reference/extension.md lists them.
// The functions that both engines have are in `interface`, except those for schedules.

#pragma once

#include "extension/call.hpp"
#include "sqlite/store/schema/schema.hpp"

#include <string_view>
#include <vector>

namespace skein::extension {

[[nodiscard]] std::vector<function> schema_functions();
[[nodiscard]] std::vector<function> job_functions();
[[nodiscard]] std::vector<function> result_functions();
[[nodiscard]] std::vector<function> notification_functions();
[[nodiscard]] std::vector<function> stream_functions();
[[nodiscard]] std::vector<function> lock_functions();
[[nodiscard]] std::vector<function> rate_limit_functions();
[[nodiscard]] std::vector<function> schedule_functions();
[[nodiscard]] std::vector<function> transport_functions();
[[nodiscard]] std::vector<function> watcher_functions();

/// The body of both `honker_lock_release` and `skein_lock_release`.
void release_lock(function_call& call);

/// Creates the notification tables, which programs expect once the extension is loaded. Does
/// nothing if they exist or the file is read-only. Throws `sqlite::api_error`.
void create_notification_tables(host_connection& host);

/// Creates or upgrades the tables of a schema, and gives the call its result.
void bootstrap_schema(function_call& call, const sqlite::store::schema& target);

/// The session in which a function writes to a transport. Call it under the write lock. It first
/// upgrades older tables, if SQLite allows that beside a running statement.
[[nodiscard]] sqlite::session& transport_to_write(host_connection& host, std::string_view prefix);

} // namespace skein::extension
