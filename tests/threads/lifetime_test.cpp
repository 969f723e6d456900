#include "support/asio.hpp"
#include "support/refusal.hpp"
#include "support/run_coroutine.hpp"
#include "support/test_storage.hpp"

#include <skein/database.hpp>
#include <skein/error.hpp>

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <memory>
#include <thread>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using skein::errc;
using skein::message;

/// Databases and contexts that end in every order, with coroutines suspended at every point.
class Lifetime : public ::testing::Test {
protected:
    skein::database_options options_ = [] {
        skein::database_options options;
        options.durability = skein::durability::off;
        return options;
    }();
    const support::test_storage storage_;
};

/// Holds a message over another suspension, and a handle of every type.
asio::awaitable<void> work(skein::database database)
{
    const skein::transport queue = database.transport();
    co_await queue.publish("g", "m");
    const message held = co_await queue.claim();
    const message never = co_await queue.claim("nobody");
}

asio::awaitable<void> wait(skein::transport queue)
{
    const message never = co_await queue.claim();
}

void ignore(const std::exception_ptr& /*failure*/) {}

template <class Result>
std::error_code error_of(std::future<Result>& future)
{
    try {
        future.get();
    } catch (...) {
        return support::code_of(std::current_exception());
    }
    return {};
}

TEST_F(Lifetime, ContextMayEndFirst)
{
    std::optional<skein::database> database;
    std::optional<skein::transport> queue;
    {
        asio::io_context context;
        database = storage_.open(context.get_executor(), options_);
        queue = database->transport();
        asio::co_spawn(context, work(*database), ignore);
        asio::co_spawn(context, wait(*queue), ignore);
        context.run_for(10ms);
    }
    // The strand has ended with its context: every later call is refused.
    asio::io_context other;
    auto late = asio::co_spawn(other, queue->publish("g", "late"), asio::use_future);
    auto closing = asio::co_spawn(other, database->close(), asio::use_future);
    other.run();
    EXPECT_EQ(error_of(late), errc::closed);
    EXPECT_EQ(error_of(closing), std::error_code());
    database.reset();
}

TEST_F(Lifetime, DatabaseMayEndFirst)
{
    asio::io_context context;
    std::optional<skein::database> database = storage_.open(context.get_executor(), options_);
    std::exception_ptr outcome;
    asio::co_spawn(context, wait(database->transport()),
                   [&](const std::exception_ptr& failure) { outcome = failure; });
    context.run_for(10ms);
    database.reset();
    context.restart();
    context.run(); // nothing is left to wait for
    EXPECT_EQ(skein::support::code_of(outcome), errc::closed);
}

TEST_F(Lifetime, ContextThatNeverRanMayEndFirst)
{
    std::optional<skein::database> database;
    {
        asio::io_context context;
        database = storage_.open(context.get_executor(), options_);
        asio::co_spawn(context, work(*database), ignore);
    }
    database.reset();
    {
        asio::io_context context;
        database = storage_.open(context.get_executor(), options_);
        asio::co_spawn(context, work(*database), ignore);
        database.reset();
    }
}

TEST_F(Lifetime, DestroyingOneOfTwoContextsEndsItsCoroutines)
{
    const skein::database database = storage_.open(options_);
    const skein::transport queue = database.transport();
    asio::io_context survivor;
    {
        asio::io_context context;
        asio::co_spawn(context, wait(queue), ignore);
        asio::co_spawn(context, wait(queue), ignore);
        // It is answered after their claims have run: all are in one line.
        EXPECT_FALSE(skein::support::run_coroutine(context, queue.try_claim()));
    }
    // The message goes to a waiter that still lives.
    auto published = asio::co_spawn(survivor, queue.publish("g", "m"), asio::use_future);
    auto claimed = asio::co_spawn(survivor, queue.claim(), asio::use_future);
    survivor.run();
    EXPECT_EQ(claimed.get().payload(), "m");
    published.get();
}

TEST_F(Lifetime, OwnThreadMayEndInACallersCoroutine)
{
    asio::io_context context;
    {
        auto database = std::make_shared<skein::database>(storage_.open(options_));
        asio::co_spawn(context, work(*database), ignore);
    }
    context.run_for(20ms); // the coroutine is the last to hold the database
}

/// Reports when its context has begun to end.
struct told_at_end : asio::execution_context::service {
    using key_type = told_at_end;
    inline static asio::execution_context::id id;

    told_at_end(asio::execution_context& owner, std::promise<void>& told)
        : service(owner), told_(told)
    {
    }
    /// Newer versions of Asio call it twice.
    void shutdown() override
    {
        std::call_once(once_, [this] { told_.set_value(); });
    }

