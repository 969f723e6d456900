#include "command/process/service_manager.hpp"

#include "command/failure.hpp"
#include "command/process/descriptors.hpp"
#include "command/process/own_process.hpp"
#include "text/format.hpp"

#include <asio/co_spawn.hpp>
#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <exception>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

namespace skein::command {

namespace {

/// A ping that timed out by itself would count as a reaction even if the database's thread were
/// frozen. With this limit, only that thread ends the ping: with an answer, or after `--timeout`.
constexpr std::chrono::hours unreached_ping_limit{24 * 365};

/// Removes a variable from the environment, and returns its value; empty if there is none.
std::string take_variable(const char* name)
{
    const char* const found = std::getenv(name); // NOLINT(concurrency-mt-unsafe)
    std::string value = found != nullptr ? found : "";
    ::unsetenv(name); // NOLINT(concurrency-mt-unsafe)
    return value;
}

/// Returns nothing if no watchdog watches this process.
std::optional<std::chrono::microseconds> take_watchdog_timeout()
{
    const std::string timeout = take_variable("WATCHDOG_USEC");
    const std::string watched = take_variable("WATCHDOG_PID");
    if (timeout.empty() || (!watched.empty() && watched != std::to_string(own_process_id()))) {
        return std::nullopt;
    }
    const std::int64_t count = text::parse_number<std::int64_t>(timeout).value_or(0);
    if (count <= 0) {
        throw failure(exit_code::misuse, "WATCHDOG_USEC must be a positive number of microseconds");
    }
    return std::chrono::microseconds{count};
}

} // namespace

struct service_manager::state {
    /// Returns false and sets `errno` if the message was not sent.
    [[nodiscard]] bool send(std::string_view line, int flags) const
    {
        ::sockaddr_un address = {};
        address.sun_family = AF_UNIX;
        const std::size_t length = socket_name.copy(address.sun_path, sizeof address.sun_path);
        if (socket_name.starts_with('@')) {
            address.sun_path[0] = '\0'; // Linux's abstract namespace
        }
        return ::sendto(sender.number(), line.data(), line.size(), flags,
                        reinterpret_cast<const ::sockaddr*>(&address),
                        static_cast<::socklen_t>(offsetof(::sockaddr_un, sun_path) + length)) >= 0;
    }

    // The socket stays unconnected, because the manager may recreate its own in an upgrade.
    file_descriptor sender{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
    std::string socket_name;
    std::optional<std::chrono::microseconds> watchdog_timeout;
    probe await_reaction;
};

service_manager::service_manager()
{
    if (std::string name = take_variable("NOTIFY_SOCKET"); !name.empty()) {
        state_ = std::make_shared<state>();
        state_->socket_name = std::move(name);
        state_->watchdog_timeout = take_watchdog_timeout();
    }
}

asio::awaitable<void> service_manager::report_ready(const skein::database& db) const
{
    return report_ready(db, [db] { return db.ping(unreached_ping_limit); });
}

asio::awaitable<void> service_manager::report_ready(skein::database db, probe await_reaction) const
{
    if (!state_) {
        co_return;
    }
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    co_await db.ping(unreached_ping_limit);
    if (!state_->send("READY=1", 0)) {
        throw std::system_error(errno, std::generic_category(), "NOTIFY_SOCKET");
    }
    if (state_->watchdog_timeout) {
        state_->await_reaction = std::move(await_reaction);
        // That leaves three quarters of the timeout for a slow probe.
        asio::co_spawn(executor, keep_alive(state_, *state_->watchdog_timeout / 4),
                       [](const std::exception_ptr& thrown) {
                           if (thrown) {
                               std::rethrow_exception(thrown);
                           }
                       });
    }
}

asio::awaitable<void> service_manager::keep_alive(std::weak_ptr<const state> manager,
                                                  std::chrono::microseconds interval)
{
    asio::steady_timer timer(co_await asio::this_coro::executor);
    while (!manager.expired()) {
        try {
            // The state is not held across a wait, since it would keep the database open.
            asio::awaitable<void> reaction = manager.lock()->await_reaction();
            co_await std::move(reaction);
        } catch (const std::system_error&) { // NOLINT(bugprone-empty-catch): see `probe`
        }
        if (!manager.expired() && !manager.lock()->send("WATCHDOG=1", MSG_DONTWAIT)) {
            log_without_blocking("skein: warning: the watchdog cannot be reached: " +
                                 std::generic_category().message(errno));
        }
        timer.expires_after(interval);
        co_await timer.async_wait(asio::use_awaitable);
    }
}

} // namespace skein::command
