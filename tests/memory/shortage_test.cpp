// Memory runs out at every place in turn. When SQLite has none, every operation ends, what has
// failed has not happened, and afterwards everything goes on. When a C++ allocation fails, either
// the same holds, or the program ends and leaves a database that the next one can use.

#include "memory/short_of_memory.hpp"
#include "support/effort.hpp"
#include "support/platform/process.hpp"
#include "support/sqlite_shortage.hpp"
#include "support/test_name.hpp"

#include <skein/channel.hpp>
#include <skein/error.hpp>
#include <skein/named_lock.hpp>
#include <skein/stream.hpp>
#include <skein/transaction.hpp>
#include <skein/worker.hpp>

#include <gtest/gtest.h>
#include <sqlite3.h>

#include <bitset>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <functional>
#include <new>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

namespace {

using skein::support::cpp_shortage;
using skein::support::home;
using skein::support::short_of_memory;
using skein::support::skein_code;
using skein::support::sqlite_shortage;
using namespace std::chrono_literals;

using scenario = std::function<void(short_of_memory&)>;

/// The suite tries only some places; `SKEIN_EVERY_ALLOCATION=1` tries all, which takes minutes.
int next_after(int place, bool is_on_server)
{
    const bool is_thorough = std::getenv("SKEIN_EVERY_ALLOCATION") != nullptr;
    // On the server, each attempt creates a schema.
    const auto density = static_cast<int>(is_on_server ? skein::support::effort(1) : 4);
    return place + (is_thorough ? 1 : 1 + place / density);
}

/// The parameter says whether it runs on the server.
class MemoryShortage : public ::testing::TestWithParam<bool> {
protected:
    void run_short_of_memory(const scenario& prepare, const scenario& run) const
    {
        fail_allocations(home::thread_of_its_own, prepare, run);
        fail_allocations(home::callers_executor, prepare, run);
        for (const int length : {1, 40}) {
            if (!GetParam() && length <= longest_of_sqlite_) {
                starve_sqlite(prepare, run, length);
            }
        }
    }

    void run_short_of_memory(const scenario& run) const
    {
        run_short_of_memory(&short_of_memory::open, run);
    }

    /// If the server's answer to a claim is lost, others wait for the end of its lease. The server
    /// may even run that claim late, and lease what was added after the connection was closed.
    [[nodiscard]] static std::chrono::seconds lease() { return GetParam() ? 1s : 1h; }

    /// A loop that runs by itself pauses longer after each failure of the database.
    int longest_of_sqlite_ = 40;

private:
    /// The exit codes of a child that has not failed its test.
    enum round_end { went_on = 0, had_no_failure = 2, has_ended = 3 };

    /// Returns whether the shortage was felt.
    template <class Shortage>
    static bool run_round(short_of_memory& program, const scenario& prepare, const scenario& run,
                          int first, int length)
    {
        prepare(program);
        bool was_felt = false;
        {
            const Shortage shortage(first, length);
            run(program);
            was_felt = shortage.was_felt();
        }
        program.expect_all_is_well();
        return was_felt;
    }

    static void starve_sqlite(const scenario& prepare, const scenario& run, int length)
    {
        bool was_felt = true;
        for (int first = 1; was_felt && !HasFailure(); first = next_after(first, GetParam())) {
            SCOPED_TRACE("allocation " + std::to_string(first) + ", " + std::to_string(length));
            const auto file = skein::support::new_file();
            short_of_memory program(*file, home::thread_of_its_own);
            was_felt = run_round<sqlite_shortage>(program, prepare, run, first, length);
        }
    }

    [[noreturn]] static void exit_child(round_end end)
    {
        std::fflush(nullptr);
        std::_Exit(HasFailure() ? EXIT_FAILURE : end);
    }

    /// Ends the child as an uncaught `std::bad_alloc` would; any other reason is a failure.
    [[noreturn]] static void end_without_memory()
    {
        if (!std::current_exception()) {
#ifdef NDEBUG
            // Where g++ before 14 has inlined code into a `noexcept` function, it terminates
            // without catching the exception. So only debug builds can check its type.
            EXPECT_GT(std::uncaught_exceptions(), 0);
#else
            ADD_FAILURE() << "terminated without an exception";
#endif
            exit_child(has_ended);
        }
        try {
            throw;
        } catch (const std::bad_alloc&) {
            exit_child(has_ended);
        } catch (const std::exception& other) {
            ADD_FAILURE() << other.what();
            exit_child(has_ended);
        }
    }

