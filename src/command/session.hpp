#pragma once

#include "command/failure.hpp"
#include "command/terminal/output.hpp"

#include <skein/database.hpp>
#include <skein/error.hpp>
#include <skein/queue.hpp>
#include <skein/stream.hpp>

#include <asio/awaitable.hpp>
#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skein::command {

/// What a command does with a database.
enum class intent {
    read,   ///< changes nothing, and needs no right to write
    change, ///< changes what is there, or waits for it; the file keeps its journal mode
    add,    ///< like `change`, but may add jobs, so it counts those that a full queue drops
    create, ///< like `add`, but makes the file if there is none, and gives it a write-ahead log
};

/// What a command does if the database is locked or unreachable when it starts.
enum class on_outage { fail, wait };

/// The options that every command takes, in front of its name or after it.
struct common_options {
    std::string database;
    std::string schema;
    duration timeout = std::chrono::seconds{5};
    bool is_json = false;
    bool allows_unsafe_location = false;
    bool requires_server = false; ///< whether `--schema` is given, which a file would ignore
};

/// The first write of a command that may create its database.
using first_write = std::function<asio::awaitable<void>(skein::database)>;

/// Returns whether a database name is a PostgreSQL connection string.
[[nodiscard]] bool is_server(std::string_view name);

/// Throws a `failure` unless the database is a file. `purpose`: what the command does, "backup".
void require_file(const skein::database& db, std::string_view purpose);

/// The context of a command: its output and its database. Cheap to copy.
class session {
public:
    session(output stream, common_options options);

    output out;

    /// Opens the database that `--db` or SKEIN_DB names. It is closed with the last copy.
    ///
    /// Throws: `failure` if none is named, or if it is missing or has none of skein's tables.
    [[nodiscard]] asio::awaitable<skein::database> open(intent access,
                                                        on_outage policy = on_outage::fail) const;

    /// Opens the database. If it is missing or has no tables, announces that it is being created.
    ///
    /// `rehearse`: runs on a database in memory before a new one is created, so that arguments
    /// which the library refuses leave nothing behind.
    [[nodiscard]] asio::awaitable<skein::database> open_or_create(first_write rehearse) const;

    /// Opens the database without looking for its tables.
    [[nodiscard]] skein::database connect(intent access) const;

    /// Prints no more of the library's warnings.
    void silence_warnings() const noexcept { *is_quiet_ = true; }

    /// Says how many jobs were dropped to make room for those of this command, if any.
    void report_drops() const;

    /// Returns the value of `--db` or SKEIN_DB. Throws a `failure` if neither is set.
    [[nodiscard]] const std::string& database() const;

    /// Returns the value of `--schema` or SKEIN_SCHEMA, which may be empty.
    [[nodiscard]] const std::string& schema() const noexcept { return options_.schema; }

    /// Names the schema that the search path leads to, unless one is named. The library then
    /// installs skein there, even if another schema has it.
    [[nodiscard]] asio::awaitable<void> name_default_schema();

    [[nodiscard]] duration timeout() const noexcept { return options_.timeout; }

private:
    struct drop_counter;

    /// Names the database in a message, without the password that a connection may have.
    [[nodiscard]] std::string place() const;

    common_options options_;
    std::shared_ptr<drop_counter> drops_;
    std::shared_ptr<std::atomic<bool>> is_quiet_ = std::make_shared<std::atomic<bool>>(false);
};

/// Warns if the database has no trace of a queue. Queues need not be created, so a mistyped name
/// would go unnoticed.
///
/// Throws: `failure` if such a name contains `*`, because its user has meant several queues.
[[nodiscard]] asio::awaitable<void> warn_if_unknown(skein::database db, std::string queue);

/// Throws `failure` unless the transport exists. Any write to one with a mistyped prefix would
/// create it.
[[nodiscard]] asio::awaitable<void> require_transport(skein::database db, std::string prefix);

/// Asks a question such as "Remove 3 dead letters of 'mail'?".
///
/// Throws: `failure` if the answer is no, or if there is no terminal; it then recommends `--yes`.
[[nodiscard]] asio::awaitable<void> confirm(std::string question);

/// Whether there is a terminal to ask on. Without one, an action that loses nothing goes ahead.
[[nodiscard]] bool can_ask();

/// Copies the file of a database into the folder for temporary files (TMPDIR), for a dry run.
/// The copy is removed with the last pointer.
[[nodiscard]] asio::awaitable<std::shared_ptr<const skein::database>>
copy_of(skein::database original);

/// Warns that a listed name is skipped, or rethrows unless the library has refused the name. Other
/// programs may write names to a file that are too long. Call it in the handler of `thrown`.
void skip_refused_name(const error& thrown, std::string_view kind, std::string_view name);

/// Returns a queue or a stream of an inventory, or warns and returns none if its name is refused.
[[nodiscard]] std::optional<skein::queue> listed_queue(const skein::database& db,
                                                       std::string_view name);
[[nodiscard]] std::optional<skein::stream> listed_stream(const skein::database& db,
                                                         std::string_view topic);

/// Returns whether the error is transient: a server cannot be reached, or a file is locked.
[[nodiscard]] inline bool is_transient(const error& thrown)
{
    return thrown.code() == errc::unavailable || thrown.code() == errc::outcome_unknown ||
           thrown.code() == errc::busy;
}

/// Awaits `start()`, and retries after a pause while it fails with a transient error. For commands
/// that run until they are stopped. It warns once for each outage.
///
/// `start`: returns an awaitable that may be repeated.
template <class Start>
auto retry_transient(Start start) -> decltype(start())
{
    for (bool has_warned = false;; has_warned = true) {
        try {
            co_return co_await start();
        } catch (const error& thrown) {
            if (!is_transient(thrown)) {
                throw;
            }
            if (!has_warned) {
                print_error("warning: " + std::string(thrown.what()) + "; trying again");
            }
        }
        asio::steady_timer pause(co_await asio::this_coro::executor, std::chrono::seconds{1});
        co_await pause.async_wait(asio::use_awaitable);
    }
}

/// Returns the result of a decision such as an ack, which the library would repeat for as long as
/// the database is locked or absent. Closing the database limits that to `--timeout`.
template <class Result>
asio::awaitable<Result> in_one_attempt(skein::database db, asio::awaitable<Result> decision)
{
    co_await db.close();
    co_return co_await std::move(decision);
}

} // namespace skein::command
