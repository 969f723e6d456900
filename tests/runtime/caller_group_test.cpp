#include "runtime/caller.hpp"
#include "support/asio.hpp"
#include "support/rendezvous.hpp"

#include <gmock/gmock.h>

#include <functional>
#include <memory>
#include <stdexcept>
#include <utility>
#include <vector>

namespace {

using ::testing::ElementsAre;

using test_step = std::function<void()>;

void post(const asio::any_io_executor& executor, const std::vector<test_step>& steps)
{
    std::vector<std::unique_ptr<skein::runtime::caller>> callers;
    skein::runtime::caller_group group;
    for (const test_step& action : steps) {
        callers.push_back(skein::runtime::make_caller(
            asio::bind_executor(executor, [action](const std::exception_ptr&) { action(); })));
        group.add(*callers.back(), nullptr);
    }
}

TEST(Resumptions, RunInOrder)
{
    asio::io_context context;
    std::vector<int> run;
    post(context.get_executor(),
         {[&] { run.push_back(1); }, [&] { run.push_back(2); }, [&] { run.push_back(3); }});
    EXPECT_THAT(run, ElementsAre());
    context.run();
    EXPECT_THAT(run, ElementsAre(1, 2, 3));
}

TEST(Resumptions, RunConcurrentlyOnAThreadPool)
{
    asio::thread_pool pool(3);
    skein::support::rendezvous all_run(3);
    const test_step meet = [&] { all_run.arrive_and_wait(); };
    post(pool.get_executor(), {meet, meet, meet});
    pool.join();
    EXPECT_TRUE(all_run.is_complete());
}

TEST(Resumptions, GoOnAfterOneThatThrows)
{
    asio::io_context context;
    std::vector<int> run;
    post(context.get_executor(),
         {[&] { run.push_back(1); }, [] { throw std::runtime_error("on purpose"); },
          [&] { run.push_back(3); }});
    EXPECT_THROW(context.run(), std::runtime_error);
    context.run();
    EXPECT_THAT(run, ElementsAre(1, 3));
}

TEST(Resumptions, AreDestroyedWithTheirContext)
{
    const auto owned = std::make_shared<int>(0);
    {
        asio::io_context context;
        const test_step keep = [owned] {};
        post(context.get_executor(), {keep, keep});
        EXPECT_GT(owned.use_count(), 1);
    }
    EXPECT_EQ(owned.use_count(), 1);
}

} // namespace
