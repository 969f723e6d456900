#pragma once

#include <skein/export.hpp>

namespace SQLite {
class Database;
}

namespace skein::file {
class transaction_unit;
}

namespace skein::postgres {
class transaction;
}

namespace skein::runtime {
class open_transaction;
}

namespace skein::inline v0_2 {

/// The write transaction in which the callback of `database::transaction` runs.
///
/// Valid only in that callback, while it runs. The callback's own SQL statements and the functions
/// that take a transaction are one commit. A function that throws has done nothing, so the callback
/// may catch the error and go on; but if a statement with RETURNING is unfinished at that moment,
/// the whole transaction fails.
class SKEIN_EXPORT transaction {
public:
    transaction(const transaction&) = delete;
    transaction& operator=(const transaction&) = delete;

    /// Returns the connection, for your own statements:
    ///
    ///     SQLite::Statement insert(tx.database(), "INSERT INTO orders (id) VALUES (?)");
    ///
    /// Statements that would end the transaction (COMMIT, ROLLBACK and the like) are refused.
    ///
    /// Throws: `errc::invalid_argument` on PostgreSQL, where the callback gets a transaction with
    /// statements of its own.
    [[nodiscard]] SQLite::Database& database() const;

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
    friend class file::transaction_unit;
    friend class postgres::transaction;

    explicit transaction(runtime::open_transaction& open) noexcept : open_(open) {}

    runtime::open_transaction& open_;
};

} // namespace skein::inline v0_2
