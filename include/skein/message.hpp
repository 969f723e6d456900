#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/export.hpp>
#include <skein/fence.hpp>
#include <skein/headers.hpp>
#include <skein/message_destination.hpp>
#include <skein/payload.hpp>
#include <skein/transaction.hpp>

#include <concepts>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skein::backend {
struct message_lease;
}

namespace skein::inline v0_3 {

/// A claimed message and its lease. Move-only.
///
/// Dropping an unsettled message gives it back at once: after a throw, when `claim() || timer`
/// loses its race, when a suspended coroutine is destroyed. Once `ack()` has been tried, the work
/// counts as done: if `ack()` fails with an error, dropping the handle keeps the lease, which then
/// runs out.
///
/// Attempts are counted only by claims that ask for it (see
/// `message_claim_options::counts_attempt`). Dropping a message whose payload was never read does
/// not count.
///
/// Threads: use one handle from one thread at a time; different handles are independent.
class SKEIN_EXPORT message {
public:
    /// Makes an empty handle; claims return handles that hold a message.
    message() noexcept;
    message(message&& other) noexcept;
    message& operator=(message&& other) noexcept;
    ~message();

    /// Returns whether the handle holds a message: false if default constructed or moved from.
    /// Everything below except assignment requires one.
    [[nodiscard]] explicit operator bool() const noexcept { return lease_ != nullptr; }

    /// Returns the payload as it was published, byte for byte; valid as long as this handle.
    ///
    /// `Value`: by default `std::string_view`, the text as it is; `std::string` is a copy of it.
    /// Any other type is decoded, see `decode_payload` and <skein/json.hpp>.
    /// Throws: what the codec throws, or `errc::invalid_payload`, as skein's does. The lease is
    /// unaffected: the message can still be acknowledged or given back.
    template <class Value = std::string_view>
    [[nodiscard]] Value payload() const noexcept(std::same_as<Value, std::string_view>)
    {
        return decode_payload<Value>(payload_text());
    }

    /// Returns the kind that the payload names, see `job_kind` and `of_kind`; empty if none. It
    /// reads the payload anew at each call.
    [[nodiscard]] std::string kind() const;

    /// Returns the headers that were published with the payload, empty if none; valid as long as
    /// this handle.
    [[nodiscard]] const skein::headers& headers() const noexcept;

    /// Returns the number of this attempt, counted from 1 across all workers, including those that
    /// died.
    ///
    /// Returns: nothing when the claim does not count attempts.
    [[nodiscard]] std::optional<std::int64_t> attempt() const noexcept;

    /// Returns the group it was published to; valid as long as this handle.
    [[nodiscard]] std::string_view group() const noexcept;

    /// Returns its position in the order of all messages; within a group, the order of delivery.
    [[nodiscard]] std::int64_t seq() const noexcept;

    /// Returns the end of the lease, by the machine's wall clock.
    [[nodiscard]] clock::wall_time leased_until() const noexcept;

    /// Removes the message for good: its work is done.
    ///
    /// Returns: true when this call removed it. False when the lease is no longer ours: it lapsed
    /// and another worker claimed the message, or the message was settled before. Nothing has
    /// changed then. A lapsed lease is still ours until another worker claims the message.
    /// Throws: `skein::error` (see `database`). The lease is kept. Unless the code is `errc::busy`,
    /// the message may or may not be gone.
    /// Cancellation: all types, until its batch begins; nothing has been done then, and the lease
    /// is kept.
    /// Threads: resumes on the caller's executor.
    [[nodiscard]] asio::awaitable<bool> ack();

    /// Gives the message back: claimable at once or, with a delay, parked until the delay is over.
    /// A parked message blocks its whole group, to keep the group's order. The group goes behind
    /// those that were not claimed since.
    ///
    /// `delay`: zero or negative means at once.
    /// Returns: true when this call gave it back; false when the lease is no longer ours (see
    /// `ack`). The lease is over either way.
    /// Throws, cancellation: as `ack`; dropping the handle then tries again to give it back.
    [[nodiscard]] asio::awaitable<bool> nack(duration delay = duration::zero());

    /// Gives the message back like `nack`, but without counting the attempt.
    [[nodiscard]] asio::awaitable<bool> snooze(duration delay = duration::zero());

    /// Moves a failed message out of its group to `destination`, in one commit. The group goes on
    /// with its next message.
    ///
    /// `error`: the reason; the first 4096 bytes are kept, made valid UTF-8.
    /// Returns: true when this call moved it; false when the lease is no longer ours (see `ack`).
    /// The lease is over either way.
    /// Throws, cancellation: as `nack`, and `errc::invalid_argument` for a destination that is the
    /// message's own group.
    [[nodiscard]] asio::awaitable<bool> fail(std::string_view error,
                                             message_destination destination);

    /// Sets the lease to end `visibility` from now, which may be earlier than before. Under `run`,
    /// a length below the worker's counts as that.
    ///
    /// Returns: true, and `leased_until` returns the new end; false when the lease is no longer
    /// ours (see `ack`).
    /// Throws, cancellation: as `ack`, and `errc::invalid_argument` for a negative length. The
    /// lease is unchanged then.
    [[nodiscard]] asio::awaitable<bool> extend(duration visibility);

    /// Like the overload without `tx`, but takes effect if and when the transaction commits. Call
    /// it only from the transaction's callback.
    ///
    /// On a server, under REPEATABLE READ or SERIALIZABLE, begin the transaction with one of these
    /// calls, such as `extend`. A heartbeat that comes before the first of them makes it fail.
    ///
    /// Returns: as above.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    [[nodiscard]] bool ack(transaction& tx);
    [[nodiscard]] bool nack(transaction& tx, duration delay = duration::zero());
    [[nodiscard]] bool snooze(transaction& tx, duration delay = duration::zero());
    [[nodiscard]] bool fail(transaction& tx, std::string_view error,
                            message_destination destination);
    [[nodiscard]] bool extend(transaction& tx, duration visibility);

    /// Gives up the handle but keeps the lease. `transport::attach` resumes the claim, here or in
    /// another process; otherwise the message comes back when the lease ends.
    ///
    /// Returns: the fence, which identifies this claim. Its text can be stored or sent.
    [[nodiscard]] message_fence detach();

private:
    friend struct backend::message_lease;

    explicit message(std::shared_ptr<backend::message_lease> lease) noexcept;
    void drop() noexcept;
    [[nodiscard]] std::string_view payload_text() const noexcept;

    std::shared_ptr<backend::message_lease> lease_;
};

} // namespace skein::inline v0_3
