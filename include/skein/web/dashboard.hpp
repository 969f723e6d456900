#pragma once

#include <skein/asio.hpp>
#include <skein/database.hpp>
#include <skein/export.hpp>
#include <skein/web/dashboard_options.hpp>

#include <restinio/request_handler.hpp>

#include <memory>
#include <string>
#include <string_view>

namespace skein::web {
class dashboard_owner;
} // namespace skein::web

namespace skein::web::inline v1_0 {

/// The dashboard as a request handler for a RESTinio server of your own:
///
///     const skein::web::dashboard queues(io.get_executor(), db);
///     const auto handle = [queues](const restinio::request_handle_t& request) {
///         const bool is_dashboard = request->header().path().starts_with("/queues/");
///         return is_dashboard ? queues(request) : serve(request);
///     };
///
/// It answers under any path that ends with a slash, here http://…/queues/. A program without
/// RESTinio starts a `server` instead.
///
/// `metrics` below that path serves the metrics for Prometheus. `healthz` needs no secret, and has
/// the status 200 if the database answers, otherwise 503.
///
/// Link `skein::web` for it. Your server sets the limits on connections, headers and bodies, as
/// well as TLS. Its `handle_request_timeout` must be longer than 15 s, or pages stop updating
/// themselves.
///
/// The dashboard refreshes its data after each commit of any process, at most once a second. Its
/// charts show `database::history`. Each refresh costs as much as `database::inspect`, and the
/// dashboard spends at most a tenth of the time refreshing.
///
/// This class is a handle, which is cheap to copy and safe to use from any thread. It stops
/// watching the database when its last copy is destroyed.
class SKEIN_EXPORT dashboard {
public:
    /// Begins to watch a database.
    ///
    /// `executor`: where the dashboard runs. Its context must outlive this object, and may have
    /// many threads.
    /// `db`: stays open as long as this object exists.
    /// Throws: `errc::invalid_argument` for invalid options.
    dashboard(const asio::any_io_executor& executor, database db, dashboard_options options = {});

    /// Answers a request from a viewer who authenticates with the secret link; see `query`.
    ///
    /// Returns: at once, always `restinio::request_accepted()`. The response is sent
    /// asynchronously.
    restinio::request_handling_status_t operator()(const restinio::request_handle_t& request) const;

    /// Answers a request from a user whom your service has authenticated. No secret link is needed.
    ///
    /// `who`: what that viewer may do.
    /// `user`: the name in `dashboard_options::audit_log`.
    restinio::request_handling_status_t operator()(const restinio::request_handle_t& request,
                                                   access who, std::string_view user = {}) const;

    /// Returns the query string that grants access when you append it to the dashboard's address:
    /// "?token=" and a secret. See `dashboard_options::token`. The browser keeps the secret in a
    /// cookie.
    ///
    /// `who`: `access::read`, or `access::change`.
    [[nodiscard]] std::string query(access who) const;

private:
    std::shared_ptr<const dashboard_owner> owner_;
};

} // namespace skein::web::inline v1_0
