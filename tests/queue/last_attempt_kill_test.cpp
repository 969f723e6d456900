#include "support/skein_process.hpp"
#include "support/temporary_directory.hpp"

#include <skein/skein.hpp>

#include <asio/awaitable.hpp>
#include <asio/co_spawn.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/use_future.hpp>

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <optional>
#include <string>
#include <thread>
#include <utility>

namespace {

using namespace skein;
using namespace std::chrono_literals;

/// Far more than the seconds that it takes: only what never happens takes that long.
constexpr std::chrono::minutes patience{2};

/// A process that works on a thread of its own, beside one that the test can kill.
class KilledInItsLastAttempt : public ::testing::Test {
protected:
    ~KilledInItsLastAttempt() override { context_.stop(); }

    template <class Result>
    std::future<Result> start(asio::awaitable<Result> work)
    {
        return asio::co_spawn(context_, std::move(work), asio::use_future);
    }

    /// Handles a job of the idle worker, which runs until the context stops.
    asio::awaitable<void> tell(job& taken)
    {
        if (!std::exchange(is_told_, true)) {
            next_.set_value(taken.id());
        }
        co_return;
    }

    std::promise<std::int64_t> next_;
    bool is_told_ = false;
    support::temporary_directory directory_;
    asio::io_context context_;
    database db_{directory_ / "test.db", {.durability = durability::off}};
    queue queue_ = db_.queue("q");
    asio::executor_work_guard<asio::io_context::executor_type> working_{context_.get_executor()};
    std::jthread thread_{[this] { context_.run(); }};
};

/// From the kill on, only time acts on the job.
TEST_F(KilledInItsLastAttempt, AJobDiesAndItsScheduleGoesOn)
{
    const scheduler schedules = db_.scheduler();
    start(schedules.add("s", "q", "@every 1s", "null", {.max_attempts = 1, .skips_overlap = true}))
        .get();
    start(schedules.run());
    const support::child worker = support::start_process("queue.hang", directory_ / "test.db");
    const std::int64_t lost = std::stoll(worker->read_line().value());

    start(skein::run(queue_, [this](job& taken) { return tell(taken); }));
    std::future<std::optional<job_end>> waiting = start(db_.results().wait_within(patience, lost));
    worker->kill();

    const std::optional<job_end> end = waiting.get();
    ASSERT_TRUE(end && end->died_at);
    EXPECT_EQ(end->last_error, "max attempts exceeded: its worker died, or lost its lease");
    std::future<std::int64_t> next = next_.get_future();
    ASSERT_EQ(next.wait_for(patience), std::future_status::ready);
    EXPECT_GT(next.get(), lost);
}

} // namespace
