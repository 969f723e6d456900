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

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skein::command {

/// What a command does with a database.
enum class intent {
    read,   ///< changes nothing, and needs no right to write
    change, ///< changes what is there, or waits for it; the file keeps its journal mode
    add,    ///< adds something, and makes the file if there is none
};

/// Returns whether a database name is a PostgreSQL connection string.
[[nodiscard]] bool is_server(std::string_view name);

/// Throws a `failure` unless the database is a file. `purpose`: what the command does, "backup".
void require_file(const skein::database& db, std::string_view purpose);

/// The context of a command: its output and its database. Cheap to copy.
class session {
public:
    session(output stream, std::string database, std::string schema, duration timeout)
        : out(stream), database_(std::move(database)), schema_(std::move(schema)), timeout_(timeout)
    {
    }

    output out;

    /// Opens the database that `--db` or SKEIN_DB names. It is closed with the last copy.
    ///
    /// Throws: `failure` if none is named, or if a file that must exist is missing.
    [[nodiscard]] skein::database open(intent access) const;

    /// Returns the value of `--db` or SKEIN_DB. Throws a `failure` if neither is set.
    [[nodiscard]] const std::string& database() const;

    /// Returns the value of `--schema` or SKEIN_SCHEMA, which may be empty.
    [[nodiscard]] const std::string& schema() const noexcept { return schema_; }

private:
    std::string database_;
    std::string schema_;
    duration timeout_;
};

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
/// `start`: returns an awaitable that may be repeated. g++ 12 requires a named function, or a
/// lambda that captures only references.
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
    const Result result = co_await std::move(decision);
    co_return result;
}

} // namespace skein::command
