#include "postgres/engine/migrator.hpp"

#include "postgres/sql/schema.hpp"
#include "postgres/sql/transaction.hpp"
#include "postgres/wire/errors.hpp"

#include <algorithm>
#include <utility>

namespace skein::postgres {

namespace {

constexpr std::string_view undefined_table = "42P01";

// While an upgrade waits for a table, everybody waits behind it. This is longer than the wait of
// the engine's calls, which therefore give way in a deadlock. It is shorter than the server's usual
// `deadlock_timeout`, so that the upgrade gives way to the transactions of users.
constexpr std::chrono::milliseconds upgrade_lock_timeout{300};

// For another upgrade to end. Nobody waits behind this.
constexpr std::chrono::seconds other_upgrade_timeout{5};

// Lets the others work between two attempts.
constexpr std::chrono::seconds pause_between_upgrades{1};

/// Empty before the first migration creates `skein_parts`, and for a role that may not see it.
module_versions versions_in(const outcome& answer)
{
    return answer.failure ? module_versions() : read_module_versions(rows(answer.result));
}

module_version version_of(const schema_module& recorded, const module_versions& versions)
{
    const auto entry = versions.find(recorded.name);
    return entry != versions.end() ? entry->second : module_version();
}

void append_calls(std::vector<call>& calls, const std::vector<std::string>& statements)
{
    for (const std::string& text : statements) {
        calls.push_back(make_call(text));
        calls.back().is_slow = true;
    }
}

/// Whether the tables of a transport exist. Another program may have created them, without
/// recording a version. `prefix` is empty for other modules.
asio::awaitable<bool> has_transport_tables(shared_connection link, std::string prefix)
{
    if (prefix.empty()) {
        co_return false;
    }
    const std::string table = prefix + "_transport_groups";
    std::vector<call> calls{sql::schema::has_table.unprepared({.table_name = table})};
    const std::vector<outcome> answers = co_await link->run(std::move(calls));
    require_success(answers);
    co_return sql::schema::has_table.read(rows(answers.front().result)).value_or(false);
}

/// Begins a transaction that migrates, and returns the version that a module has then. Another
/// process may have migrated while this one waited for the lock.
asio::awaitable<module_version> begin_migration(shared_connection link, shared_module target,
                                                std::string new_schema)
{
    std::vector<call> calls{sql::transaction::begin.unprepared()};
    append_calls(calls, migration_prologue(new_schema));
    calls[1].lock_timeout = other_upgrade_timeout; // it takes the lock of all upgrades
    calls[2].lock_timeout = upgrade_lock_timeout;
    calls.push_back(sql::schema::versions.unprepared());
    const std::vector<outcome> outcomes = co_await link->run(std::move(calls));
    if (std::ranges::any_of(outcomes,
                            [](const outcome& answer) { return answer.failure != nullptr; })) {
        std::vector<call> roll_back{sql::transaction::roll_back.unprepared()};
        co_await link->run(std::move(roll_back));
        require_success(outcomes);
    }
    co_return version_of(*target, versions_in(outcomes.back()));
}

/// Runs statements and commits.
asio::awaitable<void> end_migration(shared_connection link, std::vector<std::string> statements)
{
    std::vector<call> calls;
    append_calls(calls, statements);
    calls.push_back(sql::transaction::commit.unprepared());
    const std::vector<outcome> outcomes = co_await link->run(std::move(calls));
    require_success(outcomes);
}

} // namespace

module_versions read_module_versions(rows row)
{
    module_versions versions;
    for (auto& recorded : sql::schema::versions.read(std::move(row))) {
        versions.emplace(std::move(recorded.name),
                         module_version{recorded.version, recorded.min_version});
    }
    return versions;
}

migrator::migrator(std::string database, const database_options& options, module_finder find_module)
    : database_(std::move(database)), schema_(options.postgres.schema),
      may_create_(options.create_schema), is_read_only_(options.read_only),
      find_module_(find_module)
{
}

std::vector<shared_module> migrator::unchecked(shared_module needed) const
{
    std::vector<shared_module> modules;
    const std::lock_guard lock(mutex_);
    for (; needed != nullptr; needed = needed->base) {
        if (!current_.contains(needed->name)) {
            modules.push_back(needed);
        }
    }
    return modules;
}

std::vector<shared_module> migrator::current_modules() const
{
    std::vector<shared_module> modules;
    const std::lock_guard lock(mutex_);
    for (const std::string& name : current_) {
        if (shared_module found = find_module_(name)) {
            modules.push_back(std::move(found));
        }
    }
    return modules;
}

asio::awaitable<void> migrator::ensure(shared_connection link, shared_module needed)
{
    if (is_read_only_) {
        const std::optional<std::int64_t> version = co_await version_to_read(link, needed);
        if (!version) {
            throw error(errc::storage_failure, database_ + ": it has no tables of " + needed->name);
        }
        co_return;
    }
    std::vector<call> calls{sql::schema::versions.unprepared(),
                            sql::schema::has_schema.unprepared()};
    const std::vector<outcome> answers = co_await link->run(std::move(calls));
    if (answers.front().failure && is_lock_timeout(answers.front().failure)) {
        throw busy_error();
    }
    const module_versions versions = versions_in(answers.front());
    if (!is_current(*needed, versions)) {
        if (!may_create_) {
            throw missing_error(*needed);
        }
        const bool has_schema =
            sql::schema::has_schema.read(rows(answers.back().result)).value_or(false);
        std::string new_schema = has_schema ? "" : schema_;
        std::vector<shared_module> targets = outdated(needed, versions);
        co_await upgrade(link, needed->name, std::move(targets), std::move(new_schema));
    }
    remember_current(*needed);
}

asio::awaitable<void> migrator::upgrade(shared_connection link, std::string needed,
                                        std::vector<shared_module> targets, std::string new_schema)
{
    if (const std::lock_guard lock(mutex_);
        std::chrono::steady_clock::now() < next_upgrade_at_[needed]) {
        throw busy_error();
    }
    try {
        for (const shared_module& target : targets) {
            co_await migrate(link, target, new_schema);
            new_schema.clear();
        }
    } catch (const server_error&) {
        if (!is_lock_timeout(std::current_exception()) && !is_conflict(std::current_exception())) {
            throw;
        }
        const std::lock_guard lock(mutex_);
        next_upgrade_at_[needed] = std::chrono::steady_clock::now() + pause_between_upgrades;
        throw busy_error();
    }
}

call migrator::has_versions_call() const
{
    return sql::schema::has_versions.unprepared({.schema = schema_});
}

void migrator::remember_if_current(shared_module needed, const module_versions& versions)
{
    for (; needed != nullptr; needed = needed->base) {
        if (is_current(*needed, versions)) {
            remember_current(*needed);
        }
    }
}

asio::awaitable<std::optional<std::int64_t>> migrator::version_to_read(shared_connection link,
                                                                       shared_module needed)
{
    if (std::ranges::count(unchecked(needed), needed) == 0) {
        co_return needed->latest_version();
    }
    std::vector<call> calls{sql::schema::versions.unprepared()};
    const std::vector<outcome> answers = co_await link->run(std::move(calls));
    const module_versions versions = versions_in(answers.front());
    if (is_current(*needed, versions)) {
        remember_current(*needed);
        co_return needed->latest_version();
    }
    const std::exception_ptr& failure = answers.front().failure;
    if (failure && is_lock_timeout(failure)) {
        throw busy_error();
    }
    if (failure && !has_state(failure, undefined_table)) {
        std::rethrow_exception(failure); // a missing privilege must not look like an empty database
    }
    if (!may_create_ && !is_read_only_) {
        throw missing_error(*needed);
    }
    const bool has_shared_tables = co_await has_transport_tables(link, needed->prefix);
    if (!versions.contains(needed->name) && !has_shared_tables) {
        co_return std::nullopt;
    }
    co_return version_of(*needed, versions).version;
}

bool migrator::is_current(const schema_module& needed, const module_versions& versions) const
{
    const schema_module& common = *common_schema();
    const bool is_needed_current = needed.is_current(version_of(needed, versions), database_);
    return common.is_current(version_of(common, versions), database_) && is_needed_current;
}

/// The modules to migrate, in order. They include those that this program never uses: their old
/// functions may have faults, and the programs that use them may lack the privilege to upgrade.
std::vector<shared_module> migrator::outdated(const shared_module& needed,
                                              const module_versions& versions) const
{
    std::vector<shared_module> modules{common_schema()};
    if (needed->base && versions.contains(needed->base->name)) {
        modules.push_back(needed->base); // the new functions of `needed` may call its new ones
    }
    modules.push_back(needed);
    for (const auto& recorded : versions) {
        const std::string& name = recorded.first;
        const auto has_name = [&](const shared_module& listed) {
            return listed != nullptr && listed->name == name;
        };
        if (std::ranges::none_of(modules, has_name)) {
            modules.push_back(find_module_(name));
        }
    }
    std::erase_if(modules, [&](const shared_module& candidate) {
        return candidate == nullptr ||
               version_of(*candidate, versions).version >= candidate->latest_version();
    });
    return modules;
}

/// Upgrades one module in one transaction, except for the tables of a transport. Other programs
/// lock those two in either order, so no transaction here may need both.
asio::awaitable<void> migrator::migrate(shared_connection link, shared_module target,
                                        std::string new_schema)
{
    const bool has_shared_tables = co_await has_transport_tables(link, target->prefix);
    module_version recorded = co_await begin_migration(link, target, new_schema);
    std::int64_t migrated = recorded.version;
    if (has_shared_tables) {
        const std::vector<std::string> steps = target->migration_statements(migrated);
        for (const std::string& step : steps) {
            if (target->is_current(recorded, database_)) {
                break;
            }
            std::vector<std::string> statements{step};
            co_await end_migration(link, std::move(statements));
            recorded = co_await begin_migration(link, target, new_schema);
        }
        migrated = target->latest_version();
    }
    std::vector<std::string> statements;
    if (!target->is_current(recorded, database_)) {
        statements = target->upgrade_statements(migrated);
    }
    co_await end_migration(link, std::move(statements));
}

error migrator::busy_error() const
{
    return {errc::busy,
            database_ + ": the tables cannot be created or upgraded while another transaction uses "
                        "them, such as a dump or another upgrade",
            "55P03"};
}

error migrator::missing_error(const schema_module& needed) const
{
    return {errc::storage_failure,
            database_ + ": the tables of " + needed.name +
                " are missing or outdated, and database_options::create_schema is false; run the "
                "SQL from skein::postgres::schema_text"};
}

void migrator::remember_current(const schema_module& checked)
{
    const std::lock_guard lock(mutex_);
    current_.insert(checked.name);
}

} // namespace skein::postgres
