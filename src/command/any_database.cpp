#include "command/any_database.hpp"

#include "command/failure.hpp"
#include "text/database_names.hpp"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/VariadicBind.h>

#include <chrono>
#include <filesystem>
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
        print_error("warning: " + std::string(text));
    }
}

skein::database open_file(const std::string& name, intent how, duration patience)
{
    std::error_code unknown;
    if (const std::string reason = text::why_no_path(name); !reason.empty()) {
        throw failure(exit_code::misuse, "--db: " + reason);
    }
    if (how != intent::add && !std::filesystem::exists(name, unknown)) {
        throw failure(exit_code::unusable,
                      name + ": there is no such file. To make it: skein --db " + name + " init");
    }
    // `check` tells about SQLite's version; here it would come with every command.
    return skein::database{
        name,
        {.journal = how == intent::add ? journal_mode::wal : journal_mode::unchanged,
         .read_only = how == intent::look,
         .busy_timeout = patience,
         .warn_of_wal_reset_bug = false,
         .log = print_warning}};
}

std::int64_t second_of(clock::wall_time time)
{
    return std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count();
}

asio::awaitable<void> write_deaths(const skein::database& file, std::vector<job_info> letters)
{
    const auto work = [restored = std::move(letters)](transaction& tx) {
        SQLite::Statement update(tx.database(), "UPDATE _honker_dead SET last_error = ?2,"
                                                " attempts = ?3, died_at = ?4 WHERE id = ?1");
        for (const job_info& letter : restored) {
            SQLite::bind(update, letter.id, *letter.last_error, letter.attempts,
                         second_of(*letter.died_at));
            update.exec();
            update.reset();
        }
    };
    return file.transaction(work);
}

#ifdef SKEIN_COMMAND_HAS_POSTGRES
asio::awaitable<void> write_deaths(const postgres::database& server, std::vector<job_info> letters)
{
    const auto work = [restored = std::move(letters)](postgres::transaction& tx) {
        for (const job_info& letter : restored) {
            tx.execute(
                "UPDATE skein_jobs SET last_error = $2, attempts = $3, ended_at = $4 WHERE id = $1",
                {letter.id, *letter.last_error, letter.attempts, second_of(*letter.died_at)});
        }
    };
    return server.transaction(work);
}
#endif

} // namespace

bool is_server(std::string_view name)
{
    return text::names_postgres(name);
}

any_database::any_database(const std::string& name, intent how, duration patience)
    : database_(open(name, how, patience))
{
}

any_database::either any_database::open(const std::string& name, intent how, duration patience)
{
    if (!is_server(name)) {
        return open_file(name, how, patience);
    }
#ifdef SKEIN_COMMAND_HAS_POSTGRES
    return postgres::database{
        name, {.read_only = how == intent::look, .timeout = patience, .log = print_warning}};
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

asio::awaitable<std::optional<job_info>> any_database::find_job(std::int64_t id) const
{
    return std::visit([id](const auto& db) { return db.find_job(id); }, database_);
}

asio::awaitable<void> any_database::restore_deaths(std::vector<job_info> letters) const
{
    return std::visit([&](const auto& db) { return write_deaths(db, std::move(letters)); },
                      database_);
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
