#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/database_options.hpp>
#include <skein/export.hpp>

#include <cstddef>
#include <filesystem>
#include <functional>
#include <map>
#include <string>

namespace skein::postgres {

/// How everything is moved.
struct transfer_options {
    /// The schema that holds skein's tables on the server, as in `postgres_options::schema`.
    /// Without it, a transfer refuses a search path that begins before its first installation.
    std::string schema = {};

    /// How long to wait for workers that hold jobs or messages. Meanwhile nobody gets any, but
    /// workers can finish what they have. Zero: the transfer fails if a worker holds something.
    duration patience = duration::zero();

    /// Whether only to check that everything can be moved, and to count it. Nothing changes, but
    /// others cannot write meanwhile.
    bool is_trial = false;

    /// Receives, after each commit, how many rows have arrived, and how many there are. Called on
    /// another thread, but not after the end of the transfer.
    std::function<void(std::size_t moved, std::size_t total)> on_progress = {};

    /// Called for each connection to the file, as `sqlite_options::on_open` is.
    std::function<void(SQLite::Database&, connection_role)> on_open = {};
};

/// How many of each kind were moved: "jobs", "events", "harel_messages".
using transfer_counts = std::map<std::string, std::size_t>;

/// Moves everything from a SQLite file to a PostgreSQL server, or back:
///
///     const skein::postgres::transfer all{"app.db", "host=db dbname=app"};
///     co_await all.to_server();
///
/// Then start your programs with the connection in place of the path. They go on where
/// they stopped: jobs keep their ids, attempts, checkpoints, steps, waits, keys and limits,
/// messages their order, events their offsets, consumers their places, schedules their next
/// moments. Signals are moved, too. Locks are not, but their fences go on rising. The list of
/// workers and `work_totals` begin anew.
/// The turns of concurrency keys are not moved, so jobs that are ready may change their order.
/// Neither is the time at which a group of messages was leased or parked.
///
/// A transfer closes the place that it moves from: whatever would change it fails from then on with
/// `errc::storage_failure`, in any program. Its rows stay there until you remove them.
/// `reopen_file` and `reopen_server` let programs use it again. Nobody can use the other place
/// before everything is there.
///
/// Works in slices, in constant memory. After a failure, a cancellation or a kill, call the same
/// function again: it goes on behind the last slice, and nothing is lost or doubled.
///
/// The role on the server must own skein's tables, or be allowed to create them. A transfer needs a
/// session of its own, so do not connect through a pooler in transaction mode.
///
/// The functions throw `skein::error`. With these, nothing has changed:
/// - `errc::busy`: a worker holds a job or message, another program holds the file's lock, or
///   another transfer works in the same schema of the server;
/// - `errc::invalid_argument`: a text in the file is over 1 GB, counting each NUL and each byte
///   that is not UTF-8 four times; the other place has such rows already; or everything was moved
///   elsewhere.
///
/// `errc::unavailable` means that the server cannot be reached, or was lost: call again. Others are
/// those of a `database`.
///
/// Cancellation: between two slices.
/// Threads: each call works on a thread of its own.
class SKEIN_EXPORT transfer {
public:
    /// Names both places. Nothing happens yet.
    ///
    /// `server`: a connection as for `postgres::open`.
    transfer(std::filesystem::path file, std::string server, transfer_options options = {});

    /// Moves everything from the file to the server, and creates the tables there. First upgrades a
    /// file of an older version.
    ///
    /// Returns: what the file contained; the same again if it was moved before.
    [[nodiscard]] asio::awaitable<transfer_counts> to_server() const;

    /// Moves everything from the server to a new file. Until all is there, the file has the ending
    /// ".part".
    ///
    /// Returns: as `to_server`.
    /// Throws: also `errc::invalid_argument` if there is such a file already. Otherwise a name is
    /// refused as by `skein::database::backup`.
    [[nodiscard]] asio::awaitable<transfer_counts> to_file() const;

    /// Makes the source of a transfer writable again. What is in the other place stays there;
    /// remove it before the next transfer.
    ///
    /// Throws: `errc::invalid_argument` if the place contains only a part, since a transfer to it
    /// has not ended.
    [[nodiscard]] asio::awaitable<void> reopen_file() const;
    [[nodiscard]] asio::awaitable<void> reopen_server() const;

private:
    std::filesystem::path file_;
    std::string server_;
    transfer_options options_;
};

} // namespace skein::postgres
