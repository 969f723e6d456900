#pragma once

#include "web/http/request.hpp"

#include <skein/web/dashboard_options.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::web {

/// Authenticates requests, and protects against cross-site requests and DNS rebinding.
class guard {
public:
    /// Throws `errc::invalid_argument`.
    explicit guard(dashboard_options options);

    [[nodiscard]] const dashboard_options& options() const noexcept { return options_; }

    /// Returns the secret that gives this access.
    [[nodiscard]] const std::string& secret(access rights) const noexcept;

    /// Returns what the sender of a secret may do.
    [[nodiscard]] access access_by(std::string_view secret) const noexcept;

    /// Returns what a request may do, by its user, its cookies or its bearer token.
    [[nodiscard]] access access_of(const request& incoming) const;

    /// Returns whether a request has an invalid token in its link, a cookie or a header.
    [[nodiscard]] bool has_wrong_token(const request& incoming) const;

    /// Returns the secret folder that holds the pages for this access.
    ///
    /// Browsers send a cookie to every port of its host, and so to other servers. Only its path can
    /// restrict it. So the cookie belongs to a folder whose name is a secret, too.
    [[nodiscard]] const std::string& folder(access rights) const noexcept;

    /// Returns whether this is the name of a secret folder.
    [[nodiscard]] bool is_folder(std::string_view name) const noexcept;

    /// Returns the cookie that lets a browser in, for a request in its folder. Browsers never send
    /// it when another site has started the request, and show it to no script.
    [[nodiscard]] std::string cookie(const request& incoming) const;

    /// Returns why a request is refused regardless of its sender; nothing if it is acceptable.
    [[nodiscard]] std::optional<std::string> refusal_reason(const request& incoming) const;

private:
    /// Reduces an access to reading if the dashboard is read-only.
    [[nodiscard]] access limited(access rights) const noexcept
    {
        return options_.read_only && rights == access::change ? access::read : rights;
    }

    [[nodiscard]] bool is_known(std::string_view host) const;

    dashboard_options options_;
    std::string read_secret_;
    std::string change_secret_;
    std::string read_folder_;
    std::string change_folder_;
};

} // namespace skein::web
