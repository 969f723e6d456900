#include "support/asio.hpp"
#include "support/run_coroutine.hpp"
#include "support/test_storage.hpp"

#include <skein/database.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

/// Records what workers do to shared groups, and whether two were ever in one group.
class floor_plan {
public:
    void enter(const message& claimed)
    {
        if (++inside_.at(index(claimed)) != 1) {
            violated = true;
        }
    }

    void leave(const message& claimed)
    {
        --inside_.at(index(claimed));
        const std::lock_guard lock(mutex_);
        delivered_[index(claimed)].emplace_back(claimed.payload());
        ++count_;
    }

    [[nodiscard]] bool is_empty_after(int messages) const
    {
        const std::lock_guard lock(mutex_);
        return count_ >= messages;
    }

    [[nodiscard]] const std::vector<std::string>& delivered(std::size_t group) const
    {
        return delivered_.at(group);
    }

    std::atomic<bool> violated = false;

private:
    static std::size_t index(const message& claimed)
    {
        return static_cast<std::size_t>(claimed.group().back() - '0');
    }

    mutable std::mutex mutex_;
    std::array<std::atomic<int>, 4> inside_{};
    std::array<std::vector<std::string>, 4> delivered_;
    int count_ = 0;
};

asio::awaitable<void> work_on_thread(transport from, floor_plan* plan, int messages)
{
    asio::steady_timer pause(co_await asio::this_coro::executor);
    while (!plan->is_empty_after(messages)) {
        auto claimed = co_await from.claim_within(10ms);
        if (!claimed) {
            continue;
        }
        plan->enter(*claimed);
        pause.expires_after(2ms);
        co_await pause.async_wait(asio::use_awaitable);
        plan->leave(*claimed);
        const bool is_ours = co_await claimed->ack();
        EXPECT_TRUE(is_ours);
    }
}

asio::awaitable<void> publish_on_thread(transport to, int messages)
{
    for (int index = 0; index < messages; ++index) {
        const std::string group = "g" + std::to_string(index % 4);
        const std::string payload = std::to_string(index / 4);
        co_await to.publish(group, payload);
    }
}

template <class Function>
void in_threads(int count, Function&& function)
{
    std::vector<std::thread> threads;
    for (int index = 0; index < count; ++index) {
        threads.emplace_back([&function, index] { function(index); });
    }
    for (std::thread& thread : threads) {
        thread.join();
    }
}

class TransportAcrossThreads : public ::testing::Test {
protected:
    void expect_each_group_in_order(const floor_plan& plan) const
    {
        EXPECT_FALSE(plan.violated) << "two workers were in one group";
        for (std::size_t group = 0; group < 4; ++group) {
            EXPECT_THAT(plan.delivered(group), ::testing::ElementsAre("0", "1", "2", "3", "4"));
        }
    }

    const support::test_storage storage_;
    database_options options_{.durability = durability::off};
};

TEST_F(TransportAcrossThreads, GroupsAreExclusiveWithADatabasePerThread)
{
    constexpr int messages = 20;
    asio::io_context context;
    const database publisher = storage_.open(options_);
    support::run_coroutine(context, publish_on_thread(publisher.transport(), messages));
    floor_plan plan;
    in_threads(4, [&](int) {
        const database own = storage_.open(options_);
        asio::io_context own_context;
        support::run_coroutine(own_context, work_on_thread(own.transport(), &plan, messages));
    });
    expect_each_group_in_order(plan);
}

TEST_F(TransportAcrossThreads, GroupsAreExclusiveWithOneSharedDatabase)
{
    constexpr int messages = 20;
    asio::io_context context;
    const database shared = storage_.open(options_);
    support::run_coroutine(context, publish_on_thread(shared.transport(), messages));
    floor_plan plan;
    in_threads(4, [&](int) {
        asio::io_context own_context;
        support::run_coroutine(own_context, work_on_thread(shared.transport(), &plan, messages));
    });
    expect_each_group_in_order(plan);
}

asio::awaitable<std::string> claim_group(transport from)
{
    message claimed = co_await from.claim();
    const message_fence fence = claimed.detach();
    co_return fence.group();
}

TEST_F(TransportAcrossThreads, ConcurrentClaimsGetDistinctGroups)
{
    constexpr int count = 20;
    const database shared = storage_.open(options_);
    std::mutex mutex;
    std::set<std::string> groups;
    in_threads(count, [&](int thread_index) {
        asio::io_context context;
        const transport own = shared.transport();
        // About half of them wait before there is a message.
        support::run_coroutine(context, own.publish("g" + std::to_string(thread_index), "m"));
        const std::string group = support::run_coroutine(context, claim_group(own));
        const std::lock_guard lock(mutex);
        groups.insert(group);
    });
    EXPECT_EQ(groups.size(), static_cast<std::size_t>(count));
}

TEST_F(TransportAcrossThreads, EachWaiterGetsOneMessagePublishedByAnotherThread)
{
    constexpr int count = 8;
    const database shared = storage_.open(options_);
    std::mutex mutex;
    std::set<std::string> groups;
    std::thread publisher([&] {
        asio::io_context context;
        for (int index = 0; index < count; ++index) {
            support::run_coroutine(context,
                                   shared.transport().publish("g" + std::to_string(index), "m"));
        }
    });
    in_threads(count, [&](int) {
        asio::io_context context;
        const std::string group = support::run_coroutine(context, claim_group(shared.transport()));
        const std::lock_guard lock(mutex);
        groups.insert(group);
    });
    publisher.join();
    EXPECT_EQ(groups.size(), static_cast<std::size_t>(count));
}

} // namespace
