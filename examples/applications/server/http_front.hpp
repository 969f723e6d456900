#pragma once

#include "orders.hpp"

#include "../../operations/prometheus_observer.hpp"

#include <asio/io_context.hpp>

#include <cstdint>
#include <memory>

/// The service's HTTP interface, on the same io_context as everything else:
///
///     POST /orders              {"item": "wool", "email": "ann@example.org"} -> 201 {"id": 7}
///     GET  /orders/7            the order, or 404
///     GET  /orders/7/events     its changes as server-sent events, until it is emailed
///     GET  /metrics             what the database does, for Prometheus
class http_front {
public:
    /// Serves on 127.0.0.1; port 0 means any free port. The arguments must outlive this object.
    http_front(asio::io_context& io, std::uint16_t port, order_book& orders,
               const prometheus_observer& metrics);
    ~http_front();

    [[nodiscard]] std::uint16_t port() const;

    /// Accepts no more connections.
    void stop();

private:
    class server;
    std::unique_ptr<server> server_;
};
