#pragma once

#include "postgres/engine/op.hpp"
#include "postgres/engine/retry_queue.hpp"
#include "postgres/wire/connector.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <vector>

namespace skein::postgres {

/// How many connections a pool may use: fewer for a while after the server has refused one.
class pool_limit {
public:
    explicit pool_limit(std::size_t usual) noexcept : usual_(usual) {}

    [[nodiscard]] std::size_t get() const noexcept
    {
        return reduced_ != 0 && std::chrono::steady_clock::now() < reduced_until_ ? reduced_
                                                                                  : usual_;
    }

    /// Lowers the limit, but not below 1.
    void reduce_to(std::size_t count) noexcept
    {
        reduced_ = std::max<std::size_t>(count, 1);
        reduced_until_ = std::chrono::steady_clock::now() + std::chrono::seconds(10);
    }

private:
    const std::size_t usual_;
    std::size_t reduced_ = 0;
    real_time reduced_until_;
};

/// The connections that run batches. One of them is reserved for leases, unless the server allows
/// no other. Used on the strand.
class connection_pool {
public:
    /// `size`: without the reserved one.
    explicit connection_pool(std::size_t size) noexcept : limit_(std::max(size, size + 1)) {}

    /// How many more batches of this role can start now.
    [[nodiscard]] std::size_t room_for(batch_role role) const noexcept;

    /// Returns a connection for a batch, which is open if any free one is.
    [[nodiscard]] shared_connection take(const pending_batch& pending, const connector& source,
                                         const asio::any_io_executor& strand);
    void give_back(const shared_connection& link) noexcept;

    /// Limits the pool to the connections that are open. Returns false if there is none.
    bool shrink() noexcept;

    /// Closes the connections that run no batch.
    void close_idle() noexcept;

    /// Closes and drops all connections. Their sockets belong to the strand's context.
    void clear() noexcept;

    [[nodiscard]] bool is_running(batch_role role) const noexcept;

    /// Whether a server process belongs to one of the connections.
    [[nodiscard]] bool has_process(int process) const noexcept;

private:
    struct slot {
        shared_connection link;
        std::optional<batch_role> role; ///< of its batch; none while it is free
        bool has_polled = false;
    };

    pool_limit limit_;
    std::vector<slot> slots_;
};

} // namespace skein::postgres
