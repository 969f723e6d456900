#include "mailer.hpp"

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>

using namespace std::chrono_literals;

int main()
{
    asio::io_context io;
    const skein::database db{"shop.db"};
    const mailer send{.folder = "email"};
    const skein::worker_options options{.concurrency = 4, .backoff = {.initial = 1s}};

    skein::task_group tasks;
    tasks.start([&](auto stop) { return skein::run(db.queue("receipts"), send, options, stop); });
    tasks.start([&](auto stop) { return db.maintain(stop); });

    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](asio::error_code, int) { tasks.request_stop(); });

    asio::co_spawn(io, tasks.join(), [](std::exception_ptr failure) {
        if (failure) {
            std::rethrow_exception(failure);
        }
    });
    io.run();
}
