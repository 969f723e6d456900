#include "command/session.hpp"

#include "command/failure.hpp"
#include "command/format/values.hpp"
#include "command/process/descriptors.hpp"
#include "command/process/own_process.hpp"
#include "command/terminal/input.hpp"
#include "command/terminal/plain_text.hpp"
#include "text/database_names.hpp"

#include <skein/observer.hpp>
#include <skein/open.hpp>

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <optional>
#include <system_error>
#include <variant>
#include <vector>

namespace skein::command {

namespace {

/// Must not block, because it runs on the database's thread.
void print_warning(log_level level, std::string_view text)
{
    if (level == log_level::warning) {
        log_without_blocking("skein: warning: " + without_controls(text));
    }
}

/// Even opening an empty file for changes would write to it.
bool is_missing_or_empty(const std::string& path)
{
    std::error_code cause;
    return std::filesystem::file_size(path, cause) == 0 ||
           cause == std::errc::no_such_file_or_directory;
}

void require_usable_path(const common_options& options)
{
    if (const std::string reason = text::why_no_path(options.database); !reason.empty()) {
        throw failure(exit_code::misuse, "--db: " + reason);
    }
    if (options.database == ":memory:") {
        throw failure(exit_code::misuse, "--db: a database in memory would end with the command");
    }
    if (options.requires_server) {
        throw failure(exit_code::misuse, "--schema: only a server has schemas, but --db is a file");
    }
}

void require_contents(const std::string& path)
{
    if (is_missing_or_empty(path)) {
        const char* const cause =
            std::filesystem::exists(path) ? ": the file is empty" : ": there is no such file";
        throw failure(exit_code::unusable,
                      path + cause + ". To create it: skein --db " + path + " init");
    }
}

/// The commands that wait for their database run until they are stopped, so a stop is a success.
asio::awaitable<bool> has_tables_after_outage(skein::database db)
{
    try {
        const bool has_tables = co_await retry_transient([&] { return db.has_tables(); });
        co_return has_tables;
    } catch (const std::system_error& end) {
        if (end.code() != asio::error::operation_aborted) {
            throw;
        }
        throw failure(exit_code::done, "stopped before the database has answered");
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

struct session::drop_counter : observer {
    void on_job(const job_event& event) override
    {
        count += std::holds_alternative<job_event::dropped>(event.what) ? 1U : 0U;
    }

    std::atomic<std::size_t> count = 0;
};

session::session(output stream, common_options options)
    : out(stream), options_(std::move(options)), drops_(std::make_shared<drop_counter>())
{
}

skein::database session::connect(intent access) const
{
    if (!is_server(database())) {
        require_usable_path(options_);
        if (access != intent::create) {
            require_contents(database());
        }
    }
    database_options options{.read_only = access == intent::read, .report_status = false};
    options.log = [is_quiet = is_quiet_](log_level level, std::string_view text) {
        if (!*is_quiet) {
            print_warning(level, text);
        }
    };
    if (access == intent::add || access == intent::create) {
        options.observer = drops_;
    }
    options.sqlite.journal = access == intent::create ? journal_mode::wal : journal_mode::unchanged;
    options.sqlite.busy_timeout = timeout();
    options.sqlite.allow_unsafe_location = options_.allows_unsafe_location;
    options.postgres.timeout = timeout();
    options.postgres.schema = schema();
    return skein::open(database(), std::move(options));
}

asio::awaitable<skein::database> session::open(intent access, on_outage policy) const
{
    skein::database db = connect(access);
    auto lookup = policy == on_outage::wait ? has_tables_after_outage(db) : db.has_tables();
    const bool has_tables = co_await std::move(lookup);
    if (!has_tables) {
        throw failure(exit_code::unusable,
                      "there are no tables of skein in " + place() +
                          ". If that is the right place, create them with `skein init`");
    }
    co_return db;
}

asio::awaitable<skein::database> session::open_or_create(first_write rehearse) const
{
    bool has_tables = false;
    if (is_server(database()) || !is_missing_or_empty(database())) {
        skein::database db = connect(intent::add);
        has_tables = co_await db.has_tables();
        if (has_tables && is_server(database())) {
            co_return db;
        }
    }
    if (has_tables) {
        co_return connect(intent::create); // a restored file may lack its write-ahead log
    }
    const skein::database scratch(":memory:");
    co_await rehearse(scratch);
    skein::database db = connect(intent::create);
    print_error("creating a new database in " + place());
    co_return db;
}

asio::awaitable<void> session::name_default_schema()
{
    if (!is_server(database()) || !schema().empty()) {
        co_return;
    }
    const skein::database db = connect(intent::read);
    if (!co_await db.has_tables()) {
        options_.schema = co_await db.read([](read_transaction& tx) {
            return tx.execute("SELECT coalesce(current_schema(), '')").one().get<std::string>(0);
        });
    }
}

void session::report_drops() const
{
    if (const std::size_t count = drops_->count; count != 0) {
        print_error("warning: the queue was full, and has dropped " + counted(count, "job"));
    }
}

std::string session::place() const
{
    if (!is_server(database())) {
        return database();
    }
    return schema().empty() ? "the default schema of this connection"
                            : "the schema '" + schema() + "'";
}

const std::string& session::database() const
{
    if (options_.database.empty()) {
        throw failure(exit_code::misuse,
                      "which database? Give --db with a file or a PostgreSQL connection, or set "
                      "SKEIN_DB");
    }
    return options_.database;
}

asio::awaitable<void> require_transport(skein::database db, std::string prefix)
{
    const inventory snapshot = co_await db.inspect();
    if (!snapshot.transports.contains(prefix)) {
        throw failure(exit_code::nothing, "there is no transport '" + prefix +
                                              "'. To create it: skein init --transport " + prefix);
    }
}

asio::awaitable<void> warn_if_unknown(skein::database db, std::string queue)
{
    const skein::queue jobs = db.queue(queue);
    try {
        const list_options first{.limit = 1};
        const list_page<job_info> live = co_await jobs.list({}, first);
        if (!live.empty()) {
            co_return; // this saves the inventory
        }
        const inventory snapshot = co_await db.inspect();
        if (snapshot.queues.contains(queue)) {
            co_return;
        }
    } catch (const error&) {
        co_return; // the command may still work, for example after it has upgraded the schema
    }
    if (queue.contains('*')) {
        throw failure(
            exit_code::misuse,
            "there is no queue '" + queue +
                "', and a name is not a pattern. Name one of the queues that `skein ls` lists");
    }
    print_error("warning: the queue '" + queue +
                "' has no jobs, and may never have been used. `skein ls` lists the queues");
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
