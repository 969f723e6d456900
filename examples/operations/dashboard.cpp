// A service that serves its own dashboard, until Ctrl-C.

#include <skein/skein.hpp>
#include <skein/web/server.hpp>

#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>

#include <csignal>
#include <iostream>

int main()
{
    asio::io_context io;
    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([](asio::error_code, int) {});

    const skein::database db{"dashboard.db"};
    skein::sync_wait(db.queue("emails").enqueue(R"({"to":"ann@example.org"})"));

    const skein::web::server dashboard(db, {.port = 0}); // 0 chooses a free port
    std::cout << dashboard.link(skein::web::access::change) << std::endl;
    io.run();
}
