// What an operation costs beside many other things, in steps of SQLite's virtual machine. The suite
// `store` does the same for crowds of jobs and messages.

#include "support/manual_fixture.hpp"
#include "support/statement_cost.hpp"

#include <skein/skein.hpp>

#include <functional>
#include <string>

namespace {

using namespace std::chrono_literals;

class Crowd : public skein::support::manual_fixture {
protected:
    /// `add(name)` returns the awaitable that makes the crowd one larger.
    template <class Add>
    void expect_flat(Add add, const std::function<void()>& work)
    {
        int size = 0;
        const auto cost_beside = [&](int coroutines) {
            while (size != coroutines) {
                static_cast<void>(db_.start(add(std::to_string(++size))));
            }
            db_.advance(2s);
            work(); // prepares its statements
            return skein::support::steps_of(db_.handle(), work);
        };
        const long beside_few = cost_beside(100);
        EXPECT_GT(beside_few, 0);
        EXPECT_LE(cost_beside(3'000), beside_few * 13 / 10);
    }

    void pass_job(const skein::enqueue_options& options = {})
    {
        db_.run(jobs_.enqueue("1", options));
        EXPECT_TRUE(db_.run(db_.run(jobs_.claim()).ack()));
    }

    const skein::queue jobs_ = db_.database().queue("q");
};

TEST_F(Crowd, ManyQueuesSlowNoJob)
{
    expect_flat([&](const std::string& name) { return db_.database().queue(name).enqueue("1"); },
                [&] { pass_job(); });
}

TEST_F(Crowd, ManyKeysWithLimitsSlowNoJob)
{
    expect_flat(
        [&](const std::string& key) { return jobs_.enqueue("1", {.concurrency = {.key = key}}); },
        [&] { pass_job({.priority = 1, .concurrency = {.key = "ours"}}); });
}

TEST_F(Crowd, ManyWaitingRoutingKeysSlowNoMessage)
{
    const skein::transport groups = db_.database().transport();
    const auto add = [&](const std::string& key) {
        return groups.claim({.routing = {.keys = {key}}});
    };
    expect_flat(add, [&] {
        auto claim = db_.launch(add("ours"));
        db_.run(groups.publish("g", "1", {.routing_key = "ours"}));
        EXPECT_TRUE(db_.run(claim.result().ack()));
    });
}

TEST_F(Crowd, ManyExpiredResultsSlowNoResult)
{
    const skein::results kept = db_.database().results();
    const auto add = [&](const std::string& id) { return kept.save(std::stoi(id), "1", 1s); };
    expect_flat(add, [&] {
        db_.run(kept.save(1'000'000, "1"));
        EXPECT_TRUE(db_.run(kept.get(1'000'000)));
    });
}

TEST_F(Crowd, ManyConsumersAndEventsSlowNoConsumer)
{
    const skein::stream events = db_.database().stream("t");
    const auto add = [&](std::string name) -> asio::awaitable<void> {
        const std::int64_t offset = co_await events.publish("1");
        skein::consumer other = co_await events.consumer(name);
        co_await other.save(offset);
    };
    expect_flat(add, [&] {
        skein::consumer own_consumer =
            db_.run(events.consumer("ours", {.start = skein::consumer_start::end}));
        const std::int64_t offset = db_.run(events.publish("1"));
        EXPECT_EQ(db_.run(own_consumer.next()).offset, offset);
        EXPECT_TRUE(db_.run(own_consumer.save()));
    });
}

} // namespace
