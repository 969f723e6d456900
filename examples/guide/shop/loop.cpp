#include "mailer.hpp"

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>

asio::awaitable<void> send_receipts(skein::queue receipts, std::stop_token stop)
{
    const mailer send{.folder = "email"};
    while (auto job = co_await skein::until(stop, receipts.claim())) {
        try {
            co_await send(job->payload<receipt>());
            job->ack();
        } catch (const skein::permanent_failure& failure) {
            job->fail(failure.what());
        } catch (const std::exception& failure) {
            job->retry(std::nullopt, failure.what());
        }
    }
}

int main()
{
    asio::io_context io;
    const skein::database db{"shop.db"};

    std::stop_source stopper;
    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](asio::error_code, int) { stopper.request_stop(); });

    asio::co_spawn(io, send_receipts(db.queue("receipts"), stopper.get_token()),
                   [](std::exception_ptr failure) {
                       if (failure) {
                           std::rethrow_exception(failure);
                       }
                   });
    io.run();
}
