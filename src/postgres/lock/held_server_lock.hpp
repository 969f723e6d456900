#pragma once

#include "port/held_lock.hpp"
#include "postgres/lock/server_lock.hpp"
#include "postgres/rows.hpp"

#include <skein/clock.hpp>

#include <asio/awaitable.hpp>

#include <memory>
#include <string>

namespace skein::postgres {

/// A moment by both clocks of this machine.
struct clock_reading {
    runtime::steady_time steady;
    clock::wall_time wall;
};

[[nodiscard]] clock_reading read_clocks(const runtime::engine& here);

/// Until when a lock is held, by the columns `left_s` and `expires_at` of an answer. The server's
/// clock may differ from ours. So we count from `asked_at`, which was before it read its clock.
[[nodiscard]] port::lock_time held_time(const rows& found, const clock_reading& asked_at);

class held_server_lock final : public port::held_lock {
public:
    explicit held_server_lock(std::shared_ptr<const server_lock> lock);

    using held_lock::may_be_held;
    using held_lock::owner;
    using held_lock::set_fence;
    using held_lock::set_time;

    [[nodiscard]] const server_lock& lock() const noexcept
    {
        return static_cast<const server_lock&>(held_lock::lock());
    }

    runtime::request<bool> renew() override;
    runtime::request<bool> release() override;
    runtime::request<void> wait_for_loss() override;

    // On the strand.

    /// The lock was taken. Renews it from now on.
    void start(port::lock_time until) noexcept;

    /// It is no longer held. Wakes those who wait for that.
    void lose() noexcept;

private:
    [[nodiscard]] static asio::awaitable<void> keep(std::shared_ptr<held_server_lock> held);
    [[nodiscard]] std::shared_ptr<held_server_lock> self()
    {
        return std::static_pointer_cast<held_server_lock>(shared_from_this());
    }

    const std::string line_; ///< of those who wait for its loss
};

} // namespace skein::postgres
