#include "conformance/worker/worker_fixture.hpp"
#include "support/asio.hpp"

#include <exception>
#include <functional>
#include <ostream>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

namespace {

using namespace skein;

using start_run = std::function<asio::awaitable<void>(const database&, std::stop_token)>;

struct run_kind {
    const char* name;
    start_run start;

    friend std::ostream& operator<<(std::ostream& out, const run_kind& kind)
    {
        return out << kind.name;
    }
};

/// Every function that runs until it is stopped can be stopped in the same ways.
class EveryRun : public conformance::worker_fixture,
                 public ::testing::WithParamInterface<run_kind> {
protected:
    /// Starts it as a user would, without a surrounding coroutine.
    void spawn(std::stop_token stop = {})
    {
        has_ended_ = false;
        asio::co_spawn(db_.context(), GetParam().start(db_.database(), std::move(stop)),
                       asio::bind_cancellation_slot(signal_.slot(), [this](std::exception_ptr why) {
                           has_ended_ = true;
                           failure_ = std::move(why);
                       }));
    }

    void expect_end()
    {
        db_.settle();
        EXPECT_TRUE(has_ended_);
        EXPECT_EQ(failure_, nullptr);
    }

    asio::cancellation_signal signal_;
    bool has_ended_ = false;
    std::exception_ptr failure_;
};

TEST_P(EveryRun, ReturnsAfterAStopThatAnotherThreadRequests)
{
    std::stop_source stopper;
    spawn(stopper.get_token());
    db_.settle();
    EXPECT_FALSE(has_ended_);
    std::thread([&] { stopper.request_stop(); }).join();
    expect_end();
}

TEST_P(EveryRun, ReturnsAfterAStopAtAnyStep)
{
    for (int steps = 0; steps < 30; ++steps) {
        std::stop_source stopper;
        spawn(stopper.get_token());
        db_.poll(steps);
        stopper.request_stop();
        expect_end();
    }
}

TEST_P(EveryRun, ReturnsAtOnceWhenItsStopWasRequestedBefore)
{
    std::stop_source stopper;
    stopper.request_stop();
    spawn(stopper.get_token());
    expect_end();
}

TEST_P(EveryRun, ReturnsAfterACancellationOfAnyType)
{
    for (const auto type : {asio::cancellation_type::terminal, asio::cancellation_type::partial,
                            asio::cancellation_type::total}) {
        spawn();
        db_.settle();
        EXPECT_FALSE(has_ended_);
        signal_.emit(type);
        expect_end();
    }
}

TEST_P(EveryRun, IgnoresAStopRequestAfterTheRunHasEnded)
{
    std::stop_source stopper;
    spawn(stopper.get_token());
    db_.settle();
    signal_.emit(asio::cancellation_type::terminal);
    expect_end();
    stopper.request_stop();
    expect_end();
}

asio::awaitable<void> take_job(job& /*held*/)
{
    co_return;
}

asio::awaitable<void> take_message(message& /*held*/)
{
    co_return;
}

asio::awaitable<void> take_event(std::string_view /*id*/, const stream_event& /*event*/)
{
    co_return;
}

const std::vector<run_kind> kinds{
    {"Queue",
     [](const database& db, std::stop_token stop) {
         return run(db.queue("q"), take_job, {}, std::move(stop));
     }},
    {"QueueChoice",
     [](const database& db, std::stop_token stop) {
         const queue_choice both{db.queue("q"), db.queue("p")};
         return run(both, take_job, {}, std::move(stop));
     }},
    {"Transport",
     [](const database& db, std::stop_token stop) {
         return run(db.transport(), take_message, {}, std::move(stop));
     }},
    {"Scheduler",
     [](const database& db, std::stop_token stop) { return db.scheduler().run(std::move(stop)); }},
    {"Relay",
     [](const database& db, std::stop_token stop) {
         return db.stream("s").relay("r", take_event, {}, std::move(stop));
     }},
    {"Maintenance",
     [](const database& db, std::stop_token stop) { return db.maintain({}, std::move(stop)); }},
};

INSTANTIATE_TEST_SUITE_P(Of, EveryRun, ::testing::ValuesIn(kinds),
                         [](const auto& kind) { return std::string(kind.param.name); });

} // namespace
