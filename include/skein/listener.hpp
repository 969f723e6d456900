#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/export.hpp>
#include <skein/notification.hpp>

#include <memory>
#include <optional>
#include <string_view>

namespace skein::api {
class listener_state;
}

namespace skein::inline v0_3 {

/// Receives every notification of a channel that is committed after `channel::listen` has returned,
/// from any process, in commit order.
///
///     skein::listener inbox = co_await db.channel("orders").listen();
///     while (true) {
///         const skein::notification note = co_await inbox.next();
///         std::cout << note.payload << '\n';
///     }
///
/// Each listener has its own position in the file, so busy channels and other listeners do not
/// affect it. The position is kept in memory and ends with the program. Nothing removes
/// notifications automatically. If `database::prune_notifications`, or another program, removed
/// some that the listener would have read, its next call throws `lagged`.
///
/// Waiting costs no query. When notifications arrive, listeners that wait at the same position of a
/// channel share one query.
///
/// Move-only; a moved-from one may only be assigned to or destroyed. Thread-safe, but only one call
/// may run at a time: a second one throws `errc::invalid_argument` when awaited.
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

    /// Returns the next notification, and waits for it without limit.
    ///
    /// Throws: `lagged` when some were removed before they were read; the next call goes on with
    /// the remaining ones. It is thrown only once, and `next() || timer` loses it if the timer also
    /// completes: prefer `next_within` where that matters.
    /// Cancellation: at any time, with `asio::error::operation_aborted`. Nothing is lost.
    [[nodiscard]] asio::awaitable<notification> next();

    /// Returns the next notification; waits for at most `limit`.
    ///
    /// `limit`: zero or negative does not wait; the longest duration waits without limit.
    /// Returns: nothing when the limit passes.
    [[nodiscard]] asio::awaitable<std::optional<notification>> next_within(duration limit);

    /// Returns the next notification if it is there now.
    ///
    /// Returns: nothing when there is none.
    [[nodiscard]] asio::awaitable<std::optional<notification>> try_next();

private:
    friend class api::listener_state;

    explicit listener(std::shared_ptr<api::listener_state> state) noexcept;

    std::shared_ptr<api::listener_state> state_;
};

} // namespace skein::inline v0_3
