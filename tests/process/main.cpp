// The program that tests start when they need real processes: it opens a database through the
// public interface and does one thing with it.
//
//     skein_process <verb> <database> [<more>...]
//
// It prints what it does line by line, and ends by itself or is killed. See
// support/skein_process.hpp. With the verbs of postgres/ in place of those of file/, it is
// skein_postgres_process.

#include "process/verbs.hpp"
#include "support/asio.hpp"

namespace skein::process {

void wait_for_the_others()
{
    say("ready");
    std::string line;
    std::getline(std::cin, line);
}

asio::awaitable<void> pause(std::chrono::steady_clock::duration length)
{
    asio::steady_timer timer(co_await asio::this_coro::executor, length);
    co_await timer.async_wait(asio::use_awaitable);
}

void rethrow(std::exception_ptr failure)
{
    if (failure) {
        std::rethrow_exception(failure);
    }
}

} // namespace skein::process

int main(int count, char** arguments)
{
    using namespace skein::process;
    const std::vector<std::string> words(arguments + 1, arguments + count);
    try {
        asio::io_context context;
        asio::co_spawn(context, all_verbs().at(words.at(0))({words.begin() + 1, words.end()}),
                       rethrow);
        context.run();
        return 0;
    } catch (const std::exception& failure) {
        say("failed: ", failure.what());
        return 1;
    }
}
