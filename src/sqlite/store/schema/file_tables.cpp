#include "sqlite/store/schema/file_tables.hpp"

#include "core/format.hpp"
#include "sqlite/c_api/data_version.hpp"
#include "sqlite/sql/catalog.hpp"
#include "sqlite/store/restore.hpp"
#include "sqlite/store/schema/catalog.hpp"
#include "sqlite/store/schema/stand_ins.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace skein::sqlite::store {

namespace {

/// After a rollback, other changes may bring the file to the same `schema_version` again. This
/// notices if the rollback has removed the tables. It runs no statement.
bool has_lost_table(sqlite::connection connection, const upgrade_plan& plan)
{
    const auto exists = [&](const std::string& table) {
        return connection.has_table(table.c_str());
    };
    const std::size_t probes = std::min<std::size_t>(plan.existing_tables.size(), 2);
    return !std::ranges::all_of(std::span(plan.existing_tables).first(probes), exists);
}

/// Prefers a table of the shared format, because users know those.
const std::string& table_to_name(const std::vector<std::string>& tables)
{
    const auto shared = std::ranges::find_if_not(
        tables, [](const std::string& table) { return table.starts_with("_skein_"); });
    return shared == tables.end() ? tables.back() : *shared;
}

std::string refusal(const schema& target, const upgrade_plan& plan)
{
    const std::string reason = plan.missing_tables.empty()
                                   ? "skein's tables do not match this version"
                                   : "no such table: " + table_to_name(plan.missing_tables);
    const bool is_transport = target.record.name.starts_with("transport ");
    return reason + "; create_schema is off, so run `skein --db FILE init" +
           (is_transport ? " --" + target.record.name : "") +
           "`, or the statements of skein::schema::upgrade";
}

} // namespace

file_tables::schema_status::schema_status(sqlite::connection connection, schema definition)
    : target(std::move(definition)),
      current(connection, filling_in(std::string(default_table_prefix), target.table_prefix))
{
}

file_tables::schema_status& file_tables::checked_status(const schema& target)
{
    schema_status& status =
        schemas_.try_emplace(target.record.name, connection(), target).first->second;
    if (status.is_settled) {
        return status;
    }
    const std::optional<std::int64_t> version = sql::catalog::schema_version(plain_);
    const bool is_writing = connection().has_write_lock();
    const bool may_be_rolled_back = status.is_planned_while_writing && !is_writing;
    if (version != status.planned_at || may_be_rolled_back ||
        has_lost_table(connection(), status.plan)) {
        status.with_stand_ins.reset();
        status.plan = plan_upgrade(catalog(plain_), target);
        status.planned_at = version;
        status.is_planned_while_writing = is_writing;
    }
    status.is_settled = status.plan.empty() && !is_writing;
    return status;
}

const upgrade_plan& file_tables::plan(const schema& target)
{
    return checked_status(target).plan;
}

session& file_tables::to_read(const schema& target)
{
    schema_status& status = checked_status(target);
    if (status.plan.empty()) {
        return status.current;
    }
    if (status.plan.converts_preview || status.plan.moves_rows) {
        const std::string_view release = status.plan.converts_preview ? "0.4" : "1.0.0-rc.1";
        throw outdated_schema(core::format("its tables are from skein {} or earlier, and reading "
                                           "does not upgrade them; run `skein --db FILE init`",
                                           release));
    }
    if (!status.with_stand_ins) {
        status.with_stand_ins.emplace(
            connection(),
            [&current = status.current, with_stand_ins = stand_ins(catalog(plain_), target)](
                const std::string& query) { return with_stand_ins(current.adapted(query)); });
    }
    return *status.with_stand_ins;
}

session& file_tables::to_write(const schema& target)
{
    schema_status& status = checked_status(target);
    if (!status.plan.empty()) {
        throw outdated_schema(refusal(target, status.plan));
    }
    need_new_numbers();
    return status.current;
}

void file_tables::need_new_numbers()
{
    if (numbers_ == numbers::checked) {
        return;
    }
    if (skip_numbers_of_original(plain_)) {
        numbers_ = numbers::jumped;
    } else if (numbers_ == numbers::unchecked) {
        numbers_ = numbers::checked;
    }
}

session* file_tables::if_settled(const schema& target) noexcept
{
    const auto status = schemas_.find(target.record.name);
    const bool is_settled =
        numbers_ == numbers::checked && status != schemas_.end() && status->second.is_settled;
    return is_settled ? &status->second.current : nullptr;
}

void file_tables::settle() noexcept
{
    seen_commits_ = known_version(connection());
    if (numbers_ == numbers::jumped) {
        numbers_ = numbers::unchecked;
    }
    for (auto& [name, status] : schemas_) {
        try {
            if (!status.is_settled && status.plan.empty()) {
                checked_status(status.target);
            }
        } catch (const std::exception&) { // NOLINT(bugprone-empty-catch): the next use asks again
        }
    }
}

void file_tables::unsettle() noexcept
{
    for (auto& [name, status] : schemas_) {
        status.is_settled = false;
    }
}

bool file_tables::notice_changes()
{
    const unsigned int commits = known_version(connection());
    if (commits == seen_commits_ || schemas_.empty()) {
        return false;
    }
    const std::optional<std::int64_t> version = sql::catalog::schema_version(plain_);
    seen_commits_ = commits;
    bool has_changed = false;
    for (auto& [name, status] : schemas_) {
        if (status.is_settled && status.planned_at != version) {
            status.is_settled = false;
            numbers_ = numbers::unchecked; // SQLite's own restore changes the schema's version
            has_changed = true;
        }
    }
    return has_changed;
}

void file_tables::upgrade(const schema& target, std::int64_t now)
{
    run_upgrade(connection(), plan_upgrade(catalog(plain_), target), now);
    // An upgrade that only records a revision does not change SQLite's `schema_version`.
    for (auto& [name, status] : schemas_) {
        if (!status.plan.empty()) {
            status.planned_at.reset();
        }
    }
}

} // namespace skein::sqlite::store
