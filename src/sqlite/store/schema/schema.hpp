#pragma once

#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// Which scripts of `sql/tables` make up which schema; see "Upgrades" in src/sqlite/README.md.

namespace skein::sqlite::store {

/// The prefix for which the SQL of transports is written.
inline constexpr std::string_view default_table_prefix = "harel_";

/// A name and a version in `_skein_meta`.
struct version_row {
    std::string name;
    std::int64_t version = 1;
};

/// The statements of one file of `sql/tables`, and of its folder if it has one, for the default
/// prefix.
struct script {
    /// The name of its file, with `default_table_prefix` in front if it belongs to a transport.
    /// Older releases look up the revision by this name, so it must never change.
    std::string_view name;
    std::span<const std::string_view> statements;
    /// Set if the script's triggers are optional. The row records that they are installed.
    std::optional<version_row> triggers = {};
    /// Raise it in each release that changes the script, so that older releases do not undo the
    /// change. Revision 0 is not recorded.
    std::int64_t revision = 0;
};

/// Tables that a file has either all or none of.
struct schema {
    version_row record;
    std::vector<script> scripts; ///< in the order in which they run
    /// Replaces `default_table_prefix` in all statements.
    std::string table_prefix = std::string(default_table_prefix);

    /// Translates SQL that is written for the default prefix.
    [[nodiscard]] std::string with_prefix(std::string_view sql) const
    {
        return substitute(sql, default_table_prefix, table_prefix);
    }
};

/// The version of the file as a whole, which every schema checks and records. Other releases
/// look it up by its name, so that must never change.
[[nodiscard]] version_row file_version();

/// Everything except transports.
[[nodiscard]] const schema& main_schema();

/// Throws `core::invalid_argument` unless the prefix is an identifier of 1 to 30 characters that
/// does not begin with "sqlite_".
[[nodiscard]] schema transport_schema(std::string_view prefix);

/// The tables to which workers report. The main schema and those of transports include them.
[[nodiscard]] const schema& worker_schema();

/// The part of the main schema that the extension creates when it is loaded.
[[nodiscard]] const schema& notification_schema();

/// Tables whose triggers would slow down every job or message. The tables always exist, but
/// the triggers are installed only before the first row is written; see `install_triggers`.
enum class optional_triggers {
    side_rows, ///< the next five need these, and install them too
    held_jobs,
    holds,
    steps,
    dependencies,
    death_notices,
    capacities,
    message_notes,
};

/// `table_prefix` matters only for `message_notes`.
[[nodiscard]] script script_of(optional_triggers triggers,
                               std::string_view table_prefix = default_table_prefix);

} // namespace skein::sqlite::store