    std::promise<void>& told_;
    std::once_flag once_;
};

TEST_F(Lifetime, ContextLastsUntilACallbackOfItsCoroutineHasEnded)
{
    const skein::database database = storage_.open(options_);
    auto context = std::make_unique<asio::io_context>();
    std::atomic<bool> is_destroyed = false;
    std::atomic<bool> was_destroyed = false;
    std::promise<void> started;
    std::promise<void> ends;
    const auto call = [&]() -> asio::awaitable<void> {
        const std::shared_ptr<void> owned(nullptr, [&](void*) { is_destroyed = true; });
        const auto look = [&](skein::transaction&) {
            started.set_value();
            ends.get_future().wait();
            for (int iteration = 0; iteration < 10000 && !is_destroyed; ++iteration) {
                std::this_thread::yield();
            }
            was_destroyed = is_destroyed.load();
        };
        co_await database.transaction(look);
    };
    asio::co_spawn(*context, call(), ignore);
    context->poll();
    started.get_future().wait();
    asio::make_service<told_at_end>(*context,
                                    ends); // the last one constructed is the first that ends
    context.reset();
    EXPECT_FALSE(was_destroyed);
    EXPECT_TRUE(is_destroyed);
}

asio::awaitable<void> publish_for_ever(skein::transport queue)
{
    for (;;) {
        co_await queue.publish("g", "m");
    }
}

TEST_F(Lifetime, ThreadPoolMayEndFirst)
{
    std::optional<skein::database> database;
    {
        asio::thread_pool pool(2);
        database = storage_.open(pool.get_executor(), options_);
        for (int iteration = 0; iteration < 10; ++iteration) {
            asio::co_spawn(pool, work(*database), ignore);
            asio::co_spawn(asio::make_strand(pool), publish_for_ever(database->transport()),
                           ignore);
        }
        std::promise<void> busy;
        asio::post(pool, [&] { busy.set_value(); });
        busy.get_future().get();
        pool.stop();
        pool.join();
    }
    database.reset();
}

TEST_F(Lifetime, ThreadPoolEndsByItselfOnceTheDatabaseIsClosed)
{
    asio::thread_pool pool(2);
    {
        const skein::database database = storage_.open(pool.get_executor(), options_);
        for (int iteration = 0; iteration < 10; ++iteration) {
            asio::co_spawn(pool, wait(database.transport()), ignore);
            asio::co_spawn(asio::make_strand(pool), publish_for_ever(database.transport()), ignore);
        }
    }
    pool.join();
}

TEST_F(Lifetime, DatabaseEndsOnceWhenManyThreadsCloseIt)
{
    const skein::database database = storage_.open(options_);
    asio::thread_pool pool(4);
    std::atomic<int> refused = 0;
    std::vector<std::future<void>> closings;
    for (int iteration = 0; iteration < 16; ++iteration) {
        asio::co_spawn(pool, publish_for_ever(database.transport()),
                       [&](const std::exception_ptr& failure) {
                           refused += skein::support::code_of(failure) == errc::closed ? 1 : 0;
                       });
        closings.push_back(asio::co_spawn(pool, database.close(), asio::use_future));
    }
    for (auto& closing : closings) {
        EXPECT_NO_THROW(closing.get());
    }
    pool.join();
    EXPECT_EQ(refused, 16);
}

TEST_F(Lifetime, MessagesAndTransportsMayGoOnAfterBothDatabaseAndContext)
{
    message held;
    std::optional<skein::transport> queue;
    {
        asio::io_context context;
        const skein::database database = storage_.open(context.get_executor(), options_);
        queue = database.transport();
        support::run_coroutine(context, queue->publish("g", "m"));
        held = support::run_coroutine(context, queue->claim());
    }
    EXPECT_EQ(held.payload(), "m");
    asio::io_context context;
    auto ack = asio::co_spawn(context, held.ack(), asio::use_future);
    context.run();
    EXPECT_EQ(error_of(ack), errc::closed);
}

TEST_F(Lifetime, TwoDatabasesOnOneContextAreIndependent)
{
    asio::io_context context;
    skein::database first = storage_.open(context.get_executor(), options_);
    std::optional<skein::database> second = storage_.open(context.get_executor(), options_);
    asio::co_spawn(context, wait(second->transport()), ignore);
    context.run_for(5ms);
    second.reset();
    context.restart();
    auto published = asio::co_spawn(context, first.transport().publish("g", "m"), asio::use_future);
    context.run();
    EXPECT_NO_THROW(published.get());
}

} // namespace
