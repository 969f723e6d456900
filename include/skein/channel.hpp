#pragma once

#include <skein/asio.hpp>
#include <skein/database_handle.hpp>
#include <skein/export.hpp>
#include <skein/listener.hpp>
#include <skein/notification.hpp>
#include <skein/payload.hpp>
#include <skein/transaction.hpp>

#include <cstdint>
#include <memory>
#include <string_view>

namespace skein::backend {
class channel;
}

namespace skein::inline v0_3 {

/// A channel of notifications. Each notification goes to all current listeners, in any process,
/// when it is committed.
///
///     const skein::channel orders = db.channel("orders");
///     co_await orders.notify(R"({"order":7})");
///
/// Notifications are not consumed. They stay in the file until they are pruned, even if nobody
/// listens: see `database::prune_notifications` and `database::maintain`. For readers that come
/// later, or that resume where they stopped, use a `stream`.
///
/// A handle: cheap to copy, reference-counted, safe from any thread and executor. Made by
/// `database::channel`; a moved-from one may only be assigned to or destroyed.
///
/// All operations own their arguments, throw, resume and can be cancelled like those of `queue`.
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
    [[nodiscard]] asio::awaitable<std::int64_t> notify(const awaited_payload& payload,
                                                       notification_options options = {}) const;

    /// Notifies all listeners if and when the transaction commits.
    ///
    /// Returns: the id of the notification.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    std::int64_t notify(transaction& tx, const new_payload& payload,
                        notification_options options = {}) const;

    /// Makes a listener, which gets the notifications that are committed from now on. Only reads,
    /// unless the tables must be created or upgraded.
    [[nodiscard]] asio::awaitable<listener> listen() const;

    /// Handles are equal when they refer to the same channel of the same database object.
    [[nodiscard]] bool operator==(const channel& other) const noexcept;

private:
    friend class database;

    explicit channel(std::shared_ptr<const backend::channel> state) noexcept;

    std::shared_ptr<const backend::channel> state_;
};

} // namespace skein::inline v0_3
