#include "postgres/engine/schema_module.hpp"

#include "core/immortal.hpp"
#include "postgres/sql/constants.hpp"
#include "postgres/sql/functions/common/failover.hpp"
#include "postgres/sql/functions/common/history.hpp"
#include "postgres/sql/functions/common/installation.hpp"
#include "postgres/sql/functions/common/lease_extensions.hpp"
#include "postgres/sql/functions/common/low_watermarks.hpp"
#include "postgres/sql/functions/common/time.hpp"
#include "postgres/sql/functions/common/trust.hpp"
#include "postgres/sql/functions/common/wake.hpp"
#include "postgres/sql/functions/common/workers.hpp"
#include "postgres/sql/functions/interface/arguments.hpp"
#include "postgres/sql/functions/interface/messages.hpp"
#include "postgres/sql/functions/interface/options.hpp"
#include "postgres/sql/functions/interface/waiting.hpp"
#include "postgres/sql/functions/interface/workers.hpp"
#include "postgres/sql/migrations.hpp"
#include "postgres/sql/schema.hpp"
#include "postgres/sql/tables/common.hpp"
#include "postgres/sql/tables/workers.hpp"
#include "postgres/sql/upgrade/checks.hpp"
#include "postgres/sql/upgrade/prepare.hpp"
#include "postgres/wire/call.hpp"

#include <skein/error.hpp>

#include <absl/strings/str_replace.h>

#include <algorithm>
#include <utility>

namespace skein::postgres {

namespace {

// Each release that changes a table or a function raises this.
constexpr std::int64_t schema_version = 103;

// Programs whose `schema_version` is lower than this are refused.
constexpr std::int64_t min_program_version = 103;

void append_scripts(std::vector<std::string>& statements, const std::vector<sql_script>& scripts,
                    const std::string& prefix = {})
{
    for (const sql_script script : scripts) {
        for (const std::string_view text : script) {
            statements.push_back(prefix.empty() ? std::string(text) : with_prefix(text, prefix));
        }
    }
}

/// `modules`: their names, separated by commas.
std::string with_versions(std::string_view statement, const std::string& modules)
{
    return absl::StrReplaceAll(std::string(statement),
                               {{"<modules>", modules},
                                {"<version>", std::to_string(schema_version)},
                                {"<min_version>", std::to_string(min_program_version)}});
}

} // namespace

std::vector<std::string> schema_module::table_statements() const
{
    std::vector<std::string> statements;
    append_scripts(statements, tables, prefix);
    return statements;
}

const shared_module& common_schema()
{
    namespace functions = sql::functions::common;
    static const core::immortal common(make_module(
        {.name = "common",
         .tables = {sql::tables::common::statements, sql::tables::workers::statements},
         .functions = {
             sql::constants::statements, functions::failover::statements,
             functions::installation::statements, functions::history::statements,
             functions::lease_extensions::statements, functions::low_watermarks::statements,
             functions::time::statements, functions::trust::statements, functions::wake::statements,
             functions::workers::statements, sql::functions::interface::arguments::statements,
             sql::functions::interface::options::statements,
             sql::functions::interface::messages::statements,
             sql::functions::interface::waiting::statements,
             sql::functions::interface::workers::statements}}));
    return *common;
}

installed_modules::installed_modules(rows versions, std::string database)
    : database_(std::move(database))
{
    for (auto& row : sql::schema::versions.read(std::move(versions))) {
        records_.emplace(std::move(row.name), record{row.version, row.min_version});
    }
}

module_state installed_modules::state_of(const schema_module& needed_module) const
{
    const auto entry = records_.find(needed_module.name);
    if (entry == records_.end()) {
        return module_state::missing;
    }
    if (entry->second.min_version > schema_version) {
        throw error(errc::schema_too_new,
                    database_ + ": a newer skein has extended the tables of " + needed_module.name);
    }
    if (entry->second.version < schema_version) {
        return module_state::outdated;
    }
    return entry->second.version == schema_version ? module_state::current : module_state::newer;
}

bool installed_modules::is_usable(const schema_module& needed_module) const
{
    return std::min(state_of(needed_module), state_of(*common_schema())) >= module_state::current;
}

std::vector<shared_module> installed_modules::outdated(module_finder find_module) const
{
    std::vector<shared_module> modules;
    for (const auto& [name, recorded] : records_) {
        if (shared_module found = find_module(name); found && recorded.version < schema_version) {
            modules.push_back(std::move(found));
        }
    }
    return modules;
}

std::vector<shared_module>
installed_modules::to_install(const std::vector<shared_module>& needed_modules) const
{
    std::vector<shared_module> modules;
    add_to_install(modules, common_schema());
    for (const shared_module& next : needed_modules) {
        add_to_install(modules, next->base);
        add_to_install(modules, next);
    }
    return modules;
}

void installed_modules::add_to_install(std::vector<shared_module>& modules,
                                       const shared_module& needed_module) const
{
    if (needed_module && state_of(*needed_module) < module_state::current &&
        std::ranges::count(modules, needed_module->name, &schema_module::name) == 0) {
        modules.push_back(needed_module);
    }
}

std::vector<std::string> installation_prologue(std::string_view new_schema)
{
    const auto& script = sql::upgrade::prepare::statements;
    std::vector<std::string> prologue(script.begin(), script.end());
    if (!new_schema.empty()) {
        const std::string create = absl::StrReplaceAll(
            std::string(sql::schema::create_schema), {{"<schema>", quote_identifier(new_schema)}});
        const auto after_lock = prologue.begin() + 1;
        prologue.insert(after_lock, {std::string(sql::schema::refresh_schemas), create});
    }
    return prologue;
}

std::vector<std::string> installation_statements(const std::vector<shared_module>& modules)
{
    namespace checks = sql::upgrade::checks;
    std::vector<std::string> statements;
    if (modules.empty()) {
        return statements;
    }
    std::string names;
    for (const shared_module& next : modules) {
        names += (names.empty() ? "" : ", ") + next->name;
    }
    for (const std::string_view check :
         {checks::refuse_downgrade, checks::refuse_partial_upgrade, checks::lock_tables}) {
        statements.push_back(with_versions(check, names));
    }
    append_scripts(statements, {sql::migrations::all.begin(), sql::migrations::all.end()});
    for (const shared_module& next : modules) {
        const std::size_t first = statements.size();
        append_scripts(statements, next->tables, next->prefix);
        append_scripts(statements, next->functions, next->prefix);
        statements[first].insert(0, "-- The module \"" + next->name + "\"\n\n");
        statements.push_back(with_versions(sql::schema::record_version, next->name));
    }
    statements.emplace_back(sql::schema::grant_new_objects);
    return statements;
}

std::string with_prefix(std::string_view sql, const std::string& prefix)
{
    return absl::StrReplaceAll(std::string(sql), {{"harel_", prefix + '_'}});
}

} // namespace skein::postgres
