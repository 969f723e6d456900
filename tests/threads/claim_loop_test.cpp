// Plain claim loops on several threads, which are stopped in the middle of a backlog.

#include "support/asio.hpp"
#include "support/manual_database.hpp"
#include "support/test_storage.hpp"

#include <skein/skein.hpp>

#include SKEIN_ASIO_HEADER(experimental/awaitable_operators.hpp)

#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <future>
#include <list>
#include <thread>
#include <tuple>
#include <vector>

namespace {

using namespace skein;

enum class loop_stop { signal, race, task_group, close };

/// One start of a service, which stops itself after some jobs and messages.
class looping_service {
public:
    looping_service(const support::test_storage& storage, bool has_own_thread, loop_stop method)
        : db_(has_own_thread ? storage.open(support::manual_database::quick())
                             : storage.open(io_.get_executor(), support::manual_database::quick())),
          method_(method)
    {
    }

    /// Returns how often the work was done.
    std::size_t run()
    {
        for (int count = 0; count != 2; ++count) {
            start([this](std::stop_token token) { return loop(db_.queue("q"), token); });
            start([this](std::stop_token token) { return loop(db_.transport(), token); });
        }
        asio::co_spawn(io_, tasks_.join(), asio::detached);
        std::thread second([this] { io_.run(); });
        io_.run();
        second.join();
        return finished_;
    }

private:
    struct stoppable {
        explicit stoppable(asio::io_context& io) : strand(asio::make_strand(io)) {}

        asio::any_io_executor strand;
        asio::cancellation_signal signal;
        asio::steady_timer rival{strand, asio::steady_timer::time_point::max()};
        asio_error_code woken;
    };

    void start(const std::function<asio::awaitable<void>(std::stop_token)>& make_loop)
    {
        using namespace asio::experimental::awaitable_operators;
        stoppable& added = loops_.emplace_back(io_);
        if (method_ == loop_stop::task_group) {
            tasks_.start(make_loop);
        } else if (method_ == loop_stop::race) {
            auto rival =
                added.rival.async_wait(asio::redirect_error(asio::use_awaitable, added.woken));
            asio::co_spawn(added.strand, make_loop({}) || std::move(rival), asio::detached);
        } else {
            asio::co_spawn(added.strand, make_loop({}),
                           asio::bind_cancellation_slot(added.signal.slot(), asio::detached));
        }
    }

    void stop()
    {
        tasks_.request_stop();
        for (stoppable& running : loops_) {
            asio::post(running.strand, [this, &running] {
                running.rival.expires_at({});
                if (method_ == loop_stop::signal) {
                    running.signal.emit(asio::cancellation_type::terminal);
                }
            });
        }
        if (method_ == loop_stop::close) {
            asio::co_spawn(io_, db_.close(), asio::detached);
        }
    }

    template <class Source>
    asio::awaitable<void> loop(Source source, std::stop_token token)
    {
        while (true) {
            auto claiming =
                token.stop_possible() ? until(token, source.claim()) : source.claim_within(forever);
            auto claimed = co_await std::move(claiming);
            if (!claimed) {
                break;
            }
            auto& held = *claimed;
            std::ignore = held.payload();
            co_await asio::post(asio::use_awaitable);
            if (++finished_ == 10) {
                stop();
            }
            co_await held.ack();
        }
    }

    asio::io_context io_;
    const database db_;
    const loop_stop method_;
    std::list<stoppable> loops_;
    task_group tasks_;
    std::atomic<std::size_t> finished_ = 0;
};

class StoppedLoops : public ::testing::Test {
protected:
    void expect_clean_stops(loop_stop method)
    {
        constexpr std::size_t added_per_round = 40;
        std::size_t expected = 0;
        for (int round = 0; round != 4; ++round) {
            for (std::size_t count = 0; count != added_per_round / 2; ++count) {
                sync_wait(jobs_.enqueue("1"));
                sync_wait(db_.transport().publish(std::to_string(count), "1"));
            }
            expected += added_per_round;
            expected -= looping_service(storage_, round % 2 != 0, method).run();
            const transport_counts messages = sync_wait(db_.transport().counts());
            ASSERT_EQ(sync_wait(jobs_.counts()).pending + messages.waiting, expected) << round;
        }
    }

    const support::test_storage storage_;
    const database db_ = storage_.open(support::manual_database::quick());
    const queue jobs_ = db_.queue("q", {.max_attempts = 1});
};

TEST_F(StoppedLoops, LoseNothingToACancellationSignal)
{
    expect_clean_stops(loop_stop::signal);
}

TEST_F(StoppedLoops, LoseNothingToARace)
{
    expect_clean_stops(loop_stop::race);
}

TEST_F(StoppedLoops, LoseNothingToTheStopOfATaskGroup)
{
    expect_clean_stops(loop_stop::task_group);
}

TEST_F(StoppedLoops, LoseNothingToClosing)
{
    expect_clean_stops(loop_stop::close);
}

/// Loops that are not tasks, and have no strand.
TEST_F(StoppedLoops, EndOnAnyExecutorWhenAnotherThreadRequestsTheStop)
{
    const auto loop = [](queue source, std::stop_token stop) -> asio::awaitable<void> {
        while (auto held = co_await until(stop, source.claim())) {
            std::ignore = held->payload();
            co_await source.enqueue("1");
            co_await until(stop, held->ack());
        }
    };
    sync_wait(jobs_.enqueue("1"));
    asio::thread_pool pool(4);
    for (int round = 0; round != 50; ++round) {
        std::stop_source stopper;
        std::vector<std::future<void>> ends;
        while (ends.size() != 4) {
            ends.push_back(
                asio::co_spawn(pool, loop(jobs_, stopper.get_token()), asio::use_future));
        }
        for (int count = 0; count != round % 5; ++count) {
            sync_wait(jobs_.counts());
        }
        stopper.request_stop();
        for (std::future<void>& end : ends) {
            end.get();
        }
    }
    pool.join();
    while (sync_wait(jobs_.counts()).processing != 0) {
        std::this_thread::yield(); // the last acks need not have been awaited
    }
    EXPECT_EQ(sync_wait(jobs_.counts()).pending, 1U);
}

asio::awaitable<void> hold_job_and_stop(queue source, asio::io_context* io)
{
    const job held = co_await source.claim();
    std::ignore = held.payload();
    io->stop();
    asio::steady_timer never(*io, asio::steady_timer::time_point::max());
    co_await never.async_wait(asio::use_awaitable);
}

TEST_F(StoppedLoops, GiveTheirJobsBackWhenTheContextIsDestroyedBeforeOrAfterTheDatabase)
{
    sync_wait(jobs_.enqueue("1"));
    for (const bool is_database_first : {true, false}) {
        std::optional<database> own = storage_.open({});
        {
            asio::io_context io;
            asio::co_spawn(io, hold_job_and_stop(own->queue("q"), &io), asio::detached);
            io.run();
            if (is_database_first) {
                own.reset();
                EXPECT_EQ(sync_wait(jobs_.counts()).processing, 1U) << "the work could go on";
            }
        }
        own.reset();
        ASSERT_EQ(sync_wait(jobs_.counts()).pending, 1U);
    }
}

} // namespace
