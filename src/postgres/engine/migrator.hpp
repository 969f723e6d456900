#pragma once

#include "postgres/engine/schema_module.hpp"
#include "postgres/wire/connection.hpp"
#include "postgres/wire/connector.hpp"

#include <skein/asio.hpp>
#include <skein/database_options.hpp>
#include <skein/error.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace skein::postgres {

/// Creates or upgrades the modules of a database at their first use. Thread-safe.
class migrator {
public:
    /// `database`: its name, for errors. `warn` gets the warnings of migrations, on any thread.
    migrator(std::string database, const database_options& options, const connector& connections,
             module_finder find_module, std::function<void(std::string)> warn);

    /// Those of a module and its bases that are not yet known to be current. `needed` may be null.
    [[nodiscard]] std::vector<shared_module> unchecked(shared_module needed) const;

    /// The modules that are known to be current.
    [[nodiscard]] std::vector<shared_module> current_modules() const;

    /// Makes each module be checked again at its next use, because its tables may have been
    /// dropped.
    void forget_current();

    /// Creates or upgrades a module, unless it is current. If it does, it first upgrades all
    /// outdated modules of the database, in one transaction.
    ///
    /// Throws: `errc::schema_too_new` if a newer skein has upgraded it; `errc::storage_failure` if
    /// it is not current and may not be changed; `errc::busy` if another transaction is in the way,
    /// so that it should be tried again; `errc::invalid_argument` for `schema_choice::objection`;
    /// `server_error` for what the server refuses.
    [[nodiscard]] asio::awaitable<void> ensure(shared_connection link, shared_module needed);

    /// Whether a read finds the tables of a module. Changes nothing.
    ///
    /// Throws: as `ensure`, and `errc::storage_failure` if the schema needs an upgrade. Missing
    /// tables are an error only if a write would fail too, and the database is not read-only.
    [[nodiscard]] asio::awaitable<bool> has_tables(shared_connection link, shared_module needed);

    /// A call that returns whether `sql::schema::versions` can run, and cannot fail itself.
    [[nodiscard]] call has_versions_call() const;

    /// Marks a module and its bases as checked, as far as they are current. Throws as `ensure`.
    void remember_if_current(shared_module needed, const installed_modules& installed);

private:
    [[nodiscard]] installed_modules installed_in(const outcome& versions) const;
    [[nodiscard]] asio::awaitable<installed_modules> begin(shared_connection link,
                                                           std::string new_schema) const;
    [[nodiscard]] asio::awaitable<void> run_and_commit(shared_connection link,
                                                       std::vector<std::string> statements) const;
    [[nodiscard]] asio::awaitable<void> install(shared_connection link, shared_module needed,
                                                std::string new_schema) const;
    [[nodiscard]] asio::awaitable<void>
    install_unless_busy(shared_connection link, shared_module needed, std::string new_schema);
    [[nodiscard]] error busy_error() const;
    [[nodiscard]] error missing_error(const schema_module& needed) const;
    void remember_current(const schema_module& checked);

    const std::string database_;
    const std::string schema_; ///< of the options: the only one that it may create
    const connector& connections_;
    const bool may_create_;
    const bool is_read_only_;
    const module_finder find_module_;
    const std::function<void(std::string)> warn_;
    mutable std::mutex mutex_;
    std::set<std::string> current_; ///< the names of the modules that are known to be current
    /// When to try again, by the name of the module whose first use has got no lock.
    std::map<std::string, std::chrono::steady_clock::time_point> next_upgrade_at_;
};

} // namespace skein::postgres
