#pragma once

#include "runtime/context_life.hpp"
#include "runtime/home_process.hpp"

#include <asio/any_io_executor.hpp>
#include <asio/prefer.hpp>

#include <memory>
#include <mutex>

namespace skein::runtime {

/// Keeps a user's executor until its context ends: a strand must not be destroyed after that. Safe
/// from any thread.
class given_executor final : public context_user {
public:
    [[nodiscard]] static std::shared_ptr<given_executor> keep(const asio::any_io_executor& executor)
    {
        auto kept = std::make_shared<given_executor>();
        // It must not keep the context running.
        kept->executor_ = asio::prefer(executor, asio::execution::outstanding_work.untracked);
        context_life::of(executor.context())->watch(kept);
        return kept;
    }

    /// Empty once the context has ended.
    [[nodiscard]] asio::any_io_executor get() const
    {
        const std::lock_guard lock(mutex_);
        return executor_;
    }

    void context_ended() noexcept override
    {
        std::unique_lock lock(mutex_, std::defer_lock);
        if (!home_.is_left()) { // in a child, a thread that held it is gone
            lock.lock();
        }
        executor_ = nullptr;
    }

private:
    const home_process home_;
    mutable std::mutex mutex_;
    asio::any_io_executor executor_;
};

} // namespace skein::runtime
