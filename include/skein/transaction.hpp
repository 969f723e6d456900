#pragma once

#include <skein/export.hpp>

namespace SQLite {
class Database;
}

namespace skein::runtime {
class open_transaction;
}

namespace skein::inline v0_3 {

/// The write transaction in which the callback of `database::transaction` runs.
///
/// Valid only in that callback, while it runs. The callback's own SQL statements and the functions
/// that take a transaction are one commit. Those functions work on both engines. Your own SQL names
/// its engine: use `sqlite()` for a file, and `postgres::execute` for a server.
///
/// A function that throws has done nothing, so the callback may catch the error and go on, with two
/// exceptions. On SQLite, the whole transaction fails if a statement with RETURNING is unfinished
/// at that moment. On PostgreSQL, it fails if the server has reported the error (see
/// `error::sqlstate`): every later call and the commit then throw that error again.
///
/// On PostgreSQL, other transactions run at the same time, and see nothing of this one before its
/// commit. Each row that it has changed, each unique key that it has used, and each topic and
/// channel that it has published to stays locked until it ends. Only those who need the same one
/// wait for it, for at most `postgres_options::timeout`. If two transactions wait for each other,
/// the server ends one of them with `errc::busy`.
class SKEIN_EXPORT transaction {
public:
    transaction(const transaction&) = delete;
    transaction& operator=(const transaction&) = delete;

    /// Returns the connection to the file, for your own statements:
    ///
    ///     SQLite::Statement insert(tx.sqlite(), "INSERT INTO orders (id) VALUES (?)");
    ///
    /// Statements that would end the transaction (COMMIT, ROLLBACK and the like) are refused.
    ///
    /// Throws: `errc::invalid_argument` on PostgreSQL; see <skein/postgres/execute.hpp>.
    [[nodiscard]] SQLite::Database& sqlite() const;

private:
    friend class channel;
    friend class consumer;
    friend class database;
    friend class dead_letters;
    friend class job;
    friend class lock_guard;
    friend class message;
    friend class named_lock;
    friend class queue;
    friend class rate_limit;
    friend class results;
    friend class scheduler;
    friend class stream;
    friend class transport;
    friend class runtime::open_transaction;

    explicit transaction(runtime::open_transaction& open) noexcept : open_(open) {}

    runtime::open_transaction& open_;
};

} // namespace skein::inline v0_3
