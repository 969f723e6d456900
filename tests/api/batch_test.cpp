#include "support/asio.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>
#include <skein/testing/drain.hpp>

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <vector>

#include SKEIN_ASIO_HEADER(thread_pool.hpp)

namespace batch_composition {
namespace {

struct summand {
    static constexpr skein::job_kind kind{.name = "summand"};
    int value = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(summand, value)

TEST(BatchHandler, MayBeAThrottledMoveOnlyFunctionOnAThreadPool)
{
    const skein::database db{":memory:"};
    const skein::queue summands = db.queue("summands");
    std::vector<skein::new_job> jobs;
    for (int value = 1; value <= 100; ++value) {
        jobs.emplace_back(summand{value});
    }
    skein::sync_wait(summands.enqueue_many(jobs));

    std::atomic<int> sum = 0;
    auto add = [&sum, factor = std::make_unique<int>(2)](skein::batch<summand>& taken) {
        for (const auto& item : taken) {
            sum += *factor * item.payload().value;
        }
    };
    asio::thread_pool pool(3);
    const auto limit = db.rate_limit("calls", skein::paced(200, std::chrono::seconds{1}));
    auto handler = skein::batched(skein::throttled(limit, skein::blocking(pool, std::move(add))),
                                  {.max_size = 10});
    const auto report =
        skein::sync_wait(skein::testing::drain(summands, std::move(handler), {.concurrency = 3}));
    EXPECT_EQ(report.finished, 100U);
    EXPECT_EQ(sum, 10'100);
}

} // namespace
} // namespace batch_composition
