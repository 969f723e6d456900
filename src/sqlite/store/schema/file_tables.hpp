#pragma once

#include "sqlite/c_api/session.hpp"
#include "sqlite/store/schema/schema.hpp"
#include "sqlite/store/schema/upgrade.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace skein::sqlite::store {

/// The only place that knows whether a schema of a file is current. It hands out sessions in which
/// every table of the schema exists, so the store never asks.
///
/// It belongs to one connection, and must be destroyed before that closes. All functions throw
/// what `plan_upgrade` throws.
class file_tables {
public:
    explicit file_tables(sqlite::connection connection) : plain_(connection) {}

    [[nodiscard]] sqlite::connection connection() const noexcept { return plain_.connection(); }

    /// A session for queries that need none of skein's tables, or that may fail without them.
    [[nodiscard]] session& unchecked() noexcept { return plain_; }

    /// What would make the schema current. Only reads. Valid until the next call for this schema.
    ///
    /// Once the schema has been current outside a write transaction, the file is not read again
    /// until `notice_changes` finds a reason.
    [[nodiscard]] const upgrade_plan& plan(const schema& target = main_schema());

    [[nodiscard]] bool is_current(const schema& target = main_schema())
    {
        return plan(target).empty();
    }

    /// A session for reading, which never changes the file; see `stand_ins`. It is valid until the
    /// next call for this schema. Throws `outdated_schema` for a format from before 1.0.0-rc.2.
    [[nodiscard]] session& to_read(const schema& target = main_schema());

    /// A session for writing. Needs the write lock. Throws `outdated_schema` unless the schema is
    /// current.
    [[nodiscard]] session& to_write(const schema& target = main_schema());

    /// Makes sure that a restored backup issues new numbers. `to_write` does that too, so only a
    /// write through another session, or through one that was kept, needs it.
    void need_new_numbers();

    /// Returns the session for writing if the schema is known to be current, and null otherwise. It
    /// runs no statement.
    [[nodiscard]] session* if_settled(const schema& target) noexcept;

    /// Makes the schema current. Needs a write transaction, so that only one of several starting
    /// processes does the work. `now` is in epoch seconds.
    void upgrade(const schema& target, std::int64_t now);

    /// Call it after a commit. An upgrade can no longer be rolled back then, so later calls need
    /// not ask the file.
    void settle() noexcept;

    /// Makes later calls ask the file again, because its tables may have been dropped.
    void unsettle() noexcept;

    /// Makes later calls ask the file again if its schema has changed, as when a migration tool has
    /// dropped the tables. Returns whether it has. Call it at the start of a transaction, or after
    /// a statement has failed. It runs a statement only after a commit of another connection.
    bool notice_changes();

private:
    struct schema_status {
        schema_status(sqlite::connection connection, schema definition);

        schema target;
        session current;
        std::optional<session> with_stand_ins;
        upgrade_plan plan;
        /// SQLite's `schema_version` when `plan` was made.
        std::optional<std::int64_t> planned_at;
        /// Whether `plan` was made in a write transaction, whose changes may be undone.
        bool is_planned_while_writing = false;
        bool is_settled = false; ///< current, and no rollback can change that
    };

    schema_status& checked_status(const schema& target);

    session plain_;
    /// After a jump, every write checks for the mark of a backup, since a rollback brings it back.
    enum class numbers { unchecked, jumped, checked };
    numbers numbers_ = numbers::unchecked;
    std::optional<unsigned int>
        seen_commits_; ///< the `known_version` that `notice_changes` has seen
    std::map<std::string, schema_status> schemas_; ///< by the name of their record
};

} // namespace skein::sqlite::store
