#pragma once

#include "core/migration.hpp"
#include "postgres/wire/call.hpp"
#include "runtime/lease_grace.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein::postgres {

/// What `skein_parts` records of a module. Both are 0 if it has no record.
struct module_version {
    std::int64_t version = 0;
    std::int64_t min_version = 0; ///< the oldest version whose programs can use the module
};

/// The tables and functions of one feature, or of one transport. They come from the files in
/// `sql/migrations/<module>` and `sql/functions/<module>`.
///
/// `skein_parts` records the number of the last migration that a database has had. An upgrade runs
/// the later ones, and then all scripts of functions. Every statement can safely run again.
struct schema_module {
    std::string name; ///< in `skein_parts`
    std::span<const core::migration> migrations = {};
    std::vector<std::span<const std::string_view>> functions = {};
    /// Another module that its functions use; may be null. All modules use `common_schema`.
    std::shared_ptr<const schema_module> base = {};
    /// The table prefix of a transport; otherwise empty.
    std::string prefix = {};
    /// Makes the call that renews its lapsed leases. Null if it has
    /// none.
    call (*encode_renewal)(const schema_module& self, std::optional<double> clock,
                           const runtime::lease_renewal& renewal) = nullptr;

    [[nodiscard]] int latest_version() const noexcept { return migrations.back().version; }

    /// The last version whose migration does not declare itself compatible. A migration does that
    /// with a first line that begins with "-- compatible:".
    [[nodiscard]] int min_version() const noexcept;

    /// Whether a database with this record needs no upgrade.
    ///
    /// Throws: `errc::schema_too_new` if a newer skein has changed it in a way that is not
    /// compatible. `database` is its name.
    [[nodiscard]] bool is_current(module_version recorded, const std::string& database) const;

    /// The statements of the migrations after a version.
    [[nodiscard]] std::vector<std::string> migration_statements(std::int64_t recorded) const;

    /// The same, then those that replace the functions, grant privileges on what is new, and record
    /// the new version. Run them in one transaction, after `migration_prologue`.
    [[nodiscard]] std::vector<std::string> upgrade_statements(std::int64_t recorded) const;

    /// A statement that fails if the database has a newer version of the module.
    [[nodiscard]] std::string downgrade_guard() const;

private:
    void append(std::vector<std::string>& statements,
                std::span<const std::string_view> script) const;
};

using shared_module = std::shared_ptr<const schema_module>;

[[nodiscard]] inline shared_module make_module(schema_module definition)
{
    return std::make_shared<const schema_module>(std::move(definition));
}

/// What all modules use: constants, times, low watermarks, failover and workers. It is
/// upgraded before any other.
[[nodiscard]] const shared_module& common_schema();

/// The first statements of a transaction that migrates. They wait for other processes that do.
/// `new_schema`: a schema to create, or empty.
[[nodiscard]] std::vector<std::string> migration_prologue(std::string_view new_schema = {});

/// Adapts SQL that is written for the default prefix of transports to another one.
[[nodiscard]] std::string with_prefix(std::string_view sql, const std::string& prefix);

} // namespace skein::postgres
