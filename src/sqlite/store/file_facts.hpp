#pragma once

#include "sqlite/c_api/connection.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace skein::sqlite::store {

/// Properties of a database file that do not depend on the features it uses.
struct file_facts {
    std::int64_t page_size = 0; ///< in bytes
    std::int64_t pages = 0;
    std::int64_t free_pages = 0;
    std::map<std::string, std::int64_t> additions; ///< the versions in `_skein_meta`, by name
    std::int64_t last_job = 0;
    /// When the newest job, event or notification was written, in epoch seconds.
    std::optional<std::int64_t> newest;
};

/// Takes constant time, regardless of the size of the file.
[[nodiscard]] file_facts read_file_facts(sqlite::connection connection);

/// The prefixes of all transports, in lower case.
[[nodiscard]] std::vector<std::string> transport_prefixes(sqlite::connection connection);

/// The last number that SQLite has given to a row of a table with AUTOINCREMENT.
[[nodiscard]] std::int64_t last_number(sqlite::connection connection, std::string_view table);

struct damage_report {
    std::vector<std::string> damage;
    /// Tables that need an application-defined collation, function or module that the connection
    /// lacks.
    std::vector<std::string> unchecked_tables;
};

/// Runs SQLite's integrity check, which reads the whole file.
[[nodiscard]] damage_report find_damage(sqlite::connection connection);

/// The indexes of all schemas that exist with another definition than ours.
[[nodiscard]] std::vector<std::string> find_altered_indexes(sqlite::connection connection);

/// Whether a honker release without the state 'scheduled' has left its indexes in the file, or has
/// recently enqueued a delayed job. `now` is in epoch seconds.
[[nodiscard]] bool has_signs_of_older_workers(sqlite::connection connection, std::int64_t now);

/// Returns whether the file has the main schema, even in part, or a transport.
[[nodiscard]] bool has_own_tables(sqlite::connection connection);

} // namespace skein::sqlite::store
