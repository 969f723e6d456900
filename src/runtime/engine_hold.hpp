#pragma once

#include "runtime/engine.hpp"

#include <atomic>
#include <memory>

namespace skein::runtime {

/// Keeps a closed database connected, so that a job, a message or a lock that is still held can be
/// settled. Closing cannot wait for that instead, because its caller may be the holder.
class engine_hold {
public:
    engine_hold() = default;
    engine_hold(const engine_hold&) = delete;
    engine_hold& operator=(const engine_hold&) = delete;
    ~engine_hold() { release(); }

    /// Called when the user's handle is made. The engine must live until `release`.
    void begin(engine& database) noexcept
    {
        if (is_active_) {
            return;
        }
        engine_ = &database;
        thread_ = database.add_hold();
        is_active_ = true;
    }

    [[nodiscard]] bool is_active() const noexcept { return is_active_; }

    /// Called when nothing is left to settle. Safe from any thread.
    void end() noexcept
    {
        if (is_active_.exchange(false)) {
            engine_->remove_hold();
        }
    }

    /// Called by the user's handle, after it has submitted its last decision. The last handle that
    /// outlives its `database` joins the database's thread here, so that the process does not exit
    /// before that decision is committed.
    void release() noexcept
    {
        end();
        thread_.reset();
    }

private:
    engine* engine_ = nullptr;
    std::shared_ptr<io_thread> thread_; ///< null on the user's executor
    std::atomic<bool> is_active_ = false;
};

} // namespace skein::runtime
