#include "postgres/engine/schema_module.hpp"

#include "core/immortal.hpp"
#include "postgres/sql/constants.hpp"
#include "postgres/sql/functions/common/failover.hpp"
#include "postgres/sql/functions/common/grants.hpp"
#include "postgres/sql/functions/common/history.hpp"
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
#include "postgres/sql/migrations/common.hpp"
#include "postgres/sql/prepare_migration.hpp"
#include "postgres/sql/schema.hpp"
#include "postgres/wire/call.hpp"

#include <skein/error.hpp>

#include <absl/strings/str_replace.h>

namespace skein::postgres {

int schema_module::min_version() const noexcept
{
    int oldest = 0;
    for (const core::migration& migration : migrations) {
        oldest = migration.text.starts_with("-- compatible:") ? oldest : migration.version;
    }
    return oldest;
}

bool schema_module::is_current(module_version recorded, const std::string& database) const
{
    if (recorded.min_version > latest_version()) {
        throw error(errc::schema_too_new,
                    database + ": a newer skein has extended the tables of " + name);
    }
    return recorded.version >= latest_version();
}

void schema_module::append(std::vector<std::string>& statements,
                           std::span<const std::string_view> script) const
{
    for (const std::string_view text : script) {
        statements.push_back(prefix.empty() ? std::string(text) : with_prefix(text, prefix));
    }
}

std::vector<std::string> schema_module::migration_statements(std::int64_t recorded) const
{
    std::vector<std::string> statements;
    for (const core::migration& migration : migrations) {
        if (migration.version > recorded) {
            append(statements, migration.statements);
        }
    }
    return statements;
}

std::vector<std::string> schema_module::upgrade_statements(std::int64_t recorded) const
{
    std::vector<std::string> upgrade = migration_statements(recorded);
    for (const std::span<const std::string_view> script : functions) {
        append(upgrade, script);
    }
    upgrade.emplace_back(sql::schema::grant_new_objects);
    upgrade.push_back(absl::StrReplaceAll(std::string(sql::schema::record_version),
                                          {{"<module>", name},
                                           {"<version>", std::to_string(latest_version())},
                                           {"<min_version>", std::to_string(min_version())}}));
    return upgrade;
}

std::string schema_module::downgrade_guard() const
{
    return absl::StrReplaceAll(
        std::string(sql::schema::refuse_downgrade),
        {{"<module>", name}, {"<version>", std::to_string(latest_version())}});
}

const shared_module& common_schema()
{
    namespace functions = sql::functions::common;
    static const core::immortal common(make_module(
        {.name = "common",
         .migrations = sql::migrations::common::all,
         .functions = {
             sql::constants::statements, functions::failover::statements,
             functions::grants::statements, functions::history::statements,
             functions::lease_extensions::statements, functions::low_watermarks::statements,
             functions::time::statements, functions::trust::statements, functions::wake::statements,
             functions::workers::statements, sql::functions::interface::arguments::statements,
             sql::functions::interface::options::statements,
             sql::functions::interface::messages::statements,
             sql::functions::interface::waiting::statements,
             sql::functions::interface::workers::statements}}));
    return *common;
}

std::vector<std::string> migration_prologue(std::string_view new_schema)
{
    const auto& script = sql::prepare_migration::statements;
    std::vector<std::string> prologue(script.begin(), script.end());
    if (!new_schema.empty()) {
        const std::string create = absl::StrReplaceAll(
            std::string(sql::schema::create_schema), {{"<schema>", quote_identifier(new_schema)}});
        const auto after_lock = prologue.begin() + 1;
        prologue.insert(after_lock, {std::string(sql::schema::refresh_schemas), create});
    }
    return prologue;
}

std::string with_prefix(std::string_view sql, const std::string& prefix)
{
    return absl::StrReplaceAll(std::string(sql), {{"harel_", prefix + '_'}});
}

} // namespace skein::postgres
