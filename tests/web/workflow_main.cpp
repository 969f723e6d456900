// Runs the due jobs of the queue "orders" as workflows, which the command cannot do.

#include <skein/json.hpp>
#include <skein/open.hpp>
#include <skein/sync_wait.hpp>
#include <skein/testing/drain.hpp>

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace {

asio::awaitable<void> fulfil(skein::job& job, std::size_t child_count, skein::queue packing)
{
    constexpr std::chrono::hours day{24};
    const std::vector<std::string> items(child_count, "1");
    const auto children = co_await job.enqueue_children("pack", packing, items);
    const std::string signal = "approval-" + std::to_string(job.id());
    const std::optional<int> answer = co_await job.wait_for<int>(signal, day);
    const std::string name = "rest after " + std::to_string(answer.value_or(0));
    co_await job.sleep(name, day);
}

} // namespace

int main(int argc, char* argv[])
{
    if (argc != 2) {
        return 2;
    }
    const skein::database db = skein::open(argv[1]);
    const auto handler = [&](skein::job& job, std::size_t child_count) {
        return fulfil(job, child_count, db.queue("packing"));
    };
    skein::sync_wait(skein::testing::drain(db.queue("orders"), handler));
}
