#pragma once

#include "conformance/worker/worker_fixture.hpp"

#include <skein/json.hpp>
#include <skein/testing/drain.hpp>

#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>

namespace skein::conformance {

/// The return value of a handler is kept as the result of its job, and never repeats the work.
class handler_result_fixture : public worker_fixture {
protected:
    /// Runs a handler that returns this value, and expects that it is called only once.
    template <class Result>
    void call_once(const Result& returned)
    {
        id_ = enqueue("7", {.max_attempts = 3});
        int calls = 0;
        const auto handler = [&](job&) -> asio::awaitable<Result> {
            ++calls;
            co_return returned;
        };
        auto run = start(handler);
        for (int i = 0; i < 100; ++i) {
            db_.advance(std::chrono::milliseconds{100});
        }
        EXPECT_EQ(calls, 1);
        stop(run);
    }

    /// Also expects that the job has finished.
    template <class Result>
    void work(const Result& returned)
    {
        call_once(returned);
        EXPECT_EQ(state_of(id_), "gone");
    }

    std::string kept() { return db_.run(db_.database().results().get(id_)).value_or("nothing"); }

    std::int64_t id_ = 0;
};

class drain_fixture : public worker_fixture {
protected:
    template <class Handler>
    testing::drain_report drain(const queue_choice& from, const Handler& handler,
                                const worker_options& options = {})
    {
        return db_.run(skein::testing::drain(from, handler, options));
    }

    template <class Handler>
    testing::drain_report drain(const transport& from, const Handler& handler,
                                const message_worker_options& options = {})
    {
        return db_.run(skein::testing::drain(from, handler, options));
    }
};

/// Ends the job in the way that `number` selects.
inline asio::awaitable<void> act(job& held, int number)
{
    switch (number) {
    case 0:
        co_return;
    case 1:
        throw std::runtime_error("no");
    case 2:
        throw permanent_failure("never");
    case 3:
        throw snooze(std::chrono::seconds{5});
    default:
        co_await held.ack();
    }
}

class worker_lease_fixture : public worker_fixture {
protected:
    /// Enqueues some jobs, and starts a handler for each that waits.
    support::operation<void> start_waiting(int jobs, const worker_options& options)
    {
        for (int i = 0; i < jobs; ++i) {
            enqueue();
        }
        const auto handler = [this](job&) -> asio::awaitable<void> {
            try {
                co_await gate_.pass();
            } catch (...) {
                ++cancelled_;
                throw;
            }
        };
        return start(handler, options);
    }

    int cancelled_ = 0;
};

} // namespace skein::conformance
