#pragma once

#include "sqlite/c_api/connection.hpp"
#include "sqlite/store/schema_module.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Creating and upgrading the tables of queues. `sql/migrations` describes the tables.

namespace skein::sqlite::store {

/// The tables that every queue needs. Use `inspect_queue` and `create_queue` on them, which also
/// know the layouts of older programs.
[[nodiscard]] schema_module queue_module();

// Optional features. Each is created at its first use, after the tables of `queue_module`.
[[nodiscard]] schema_module unique_job_tables();
[[nodiscard]] schema_module held_job_tables();
[[nodiscard]] schema_module stop_request_tables();
[[nodiscard]] schema_module job_metadata_tables();
[[nodiscard]] schema_module finished_job_tables();

/// Which tables of the shared format a file has, and which of their newer parts. The format has no
/// version number, so this is found by inspection.
struct queue_layout {
    bool has_live = false;
    bool has_claimed_at = false;
    /// The indexes from before the state `scheduled`, when future jobs were `pending`.
    bool has_older_indexes = false;
    /// Whether the index of expiry times includes the state, so that sweeps skip claimed jobs.
    bool has_state_in_expiry_index = false;
    bool has_results = false;
    /// Whether it has the table and the triggers with which skein 0.2 and 0.3 counted jobs.
    bool counts_throughput = false;
    /// The id of the last job that an unfinished upgrade has converted.
    std::int64_t last_upgraded = 0;

    /// Whether an upgrade replaces the index of expiry times.
    [[nodiscard]] bool has_expiry_to_drop() const noexcept
    {
        return has_live && !has_state_in_expiry_index;
    }

    /// Whether an upgrade drops any index or table.
    [[nodiscard]] bool has_objects_to_drop() const noexcept
    {
        return has_older_indexes || has_expiry_to_drop() || counts_throughput;
    }
};

/// Both only read. Throws: `schema_too_new` if a newer skein has upgraded the tables.
[[nodiscard]] queue_layout find_queue(sqlite::connection connection);
[[nodiscard]] schema_state inspect_queue(sqlite::connection connection);

/// Whether a program without the state `scheduled` has used the file: it has left its indexes, or
/// one of the newest jobs is pending before its due time. Only reads.
[[nodiscard]] bool has_signs_of_older_workers(sqlite::connection connection, std::int64_t now);

/// The statements that create what `layout` lacks, in order. Run them in one write transaction. All
/// of them can be repeated, except the one that adds a column.
///
/// `now` is an SQL expression in epoch seconds: a number, or `unixepoch()`.
[[nodiscard]] std::vector<std::string> completing_queue_statements(const queue_layout& layout,
                                                                   std::string_view now);

/// Creates what is missing and upgrades older layouts. Pending jobs that are due after `now`, in
/// epoch seconds, become scheduled. Needs a write transaction, so that only one of several starting
/// processes does the work. For `last_upgraded`, see `upgrade_queue_slice`.
///
/// Stop programs without the state `scheduled` before an upgrade. If one of them creates its
/// indexes again, the file is upgraded again.
void create_queue(sqlite::connection connection, std::int64_t now, std::int64_t last_upgraded = 0);

/// Whether the tables are large enough to be upgraded in slices.
[[nodiscard]] bool has_large_queue(sqlite::connection connection);

/// Does the next slice of the work of `create_queue`: it converts jobs first, then builds indexes.
/// Needs a write transaction.
///
/// `last_upgraded` is the previous result, or 0 at first. Returns `nullopt` when no slice is left;
/// then call `create_queue`.
[[nodiscard]] std::optional<std::int64_t>
upgrade_queue_slice(sqlite::connection connection, std::int64_t last_upgraded, std::int64_t now);

/// Lets queries read live jobs without upgrading the tables first.
class live_rows {
public:
    /// For the current layout: queries run as they are.
    live_rows() = default;

    /// For an older layout: queries see the jobs as an upgrade at `now` would leave them, and are
    /// valid only at that time. The indexes are missing, so they read all jobs.
    live_rows(const queue_layout& layout, std::int64_t now);

    [[nodiscard]] bool is_legacy() const noexcept { return !legacy_view_.empty(); }

    /// `select` reads `_honker_live` and has no WITH clause.
    [[nodiscard]] std::string adapt(std::string_view select) const;

private:
    std::string legacy_view_;
};

} // namespace skein::sqlite::store
