#pragma once

#include "postgres/engine/op.hpp"
#include "postgres/wire/connector.hpp"
#include "runtime/asio.hpp"

#include <skein/log.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

// How processes tell each other what they have changed; see sql/functions/common/wake.sql. Both
// classes are used on the strand.

namespace skein::postgres {

/// Collects the sources that commits of this process have changed, and sends them together.
class notifier {
public:
    /// `interval`: the least time between two notifications.
    explicit notifier(std::chrono::milliseconds interval) noexcept : interval_(interval) {}

    void add(const std::string& source) { sources_.insert(source); }

    /// Returns the command that sends the collected sources, if it is due; otherwise null.
    [[nodiscard]] std::shared_ptr<command> take_due(real_time now);

    /// When `take_due` will return a command; the largest time if there is nothing to send.
    [[nodiscard]] real_time next_due() const noexcept
    {
        return sources_.empty() ? real_time::max() : sent_at_ + interval_;
    }

    /// Whether an operation is a command of `take_due`, which no user has asked for.
    [[nodiscard]] static bool is_notification(const op& operation) noexcept;

private:
    const std::chrono::milliseconds interval_;
    std::set<std::string> sources_;
    real_time sent_at_;
};

/// Listens for the notifications of other processes, on a connection of its own. While it cannot,
/// as through a pooler or on a standby, it lets the waiters poll.
class commit_listener {
public:
    /// How the listener reports. None of these is called after `stop`.
    struct callbacks {
        std::function<void(const std::vector<connection::notice>&)> on_notices;
        std::function<void(const std::string&)> on_wake; ///< an application has changed a source
        std::function<void()> on_any_change;             ///< notifications may have been missed
        std::function<void(const std::string&)> log;
    };

    /// `source` must outlive `run`.
    commit_listener(const asio::any_io_executor& strand, const connector& source, callbacks target);

    /// Returns soon after `stop`.
    [[nodiscard]] static asio::awaitable<void> run(std::shared_ptr<commit_listener> self);
    void stop() noexcept;

    /// Whether its first attempt to listen is under way, after which all waiters look again.
    [[nodiscard]] bool is_starting() const noexcept { return is_starting_; }

    /// Leaves its server, which may no longer be the primary.
    void reconnect() noexcept { link_->close(); }

    /// Does without its connection for a while, because other work cannot get one.
    void give_way() noexcept;

private:
    [[nodiscard]] asio::awaitable<void> listen_until_lost();
    [[nodiscard]] asio::awaitable<void> listen();
    [[nodiscard]] asio::awaitable<bool> find_own_channel(std::string schema);
    [[nodiscard]] asio::awaitable<real_time> read_wakes();
    [[nodiscard]] asio::awaitable<void> pass_on_notices(std::string schema, real_time deadline);
    [[nodiscard]] asio::awaitable<void> poll_until_next_attempt();
    void pause_for(std::chrono::nanoseconds length) noexcept;
    void report_once(const std::string& reason);

    const connector& source_;
    const callbacks target_;
    const shared_connection link_;
    asio::steady_timer timer_;
    real_time next_attempt_;
    int failures_ = 0;
    bool is_starting_ = true;
    bool has_reported_ = false;
    bool is_stopped_ = false;
};

} // namespace skein::postgres
