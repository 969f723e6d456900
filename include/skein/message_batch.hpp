#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/decision.hpp>
#include <skein/export.hpp>
#include <skein/message.hpp>
#include <skein/message_info.hpp>
#include <skein/transaction.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace skein::inline v1_0 {

/// The first messages of one group, in their order; see `transport::claim_batch`. Move-only.
///
///     for (const skein::message_info& entry : batch.messages()) { apply(entry.payload); }
///     batch.ack();
///
/// Only the first message is leased, which keeps every other worker away from the group. The batch
/// is renewed, dropped and decided as that `message` would be, except that `ack` finishes all of
/// its messages, and `nack_at` some of them. It cannot be detached.
///
/// Threads: use one handle from one thread at a time; different handles are independent.
class SKEIN_EXPORT message_batch {
public:
    /// Makes an empty handle; claims return handles that hold a batch.
    message_batch() noexcept = default;

    /// Returns whether the handle holds a batch: false if default constructed or moved from. All
    /// other functions except assignment require a handle that holds a batch.
    [[nodiscard]] explicit operator bool() const noexcept { return static_cast<bool>(first_); }

    /// Returns the messages, at least one; valid as long as this handle. They have no `last_error`.
    /// `decode_payload` turns a payload into a value.
    [[nodiscard]] std::span<const message_info> messages() const noexcept;

    /// Return what the first message returns. A batch whose `attempt` is above 1 has no other.
    [[nodiscard]] std::string_view group() const noexcept { return first_.group(); }
    [[nodiscard]] std::optional<std::string_view> routing_key() const noexcept
    {
        return first_.routing_key();
    }
    [[nodiscard]] std::int64_t attempt() const noexcept { return first_.attempt(); }
    [[nodiscard]] clock::wall_time leased_until() const noexcept { return first_.leased_until(); }

    /// Removes all messages of the batch in one commit, as `message::ack` removes one. A message
    /// that was purged meanwhile is passed over.
    decision<bool> ack();

    /// Removes the messages before `index`, and gives the one at `index` back as `message::nack`
    /// does, in one commit. The later ones stay in their group, and use no attempt. If that message
    /// was purged meanwhile, the group goes on at once.
    ///
    /// Throws: as `message::nack`, and `errc::invalid_argument` if the batch has no such message.
    decision<bool> nack_at(std::size_t index, duration delay = duration::zero(),
                           std::string_view error = {});

    /// Do to the first message what the functions of `message` do. The others stay in their group.
    decision<bool> nack(duration delay = duration::zero(), std::string_view error = {})
    {
        return first_.nack(delay, error);
    }
    decision<bool> snooze(duration delay = duration::zero()) { return first_.snooze(delay); }
    decision<bool> fail(std::string_view error, const message_destination& destination)
    {
        return first_.fail(error, destination);
    }
    [[nodiscard]] asio::awaitable<bool> extend(duration visibility)
    {
        return first_.extend(visibility);
    }

    /// Like the overload without `tx`, but takes effect if and when the transaction commits; see
    /// `message::ack`.
    void ack(transaction& tx);
    void nack_at(transaction& tx, std::size_t index, duration delay = duration::zero(),
                 std::string_view error = {});
    void nack(transaction& tx, duration delay = duration::zero(), std::string_view error = {})
    {
        first_.nack(tx, delay, error);
    }
    void snooze(transaction& tx, duration delay = duration::zero()) { first_.snooze(tx, delay); }
    void fail(transaction& tx, std::string_view error, const message_destination& destination)
    {
        first_.fail(tx, error, destination);
    }
    void extend(transaction& tx, duration visibility) { first_.extend(tx, visibility); }

private:
    friend struct backend::message_lease;

    message first_;
};

} // namespace skein::inline v1_0
