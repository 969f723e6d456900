#pragma once

#include "engine/waiter.hpp"
#include "operations/lock/held_file_lock.hpp"

#include <exception>
#include <memory>
#include <span>
#include <string>

namespace skein::operations {

/// Renews a lock while it is held. Nobody awaits it.
class lock_keeper final : public engine::waiter {
public:
    explicit lock_keeper(std::shared_ptr<held_file_lock> held);

    engine::source& origin() const noexcept override { return *held_->lock().store; }
    const std::string& accepts() const noexcept override { return accepts_; }
    engine::finding look(sqlite::connection connection, clock::wall_time now) override;
    engine::serving serve(std::span<waiter* const> line, engine::batch* tx) override;
    void failed(const std::exception_ptr& failure) noexcept override;

private:
    [[nodiscard]] clock::wall_time next_look() const noexcept;

    std::shared_ptr<held_file_lock> held_;
    std::string accepts_;
    const std::shared_ptr<runtime::steady_time> renew_at_; ///< changes with the commit of a renewal
};

/// Waits until a lock is no longer held.
class lock_loss_waiter final : public engine::waiter {
public:
    explicit lock_loss_waiter(std::shared_ptr<held_file_lock> held);

    engine::source& origin() const noexcept override { return *held_->lock().store; }
    const std::string& accepts() const noexcept override { return accepts_; }
    engine::finding look(sqlite::connection connection, clock::wall_time now) override;
    engine::serving serve(std::span<waiter* const> line, engine::batch* tx) override;

private:
    std::shared_ptr<held_file_lock> held_;
    std::string accepts_;
};

} // namespace skein::operations
