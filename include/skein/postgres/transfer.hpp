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
#include <vector>

namespace skein::postgres::inline v1_0 {

/// The options of a `transfer`.
struct transfer_options {
    /// The schema that holds skein's tables on the server, as in `postgres_options::schema`. If it
    /// is empty, a transfer refuses a search path in which another schema comes before skein's
    /// first installation.
    std::string schema = {};

    /// How long to wait for workers that hold jobs or messages. Meanwhile nothing new can be
    /// claimed, but workers can finish what they have. Zero: the transfer fails if a worker holds
    /// something.
    duration patience = duration::zero();

    /// Makes the transfer a dry run, which only checks that everything can be moved, and counts it.
    /// Nothing changes, but other programs cannot write meanwhile.
    bool dry_run = false;

    /// Receives, after each commit, how many rows have arrived, and how many there are in total.
    /// Called on another thread, but not after the end of the transfer.
    std::function<void(std::size_t moved, std::size_t total)> on_progress = {};

    /// Called for each connection to the file, as `sqlite_options::on_open` is.
    std::function<void(SQLite::Database&, connection_role)> on_open = {};
};

/// How many items of each kind were moved, under names such as "jobs", "events" and "messages".
using transfer_counts = std::map<std::string, std::size_t>;

/// Moves everything from a SQLite file to a PostgreSQL server, or back:
///
///     const skein::postgres::transfer all{"app.db", "host=db dbname=app"};
///     co_await all.to_server();
///
/// Then start your programs with the connection string in place of the path. They continue where
/// they stopped: jobs keep their ids, attempts, checkpoints, steps, waits, keys and limits,
/// messages their order, events their offsets, consumers their positions, schedules their next
/// occurrences. Signals are moved, too. Locks are not, but their fences continue rising. The list
/// of workers and `work_totals` start empty. The turns of concurrency keys are not moved, so jobs
/// that are ready may change their order. Neither is the time at which a group of messages was
/// leased or parked.
///
/// A transfer makes its source read-only: every write to the source fails from then on with
/// `errc::storage_failure`, in any program. Its rows stay there until you remove them.
/// `reopen_file` and `reopen_server` let programs use it again. Nobody can use the destination
/// before everything is there.
///
/// A transfer works in slices, in constant memory. After a failure, a cancellation or a kill, call
/// the same function again: it continues after the last committed slice, and nothing is lost or
/// duplicated.
///
/// The role on the server must own skein's tables, or be allowed to create them. A transfer needs a
/// session of its own, so do not connect through a pooler in transaction mode.
///
/// The functions throw `skein::error`. With the following codes, nothing has changed:
/// - `errc::schema_too_new`: a newer release of skein has upgraded one of the two databases;
/// - `errc::busy`: a worker holds a job or message, another program holds the file's lock, or
///   another transfer works in the same schema of the server;
/// - `errc::invalid_argument`: a string in the file is over 1 GB, counting each NUL and each byte
///   that is not UTF-8 four times; the destination has such rows already; or everything was moved
///   elsewhere.
///
/// `errc::unavailable` means that the server cannot be reached, or was lost: call again. The other
/// codes are those of a `database`.
///
/// Cancellation: possible between two slices.
/// Threads: each call works on a thread of its own.
/// Stability: provisional.
class SKEIN_EXPORT transfer {
public:
    /// Names the file and the server, without opening either.
    ///
    /// `server`: a connection string, as for `postgres::open`.
    transfer(std::filesystem::path file, std::string server, transfer_options options = {});

    /// Moves everything from the file to the server, and creates the tables there. First upgrades a
    /// file of an older version.
    ///
    /// Returns: the counts of what the file contained. Repeating a completed transfer returns the
    /// same counts.
    [[nodiscard]] asio::awaitable<transfer_counts> to_server() const;

    /// Moves everything from the server to a new file. Until the transfer is complete, the file's
    /// name ends with ".part".
    ///
    /// Returns: the same as for `to_server`.
    /// Throws: also `errc::invalid_argument` if there is such a file already. It also refuses the
    /// names that `skein::database::backup` refuses.
    [[nodiscard]] asio::awaitable<transfer_counts> to_file() const;

    /// Return the names of the tables that are not skein's, in the file or on the server. A
    /// transfer leaves them behind, although it moves the offsets of the consumers that may have
    /// filled them. A table outside skein's schema is listed as `schema.table`, if the role may
    /// read it.
    [[nodiscard]] asio::awaitable<std::vector<std::string>> other_tables_in_file() const;
    [[nodiscard]] asio::awaitable<std::vector<std::string>> other_tables_on_server() const;

    /// Makes the source of a transfer writable again. The data in the destination stays there;
    /// remove it before the next transfer.
    ///
    /// Throws: `errc::invalid_argument` if the database contains only part of the data, because a
    /// transfer to it has not ended.
    [[nodiscard]] asio::awaitable<void> reopen_file() const;
    [[nodiscard]] asio::awaitable<void> reopen_server() const;

private:
    std::filesystem::path file_;
    std::string server_;
    transfer_options options_;
};

} // namespace skein::postgres::inline v1_0
