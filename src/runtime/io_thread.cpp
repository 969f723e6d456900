#include "runtime/io_thread.hpp"

#include "core/immortal.hpp"
#include "platform/process.hpp"
#include "runtime/fork_detector.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdlib>
#include <mutex>
#include <thread>
#include <utility>

namespace skein::runtime {

namespace {

// Long enough for the caller's thread to wake up, even in a virtual machine.
constexpr std::chrono::microseconds busy_poll_window{100};

// While polling finds nothing, the number of sleeps between two polls doubles up to this limit.
constexpr int max_sleeps_between_polls = 255;

/// Returns whether a handler ran within the window. Yields, so that other threads can use the core.
bool busy_poll_once(asio::io_context& context)
{
    const auto end = std::chrono::steady_clock::now() + busy_poll_window;
    while (context.poll() == 0) {
        std::this_thread::yield();
        if (context.stopped() || std::chrono::steady_clock::now() >= end) {
            return false;
        }
    }
    return true;
}

thread_local bool is_io_thread = false;

/// Counts the detached threads. The process waits for them when it exits, because they may still be
/// committing.
class detached_threads {
public:
    static detached_threads& instance()
    {
        static const core::immortal<detached_threads> threads;
        return *threads;
    }

    void add()
    {
        const std::lock_guard lock(mutex_);
        if (fork_detector_.is_child()) { // a forked child has threads of its own
            fork_detector_ = fork_detector();
            count_ = 0;
        }
        ++count_;
        is_awaited_ = is_awaited_ || std::atexit([] { instance().wait(); }) == 0;
    }

    void remove()
    {
        const std::lock_guard lock(mutex_);
        --count_;
        changed_.notify_all();
    }

private:
    void wait()
    {
        // A forked child has none of its parent's threads, and a thread that calls exit() would
        // wait for itself.
        if (fork_detector_.is_child() || is_io_thread) {
            return;
        }
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return count_ == 0; });
        is_awaited_ = false; // the destructor of a static object may detach another thread
    }

    fork_detector fork_detector_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::size_t count_ = 0;
    bool is_awaited_ = false; ///< whether `wait` will run at the exit
};

} // namespace

void run_with_busy_poll(asio::io_context& context)
{
    int sleeps = 0;
    while (!context.stopped()) {
        if (busy_poll_once(context)) {
            sleeps = 0;
            continue;
        }
        sleeps = std::min(2 * sleeps + 1, max_sleeps_between_polls);
        for (int count = 0; count != sleeps && context.run_one() != 0; ++count) {
            context.poll(); // follow-up work does not count as a successful poll
        }
    }
}

io_thread::io_thread(idle_mode mode)
    : state_(std::make_shared<shared_state>()), work_(state_->context.get_executor()),
      thread_(platform::start_background_thread(
          "skein", [state = state_, mode]() mutable { run(std::move(state), mode); }))
{
}

io_thread::~io_thread()
{
    work_.reset();
    if (runs_here()) {
        detach(); // a callback held the last handle
    }
    if (thread_.joinable()) {
        thread_.join();
    }
}

bool io_thread::is_current() noexcept
{
    return is_io_thread;
}

void io_thread::detach()
{
    detached_threads::instance().add();
    state_->is_detached = true;
    thread_.detach();
}

void io_thread::run(std::shared_ptr<shared_state> state, idle_mode mode)
{
    is_io_thread = true;
    if (mode == idle_mode::busy_poll) {
        run_with_busy_poll(state->context);
    } else {
        state->context.run();
    }
    const bool is_detached = state->is_detached;
    state.reset();
    if (is_detached) {
        detached_threads::instance().remove();
    }
}

} // namespace skein::runtime
