#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace skein::web {

/// Returns 130 random bits as letters and digits.
[[nodiscard]] std::string make_secret();

/// Returns whether `make_secret` may have made this name, possibly before a restart.
[[nodiscard]] bool looks_like_secret(std::string_view name) noexcept;

[[nodiscard]] bool equals_in_constant_time(std::string_view a, std::string_view b) noexcept;

/// Leads a signed-in browser from a link without the secret folder, such as that of an alert, to
/// the folder in which it has its cookie.
///
/// The browser keeps a ticket in its local storage, which other ports of the host cannot read. It
/// does not keep the folder's name there, because a server that takes over the port later could
/// then obtain the cookie. A ticket gives no access, and is worthless once the dashboard has ended.
class folder_tickets {
public:
    /// Returns the ticket for the folder of an authenticated request; empty unless the folder is a
    /// secret one. With fixed tokens, the folders of earlier runs are still in use.
    /// Readers and editors each have a limited number of tickets, after which the result is empty.
    [[nodiscard]] std::string issue(std::string_view folder, bool may_change);

    /// Returns the folder of a ticket; empty if the ticket is unknown.
    [[nodiscard]] std::string folder_of(std::string_view ticket) const;

private:
    struct issued_ticket {
        std::string folder;
        std::string ticket;
        bool may_change;
    };
    std::vector<issued_ticket> issued_;
};

} // namespace skein::web
