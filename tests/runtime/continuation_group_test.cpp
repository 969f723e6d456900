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

using skein::runtime::continuation;
using skein::runtime::continuation_group;
using ::testing::ElementsAre;

using test_step = std::function<void()>;

class resumed_step final : public continuation {
public:
    resumed_step(const asio::any_io_executor& executor, test_step work)
        : continuation(executor), work_(std::move(work))
    {
    }

    void run(std::unique_ptr<continuation> self) override
    {
        const test_step work = std::move(work_);
        self.reset();
        work();
    }
    void discard() override {}

private:
    test_step work_;
};

void post(const asio::any_io_executor& executor, std::vector<test_step> steps)
{
    const auto all = std::make_shared<continuation_group>(steps.size());
    const auto adding = all->post(executor);
    for (test_step& action : steps) {
        all->add(std::make_unique<resumed_step>(executor, std::move(action)));
    }
}

TEST(Resumptions, RunInOrderInOneFunction)
{
    asio::io_context context;
    std::vector<int> run;
    post(context.get_executor(),
         {[&] { run.push_back(1); }, [&] { run.push_back(2); }, [&] { run.push_back(3); }});
    EXPECT_THAT(run, ElementsAre());
    context.run_one();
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
