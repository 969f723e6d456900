#include "http_front.hpp"

#include <restinio/all.hpp>

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>

#include <chrono>
#include <format>
#include <optional>
#include <string>

namespace {

using namespace std::chrono_literals;

using request = restinio::request_handle_t;
using router = restinio::router::express_router_t<>;

struct traits : restinio::default_single_thread_traits_t {
    using request_handler_t = router;
};

void respond(const request& incoming, restinio::http_status_line_t status, const std::string& type,
             const std::string& body)
{
    incoming->create_response(std::move(status))
        .append_header(restinio::http_field::content_type, type)
        .set_body(body)
        .done();
}

void refuse(const request& incoming, restinio::http_status_line_t status, const std::string& reason)
{
    respond(incoming, std::move(status), "text/plain; charset=utf-8", reason + "\n");
}

std::optional<order> parse(const std::string& body)
{
    try {
        return nlohmann::json::parse(body).get<order>();
    } catch (const nlohmann::json::exception&) {
        return std::nullopt;
    }
}

asio::awaitable<void> place(order_book& orders, request incoming)
{
    std::optional<order> parsed = parse(incoming->body());
    if (!parsed) {
        refuse(incoming, restinio::status_bad_request(),
               R"(an order looks like {"item": "wool", "email": "ann@example.org"})");
        co_return;
    }
    const std::int64_t id = co_await orders.place(*std::move(parsed));
    respond(incoming, restinio::status_created(), "application/json",
            nlohmann::json{{"id", id}}.dump());
}

asio::awaitable<void> show(order_book& orders, request incoming, std::int64_t id)
{
    if (const auto found = co_await orders.find(id)) {
        respond(incoming, restinio::status_ok(), "application/json", *found);
    } else {
        refuse(incoming, restinio::status_not_found(), "no such order");
    }
}

using event_response = restinio::response_builder_t<restinio::chunked_output_t>;

/// Writes the events after the last known one. Returns whether the last event was among them.
bool write_events(event_response& response, const std::vector<skein::stream_event>& events,
                  std::int64_t& last)
{
    bool is_over = false;
    for (const skein::stream_event& event : events) {
        response.append_chunk(std::format("id: {}\ndata: {}\n\n", event.offset, event.payload));
        last = event.offset;
        is_over = event.payload.find("emailed") != std::string::npos;
    }
    response.flush();
    return is_over;
}

/// The listener is created before the first read, so that no event falls between the two.
asio::awaitable<void> write_all(order_book& orders, event_response& response, std::int64_t id)
{
    skein::listener changes = co_await orders.watch(id);
    std::int64_t last = 0;
    for (;;) {
        const std::vector<skein::stream_event> events = co_await orders.events(id, last);
        const bool is_over = write_events(response, events, last);
        if (is_over) {
            co_return;
        }
        if (!co_await changes.next_within(15s)) {
            response.append_chunk(": still waiting\n\n"); // otherwise proxies give up
        }
    }
}

/// Server-sent events.
asio::awaitable<void> stream(order_book& orders, request incoming, std::int64_t id)
{
    auto response = incoming->create_response<restinio::chunked_output_t>();
    response.append_header(restinio::http_field::content_type, "text/event-stream");
    try {
        co_await write_all(orders, response, id);
    } catch (const skein::error&) {
        // The service is stopping: clients reconnect.
    }
    response.done();
}

/// Any failure of a request becomes the answer to that request.
template <class Work>
asio::awaitable<void> answer(request incoming, Work work)
{
    std::string problem;
    try {
        co_await std::move(work);
    } catch (const std::exception& failure) {
        problem = failure.what();
    }
    if (!problem.empty()) {
        refuse(incoming, restinio::status_internal_server_error(), problem);
    }
}

/// Text that is not a 64-bit number matches no order.
std::int64_t id_in(const restinio::router::route_params_t& parameters)
{
    try {
        return restinio::cast_to<std::int64_t>(parameters["id"]);
    } catch (const std::exception&) {
        return 0;
    }
}

} // namespace

class http_front::server {
public:
    server(asio::io_context& io, std::uint16_t port, order_book& orders,
           const prometheus_observer& metrics)
        : io_(io), orders_(orders), metrics_(metrics),
          http_(restinio::external_io_context(io),
                restinio::server_settings_t<traits>()
                    .address("127.0.0.1")
                    .port(port)
                    .handle_request_timeout(1h) // events can be watched for this long
                    .acceptor_post_bind_hook([this](asio::ip::tcp::acceptor& bound) {
                        port_ = bound.local_endpoint().port();
                    })
                    .request_handler(routes()))
    {
        http_.open_sync();
    }

    [[nodiscard]] std::uint16_t port() const noexcept { return port_; }
    void stop() { http_.close_sync(); }

private:
    std::unique_ptr<router> routes()
    {
        auto table = std::make_unique<router>();
        table->http_post("/orders", [this](request incoming, auto) {
            return start(incoming, place(orders_, incoming));
        });
        table->http_get("/orders/:id", [this](request incoming, auto parameters) {
            return start(incoming, show(orders_, incoming, id_in(parameters)));
        });
        table->http_get("/orders/:id/events", [this](request incoming, auto parameters) {
            return start(incoming, stream(orders_, incoming, id_in(parameters)));
        });
        table->http_get("/metrics", [this](request incoming, auto) {
            respond(incoming, restinio::status_ok(), "text/plain; version=0.0.4", metrics_.text());
            return restinio::request_accepted();
        });
        table->non_matched_request_handler([](request incoming) {
            refuse(incoming, restinio::status_not_found(), "no such page");
            return restinio::request_accepted();
        });
        return table;
    }

    restinio::request_handling_status_t start(const request& incoming, asio::awaitable<void> work)
    {
        asio::co_spawn(io_, answer(incoming, std::move(work)), asio::detached);
        return restinio::request_accepted();
    }

    asio::io_context& io_;
    order_book& orders_;
    const prometheus_observer& metrics_;
    std::uint16_t port_ = 0;
    restinio::http_server_t<traits> http_;
};

http_front::http_front(asio::io_context& io, std::uint16_t port, order_book& orders,
                       const prometheus_observer& metrics)
    : server_(std::make_unique<server>(io, port, orders, metrics))
{
}

http_front::~http_front() = default;

std::uint16_t http_front::port() const
{
    return server_->port();
}

void http_front::stop()
{
    server_->stop();
}
