// The smallest useful program, which `footprint` measures. It enqueues a job, works on it, and then
// waits for more.

#include <skein/skein.hpp>

#include <iostream>
#include <string_view>

namespace {

asio::awaitable<void> print(std::string_view payload)
{
    std::cout << payload << std::endl;
    co_return;
}

} // namespace

int main()
{
    const skein::database db("app.db");
    const skein::queue jobs = db.queue("jobs");
    skein::sync_wait(jobs.enqueue("{}"));
    skein::sync_wait(skein::run(jobs, print));
}
