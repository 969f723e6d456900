#include "command/session.hpp"

#include "command/failure.hpp"
#include "command/process/descriptors.hpp"
#include "command/process/own_process.hpp"
#include "command/terminal/input.hpp"
#include "command/terminal/plain_text.hpp"
#include "text/database_names.hpp"

#include <skein/open.hpp>

#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <optional>
#include <system_error>
#include <vector>

namespace skein::command {

namespace {

/// The database's thread calls this, so everything would wait with it.
void print_warning(log_level level, std::string_view text)
{
    if (level == log_level::warning) {
        log_without_blocking("skein: warning: " + without_controls(text));
    }
}

void require_usable_path(const std::string& name, intent access)
{
    if (const std::string reason = text::why_no_path(name); !reason.empty()) {
        throw failure(exit_code::misuse, "--db: " + reason);
    }
    std::error_code ignored;
    if (access != intent::add && !std::filesystem::exists(name, ignored)) {
        throw failure(exit_code::unusable,
                      name + ": there is no such file. To create it: skein --db " + name + " init");
    }
}

/// A temporary folder that only this user can read, and the database in it.
class temporary_folder {
public:
    temporary_folder() : path_(make_temporary_folder()) {}
    temporary_folder(const temporary_folder&) = delete;
    temporary_folder& operator=(const temporary_folder&) = delete;
    ~temporary_folder()
    {
        database.reset();
        std::error_code ignored;
        std::filesystem::remove_all(path_, ignored);
    }

    [[nodiscard]] const std::filesystem::path& path() const noexcept { return path_; }

    std::optional<skein::database> database;

private:
    std::filesystem::path path_;
};

} // namespace

bool is_server(std::string_view name)
{
    return engine_of(name) == engine_kind::postgres;
}

void require_file(const skein::database& db, std::string_view purpose)
{
    if (db.engine() != engine_kind::sqlite) {
        throw failure(exit_code::misuse,
                      std::string(purpose) +
                          " needs a SQLite file, but --db names a PostgreSQL server");
    }
}

skein::database session::open(intent access) const
{
    if (!is_server(database())) {
        require_usable_path(database(), access);
    }
    database_options options{.read_only = access == intent::read, .log = print_warning};
    options.sqlite.journal = access == intent::add ? journal_mode::wal : journal_mode::unchanged;
    options.sqlite.busy_timeout = timeout_;
    options.postgres.timeout = timeout_;
    options.postgres.schema = schema_;
    return skein::open(database(), std::move(options));
}

const std::string& session::database() const
{
    if (database_.empty()) {
        throw failure(exit_code::misuse,
                      "which database? Give --db with a file or a PostgreSQL connection, or set "
                      "SKEIN_DB");
    }
    return database_;
}

bool can_ask()
{
    return leads_to_terminal(standard_input);
}

asio::awaitable<void> confirm(std::string question)
{
    if (!can_ask()) {
        throw failure(exit_code::misuse, question + " If so, give --yes");
    }
    std::cerr << question << " [y/N] " << std::flush;
    input terminal;
    const std::vector<std::string> answer = co_await terminal.next_lines();
    if (answer.empty() || !(answer.front().starts_with('y') || answer.front().starts_with('Y'))) {
        throw failure(exit_code::nothing, "nothing was changed");
    }
}

asio::awaitable<std::shared_ptr<const skein::database>> copy_of(skein::database original)
{
    const auto folder = std::make_shared<temporary_folder>();
    const std::filesystem::path path = folder->path() / "copy.db";
    co_await original.backup(path);
    database_options options;
    options.durability = durability::off;
    folder->database.emplace(path, options);
    co_return std::shared_ptr<const skein::database>(folder, &*folder->database);
}

void skip_refused_name(const error& thrown, std::string_view kind, std::string_view name)
{
    if (thrown.code() != errc::invalid_argument) {
        throw;
    }
    constexpr std::size_t shown_width = 40;
    print_error("warning: skipped the " + std::string(kind) + " '" +
                shortened(without_controls(name), shown_width) + "': " + thrown.what());
}

std::optional<skein::queue> listed_queue(const skein::database& db, std::string_view name)
{
    try {
        return db.queue(name);
    } catch (const error& thrown) {
        skip_refused_name(thrown, "queue", name);
        return std::nullopt;
    }
}

std::optional<skein::stream> listed_stream(const skein::database& db, std::string_view topic)
{
    try {
        return db.stream(topic);
    } catch (const error& thrown) {
        skip_refused_name(thrown, "stream", topic);
        return std::nullopt;
    }
}

} // namespace skein::command
