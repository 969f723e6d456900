// A Beast server that forwards webhooks. Its request handler enqueues, and its job handler awaits
// an HTTP call. Both run on one io_context. skein must be built with -DSKEIN_USE_BOOST_ASIO=ON.

#include <skein/skein.hpp>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http.hpp>

#include <chrono>
#include <csignal>
#include <exception>
#include <format>
#include <iostream>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <utility>

namespace asio = boost::asio;
namespace http = boost::beast::http;
using asio::ip::tcp;
using namespace std::chrono_literals;

using request = http::request<http::string_body>;
using response = http::response<http::string_body>;

constexpr unsigned http_1_1 = 11;

asio::awaitable<tcp::socket> connect_to(tcp::endpoint server)
{
    const auto executor = co_await asio::this_coro::executor;
    tcp::socket socket(executor);
    co_await socket.async_connect(server, asio::use_awaitable);
    co_return socket;
}

/// Sends a request. In a handler, the worker's time limit or its shutdown cancels the call.
asio::awaitable<response> http_post(tcp::socket socket, std::string target, std::string body)
{
    request call(http::verb::post, target, http_1_1, std::move(body));
    call.set(http::field::host, socket.remote_endpoint().address().to_string());
    call.prepare_payload();
    co_await http::async_write(socket, call, asio::use_awaitable);

    boost::beast::flat_buffer buffer;
    response answer;
    co_await http::async_read(socket, buffer, answer, asio::use_awaitable);
    co_return answer;
}

/// Answers one request: POST /webhooks queues its body, and /receiver stands in for the customer's
/// server.
asio::awaitable<void> answer(tcp::socket socket, skein::queue webhooks)
{
    boost::beast::tcp_stream stream(std::move(socket));
    stream.expires_after(20s); // otherwise a silent client would delay the shutdown forever

    boost::beast::flat_buffer buffer;
    request call;
    co_await http::async_read(stream, buffer, call, asio::use_awaitable);

    response reply(http::status::not_found, call.version());
    if (call.method() == http::verb::post && call.target() == "/webhooks") {
        try {
            // The job is on the disk before the client hears that it was accepted.
            const skein::enqueued_job job = co_await webhooks.enqueue(call.body());
            reply.result(http::status::accepted);
            reply.body() = std::to_string(job.id);
        } catch (const skein::error& failure) {
            reply.result(failure.is_retryable() ? http::status::service_unavailable
                                                : http::status::bad_request);
            reply.body() = failure.what();
        }
    } else if (call.target() == "/receiver") {
        std::cout << "received " << call.body() << '\n';
        reply.result(http::status::ok);
    }
    reply.keep_alive(false);
    reply.prepare_payload();
    co_await http::async_write(stream, reply, asio::use_awaitable);
}

/// A task that throws stops its whole group, so a connection catches its own errors.
asio::awaitable<void> serve(tcp::socket socket, skein::queue webhooks)
{
    try {
        co_await answer(std::move(socket), webhooks);
    } catch (const boost::system::system_error& failure) {
        std::clog << "A connection has failed: " << failure.what() << '\n';
    }
}

asio::awaitable<void> accept_connections(tcp::acceptor& acceptor, skein::task_group& tasks,
                                         skein::queue webhooks, std::stop_token stop)
{
    while (!stop.stop_requested()) {
        tcp::socket socket(acceptor.get_executor());
        boost::system::error_code failure;
        const bool has_ended = co_await skein::until(
            stop,
            acceptor.async_accept(socket, asio::redirect_error(asio::use_awaitable, failure)));
        if (has_ended && !failure) {
            tasks.start([client = std::move(socket), webhooks](const std::stop_token&) mutable {
                return serve(std::move(client), webhooks);
            });
        } else { // for example, there are too many open files
            asio::steady_timer pause(acceptor.get_executor(), 100ms);
            co_await skein::until(stop, pause.async_wait(asio::use_awaitable));
        }
    }
    acceptor.close();
}

/// The job handler. If it throws, the job is retried.
asio::awaitable<void> deliver(tcp::endpoint receiver, std::string body)
{
    const response reply =
        co_await http_post(co_await connect_to(receiver), "/receiver", std::move(body));
    if (reply.result() != http::status::ok) {
        throw std::runtime_error(std::format("the receiver answered {}", reply.result_int()));
    }
}

/// Acts as two clients. One waits until its webhook has been delivered. The other one is still
/// connected when the shutdown begins, and gets its answer all the same.
asio::awaitable<void> act_as_clients(tcp::endpoint server, skein::database db,
                                     skein::task_group& tasks)
{
    tcp::socket slow = co_await connect_to(server);
    tcp::socket quick = co_await connect_to(server);

    const response first = co_await http_post(std::move(quick), "/webhooks", R"({"order":17})");
    const skein::job_end end = co_await db.results().wait(std::stoll(first.body()));
    std::cout << "job " << first.body() << (end.died_at ? " has died\n" : " is done\n");

    tasks.request_stop();
    const response last = co_await http_post(std::move(slow), "/webhooks", R"({"order":18})");
    std::cout << "job " << last.body() << " waits for the next start\n";
}

/// Throws a coroutine's exception out of `io_context::run`. `asio::detached` would swallow it.
void rethrow(std::exception_ptr failure)
{
    if (failure) {
        std::rethrow_exception(failure);
    }
}

int main()
{
    asio::io_context io;
    const skein::database db("boost_asio.db");
    const skein::queue webhooks = db.queue("webhooks");

    tcp::acceptor acceptor(io, tcp::endpoint(asio::ip::address_v4::loopback(), 0));
    const tcp::endpoint address = acceptor.local_endpoint();
    const auto handler = [address](std::string body) { return deliver(address, std::move(body)); };
    const skein::worker_options options{.concurrency = 8, .time_limit = 10s};

    skein::task_group tasks;
    tasks.start([&](auto stop) { return accept_connections(acceptor, tasks, webhooks, stop); });
    tasks.start([&](auto stop) { return skein::run(webhooks, handler, options, stop); });
    tasks.start([&](auto stop) { return db.maintain(stop); });

    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](boost::system::error_code, int) { tasks.request_stop(); });

    asio::co_spawn(io, tasks.join(), [&](std::exception_ptr failure) {
        signals.cancel(); // lets io.run() return after a stop that no signal has caused
        rethrow(failure);
    });

    asio::co_spawn(io, act_as_clients(address, db, tasks), rethrow);
    io.run();
}
