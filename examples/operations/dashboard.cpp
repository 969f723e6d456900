// The dashboard inside a service that has an HTTP server already: http://127.0.0.1:8080/queues/
//
//     example_dashboard [port]

#include <skein/skein.hpp>
#include <skein/web/dashboard.hpp>

#include <restinio/all.hpp>

#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>

#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <iostream>

int main(int argc, char* argv[])
{
    const int port = argc > 1 ? std::atoi(argv[1]) : 8080;
    asio::io_context io;
    const skein::database db{"dashboard.db"};
    skein::sync_wait(db.queue("emails").enqueue(R"({"to":"ann@example.org"})"));

    const skein::web::dashboard queues(io.get_executor(), db);
    const auto serve = [queues](const restinio::request_handle_t& request) {
        if (request->header().path().starts_with("/queues/")) {
            return queues(request);
        }
        return request->create_response().set_body("Welcome to the shop.\n").done();
    };

    restinio::http_server_t<> server(restinio::external_io_context(io),
                                     restinio::server_settings_t<>()
                                         .address("127.0.0.1")
                                         .port(static_cast<std::uint16_t>(port))
                                         .request_handler(serve));
    server.open_sync();
    std::cout << "http://127.0.0.1:" << port << "/queues/"
              << queues.query(skein::web::access::change) << std::endl;

    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](asio::error_code, int) { io.stop(); });
    io.run();
}
