#pragma once

#include "postgres/engine/schema_module.hpp"
#include "postgres/wire/connection.hpp"

#include <skein/asio.hpp>
#include <skein/database_options.hpp>
#include <skein/error.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace skein::postgres {

/// Returns the module with this name in `skein_parts`, or null if there is none.
using module_finder = shared_module (*)(const std::string& name);

/// The versions in `skein_parts`, by the names of their modules.
using module_versions = std::map<std::string, module_version>;

/// Reads the result of `sql::schema::versions`.
[[nodiscard]] module_versions read_module_versions(rows row);

/// Creates or upgrades the modules of a database at their first use. Thread-safe.
class migrator {
public:
    /// `database`: its name, for errors.
    migrator(std::string database, const database_options& options, module_finder find_module);

    /// Those of a module and its bases that are not yet known to be current. `needed` may be null.
    [[nodiscard]] std::vector<shared_module> unchecked(shared_module needed) const;

    /// The modules that are known to be current.
    [[nodiscard]] std::vector<shared_module> current_modules() const;

    /// Creates or upgrades a module, unless it is current. If it does, it also upgrades all other
    /// modules that the database has.
    ///
    /// Throws: `errc::schema_too_new` if a newer skein has upgraded it; `errc::storage_failure` if
    /// it is not current and may not be changed; `errc::busy` if another transaction is in the way,
    /// so that it should be tried again; `server_error` for what the server refuses.
    [[nodiscard]] asio::awaitable<void> ensure(shared_connection link, shared_module needed);

    /// The version in which a read finds the tables of a module: the latest known one, or an older
    /// one. Returns `nullopt` if they do not exist. Changes nothing.
    ///
    /// Throws: as `ensure`, but `errc::storage_failure` only if a write would throw it too, and the
    /// database is not read-only.
    [[nodiscard]] asio::awaitable<std::optional<std::int64_t>>
    version_to_read(shared_connection link, shared_module needed);

    /// A call that returns whether `sql::schema::versions` can run, and cannot fail itself.
    [[nodiscard]] call has_versions_call() const;

    /// Marks a module and its bases as checked, as far as they are current. Throws as `ensure`.
    void remember_if_current(shared_module needed, const module_versions& versions);

private:
    [[nodiscard]] bool is_current(const schema_module& needed,
                                  const module_versions& versions) const;
    [[nodiscard]] std::vector<shared_module> outdated(const shared_module& needed,
                                                      const module_versions& versions) const;
    [[nodiscard]] asio::awaitable<void> migrate(shared_connection link, shared_module target,
                                                std::string new_schema);
    [[nodiscard]] asio::awaitable<void> upgrade(shared_connection link, std::string needed,
                                                std::vector<shared_module> targets,
                                                std::string new_schema);
    [[nodiscard]] error busy_error() const;
    [[nodiscard]] error missing_error(const schema_module& needed) const;
    void remember_current(const schema_module& checked);

    const std::string database_;
    const std::string schema_; ///< of the options: the only one that it may create
    const bool may_create_;
    const bool is_read_only_;
    const module_finder find_module_;
    mutable std::mutex mutex_;
    std::set<std::string> current_; ///< the names of the modules that are known to be current
    /// When to try again, by the name of the module whose first use has got no lock.
    std::map<std::string, std::chrono::steady_clock::time_point> next_upgrade_at_;
};

} // namespace skein::postgres
