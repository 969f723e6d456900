#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/decision.hpp>
#include <skein/export.hpp>
#include <skein/fence.hpp>
#include <skein/parameters.hpp>
#include <skein/payload.hpp>
#include <skein/transaction.hpp>

#include <concepts>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace skein::backend {
struct message_lease;
}

namespace skein::inline v1_0 {

/// Makes a failed message a dead letter of a queue. The error becomes the dead letter's
/// `last_error`. `dead_letters::redrive` returns the message to its group.
///
/// The payloads of dead letters are JSON, like those of jobs. A payload that is JSON
/// stays as it is, byte for byte. Any other text becomes a JSON string, with the header
/// `skein-encoding: text`. Bytes that are not UTF-8 become a JSON string of their base64, with
/// `skein-encoding: base64`.
struct to_dead_letters {
    /// The name of a queue in the same database.
    required<std::string> queue;
};

/// Moves a failed message to another group of the same transport. It becomes the last message
/// there, with a new sequence number; the header `skein-error` holds the error.
struct to_group {
    required<std::string> group;

    /// The routing key of the group if this message creates it, so that workers can select or avoid
    /// that group. The group's priority is then 0.
    std::optional<std::string> routing_key = {};
};

/// The destination of a message that has failed permanently.
///
///     co_await message.fail("no such address", skein::to_dead_letters{"mail"});
///
/// The message keeps its headers and gets two more that say where it comes from: `skein-group` and
/// `skein-seq`, the first group that it was in and its sequence number there.
using message_destination = std::variant<to_dead_letters, to_group>;

/// A claimed message and its lease. Move-only.
///
/// **The message stays yours while the handle lives,** as a `job` does. skein renews its lease
/// unless you have named its `visibility` in `message_claim_options` or `transport_options`, or
/// the handle comes from `transport::attach`.
///
/// **A decision is final.** Calling `ack`, `nack`, `snooze` or `fail` records the outcome at once,
/// and awaiting the call only reports it; see `decision`. The outcome is committed even if the call
/// is never awaited, the coroutine is cancelled, the handle is dropped, or the database is closed.
/// So a `catch` block can settle the message with `message.nack(5s, error);`. A later decision does
/// not replace it. `database` describes what happens after a transient error.
///
/// **Dropping an unsettled message** fails its attempt, by the same rules as for a `job`. A warning
/// is then logged, and the message is parked with its group. The pause starts at 5 s, and doubles
/// with each failure up to an hour. If `ack` has failed with an error, dropping the handle keeps
/// the lease, which then runs out.
///
/// Threads: use one handle from one thread at a time; different handles are independent.
class SKEIN_EXPORT message {
public:
    /// Makes an empty handle; claims return handles that hold a message.
    message() noexcept;
    message(message&& other) noexcept;
    message& operator=(message&& other) noexcept;
    ~message();

    /// Returns whether the handle holds a message: false if default constructed or moved from. All
    /// other functions except assignment require a handle that holds a message.
    [[nodiscard]] explicit operator bool() const noexcept { return lease_ != nullptr; }

    /// Returns the payload as it was published, byte for byte; valid as long as this handle.
    ///
    /// `Value`: by default `std::string_view`, the text as it is; `std::string` is a copy of it.
    /// Any other type is decoded; see `decode_payload` and <skein/json.hpp>.
    /// Throws: what the codec throws; skein's JSON codec throws `errc::invalid_payload`. The lease
    /// is unaffected: the message can still be acknowledged or given back.
    template <class Value = std::string_view>
    [[nodiscard]] Value payload() const noexcept(std::same_as<Value, std::string_view>)
    {
        return decode_payload<Value>(payload_text());
    }

    /// Returns the kind that the payload names, see `job_kind` and `of_kind`; empty if none. It
    /// reads the payload again on each call.
    [[nodiscard]] std::string kind() const;

    /// Returns the headers that were published with the payload, empty if none; valid as long as
    /// this handle.
    [[nodiscard]] const skein::headers& headers() const noexcept;

    /// Returns the number of this attempt, counted from 1 across all workers, including those that
    /// died. A nack, a drop and a lapsed lease each use an attempt, and a snooze does not.
    [[nodiscard]] std::int64_t attempt() const noexcept;

    /// Returns when the message was published, redriven or moved to this group, by
    /// `database_options::clock`. Absent if another program has published it without that time.
    [[nodiscard]] std::optional<clock::wall_time> published_at() const noexcept;

    /// Returns the group it was published to; valid as long as this handle.
    [[nodiscard]] std::string_view group() const noexcept;

