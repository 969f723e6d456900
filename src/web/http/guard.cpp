#include "web/http/guard.hpp"

#include "text/percent_codes.hpp"
#include "text/typed_values.hpp"
#include "web/http/secrets.hpp"

#include <skein/error.hpp>

#include <asio/ip/address.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

namespace skein::web {

namespace {

std::string checked_secret(const std::string& option, const std::string& secret)
{
    constexpr std::size_t min_length = 16;
    if (!secret.empty() && secret.size() < min_length) {
        throw error(errc::invalid_argument,
                    option + ": too short; 16 characters or more are accepted");
    }
    return secret.empty() ? make_secret() : secret;
}

/// Splits "[::1]:8080" and "localhost:8080".
std::pair<std::string, std::string> host_and_port(std::string_view authority)
{
    const std::size_t end_of_address = authority.rfind(']');
    const std::size_t colon = authority.rfind(':');
    const bool has_port =
        colon != authority.npos && (end_of_address == authority.npos || colon > end_of_address);
    std::string_view host = authority.substr(0, has_port ? colon : authority.npos);
    if (host.starts_with('[') && host.ends_with(']')) {
        host = host.substr(1, host.size() - 2);
    }
    return {text::in_lower_case(host), has_port ? std::string(authority.substr(colon + 1)) : ""};
}

/// The name includes the port, because all ports of a host share cookies, and each may have a
/// dashboard.
std::string cookie_name(std::string_view host)
{
    return "skein_" + text::percent_encoded(host_and_port(host).second);
}

} // namespace

guard::guard(dashboard_options options)
    : options_(std::move(options)), read_secret_(checked_secret("read_token", options_.read_token)),
      change_secret_(checked_secret("token", options_.token)), read_folder_(make_secret()),
      change_folder_(make_secret())
{
    if (read_secret_ == change_secret_) {
        throw error(errc::invalid_argument, "read_token: equal to token; another one is accepted");
    }
    if (!options_.editors.empty() && options_.user_header.empty()) {
        throw error(errc::invalid_argument, "editors: accepted only together with user_header");
    }
}

const std::string& guard::secret(access rights) const noexcept
{
    return limited(rights) == access::change ? change_secret_ : read_secret_;
}

const std::string& guard::folder(access rights) const noexcept
{
    return limited(rights) == access::change ? change_folder_ : read_folder_;
}

bool guard::is_folder(std::string_view name) const noexcept
{
    return equals_in_constant_time(name, read_folder_) ||
           equals_in_constant_time(name, change_folder_);
}

access guard::access_by(std::string_view secret) const noexcept
{
    if (equals_in_constant_time(secret, change_secret_)) {
        return limited(access::change);
    }
    return equals_in_constant_time(secret, read_secret_) ? access::read : access::none;
}

access guard::access_of(const request& incoming) const
{
    if (!incoming.user.empty()) {
        const bool is_editor =
            options_.editors.empty() || std::ranges::count(options_.editors, incoming.user) != 0;
        return limited(is_editor ? access::change : access::read);
    }
    constexpr std::string_view bearer = "bearer ";
    access best = text::in_lower_case(incoming.authorization).starts_with(bearer)
                      ? access_by(incoming.authorization.substr(bearer.size()))
                      : access::none;
    const std::string name = cookie_name(incoming.host) + '=';
    std::string_view rest = incoming.cookies;
    while (!rest.empty()) {
        std::string_view entry = rest.substr(0, rest.find(';'));
        rest.remove_prefix(std::min(rest.size(), entry.size() + 1));
        entry.remove_prefix(std::min(entry.size(), entry.find_first_not_of(' ')));
        if (entry.starts_with(name)) {
            best = std::max(best, access_by(text::percent_decoded(entry.substr(name.size()))));
        }
    }
    return best;
}

bool guard::has_wrong_token(const request& incoming) const
{
    if (incoming.query.find("token")) {
        return access_by(incoming.query["token"]) == access::none;
    }
    const bool has_cookie = incoming.cookies.contains(cookie_name(incoming.host) + '=');
    return (has_cookie || !incoming.authorization.empty()) && access_of(incoming) == access::none;
}

std::string guard::cookie(const request& incoming) const
{
    // Without a path it gets the folder of the request, as the browser knows it behind any proxy.
    return cookie_name(incoming.host) + '=' +
           text::percent_encoded(secret(access_by(incoming.query["token"]))) +
           "; HttpOnly; SameSite=Strict" + (incoming.came_over_tls ? "; Secure" : "");
}

std::optional<std::string> guard::refusal_reason(const request& incoming) const
{
    if (!is_known(host_and_port(incoming.host).first)) {
        return "The dashboard does not know this host name. To allow it, add it to --host or "
               "dashboard_options::hosts.";
    }
    // Browsers send Sec-Fetch-Site to HTTPS and to localhost. No page can forge it.
    if (incoming.method == "GET" || incoming.fetch_site == "same-origin") {
        return std::nullopt;
    }
    const std::size_t scheme = incoming.origin.find("://");
    if (scheme == std::string::npos || text::in_lower_case(incoming.origin.substr(scheme + 3)) !=
                                           text::in_lower_case(incoming.host)) {
        return "Only the dashboard's own pages may change something. This form was sent from '" +
               incoming.origin + "' to the host '" + incoming.host +
               "'. A proxy must pass the Host header on with its port; in nginx: proxy_set_header "
               "Host $http_host;";
    }
    return std::nullopt;
}

/// IP addresses are always accepted, because DNS rebinding needs a name.
bool guard::is_known(std::string_view host) const
{
    asio::error_code is_name;
    asio::ip::make_address(std::string(host), is_name);
    return !is_name || host == "localhost" || host.ends_with(".localhost") ||
           std::ranges::contains(options_.hosts, host);
}

} // namespace skein::web
