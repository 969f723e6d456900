// Enqueues that wait for room on several threads, and the ends of their contexts.

#include "support/asio.hpp"
#include "support/operation.hpp"
#include "support/test_storage.hpp"
#include "threads/contexts.hpp"

#include <skein/skein.hpp>

#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace {

TEST(BackPressureOnThreads, DeliversEveryJobOfManyProducersOnce)
{
    constexpr int jobs_of_each = 25;
    const skein::support::test_storage storage;
    const skein::database db = storage.open(skein::threads::quick());
    const skein::queue bounded = db.queue("q");
    skein::sync_wait(bounded.replace_settings({.max_jobs = 2}));
    std::vector<std::jthread> producers;
    for (int first = 0; first != 4 * jobs_of_each; first += jobs_of_each) {
        producers.emplace_back([bounded, first] {
            for (int number = first; number != first + jobs_of_each; ++number) {
                const std::string payload = std::to_string(number);
                skein::sync_wait(bounded.enqueue(payload));
            }
        });
    }
    std::set<std::string> payloads;
    while (payloads.size() != 4 * jobs_of_each) {
        skein::job next = skein::sync_wait(bounded.claim());
        EXPECT_TRUE(payloads.emplace(next.payload()).second);
        skein::sync_wait(next.ack());
    }
}

TEST(BackPressureOnThreads, SurvivesTheEndOfTheContextOfItsDatabaseAtAnyPoint)
{
    const skein::support::test_storage storage;
    const skein::database owner = storage.open(skein::threads::quick());
    skein::sync_wait(owner.queue("q").replace_settings({.max_jobs = 1}));
    skein::sync_wait(owner.queue("q").enqueue("1"));
    for (int steps = 1; steps != 8; ++steps) {
        asio::io_context callers;
        std::optional<asio::io_context> home(std::in_place);
        const skein::database db = storage.open(home->get_executor(), skein::threads::quick());
        const skein::support::operation elsewhere(callers, db.queue("q").enqueue("2"));
        for (int step = 0; step != steps; ++step) {
            callers.poll();
            home->restart();
            home->poll_one();
        }
        const skein::support::operation at_home(*home, db.queue("q").enqueue("3"));
        home->restart();
        home->poll();
        home.reset();
        callers.run();
        EXPECT_TRUE(elsewhere.has_failed());
    }
}

} // namespace
