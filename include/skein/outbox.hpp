#pragma once

#include <skein/channel.hpp>
#include <skein/clock.hpp>
#include <skein/export.hpp>
#include <skein/payload.hpp>
#include <skein/queue.hpp>
#include <skein/range_of.hpp>
#include <skein/stream_event.hpp>
#include <skein/transport.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

struct sqlite3;

namespace SQLite {
class Database;
}

namespace skein::sqlite::operations {
class outbox_state;
}

namespace skein::inline v1_0 {

/// How an outbox writes.
struct outbox_options {
    /// The transport that messages are published to, and its option for new groups; see
    /// `transport_options`.
    std::string prefix = "harel";
    bool fair_turns = false;

    /// Whether to create or upgrade the tables on first use. Set it to false if you run your own
    /// migrations (see <skein/schema.hpp>): the first use then fails unless the tables are current.
    bool create_schema = true;

    /// The clock for the timestamps that the outbox writes; the machine's clock by default.
    std::shared_ptr<skein::clock> clock = {};
};

/// Writes jobs, signals, messages, notifications and events on your own SQLite connection, in its
/// open transaction: they are committed with your rows or not at all.
///
///     SQLite::Database shop("app.db", SQLite::OPEN_READWRITE, 5000); // busy timeout in ms
///     skein::outbox outbox(shop);
///     …
///     SQLite::Transaction both(shop, SQLite::TransactionBehavior::IMMEDIATE);
///     insert_order.exec();
///     outbox.enqueue("emails", R"({"order":7})");
///     both.commit();
///
/// For a single write, `skein::outbox(shop).enqueue("emails", …)` is enough. An outbox that you
/// keep is faster: it checks the tables and prepares its statements once.
///
/// The commit wakes waiting readers and workers, in this process and others. Without an open
/// transaction, each call is a transaction by itself. Within a transaction, a failed call is rolled
/// back alone, with a savepoint, and the transaction continues.
///
/// An outbox needs no `skein::database`. Its functions are synchronous versions of the functions
/// with the same names in `queue`, `transport`, `channel` and `stream`, with the same checks.
///
/// - The first use creates missing tables, and upgrades older ones, inside your transaction. If the
///   transaction is rolled back, the next use does it again.
/// - Begin transactions with `BEGIN IMMEDIATE`. Otherwise the first write takes the write lock, and
///   SQLite refuses it at once if another connection has committed since your first read.
/// - The connection's busy timeout says how long a call blocks while it waits for the lock. Set
///   one: without it, a call fails whenever another connection is committing.
/// - The connection's `last_insert_rowid()` is preserved.
/// - The automatic checkpoints of SQLite before 3.51.3 can lose commits, so the constructor
///   replaces them with safe ones, for the life of the connection. Set `PRAGMA wal_autocheckpoint`
///   before that, if at all: afterwards it would bring SQLite's own checkpoints back.
/// - The constructor turns `PRAGMA secure_delete` on for the file, unless it is `ON` or `FAST`.
/// - The constructor throws `errc::storage_failure` for a file in an unsafe location, unless the
///   environment has `SKEIN_ALLOW_UNSAFE_LOCATION=1`; see `sqlite_options::allow_unsafe_location`.
///
/// An outbox keeps prepared statements, so declare it after its connection, and destroy it before
/// the connection is closed. Use it from one thread at a time, like the connection. This class is
/// move-only, and a moved-from object may only be assigned to or destroyed.
///
/// All functions throw `skein::error`, naming the file; nothing was written then:
/// - `errc::invalid_argument`, `errc::invalid_payload`, `errc::payload_too_large`: see each
///   function;
/// - `errc::busy`: another connection held the lock for longer than the busy timeout;
/// - `errc::disk_full`, `errc::storage_failure`: the disk is nearly full, or SQLite refused. As
///   with any statement, SQLite may have ended your transaction: a completely full disk does that;
/// - `errc::schema_too_new`: a newer skein has made the tables incompatible with this version.
class SKEIN_EXPORT outbox {
public:
    /// Makes an outbox on your own connection, which it does not own.
    ///
    /// Throws: `errc::invalid_argument` for a null pointer, and for an invalid prefix.
    explicit outbox(sqlite3* connection, const outbox_options& options = {});
    explicit outbox(SQLite::Database& connection, const outbox_options& options = {});
    outbox(outbox&& other) noexcept;
    outbox& operator=(outbox&& other) noexcept;
    outbox(const outbox&) = delete;
    outbox& operator=(const outbox&) = delete;
    ~outbox();

    /// Adds a job; see `queue::enqueue`. Without `enqueue_options::max_attempts`, the job gets the
    /// default number of attempts of `queue_options`.
    enqueued_job enqueue(std::string_view queue, const new_payload& payload,
                         enqueue_options options = {});

    /// Adds jobs; see `queue::enqueue_many`.
    std::vector<enqueued_job> enqueue_many(std::string_view queue, range_of<new_job> jobs);

    /// Sends a signal; see `database::signal`.
    bool signal(std::string_view name, const new_payload& value = "null", time_to_live ttl = {});

    /// Appends a message to a group; see `transport::publish`.
    published_message publish(std::string_view group, const new_payload& payload,
                              const publish_options& options = {});

    /// Appends messages; see `transport::publish_many`.
    std::vector<published_message> publish_many(range_of<new_message> messages);

    /// Notifies the listeners of a channel; see `channel::notify`.
    std::int64_t notify(std::string_view channel, const new_payload& payload,
                        const notification_options& options = {});

    /// Appends an event to a topic; see `stream::publish`.
    std::int64_t publish_event(std::string_view topic, const new_payload& payload,
                               const event_options& options = {});

    /// Appends events to a topic; see `stream::publish_many`.
    std::vector<std::int64_t> publish_events(std::string_view topic, range_of<new_event> events);

private:
    std::unique_ptr<sqlite::operations::outbox_state> state_;
};

} // namespace skein::inline v1_0