    static void fail_allocations(home where, const scenario& prepare, const scenario& run)
    {
        int end = went_on;
        for (int first = 1; end != had_no_failure && !HasFailure();
             first = next_after(first, GetParam())) {
            SCOPED_TRACE("allocation " + std::to_string(first));
            const auto place =
                GetParam() ? skein::support::new_schema() : skein::support::new_file();
            end = skein::support::in_child([&]() -> int {
                std::set_terminate(end_without_memory);
                short_of_memory program(*place, where);
                try {
                    exit_child(run_round<cpp_shortage>(program, prepare, run, first, 1)
                                   ? went_on
                                   : had_no_failure);
                } catch (...) {
                    end_without_memory();
                }
            });
            EXPECT_THAT(end, ::testing::AnyOf(went_on, had_no_failure, has_ended));
            if (end == has_ended) {
                short_of_memory(*place, where).expect_all_is_well();
            }
        }
    }
};

INSTANTIATE_TEST_SUITE_P(On, MemoryShortage, ::testing::Bool(),
                         skein::support::named({"File", "Server"}));

asio::awaitable<std::int64_t> notify(short_of_memory& program)
{
    return program.db().channel("name").notify("1");
}

/// For scenarios that only use a channel: another one covers the creation of its tables.
void open_with_channels(short_of_memory& program)
{
    program.open();
    ASSERT_TRUE(program.run([&] { return notify(program); }));
}

/// For scenarios that only use a queue: another one covers the creation of its tables.
void open_with_queues(short_of_memory& program)
{
    program.open();
    ASSERT_TRUE(program.run([&] { return program.db().queue("first").enqueue("1"); }));
}

std::size_t count_jobs(short_of_memory& program, const skein::queue& queue)
{
    const skein::queue_counts counts = program.run([&] { return queue.counts(); }).value();
    return counts.live();
}

TEST_P(MemoryShortage, IsSafeWhileOpening)
{
    run_short_of_memory(&short_of_memory::end, &short_of_memory::open);
}

TEST_P(MemoryShortage, IsSafeInTheFirstUseAndWhileClosing)
{
    run_short_of_memory([](short_of_memory& program) {
        program.run([&] { return program.db().transport({}).publish("g", "1"); });
        program.run([&] { return program.db().close(); });
        program.end();
    });
}

/// The next operation comes on the connection that was to create the tables.
TEST_P(MemoryShortage, IsSafeUnderALock)
{
    run_short_of_memory([](short_of_memory& program) {
        const skein::named_lock lock = program.db().lock("l", lease());
        auto guard = program.run([&] { return lock.acquire(); });
        if (guard) {
            program.run([&] { return guard->renew(); });
            program.run([&] { return guard->release(); });
        }
    });
}

TEST_P(MemoryShortage, IsSafeInATransport)
{
    const auto prepare = [](short_of_memory& program) {
        program.open();
        ASSERT_TRUE(program.run([&] { return program.db().transport({}).try_claim(); }));
    };
    run_short_of_memory(prepare, [](short_of_memory& program) {
        const skein::transport transport = program.db().transport({.visibility = lease()});
        const bool is_there =
            program.run([&] { return transport.publish("name", "1"); }).has_value();
        auto found = program.run([&] { return transport.try_claim(); });
        if (found && *found) {
            EXPECT_TRUE(is_there || program.has_doubts());
            EXPECT_EQ((*found)->payload(), "1");
            program.run([&] { return (*found)->ack(); });
        }
    });
}

TEST_P(MemoryShortage, IsSafeInAQueue)
{
    run_short_of_memory([](short_of_memory& program) {
        const skein::queue queue = program.db().queue("name");
        bool is_there = program.run([&] { return queue.enqueue(R"("a job")"); }).has_value();
        auto found = program.run([&] { return queue.try_claim(); });
        if (found && *found) {
            EXPECT_TRUE(is_there || program.has_doubts());
            EXPECT_EQ((*found)->payload(), R"("a job")");
            program.run([&] { return (*found)->retry(0s); });
        }
        found = program.run([&] { return queue.try_claim(); });
        if (found && *found && program.run([&] { return queue.ack_many({&**found, 1}); })) {
            is_there = false;
        }
        program.afterwards([&program, queue, is_there] {
            EXPECT_TRUE(count_jobs(program, queue) == (is_there ? 1 : 0) || program.has_doubts());
        });
    });
}

TEST_P(MemoryShortage, IsSafeInAWaitingClaim)
{
    run_short_of_memory(open_with_queues, [](short_of_memory& program) {
        const skein::queue queue =
            program.db().queue("name", {.visibility = lease(), .max_attempts = 1000});
        auto waiting = program.start([&] { return queue.claim_within(1h); });
        const bool is_there = program.run([&] { return queue.enqueue("1"); }).has_value();
        if (!is_there && waiting) {
            waiting->cancel();
        }
        program.finish(std::move(waiting));
    });
}

TEST_P(MemoryShortage, IsSafeInAListener)
{
    run_short_of_memory([](short_of_memory& program) {
        auto listener = program.run([&] { return program.db().channel("name").listen(); });
        const bool is_told = program.run([&] { return notify(program); }).has_value();
        if (listener && is_told) {
            bool is_heard = false;
            for (int tries = 0; tries < 50 && !is_heard; ++tries) {
                is_heard = program.run([&] { return listener->next(); }).has_value();
            }
            EXPECT_TRUE(is_heard);
        }
    });
}

/// The callback goes on after a failure, and keeps what it has done before.
TEST_P(MemoryShortage, IsSafeInATransaction)
{
    const auto prepare = [](short_of_memory& program) {
        open_with_queues(program);
        program.place().sql("CREATE TABLE own (v INTEGER)");
    };
    run_short_of_memory(prepare, [](short_of_memory& program) {
        const skein::queue queue = program.db().queue("name");
        std::size_t jobs = 0;
        const std::function<void(skein::transaction&)> work = [&](skein::transaction& tx) {
            for (int iteration = 0; iteration != 2; ++iteration) {
                try {
                    queue.enqueue(tx, "1");
                    ++jobs;
                } catch (const std::bad_alloc&) {
                }
            }
        };
        const bool is_done = program.run([&] { return program.add_row_and(work); });
        program.afterwards([&program, queue, jobs, is_done] {
            const bool has_row = program.place().sql("SELECT count(*) FROM own") == "1";
            EXPECT_TRUE(has_row == is_done || program.has_doubts());
            EXPECT_TRUE(count_jobs(program, queue) == (has_row ? jobs : 0) || program.has_doubts());
        });
    });
}

TEST_P(MemoryShortage, IsSafeInATransactionThatCreatesTables)
{
    const auto prepare = [](short_of_memory& program) {
        program.open();
        program.place().sql("CREATE TABLE own (v INTEGER)");
    };
    run_short_of_memory(prepare, [](short_of_memory& program) {
        const skein::rate_limit once =
            program.db().rate_limit("r", skein::fixed_window(1, 24h * 32));
        const std::function<void(skein::transaction&)> work = [&](skein::transaction& tx) {
            EXPECT_TRUE(once.try_take(tx));
        };
        const bool is_done = program.run([&] { return program.add_row_and(work); });
        program.afterwards([&program, once, is_done] {
            const auto permit = program.run([&] { return once.try_take(); });
            EXPECT_TRUE((permit && permit->is_taken == !is_done) || program.has_doubts());
        });
    });
}

/// A failure of the handler is the test's doing; one of skein's own is no failure of a job.
TEST_P(MemoryShortage, IsSafeInAWorker)
{
    longest_of_sqlite_ = 1;
    const skein::queue_options patient{.visibility = lease(), .max_attempts = 1000};
    const auto prepare = [&](short_of_memory& program) {
        open_with_channels(program);
        const skein::queue queue = program.db().queue("name", patient);
        for (const char* const payload : {"0", "1", "2"}) {
            ASSERT_TRUE(program.run([&] { return queue.enqueue(payload); }));
        }
    };
    run_short_of_memory(prepare, [&](short_of_memory& program) {
        const skein::queue queue = program.db().queue("name", patient);
        std::bitset<3> handled;
        while (!handled.all()) {
            std::stop_source stopper;
            const auto handler = [&](std::string_view payload) -> asio::awaitable<void> {
                co_await notify(program);
                const auto which = static_cast<std::size_t>(payload.front() - '0');
                // The short lease on a server may lapse.
                EXPECT_FALSE(handled[which] && !GetParam()) << "its end was forgotten";
                handled.set(which);
                if (handled.all()) {
                    stopper.request_stop();
                }
            };
            const skein::worker_options quick{.concurrency = 2, .backoff = {0s, 0s}};
            program.run([&] { return skein::run(queue, handler, quick, stopper.get_token()); });
        }
    });
}

TEST_P(MemoryShortage, IsSafeInARelay)
{
    longest_of_sqlite_ = 1;
    const auto prepare = [](short_of_memory& program) {
        open_with_channels(program);
        const skein::stream events = program.db().stream("name");
        for (const char* const payload : {"0", "1", "2"}) {
            ASSERT_TRUE(program.run([&] { return events.publish(payload); }));
        }
    };
    run_short_of_memory(prepare, [](short_of_memory& program) {
        const skein::relay_options quick{.backoff = {.initial = 1ms, .max = 1ms}, .lock_ttl = 1s};
        const skein::stream events = program.db().stream("name");
        int taken = 0;
        while (taken != 3) {
            std::stop_source stopper;
            const auto sink = [&](std::string_view /*id*/,
                                  const skein::stream_event& event) -> asio::awaitable<void> {
                co_await notify(program);
                EXPECT_EQ(event.payload.front() - '0', taken);
                if (++taken == 3) {
                    stopper.request_stop();
                }
            };
            program.run([&] { return events.relay("r", sink, quick, stopper.get_token()); });
        }
    });
}

TEST_P(MemoryShortage, IsSafeInWorkUnderALock)
{
    const auto prepare = [](short_of_memory& program) {
        open_with_channels(program);
        ASSERT_TRUE(program.run([&] { return program.db().lock("first", 30s).try_acquire(); }));
    };
    run_short_of_memory(prepare, [](short_of_memory& program) {
        const skein::named_lock lock = program.db().lock("name", lease());
        auto guard = program.run([&] { return lock.acquire(); });
        if (guard) {
            bool is_done = false;
            const auto work = [&]() -> asio::awaitable<void> {
                co_await notify(program);
                is_done = true;
            };
            const bool is_good = program.run([&] { return guard->run(work()); });
            EXPECT_TRUE(is_done || !is_good);
        }
    });
}

TEST_P(MemoryShortage, IsSafeInAScheduler)
{
    run_short_of_memory(open_with_channels, [](short_of_memory& program) {
        const skein::scheduler scheduler = program.db().scheduler();
        std::stop_source stopper;
        auto running = program.start([&] { return scheduler.run(stopper.get_token()); });
        program.run([&] { return notify(program); });
        {
            const skein_code skein_scope;
            stopper.request_stop();
        }
        program.finish(std::move(running));
    });
}

// Reaching a memory limit fails more than a few allocations: none succeeds until something is
// freed.
TEST(MemoryLimit, ReachingSqlitesLimitLosesNothing)
{
    const std::string large(300'000, 'x');
    for (sqlite3_int64 left = 1000; left < 2'000'000; left += left / 8) {
        SCOPED_TRACE(left);
        const auto file = skein::support::new_file();
        short_of_memory program(*file, home::thread_of_its_own);
        program.open();
        const skein::transport transport = program.db().transport({});
        sqlite3_hard_heap_limit64(sqlite3_memory_used() + left);
        program.run([&] { return transport.publish("g", large); });
        program.run([&] { return transport.try_claim(); });
        sqlite3_hard_heap_limit64(0);
        program.expect_all_is_well();
    }
}

} // namespace
