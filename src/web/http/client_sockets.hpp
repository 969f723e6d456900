#pragma once

#include <asio/execution_context.hpp>
#include <asio/ip/tcp.hpp>

#include <map>

namespace skein::web {

/// The sockets of the server's clients. RESTinio does not read while a request is being answered,
/// so it does not notice that a client has left. Used on the only thread of the server.
class client_sockets final : public asio::execution_context::service {
public:
    using key_type = client_sockets;

    explicit client_sockets(asio::execution_context& context) : service(context) {}

    void add(asio::ip::tcp::socket& socket)
    {
        asio::error_code ignored;
        clients_.try_emplace(&socket, socket.remote_endpoint(ignored));
    }

    /// For a socket that the server has shut down, which would look as if its client had left.
    void ignore(asio::ip::tcp::socket& socket) noexcept
    {
        if (const auto entry = clients_.find(&socket); entry != clients_.end()) {
            entry->second = {};
        }
    }

    void remove(asio::ip::tcp::socket& socket) noexcept { clients_.erase(&socket); }

    /// Whether this client has closed its connection. False for an unknown one.
    [[nodiscard]] bool has_left(const asio::ip::tcp::endpoint& client) const
    {
        for (const auto& [socket, endpoint] : clients_) {
            if (endpoint == client) {
                asio::error_code failure;
                char next = 0;
                static_cast<void>(socket->non_blocking(true, failure));
                socket->receive(asio::buffer(&next, 1), asio::socket_base::message_peek, failure);
                return failure && failure != asio::error::would_block;
            }
        }
        return false;
    }

private:
    void shutdown() override {}

    std::map<asio::ip::tcp::socket*, asio::ip::tcp::endpoint> clients_;
};

} // namespace skein::web
