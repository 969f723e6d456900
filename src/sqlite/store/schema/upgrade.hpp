#pragma once

#include "sqlite/c_api/session.hpp"
#include "sqlite/store/schema/catalog.hpp"
#include "sqlite/store/schema/schema.hpp"

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

// Creates, upgrades and repairs tables. First the migrations convert an older format. Then the file
// is compared with the scripts of a schema, and what differs is changed.

namespace skein::sqlite::store {

/// A newer skein has upgraded a schema of the file; the text names the schema.
class schema_too_new : public std::runtime_error {
    using std::runtime_error::runtime_error;
};

/// A schema of the file is not current, and the caller cannot upgrade it. The text says what to do.
class outdated_schema : public std::runtime_error {
    using std::runtime_error::runtime_error;
};

/// What it takes to make one schema of a file current.
struct upgrade_plan {
    /// Empty if the schema is current. They must run in one write transaction.
    std::vector<std::string> statements;

    /// What a user should know once they have run.
    std::vector<std::string> warnings;

    std::vector<std::string> missing_tables;
    std::vector<std::string> existing_tables;
    /// The indexes that the file defines differently.
    std::vector<std::string> altered_indexes;
    /// Whether the file has the indexes of a honker release without the state 'scheduled'.
    bool converts_older_honker = false;
    /// Whether the file has a format from before 1.0.0-rc.1. It cannot be read before its upgrade,
    /// and no statement of the plan may be left out.
    bool converts_preview = false;
    /// Whether the file has rows in tables that 1.0.0-rc.2 has replaced. It cannot be read before
    /// its upgrade.
    bool moves_rows = false;
    /// Whether `_skein_meta` records the schema, which a skein has then created or upgraded before.
    bool is_recorded = false;
    /// Whether a newer skein has revised one of the scripts. The plan leaves its objects alone.
    bool has_newer_scripts = false;

    [[nodiscard]] bool empty() const noexcept { return statements.empty(); }

    /// Whether it drops a table or an index, which SQLite refuses beside a running statement.
    [[nodiscard]] bool needs_idle_connection() const;
};

enum class trigger_choice {
    installed, ///< only the optional triggers that the file already has
    all,
};

/// If the file needs a migration, the plan upgrades its other schemas too. Throws `schema_too_new`.
[[nodiscard]] upgrade_plan plan_upgrade(const catalog& file, const schema& target,
                                        trigger_choice triggers = trigger_choice::installed);

/// Runs a plan. `now` is in epoch seconds.
void run_upgrade(sqlite::connection connection, const upgrade_plan& plan, std::int64_t now);

/// Installs optional triggers unless the file has them. Call it before you write a row to one of
/// their tables. Needs a write transaction and a current schema.
void install_triggers(session& db, optional_triggers triggers);

} // namespace skein::sqlite::store
