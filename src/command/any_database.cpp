#include "command/any_database.hpp"

#include "command/failure.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <iostream>
#include <system_error>

namespace skein::command {

namespace {

failure needs_a_file(std::string_view what)
{
    return {exit_code::misuse, "on a PostgreSQL server there is no " + std::string(what) +
                                   " yet: give the path of a file with --db"};
}

void print_warning(log_level level, std::string_view text)
{
    if (level == log_level::warning) {
        std::cerr << "skein: warning: " + std::string(text) + '\n';
    }
}

skein::database open_file(const std::string& name, missing_file how, duration patience)
{
    std::error_code unknown;
    if (how == missing_file::refuse && !std::filesystem::exists(name, unknown)) {
        throw failure(exit_code::unusable,
                      name + ": there is no such file. To make it: skein --db " + name + " init");
    }
    // `check` tells about SQLite's version; here it would come with every command.
    return skein::database{
        name, {.busy_timeout = patience, .warn_of_wal_reset_bug = false, .log = print_warning}};
}

} // namespace

bool is_server(std::string_view name)
{
    constexpr std::array<std::string_view, 8> beginnings{
        "postgresql://", "postgres://", "host=", "hostaddr=",
        "port=",         "dbname=",     "user=", "service="};
    return std::ranges::any_of(beginnings, [&](auto each) { return name.starts_with(each); });
}

any_database::any_database(const std::string& name, missing_file how, duration patience)
    : database_(open(name, how, patience))
{
}

any_database::either any_database::open(const std::string& name, missing_file how,
                                        duration patience)
{
    if (!is_server(name)) {
        return open_file(name, how, patience);
    }
#ifdef SKEIN_COMMAND_HAS_POSTGRES
    return postgres::database{name, {.timeout = patience, .log = print_warning}};
#else
    throw failure(exit_code::misuse, "this skein was built without PostgreSQL");
#endif
}

skein::queue any_database::queue(std::string_view name, const queue_options& options) const
{
    return std::visit([&](const auto& db) { return db.queue(name, options); }, database_);
}

skein::transport any_database::transport(const transport_options& options) const
{
    return std::visit([&](const auto& db) { return db.transport(options); }, database_);
}

skein::results any_database::results() const
{
    return std::visit([](const auto& db) { return db.results(); }, database_);
}

skein::stream any_database::stream(std::string_view topic) const
{
    return std::visit([&](const auto& db) { return db.stream(topic); }, database_);
}

skein::channel any_database::channel(std::string_view name) const
{
    return std::visit([&](const auto& db) { return db.channel(name); }, database_);
}

skein::scheduler any_database::scheduler() const
{
    return std::visit([](const auto& db) { return db.scheduler(); }, database_);
}

named_lock any_database::lock(std::string_view name, duration ttl, std::string_view owner) const
{
    return std::visit([&](const auto& db) { return db.lock(name, ttl, owner); }, database_);
}

asio::awaitable<maintenance_report>
any_database::maintain_once(const maintenance_options& options) const
{
    return std::visit([&](const auto& db) { return db.maintain_once(options); }, database_);
}

asio::awaitable<inventory> any_database::inspect() const
{
    return std::visit([](const auto& db) { return db.inspect(); }, database_);
}

asio::awaitable<std::vector<finding>> any_database::check() const
{
    return std::visit([](const auto& db) { return db.check(); }, database_);
}

asio::awaitable<void> any_database::count_throughput(bool is_on) const
{
    return std::visit([is_on](const auto& db) { return db.count_throughput(is_on); }, database_);
}

asio::awaitable<std::int64_t> any_database::changed(std::int64_t seen) const
{
    return std::visit([seen](const auto& db) { return db.changed(seen); }, database_);
}

const skein::database& any_database::file(std::string_view what) const
{
    const auto* const found = std::get_if<skein::database>(&database_);
    if (found == nullptr) {
        throw needs_a_file(what);
    }
    return *found;
}

} // namespace skein::command
