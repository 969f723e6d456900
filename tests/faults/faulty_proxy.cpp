#include "faults/faulty_proxy.hpp"

#include "support/postgres_server.hpp"

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/local/stream_protocol.hpp>
#include <asio/redirect_error.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/write.hpp>

#include <string_view>

namespace skein::faults {

namespace {

asio::local::stream_protocol::endpoint socket_of_server()
{
    const std::string words = support::postgres_connection().substr(std::size("host=") - 1);
    return {words.substr(0, words.find(' ')) + "/.s.PGSQL.5432"};
}

/// From BindComplete to ReadyForQuery.
bool is_whole_answer(std::string_view packet)
{
    using namespace std::string_view_literals;
    return packet.starts_with("2\0\0\0\4"sv) && packet.ends_with("Z\0\0\0\5I"sv);
}

} // namespace

faulty_proxy::faulty_proxy(network_fault fault) : fault_(fault)
{
    asio::co_spawn(thread_, accept(), asio::detached);
}

faulty_proxy::~faulty_proxy()
{
    thread_.stop();
    thread_.join();
}

std::string faulty_proxy::connection() const
{
    return support::postgres_connection() +
           " sslmode=disable gssencmode=disable host=127.0.0.1 port=" + std::to_string(port_);
}

asio::awaitable<void> faulty_proxy::accept()
{
    while (true) {
        asio::ip::tcp::socket next = co_await door_.async_accept(asio::use_awaitable);
        next.set_option(asio::ip::tcp::no_delay(true));
        const auto client = std::make_shared<socket>(std::move(next));
        const auto server = std::make_shared<socket>(thread_);
        server->connect(socket_of_server());
        asio::co_spawn(thread_, pass(client, server), asio::detached);
        asio::co_spawn(thread_, pass(server, client), asio::detached);
    }
}

asio::awaitable<void> faulty_proxy::pass(std::shared_ptr<socket> from, std::shared_ptr<socket> to)
{
    std::string room(65536, '\0');
    asio::error_code failure;
    for (bool goes_on = true; goes_on && !failure;) {
        const std::size_t size = co_await from->async_read_some(
            asio::buffer(room), asio::redirect_error(asio::use_awaitable, failure));
        std::string packet = room.substr(0, size);
        goes_on = co_await send(std::move(packet), to);
    }
    from->close();
    to->close();
}

/// Returns whether the connection goes on.
asio::awaitable<bool> faulty_proxy::send(std::string packet, std::shared_ptr<socket> to)
{
    asio::error_code failure;
    auto quietly = asio::redirect_error(asio::use_awaitable, failure);
    const bool counts = fault_ == network_fault::repeat ? is_whole_answer(packet) : !packet.empty();
    const bool is_struck = counts && left_-- == 0;
    if (is_struck && fault_ == network_fault::repeat) {
        packet += packet;
    } else if (is_struck) {
        const std::size_t first = fault_ == network_fault::cut ? 0 : packet.size() / 2;
        co_await asio::async_write(*to, asio::buffer(packet, first), quietly);
        if (fault_ != network_fault::delay) {
            co_return false;
        }
        packet.erase(0, first);
        asio::steady_timer later(thread_, std::chrono::milliseconds{10});
        co_await later.async_wait(quietly);
    }
    co_await asio::async_write(*to, asio::buffer(packet), quietly);
    co_return !failure;
}

} // namespace skein::faults
