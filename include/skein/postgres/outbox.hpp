#pragma once

#include <skein/channel.hpp>
#include <skein/clock.hpp>
#include <skein/export.hpp>
#include <skein/job_keys.hpp>
#include <skein/payload.hpp>
#include <skein/queue.hpp>
#include <skein/range_of.hpp>
#include <skein/stream_event.hpp>
#include <skein/transport.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

struct pg_conn; // libpq's PGconn

namespace skein::postgres::inline v1_0 {

/// How an outbox writes.
struct outbox_options {
    /// The schema that holds skein's tables, as in `postgres_options::schema`.
    std::string schema = {};

    /// The transport that messages are published to, and its option for new groups; see
    /// `transport_options`.
    std::string prefix = "harel";
    bool fair_turns = false;

    /// Whether the commit wakes waiting workers and readers. It uses NOTIFY only if a waiter is
    /// asleep and no other commit is waking it. If this option is false, or after a two-phase
    /// commit, waiters find the new rows within 5 seconds.
    bool wakes_waiters = true;
};

/// Writes jobs, messages, events and notifications on your own connection, in its open transaction:
/// they are committed with your rows or not at all. Without an open transaction, each call is a
/// transaction by itself.
///
///     PQexec(connection, "BEGIN");
///     PQexec(connection, "INSERT INTO orders VALUES (7)");
///     skein::postgres::outbox(connection).enqueue("emails", R"({"order":7})");
///     PQexec(connection, "COMMIT");
///
/// The commit wakes waiting workers. The schema must exist and be current: run `skein init`, or
/// the SQL from `schema_text`.
///
/// Its functions are synchronous versions of the functions with the same names in `queue`,
/// `transport`, `channel` and `stream`, with the same checks. They throw `skein::error`; as after
/// any failed statement, PostgreSQL then refuses further statements until you roll back, at least
/// to a savepoint.
///
/// Use it from one thread at a time, like the connection, which must outlive it and must not be in
/// pipeline mode.
class SKEIN_EXPORT outbox {
public:
    /// Makes an outbox on a connection, which it does not own.
    ///
    /// Throws: `errc::invalid_argument` for a null pointer and for an invalid prefix.
    explicit outbox(pg_conn* connection, const outbox_options& options = {});

    /// Adds a job; see `queue::enqueue`. Without `enqueue_options::max_attempts`, the job gets the
    /// default number of attempts of `queue_options`.
    enqueued_job enqueue(std::string_view queue, const new_payload& payload,
                         enqueue_options options = {}) const;

    /// Adds jobs; see `queue::enqueue_many`.
    std::vector<enqueued_job> enqueue_many(std::string_view queue, range_of<new_job> jobs) const;

    /// Sends a signal; see `database::signal`.
    bool signal(std::string_view name, const new_payload& value = "null",
                time_to_live ttl = {}) const;

    /// Appends a message to a group; see `transport::publish`.
    published_message publish(std::string_view group, const new_payload& payload,
                              const publish_options& options = {}) const;

    /// Appends messages; see `transport::publish_many`.
    std::vector<published_message> publish_many(range_of<new_message> messages) const;

    /// Notifies the listeners of a channel; see `channel::notify`.
    ///
    /// Cost: other transactions that notify this channel wait until yours ends, to keep the
    /// notifications in order. So make this the last call of your transaction.
    std::int64_t notify(std::string_view channel, const new_payload& payload,
                        const notification_options& options = {}) const;

    /// Appends an event to a topic; see `stream::publish`.
    ///
    /// Cost: other transactions that publish to this topic wait until yours ends.
    std::int64_t publish_event(std::string_view topic, const new_payload& payload,
                               const event_options& options = {}) const;

    /// Appends events to a topic; see `stream::publish_many`.
    ///
    /// Cost: the same as for `publish_event`.
    std::vector<std::int64_t> publish_events(std::string_view topic,
                                             range_of<new_event> events) const;

private:
    pg_conn* connection_;
    std::string schema_; ///< as a prefix of names
    std::string prefix_;
    bool fair_turns_;
    bool wakes_waiters_;
};

} // namespace skein::postgres::inline v1_0
