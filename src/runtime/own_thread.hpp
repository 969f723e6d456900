#pragma once

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>

#include <atomic>
#include <memory>
#include <thread>

namespace skein::runtime {

/// An `io_context` and the one thread that runs it. The destructor waits until everything posted
/// has run.
class own_thread {
public:
    /// How it waits for work. For `alert`, see `run_alertly`.
    enum class waiting { asleep, alert };

    explicit own_thread(waiting how = waiting::asleep);
    own_thread(const own_thread&) = delete;
    own_thread& operator=(const own_thread&) = delete;
    ~own_thread();

    /// Whether the caller runs on such a thread.
    [[nodiscard]] static bool is_here() noexcept;

    /// The thread runs on alone until it has nothing to do; the destructor does not wait, but the
    /// end of the process does.
    void let_go();

    [[nodiscard]] asio::io_context::executor_type executor()
    {
        return life_->context.get_executor();
    }

private:
    struct life {
        asio::io_context context{1};
        std::atomic<bool> is_alone = false;
    };

    static void run(std::shared_ptr<life> mine, waiting how);

    std::shared_ptr<life> life_;
    asio::executor_work_guard<asio::io_context::executor_type> work_;
    std::thread thread_;
};

} // namespace skein::runtime
