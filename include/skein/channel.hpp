#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/database_handle.hpp>
#include <skein/export.hpp>
#include <skein/payload.hpp>
#include <skein/transaction.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skein::api {
class listener_state;
}

namespace skein::backend {
class channel;
}

namespace skein::inline v1_0 {

/// A notification, as a listener receives it.
struct notification {
    /// The id, which is higher than that of every earlier notification on the channel. On SQLite,
    /// ids also rise across channels. The ids of one channel have gaps.
    std::int64_t id = 0;

    /// The payload as it was given, byte for byte.
    std::string payload;

    /// When the notification was sent, by the wall clock, in whole seconds.
    clock::wall_time created_at;

    /// The headers that were sent with the notification; empty if none.
    skein::headers headers = {};

    /// Decodes the payload; see `decode_payload`. `std::string` is the stored text itself.
    ///
    /// Throws: what the codec throws.
    template <class Value>
    [[nodiscard]] Value value() const
    {
        return decode_payload<Value>(payload);
    }
};

/// Options of a new notification.
struct notification_options {
    /// Short strings that travel with the payload, see `skein::headers`.
    skein::headers headers = {};
};

/// Receives every notification of a channel that is committed after `channel::listen` has returned,
/// from any process, in commit order.
///
///     skein::listener inbox = co_await db.channel("orders").listen();
///     while (const auto note = co_await skein::until(stop, inbox.next())) {
///         std::cout << note->payload << '\n';
///     }
///
/// Each listener has its own read position, so busy channels and other listeners do not affect it.
/// The position is kept in memory and ends with the program. If notifications that the listener
/// would have read are removed, by their age or by any program, its next call throws `lagged`.
///
/// Waiting costs no query. When notifications arrive, listeners that wait at the same position of a
/// channel share one query.
///
/// This class is move-only, and a moved-from object may only be assigned to or destroyed. It is
/// thread-safe, but only one call may run at a time: a second one throws `errc::invalid_argument`
/// when awaited.
class SKEIN_EXPORT listener {
public:
    /// Makes an empty listener, which may only be assigned to or destroyed. `asio::co_spawn` passes
    /// one to its callback together with a failure.
    listener() noexcept = default;
    listener(const listener&) = delete;
    listener& operator=(const listener&) = delete;
    listener(listener&& other) noexcept;
    listener& operator=(listener&& other) noexcept;
    ~listener();

    /// Returns the name of the channel; valid as long as the listener.
    [[nodiscard]] std::string_view channel() const noexcept;

    /// Returns the next notification, and waits for it indefinitely.
    ///
    /// Throws: `lagged` if notifications were removed before they were read; the next call
    /// continues with the remaining ones. `lagged` is thrown only once, and `next() || timer` loses
    /// it if the timer also completes: prefer `next_within` where that matters.
    /// Cancellation: possible at any time, with `asio::error::operation_aborted`. Nothing is lost.
    [[nodiscard]] asio::awaitable<notification> next();

    /// Returns the next notification; waits for at most `limit`.
    ///
    /// `limit`: zero or negative does not wait; `skein::forever` waits indefinitely.
    /// Returns: nothing when the limit passes.
    [[nodiscard]] asio::awaitable<std::optional<notification>> next_within(duration limit);

    /// Returns the next notification if one is available, without waiting.
    ///
    /// Returns: nothing when there is none.
    [[nodiscard]] asio::awaitable<std::optional<notification>> try_next();

private:
    friend class api::listener_state;

    explicit listener(std::shared_ptr<api::listener_state> state) noexcept;

    std::shared_ptr<api::listener_state> state_;
};

/// A channel of notifications. Each notification goes to all current listeners, in any process,
/// when it is committed.
///
///     const skein::channel orders = db.channel("orders");
///     co_await orders.notify(R"({"order":7})");
///
/// Notifications are not consumed. They stay in the database for 7 days by default, even if nobody
/// listens: see `maintenance_options` and `database::prune_notifications`. For readers that come
/// later, or that resume where they stopped, use a `stream`.
///
/// This class is a reference-counted handle, which is cheap to copy and safe to use from any thread
/// and executor. Get one from `database::channel`. A moved-from handle may only be assigned to or
/// destroyed.
///
/// All operations copy their arguments. For errors, executors and cancellation, they follow the
/// same rules as the operations of `queue`.
class SKEIN_EXPORT channel : public database_handle {
public:
    /// Returns the channel's name; valid as long as the handle.
    [[nodiscard]] std::string_view name() const noexcept;

    /// Notifies all listeners.
    ///
    /// `payload`: a value, or JSON text of any kind, as for `queue::enqueue`.
    /// Returns: the id of the notification, once committed.
    /// Throws: `errc::invalid_payload`, `errc::payload_too_large`, and `errc::invalid_argument` for
    /// invalid headers.
    [[nodiscard]] asio::awaitable<std::int64_t>
    notify(const new_payload& payload, const notification_options& options = {}) const;

    /// Notifies all listeners if and when the transaction commits.
    ///
    /// Returns: the id of the notification.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    std::int64_t notify(transaction& tx, const new_payload& payload,
                        const notification_options& options = {}) const;

    /// Makes a listener, which gets the notifications that are committed from now on. It only
    /// reads, unless the tables must be created or upgraded.
    [[nodiscard]] asio::awaitable<listener> listen() const;

    /// Handles are equal when they refer to the same channel of the same database object.
    [[nodiscard]] bool operator==(const channel& other) const noexcept;

private:
    friend class database;

    explicit channel(std::shared_ptr<const backend::channel> state) noexcept;

    std::shared_ptr<const backend::channel> state_;
};

} // namespace skein::inline v1_0
