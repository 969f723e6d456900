#include <skein/web/server.hpp>

#include "text/percent_codes.hpp"
#include "web/exchange.hpp"

#include <asio/detail/signal_blocker.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/address.hpp>
#include <restinio/all.hpp>

#include <algorithm>
#include <chrono>
#include <deque>
#include <set>
#include <thread>
#include <utility>
#include <variant>

namespace skein::web {

namespace {

/// The sockets of a context that wait for their client, the longest-waiting first.
class idle_sockets final : public asio::execution_context::service {
public:
    using key_type = idle_sockets;

    explicit idle_sockets(asio::execution_context& context)
        : service(context), clients(asio::use_service<client_sockets>(context))
    {
    }

    client_sockets& clients;

    /// `direction`: what an eviction shuts down. A socket that is listed keeps its place.
    void add(asio::ip::tcp::socket& socket, asio::socket_base::shutdown_type direction)
    {
        if (!std::ranges::contains(entries_, &socket, &entry::socket)) {
            entries_.push_back({&socket, direction});
        }
    }

    void remove(asio::ip::tcp::socket& socket) noexcept
    {
        std::erase_if(entries_, [&](const entry& idle) { return idle.socket == &socket; });
    }

    /// Shuts the first one down, so that RESTinio closes it. Returns false if there is none.
    bool evict() noexcept
    {
        if (entries_.empty()) {
            return false;
        }
        asio::error_code ignored;
        static_cast<void>(entries_.front().socket->shutdown(entries_.front().direction, ignored));
        clients.ignore(*entries_.front().socket);
        entries_.pop_front();
        return true;
    }

private:
    struct entry {
        asio::ip::tcp::socket* socket;
        asio::socket_base::shutdown_type direction;
    };

    void shutdown() override {}

    std::deque<entry> entries_;
};

/// A socket that counts as idle from a read until the next write, and while a write waits for the
/// client. RESTinio moves it only before its first read.
class evictable_socket : public asio::ip::tcp::socket {
public:
    explicit evictable_socket(asio::io_context& context)
        : basic_stream_socket(context),
          idle_(&asio::use_service<idle_sockets>(static_cast<asio::execution_context&>(context)))
    {
    }
    evictable_socket(evictable_socket&&) noexcept = default;
    ~evictable_socket()
    {
        idle_->remove(*this);
        idle_->clients.remove(*this);
    }

    template <class Buffers, class Handler>
    void async_read_some(const Buffers& buffers, Handler&& handler)
    {
        idle_->add(*this, shutdown_receive); // a request that has arrived is still answered
        idle_->clients.add(*this);
        is_reading_ = true;
        auto on_read = [this, handler = std::forward<Handler>(handler)](
                           const asio::error_code& failure, std::size_t size) mutable {
            is_reading_ = false;
            handler(failure, size);
        };
        basic_stream_socket::async_read_some(buffers, std::move(on_read));
    }

    template <class Buffers, class Handler>
    void async_write_some(const Buffers& buffers, Handler&& handler)
    {
        idle_->remove(*this);
        idle_->add(*this, shutdown_both);
        auto on_written = [this, handler = std::forward<Handler>(handler)](
                              const asio::error_code& failure, std::size_t size) mutable {
            idle_->remove(*this);
            // After an immediate answer, RESTinio starts its next read before the write ends.
            if (is_reading_) {
                idle_->add(*this, shutdown_receive);
            }
            handler(failure, size);
        };
        basic_stream_socket::async_write_some(buffers, std::move(on_written));
    }

private:
    idle_sockets* idle_;
    bool is_reading_ = false;
};

/// Limits the connections. Idle ones give way, or anybody could lock everybody out.
class connection_gate {
public:
    connection_gate(std::size_t limit, asio::execution_context& context)
        : limit_(limit), idle_(asio::use_service<idle_sockets>(context))
    {
    }

    restinio::ip_blocker::inspection_result_t
    inspect(const restinio::ip_blocker::incoming_info_t& /*from*/) const noexcept
    {
        // An evicted connection may stay open for its answer, so evictions need a bound too.
        const bool has_room = open_.size() < limit_ || (open_.size() / 2 < limit_ && idle_.evict());
        return has_room ? restinio::ip_blocker::allow() : restinio::ip_blocker::deny();
    }

