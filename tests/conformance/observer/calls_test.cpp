#include "conformance/observer/observer_fixture.hpp"
#include "support/asio.hpp"
#include "support/recording_observer.hpp"
#include "support/test_storage.hpp"

#include <array>
#include <atomic>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

namespace {

using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::SizeIs;

/// Counts, and throws at each job and each batch.
class throwing_observer final : public observer {
public:
    void on_job(const job_event& /*event*/) override
    {
        ++calls;
        throw std::runtime_error("mine");
    }
    void on_storage(const storage_event& event) override
    {
        if (std::holds_alternative<storage_event::commit_finished>(event.what)) {
            ++calls;
            throw 5;
        }
    }

    int calls = 0;
};

TEST(Observer, ExceptionIsHarmlessAndLoggedOnce)
{
    const auto throwing = std::make_shared<throwing_observer>();
    database_options options = support::manual_database::quick();
    options.observer = throwing;
    support::manual_database db(options);
    const skein::queue queue = db.database().queue("q");
    EXPECT_EQ(db.run(queue.enqueue("1")).id, 1);
    const std::array<new_job, 2> both{new_job{"2"}, new_job{"3"}};
    EXPECT_EQ(db.run(queue.enqueue_many(both)).at(1).id, 3);
    EXPECT_EQ(throwing->calls, 5) << "one throw takes no other event away";
    EXPECT_THAT(db.warnings(),
                ElementsAre(HasSubstr(
                    "the observer has thrown an exception (later ones are not logged): mine")));
}

/// Overrides nothing.
class idle_observer final : public observer {};

TEST(Observer, IsReleasedWithTheLastHandle)
{
    const support::test_storage storage;
    database_options options = support::manual_database::quick();
    options.observer = std::make_shared<idle_observer>();
    const std::weak_ptr<observer> kept = options.observer;
    std::optional<skein::queue> queue;
    {
        const database db = storage.open(options);
        options.observer.reset();
        queue = db.queue("q");
        EXPECT_FALSE(kept.expired());
    }
    queue.reset();
    EXPECT_TRUE(kept.expired());
}

/// Records which threads call it, and whether two calls ever overlapped.
class watchful_observer final : public observer {
public:
    void on_job(const job_event& /*event*/) override { note(); }
    void on_storage(const storage_event& event) override
    {
        if (std::holds_alternative<storage_event::commit_finished>(event.what)) {
            note();
        }
    }

    std::set<std::thread::id> threads;
    std::atomic<bool> has_overlapped = false;
    int calls = 0; ///< not atomic: one call at a time needs no more

private:
    void note()
    {
        if (is_called_.exchange(true)) {
            has_overlapped = true;
        }
        threads.insert(std::this_thread::get_id());
        ++calls;
        is_called_ = false;
    }

    std::atomic<bool> is_called_ = false;
};

asio::awaitable<void> pass_jobs(skein::queue queue, int count)
{
    for (int iteration = 0; iteration != count; ++iteration) {
        co_await queue.enqueue("1");
        job claimed = co_await queue.claim();
        const bool is_done = co_await claimed.ack();
        EXPECT_TRUE(is_done);
    }
}

TEST(Observer, IsCalledOnTheDatabasesOwnThreadAlone)
{
    const support::test_storage storage;
    const auto watchful = std::make_shared<watchful_observer>();
    {
        database_options options;
        options.durability = durability::off;
        options.observer = watchful;
        const database db = storage.open(options);
        const skein::queue queue = db.queue("q");
        std::vector<std::thread> callers;
        for (int iteration = 0; iteration != 3; ++iteration) {
            callers.emplace_back([&queue] {
                asio::io_context context;
                auto done = asio::co_spawn(context, pass_jobs(queue, 20), asio::use_future);
                context.run();
                done.get();
            });
        }
        for (std::thread& caller : callers) {
            caller.join();
        }
    }
    EXPECT_THAT(watchful->threads, SizeIs(1));
    EXPECT_FALSE(watchful->has_overlapped);
    EXPECT_GE(watchful->calls, 180);
}

/// Thread-safe, as an observer that two databases share must be.
class shared_observer final : public observer {
public:
    void on_job(const job_event& event) override
    {
        if (std::holds_alternative<job_event::acked>(event.what)) {
            ++(event.queue == "a" ? a : b);
        }
    }

    std::atomic<int> a = 0;
    std::atomic<int> b = 0;
};

TEST(Observer, CanObserveTwoDatabases)
{
    const support::test_storage storage;
    const auto shared = std::make_shared<shared_observer>();
    database_options options;
    options.durability = durability::off;
    options.observer = shared;
    const database first = storage.open(options);
    const database second = storage.open(options);
    const std::array<skein::queue, 2> queues{first.queue("a"), second.queue("b")};
    asio::io_context context;
    auto one = asio::co_spawn(context, pass_jobs(queues[0], 10), asio::use_future);
    auto two = asio::co_spawn(context, pass_jobs(queues[1], 20), asio::use_future);
    context.run();
    one.get();
    two.get();
    EXPECT_EQ(shared->a, 10);
    EXPECT_EQ(shared->b, 20);
}

TEST(Observer, NeedNotOverrideAnything)
{
    database_options options = support::manual_database::quick();
    options.observer = std::make_shared<idle_observer>();
    support::manual_database db(options);
    const skein::queue queue = db.database().queue("q");
    db.run(pass_jobs(queue, 2));
    EXPECT_EQ(db.run(queue.counts()).pending, 0U);
}

class ObserverCalls : public conformance::observer_fixture {};

TEST_F(ObserverCalls, ComeBeforeTheOperationReturns)
{
    std::vector<std::string> told;
    const auto work = [](skein::queue queue, support::recording_observer& observer,
                         std::vector<std::string>& at_return) -> asio::awaitable<void> {
        co_await queue.enqueue("1");
        at_return = observer.take();
    };
    db_.run(work(queue_, *observer_, told));
    EXPECT_THAT(told, SizeIs(2));
}

} // namespace
