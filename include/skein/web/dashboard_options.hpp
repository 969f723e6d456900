#pragma once

#include <skein/database.hpp>
#include <skein/inspection/finding.hpp>
#include <skein/log.hpp>

#include <functional>
#include <string>
#include <vector>

namespace skein::web::inline v1_0 {

/// What a viewer of the dashboard may do.
enum class access {
    none,   ///< nothing: gets a page that asks for the link
    read,   ///< sees everything; but see `dashboard_options::hides_payloads`
    change, ///< also retries, cancels, pauses and so on
};

/// Who may use a dashboard, and what it shows and logs.
struct dashboard_options {
    /// The names of the host that browsers may use, such as "queues.example.org", in lower case and
    /// without a port. `localhost` and addresses such as 127.0.0.1 are always accepted. Requests to
    /// other names are refused, since a foreign page could have sent them (DNS rebinding).
    std::vector<std::string> hosts = {};

    /// Makes the dashboard read-only for all viewers.
    bool read_only = false;

    /// The secrets for `access::change` and `access::read`: at least 16 characters, and different
    /// from each other. Empty: a random secret for each dashboard. A browser passes the secret in
    /// its link, see `server::link`; a program sends `Authorization: Bearer` and the secret.
    std::string token = {};
    std::string read_token = {};

    /// The header in which an authenticating proxy names the user, such as "X-Forwarded-User". A
    /// request with this header needs no secret. So the proxy must set it on every request, and
    /// nobody else may be able to reach the dashboard. Empty: no header is trusted.
    std::string user_header = {};

    /// The users of the authenticating proxy who get `access::change`; the others may read. Empty:
    /// every user may make changes.
    std::vector<std::string> editors = {};

    /// Whether viewers with `access::read` can neither see nor search payloads, results, headers
    /// and unique keys. They still see names, concurrency keys, kinds and errors.
    bool hides_payloads = false;

    /// The thresholds at which the dashboard shows a warning or an error.
    check_options thresholds = {};

    /// Receives a line for each change, on the server's thread:
    /// `user="ann" from="10.0.0.7" action="redrive" target="queue mail: all state=dead" count=3`. A
    /// bulk action also logs a line when it starts. Wrong tokens are logged too: the first, the
    /// tenth, the hundredth and so on in each minute. Every page waits while this function runs.
    /// Empty: `std::cerr`.
    log_function audit_log = {};

    /// Opens the database again after its file was replaced, for example by a restore. The
    /// dashboard closes the old database, and calls this on its thread until the new one can be
    /// read. It may throw `skein::error`. Empty: all pages continue reporting
    /// `errc::file_replaced`.
    std::function<database()> reopen = {};
};

} // namespace skein::web::inline v1_0
