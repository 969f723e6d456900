#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>

#include <exception>
#include <iostream>
#include <stop_token>

using namespace std::chrono_literals;

struct email {
    std::string to;
    std::string subject;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(email, to, subject)

asio::awaitable<void> enqueue(skein::queue emails)
{
    const email hello{"ann@example.org", "a spinning wheel"};
    co_await emails.enqueue(hello);
    const email later{"ann@example.org", "and wool for it"};
    co_await emails.enqueue(later, {.due = 1s, .priority = 5});
}

asio::awaitable<void> deliver(email outgoing) // once it returns, the job is done
{
    std::cout << "to " << outgoing.to << ": " << outgoing.subject << std::endl;
    co_return;
}

void rethrow(std::exception_ptr failure)
{
    if (failure) {
        std::rethrow_exception(failure);
    }
}

int main()
{
    asio::io_context io;
    const skein::database db{"app.db"};
    const skein::queue emails = db.queue("emails");

    std::stop_source stopper;
    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](asio::error_code, int) { stopper.request_stop(); });

    asio::co_spawn(io, enqueue(emails), rethrow);
    asio::co_spawn(io, skein::run(emails, deliver, {}, stopper.get_token()), rethrow);
    io.run();
}