    void state_changed(const restinio::connection_state::notice_t& notice)
    {
        using namespace restinio::connection_state;
        if (std::holds_alternative<accepted_t>(notice.cause())) {
            open_.insert(notice.connection_id());
        } else if (std::holds_alternative<closed_t>(notice.cause())) {
            open_.erase(notice.connection_id());
        }
    }

private:
    std::size_t limit_;
    idle_sockets& idle_;
    std::set<restinio::connection_id_t> open_;
};

struct traits : restinio::default_single_thread_traits_t {
    using stream_socket_t = evictable_socket;
    using ip_blocker_t = connection_gate;
    using connection_state_listener_t = connection_gate;
};

} // namespace

class server::running {
public:
    running(skein::database db, const server_options& options, dashboard_options access_options)
        : address_(asio::ip::make_address(options.address)),
          monitor_(std::make_shared<monitor>(io_.get_executor(), std::move(db),
                                             std::move(access_options))),
          http_(restinio::external_io_context(io_), settings(options))
    {
        http_.open_sync();
        monitor_->start();
        const asio::detail::signal_blocker for_new_thread; // signals belong to the user's threads
        thread_ = std::thread([this] { io_.run(); });
    }

    ~running()
    {
        io_.stop();
        thread_.join();
    }
    running(const running&) = delete;
    running& operator=(const running&) = delete;

    [[nodiscard]] std::string link(access rights) const
    {
        // A server that listens on all addresses is reachable on the loopback address.
        const asio::ip::address reachable =
            !address_.is_unspecified() ? address_
            : address_.is_v6()         ? asio::ip::address(asio::ip::address_v6::loopback())
                                       : asio::ip::address(asio::ip::address_v4::loopback());
        const std::string host =
            reachable.is_v6() ? '[' + reachable.to_string() + ']' : reachable.to_string();
        return "http://" + host + ':' + std::to_string(port_) +
               "/?token=" + text::percent_encoded(monitor_->guard.secret(rights));
    }

private:
    restinio::server_settings_t<traits> settings(const server_options& options)
    {
        using namespace std::chrono_literals;
        const auto gate = std::make_shared<connection_gate>(options.connections, io_);
        asio::execution_context& context = io_;
        const auto handle = [this, &context](const restinio::request_handle_t& incoming) {
            begin_exchange(monitor_, asio::use_service<client_sockets>(context), incoming);
            return restinio::request_accepted();
        };
        restinio::server_settings_t<traits> result;
        result.address(address_)
            .port(options.port)
            .protocol(address_.is_v6() ? asio::ip::tcp::v6() : asio::ip::tcp::v4())
            .request_handler(handle)
            .ip_blocker(gate)
            .connection_state_listener(gate)
            .incoming_http_msg_limits(restinio::incoming_http_msg_limits_t{}
                                          .max_url_size(64'000)
                                          .max_field_name_size(256)
                                          .max_field_value_size(16'000)
                                          .max_field_count(100)
                                          // Beyond this, RESTinio hangs up without an answer.
                                          .max_body_size(8 * max_form_size))
            .read_next_http_message_timelimit(15s)
            .write_http_response_timelimit(15s)
            .handle_request_timeout(60s)
            .acceptor_post_bind_hook(
                [this](asio::ip::tcp::acceptor& bound) { port_ = bound.local_endpoint().port(); });
        return result;
    }

    asio::ip::address address_;
    std::uint16_t port_ = 0;
    asio::io_context io_{1};
    std::shared_ptr<monitor> monitor_; ///< its coroutines are destroyed with the context
    restinio::http_server_t<traits> http_;
    std::thread thread_;
};

server::server(skein::database db, const server_options& options, dashboard_options dashboard)
    : running_(std::make_unique<running>(std::move(db), options, std::move(dashboard)))
{
}

server::~server() = default;

std::string server::link(access rights) const
{
    return running_->link(rights);
}

} // namespace skein::web
