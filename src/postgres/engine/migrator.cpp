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

// How long to wait for another upgrade to end. This wait blocks nobody else.
constexpr std::chrono::seconds other_upgrade_timeout{5};

// Lets other transactions work between two attempts to upgrade.
constexpr std::chrono::seconds pause_between_upgrades{1};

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

} // namespace

migrator::migrator(std::string database, const database_options& options,
                   const connector& connections, module_finder find_module,
                   std::function<void(std::string)> warn)
    : database_(std::move(database)), schema_(options.postgres.schema), connections_(connections),
      may_create_(options.create_schema), is_read_only_(options.read_only),
      find_module_(find_module), warn_(std::move(warn))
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

void migrator::forget_current()
{
    const std::lock_guard lock(mutex_);
    current_.clear();
}

asio::awaitable<void> migrator::ensure(shared_connection link, shared_module needed)
{
    if (is_read_only_) {
        if (!co_await has_tables(link, needed)) {
            throw error(errc::storage_failure, database_ + ": it has no tables of " + needed->name);
        }
        co_return;
    }
    std::vector<call> calls{sql::schema::versions.unprepared(),
                            sql::schema::has_schema.unprepared()};
    const std::vector<outcome> answers = co_await link->run(std::move(calls));
    if (!installed_in(answers.front()).is_usable(*needed)) {
        if (!may_create_) {
            throw missing_error(*needed);
        }
        const std::exception_ptr& failure = answers.front().failure;
        if (const std::string objection = connections_.schema().objection;
            !objection.empty() && failure && has_state(failure, undefined_table)) {
            throw error(errc::invalid_argument, objection);
        }
        const bool has_schema =
            sql::schema::has_schema.read(rows(answers.back().result)).value_or(false);
        std::string new_schema = has_schema ? "" : schema_;
        co_await install_unless_busy(link, needed, std::move(new_schema));
    }
    remember_current(*needed);
}

asio::awaitable<void> migrator::install_unless_busy(shared_connection link, shared_module needed,
                                                    std::string new_schema)
{
    if (const std::lock_guard lock(mutex_);
        std::chrono::steady_clock::now() < next_upgrade_at_[needed->name]) {
        throw busy_error();
    }
    try {
        co_await install(link, needed, std::move(new_schema));
    } catch (const server_error&) {
        if (!is_lock_timeout(std::current_exception()) && !is_conflict(std::current_exception())) {
            throw;
        }
        const std::lock_guard lock(mutex_);
        next_upgrade_at_[needed->name] = std::chrono::steady_clock::now() + pause_between_upgrades;
        throw busy_error();
    }
}

call migrator::has_versions_call() const
{
    return sql::schema::has_versions.unprepared({.schema = schema_});
}

void migrator::remember_if_current(shared_module needed, const installed_modules& installed)
{
    for (; needed != nullptr; needed = needed->base) {
        if (installed.is_usable(*needed)) {
            remember_current(*needed);
        }
    }
}

asio::awaitable<bool> migrator::has_tables(shared_connection link, shared_module needed)
{
    if (std::ranges::count(unchecked(needed), needed) == 0) {
        co_return true;
    }
    std::vector<call> calls{sql::schema::versions.unprepared()};
    const std::vector<outcome> answers = co_await link->run(std::move(calls));
    const installed_modules installed = installed_in(answers.front());
    if (installed.is_usable(*needed)) {
        remember_current(*needed);
        co_return true;
    }
    const std::exception_ptr& failure = answers.front().failure;
    if (failure && !has_state(failure, undefined_table)) {
        std::rethrow_exception(failure); // a missing privilege must not look like an empty database
    }
    if (!installed.outdated(find_module_).empty()) {
        throw error(errc::storage_failure,
                    database_ + ": the schema is from an older skein, and reading does not upgrade "
                                "it; stop the older programs, and run `skein init` as its owner");
    }
    if (!may_create_ && !is_read_only_) {
        throw missing_error(*needed);
    }
    co_return co_await has_transport_tables(link, needed->prefix);
}

/// The result is empty before `skein_parts` is created, and for a role that may not read it.
installed_modules migrator::installed_in(const outcome& versions) const
{
    if (versions.failure && is_lock_timeout(versions.failure)) {
        throw busy_error();
    }
    return versions.failure ? installed_modules()
                            : installed_modules(rows(versions.result), database_);
}

/// Begins a transaction that changes the schema, and returns what is installed then. Another
/// process may have changed the schema while this one waited for the lock.
asio::awaitable<installed_modules> migrator::begin(shared_connection link,
                                                   std::string new_schema) const
{
    std::vector<call> calls{sql::transaction::begin.unprepared()};
    append_calls(calls, installation_prologue(new_schema));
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
    co_return installed_in(outcomes.back());
}

asio::awaitable<void> migrator::run_and_commit(shared_connection link,
                                               std::vector<std::string> statements) const
{
    std::vector<call> calls;
    append_calls(calls, statements);
    calls.push_back(sql::transaction::commit.unprepared());
    const std::vector<outcome> outcomes = co_await link->run(std::move(calls));
    require_success(outcomes);
    for (const outcome& answer : outcomes) {
        std::ranges::for_each(answer.warnings, warn_);
    }
}

/// Upgrades the whole schema in one transaction, and then creates the module if it is missing.
asio::awaitable<void> migrator::install(shared_connection link, shared_module needed,
                                        std::string new_schema) const
{
    installed_modules installed = co_await begin(link, new_schema);
    std::vector<std::string> statements =
        installation_statements(installed.to_install(installed.outdated(find_module_)));
    co_await run_and_commit(link, std::move(statements));
    new_schema.clear();

    // Other programs may be using the tables of a transport that is new to skein. They lock its two
    // tables in either order, so each addition gets a transaction of its own.
    const bool has_shared_tables = co_await has_transport_tables(link, needed->prefix);
    const std::vector<std::string> additions =
        has_shared_tables ? needed->table_statements() : std::vector<std::string>();
    installed = co_await begin(link, new_schema);
    for (const std::string& addition : additions) {
        if (!installed.is_usable(*needed)) {
            statements = {addition, std::string(sql::schema::grant_new_objects)};
            co_await run_and_commit(link, std::move(statements));
            installed = co_await begin(link, new_schema);
        }
    }
    schema_module remainder = *needed;
    if (has_shared_tables) {
        remainder.tables.clear();
    }
    statements = installation_statements(installed.to_install({make_module(remainder)}));
    co_await run_and_commit(link, std::move(statements));
}

error migrator::busy_error() const
{
    return {errc::busy,
            database_ +
                ": the tables cannot be created or upgraded while another transaction uses "
                "them, such as a dump, another upgrade or a program that should have been stopped",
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
