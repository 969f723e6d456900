#include "runtime/io_thread.hpp"
#include "support/asio.hpp"

#include <gtest/gtest.h>

#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <fstream>
#include <future>
#include <string>
#include <thread>
#include <utility>

namespace {

thread_local int yields = 0;

} // namespace

/// Replaces the system's, to count: a thread that stays awake yields meanwhile.
extern "C" [[gnu::visibility("default")]] int sched_yield() noexcept
{
    ++yields;
    return static_cast<int>(syscall(SYS_sched_yield));
}

namespace {

using skein::runtime::run_with_busy_poll;

class AlertRun : public ::testing::Test {
protected:
    ~AlertRun() override
    {
        work_.reset();
        thread_.join();
    }

    /// Runs a function on the thread. Returns whether that has stayed awake since the last call.
    bool call()
    {
        std::packaged_task<bool()> task([this] {
            thread_number_ = gettid();
            return std::exchange(yields, 0) != 0;
        });
        std::future<bool> answer = task.get_future();
        asio::post(context_, [task = std::move(task)]() mutable { task(); });
        return answer.get();
    }

    void await_sleep() const
    {
        std::string state;
        while (state.find(") S ") == state.npos) {
            std::this_thread::yield();
            std::ifstream file("/proc/self/task/" + std::to_string(thread_number_) + "/stat");
            std::getline(file, state);
        }
    }

    pid_t thread_number_ = 0;
    asio::io_context context_{1};
    asio::executor_work_guard<asio::io_context::executor_type> work_{context_.get_executor()};
    std::thread thread_{[this] { run_with_busy_poll(context_); }};
};

/// A thread that never slept, or missed a call, would make this wait forever.
TEST_F(AlertRun, AnswersEachCallAndSleepsAfterEachBurst)
{
    for (int burst = 0; burst != 40; ++burst) {
        for (int iteration = 0; iteration <= burst; ++iteration) {
            call();
        }
        await_sleep();
    }
}

TEST_F(AlertRun, RarelyBusyPollsBetweenInfrequentCalls)
{
    call();
    int tries = 0;
    for (int iteration = 0; iteration != 600; ++iteration) {
        await_sleep();
        tries += call() ? 1 : 0;
    }
    EXPECT_GT(tries, 0);
    EXPECT_LT(tries, 100);
}

} // namespace
