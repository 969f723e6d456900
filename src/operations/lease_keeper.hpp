#pragma once

#include "engine/file_engine.hpp"
#include "engine/waiter.hpp"
#include "port/lease_book.hpp"

#include <chrono>
#include <exception>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace skein::operations {

/// Extends all leases of one worker together, repeatedly, while there are any. Nobody awaits it.
class lease_keeper final : public engine::waiter {
public:
    using leases = std::span<const std::shared_ptr<port::lease>>;
    /// Extends leases, of jobs or of messages, inside a batch. Returns the outcome of each.
    using extend_function = std::vector<port::heartbeat> (*)(engine::batch&, leases);

    /// `pause`: between two heartbeats.
    lease_keeper(std::shared_ptr<engine::file_engine> engine,
                 std::shared_ptr<port::lease_book> book, std::chrono::nanoseconds pause,
                 extend_function how);

    engine::source& origin() const noexcept override { return *origin_; }
    const std::string& accepts() const noexcept override { return accepts_; }
    engine::finding look(sqlite::connection connection, clock::wall_time now) override;
    engine::serving serve(std::span<waiter* const> line, engine::batch* tx) override;
    void failed(const std::exception_ptr& failure) noexcept override;

private:
    void extend_all(engine::batch& batch) const;
    [[nodiscard]] std::vector<port::heartbeat> extend(engine::batch& batch, leases held) const;

    std::shared_ptr<engine::file_engine> engine_;
    std::shared_ptr<engine::source> origin_;
    std::shared_ptr<port::lease_book> book_;
    std::string accepts_;
    std::chrono::nanoseconds pause_;
    extend_function extend_;
    /// Changes with the commit of a heartbeat.
    struct beat {
        runtime::steady_time due;
        bool follows_failure = false;
    };
    const std::shared_ptr<beat> next_;
};

} // namespace skein::operations