    /// Returns the routing key of its group, see `publish_options::routing_key`; valid as long as
    /// this handle.
    [[nodiscard]] std::optional<std::string_view> routing_key() const noexcept;

    /// Returns the sequence number: the message's position in the order of all messages; within a
    /// group, the order of delivery.
    [[nodiscard]] std::int64_t seq() const noexcept;

    /// Returns the end of the lease, according to `database_options::clock`.
    [[nodiscard]] clock::wall_time leased_until() const noexcept;

    /// Acknowledges the message: its work is done, so it is removed permanently.
    ///
    /// Returns: true when this call removed it. False when the lease no longer belongs to this
    /// claim: it lapsed and another worker claimed the message, or the message was settled before.
    /// Nothing has changed then. A lapsed lease still belongs to this claim until another worker
    /// claims the message.
    /// Throws: `skein::error` if the database refuses the write (see `database`), and the lease is
    /// kept then.
    /// Cancellation: any type ends the wait, but does not take back the decision.
    /// Threads: resumes on the caller's executor.
    decision<bool> ack();

    /// Gives the message back (a negative acknowledgement). It can be claimed again at once or,
    /// with a delay, is parked until the delay is over. A parked message blocks its whole group, to
    /// keep the group's order. The group goes behind the groups that have not been claimed since
    /// this claim.
    ///
    /// `delay`: zero or negative means at once.
    /// `error`: why the attempt has failed. It is stored, logged, and shown by `transport::peek`.
    /// `database::check` reports a message that has had an error, once it is too old. A nack
    /// without an error is an ordinary way to wait.
    /// Returns: true when this call gave it back; false when the lease no longer belongs to this
    /// claim (see `ack`). The lease is over either way.
    /// Throws, cancellation: the same as for `ack`; dropping the handle then tries the same
    /// decision again.
    decision<bool> nack(duration delay = duration::zero(), std::string_view error = {});

    /// Gives the message back like `nack`, but without counting the attempt.
    decision<bool> snooze(duration delay = duration::zero());

    /// Moves a failed message out of its group to `destination`, in one commit. The group continues
    /// with its next message.
    ///
    /// `error`: the reason, which is logged; the first 4096 bytes are kept, made valid UTF-8.
    /// Returns: true when this call moved it; false when the lease no longer belongs to this claim
    /// (see `ack`). The lease is over either way.
    /// Throws, cancellation: the same as for `nack`, and `errc::invalid_argument` for a destination
    /// that is the message's own group.
    decision<bool> fail(std::string_view error, const message_destination& destination);

    /// Sets the lease to end `visibility` from now. A fixed lease may end earlier than before. One
    /// that skein renews is never shortened, and gets at least the length of its claim.
    ///
    /// Returns: true if the lease was changed; `leased_until` then returns the new end. False when
    /// the lease no longer belongs to this claim (see `ack`).
    /// Throws: the errors of `database`, and `errc::invalid_argument` for a negative length. The
    /// lease is unchanged then.
    /// Cancellation: possible until its group commit begins.
    [[nodiscard]] asio::awaitable<bool> extend(duration visibility);

    /// Like the overload without `tx`, but takes effect if and when the transaction commits. Call
    /// it only from the transaction's callback.
    ///
    /// On PostgreSQL, under REPEATABLE READ or SERIALIZABLE, begin the transaction with one of
    /// these calls, such as `extend`. Otherwise, a heartbeat that arrives before the first such
    /// call makes the transaction fail.
    ///
    /// Throws: `errc::lease_lost` if the message no longer belongs to this claim. The transaction
    /// then cannot commit, even if the callback catches that error. `errc::invalid_argument` for a
    /// transaction of another database.
    void ack(transaction& tx);
    void nack(transaction& tx, duration delay = duration::zero(), std::string_view error = {});
    void snooze(transaction& tx, duration delay = duration::zero());
    void fail(transaction& tx, std::string_view error, const message_destination& destination);
    void extend(transaction& tx, duration visibility);

    /// Gives up the handle but keeps the lease. `transport::attach` resumes the claim, here or in
    /// another process; otherwise the message comes back when the lease ends.
    ///
    /// Returns: the fence, which identifies this claim. Its string form can be stored or sent.
    [[nodiscard]] message_fence detach();

private:
    friend struct backend::message_lease;

    explicit message(std::shared_ptr<backend::message_lease> lease) noexcept;
    void drop() noexcept;
    [[nodiscard]] std::string_view payload_text() const noexcept;

    std::shared_ptr<backend::message_lease> lease_;
};

} // namespace skein::inline v1_0
