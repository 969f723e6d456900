#pragma once

#include "runtime/asio.hpp"

#include <atomic>
#include <memory>
#include <thread>

namespace skein::runtime {

/// Like `context.run()`, but polls briefly before it sleeps, as long as polling tends to find more
/// work.
///
/// A caller that awaits one operation after another submits the next within microseconds, and
/// waking a thread can take longer than the operation itself.
void run_with_busy_poll(asio::io_context& context);

/// An `io_context` and the one thread that runs it. The destructor waits until everything posted
/// has run.
class io_thread {
public:
    /// What the thread does when it has no work; see `run_with_busy_poll`.
    enum class idle_mode { block, busy_poll };

    explicit io_thread(idle_mode mode = idle_mode::block);
    io_thread(const io_thread&) = delete;
    io_thread& operator=(const io_thread&) = delete;
    ~io_thread();

    /// Whether the calling thread is an `io_thread`.
    [[nodiscard]] static bool is_current() noexcept;

    /// Whether the calling thread is this one. False after `detach`.
    [[nodiscard]] bool runs_here() const noexcept
    {
        return thread_.get_id() == std::this_thread::get_id();
    }

    /// Lets the thread run until it has no more work. The destructor then does not wait for it, but
    /// the exit of the process does.
    void detach();

    [[nodiscard]] asio::io_context::executor_type executor()
    {
        return state_->context.get_executor();
    }

private:
    struct shared_state {
        asio::io_context context{1};
        std::atomic<bool> is_detached = false;
    };

    static void run(std::shared_ptr<shared_state> state, idle_mode mode);

    std::shared_ptr<shared_state> state_;
    asio::executor_work_guard<asio::io_context::executor_type> work_;
    std::thread thread_;
};

} // namespace skein::runtime
