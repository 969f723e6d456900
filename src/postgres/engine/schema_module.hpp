#pragma once

#include "postgres/wire/call.hpp"
#include "postgres/wire/rows.hpp"
#include "runtime/lease_grace.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein::postgres {

/// The statements of one .sql file.
using sql_script = std::span<const std::string_view>;

/// The tables and functions of one feature, or of one transport. They come from the files in
/// `sql/tables` and `sql/functions`, whose statements can all safely run again.
struct schema_module {
    std::string name; ///< in `skein_parts`
    std::vector<sql_script> tables = {};
    std::vector<sql_script> functions = {};
    /// Another module that its functions use; may be null. All modules use `common_schema`.
    std::shared_ptr<const schema_module> base = {};
    /// The table prefix of a transport; otherwise empty.
    std::string prefix = {};
    /// Makes the call that renews its lapsed leases. Null if it has none.
    call (*encode_renewal)(const schema_module& self, std::optional<double> clock,
                           const runtime::lease_renewal& renewal) = nullptr;

    /// The statements that create its tables and indexes, as far as they are missing.
    [[nodiscard]] std::vector<std::string> table_statements() const;
};

using shared_module = std::shared_ptr<const schema_module>;

[[nodiscard]] inline shared_module make_module(schema_module definition)
{
    return std::make_shared<const schema_module>(std::move(definition));
}

/// What all modules use: constants, times, low watermarks, failover and workers. It is
/// created before any other.
[[nodiscard]] const shared_module& common_schema();

/// Returns the module with this name in `skein_parts`, or null if there is none.
using module_finder = shared_module (*)(const std::string& name);

/// How a module in a database compares with that of this release.
enum class module_state { missing, outdated, current, newer };

/// What `skein_parts` records.
class installed_modules {
public:
    /// Describes a schema without that table.
    installed_modules() = default;

    /// `versions`: the result of `sql::schema::versions`. `database`: its name, for errors.
    installed_modules(rows versions, std::string database);

    /// Throws: `errc::schema_too_new` if a newer skein has made the module incompatible.
    [[nodiscard]] module_state state_of(const schema_module& needed_module) const;

    /// Whether this release can use the module, and `common_schema`, without changing them.
    [[nodiscard]] bool is_usable(const schema_module& needed_module) const;

    /// The modules that need an upgrade.
    [[nodiscard]] std::vector<shared_module> outdated(module_finder find_module) const;

    /// Those of the modules, and of the modules that they use, that are missing or outdated. Each
    /// comes after those that it uses.
    [[nodiscard]] std::vector<shared_module>
    to_install(const std::vector<shared_module>& needed_modules) const;

private:
    struct record {
        std::int64_t version = 0;
        std::int64_t min_version = 0;
    };

    void add_to_install(std::vector<shared_module>& modules,
                        const shared_module& needed_module) const;

    std::map<std::string, record> records_;
    std::string database_;
};

/// The first statements of a transaction that changes the schema. They wait for other processes
/// that do. `new_schema`: a schema to create, or empty.
[[nodiscard]] std::vector<std::string> installation_prologue(std::string_view new_schema = {});

/// The statements that create or upgrade the modules. Run them in one transaction, after
/// `installation_prologue`. If the database has outdated modules, all must be among `modules`.
[[nodiscard]] std::vector<std::string>
installation_statements(const std::vector<shared_module>& modules);

/// Adapts SQL that is written for the default prefix of transports to another one.
[[nodiscard]] std::string with_prefix(std::string_view sql, const std::string& prefix);

} // namespace skein::postgres
