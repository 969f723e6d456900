#pragma once

#include "command/session.hpp"

#include <skein/database.hpp>

#include <asio/awaitable.hpp>

#include <chrono>
#include <functional>
#include <memory>

namespace skein::command {

/// Tells the service manager that has started the program when it is ready, and that it is not
/// frozen. The protocol is that of sd_notify(3). Without NOTIFY_SOCKET, this class does nothing.
class service_manager {
public:
    /// Waits for a reaction of the thread that does the work. A `std::system_error` is a reaction,
    /// too: a restart would not bring back a server that is down.
    using probe = std::function<asio::awaitable<void>()>;

    /// Takes the protocol's variables out of the environment, so that the user's commands do not
    /// inherit them. So construct it before any thread starts. Throws a `failure` for a bad value.
    service_manager();

    /// Under a service manager, an outage fails the start, because the manager retries it.
    [[nodiscard]] on_outage start_policy() const noexcept
    {
        return state_ ? on_outage::fail : on_outage::wait;
    }

    /// Reports readiness once the database has answered. From then on, and as long as this object
    /// lives, it sends the watchdog a keep-alive after each probe.
    ///
    /// `await_reaction`: by default, it waits for the database's thread.
    /// Throws: as `database::ping`; `std::system_error` if the manager cannot be reached.
    [[nodiscard]] asio::awaitable<void> report_ready(const skein::database& db) const;
    [[nodiscard]] asio::awaitable<void> report_ready(skein::database db,
                                                     probe await_reaction) const;

private:
    struct state;

    static asio::awaitable<void> keep_alive(std::weak_ptr<const state> manager,
                                            std::chrono::microseconds interval);

    std::shared_ptr<state> state_; ///< null without a manager
};

} // namespace skein::command
