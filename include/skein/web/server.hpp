#pragma once

#include <skein/database.hpp>
#include <skein/export.hpp>
#include <skein/web/dashboard_options.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

namespace skein::web::inline v1_0 {

/// Where a `server` listens.
struct server_options {
    /// An address of this machine. With any but a loopback address, others on the network can read
    /// what the browser sends, the secret included: put a proxy with TLS in front.
    std::string address = "127.0.0.1";

    std::uint16_t port = 8080; ///< 0 chooses a free port

    /// The maximum number of connections. Each open page needs one, for up to 25 pages of readers
    /// and 25 of editors. At the limit, a new connection replaces the one that has waited longest
    /// for a request; if all connections are busy, the new one is closed at once.
    std::size_t connections = 100;
};

/// The dashboard in an HTTP server of its own, on a thread of its own:
///
///     const skein::web::server dashboard(db, {.port = 8080});
///     std::cout << dashboard.link(skein::web::access::change) << '\n';
///
/// Link `skein::web` for it. The path `/metrics` serves the metrics for Prometheus. `/healthz`
/// needs no secret, and has the status 200 if the database answers, otherwise 503.
///
/// The dashboard refreshes its data after each commit of any process, at most once a second. Each
/// refresh costs as much as `database::inspect`, and the dashboard spends at most a tenth of the
/// time refreshing.
///
/// The server refuses URLs and headers above 64 kB, and bodies above 1 MB. It closes connections
/// that take longer than 15 s to send a request or to receive a response.
///
/// Stability: provisional, like everything in `skein::web`.
class SKEIN_EXPORT server {
public:
    /// Starts to listen.
    ///
    /// `db`: stays open as long as this object exists.
    /// Throws: `std::system_error` if it cannot listen there, and for an invalid address;
    /// `errc::invalid_argument` for invalid `dashboard_options`.
    explicit server(database db, const server_options& options = {},
                    dashboard_options dashboard = {});

    /// Closes all connections. A database operation that has begun either completes, or is rolled
    /// back as a whole.
    ~server();
    server(const server&) = delete;
    server& operator=(const server&) = delete;

    /// Returns the address for a browser, with the secret that lets it in. The browser keeps
    /// the secret in a cookie. See `dashboard_options::token`.
    ///
    /// `who`: `access::read`, or `access::change`.
    [[nodiscard]] std::string link(access who) const;

private:
    class running;

    std::unique_ptr<running> running_;
};

} // namespace skein::web::inline v1_0
