#include "web/http/secrets.hpp"

#include <algorithm>
#include <cstddef>
#include <random>

namespace skein::web {

namespace {

// assets/tickets.js recognizes a secret folder by these, too.
constexpr std::string_view secret_digits = "0123456789abcdefghijkmnpqrstuvwx"; // 5 bits each
constexpr std::size_t secret_length = 26;

} // namespace

std::string make_secret()
{
    std::random_device source;
    std::string secret;
    for (std::size_t i = 0; i < secret_length; ++i) {
        secret += secret_digits[source() % secret_digits.size()];
    }
    return secret;
}

bool looks_like_secret(std::string_view name) noexcept
{
    return name.size() == secret_length && name.find_first_not_of(secret_digits) == name.npos;
}

bool equals_in_constant_time(std::string_view a, std::string_view b) noexcept
{
    unsigned int difference = a.size() == b.size() ? 0 : 1;
    for (std::size_t i = 0; i < std::min(a.size(), b.size()); ++i) {
        difference |= static_cast<unsigned char>(a[i]) ^ static_cast<unsigned char>(b[i]);
    }
    return difference == 0;
}

std::string folder_tickets::issue(std::string_view folder, bool may_change)
{
    constexpr std::ptrdiff_t max_tickets = 100;
    if (!looks_like_secret(folder)) {
        return {};
    }
    for (const issued_ticket& known : issued_) {
        if (equals_in_constant_time(known.folder, folder)) {
            return known.ticket;
        }
    }
    if (std::ranges::count(issued_, may_change, &issued_ticket::may_change) == max_tickets) {
        return {};
    }
    issued_.push_back({std::string(folder), make_secret(), may_change});
    return issued_.back().ticket;
}

std::string folder_tickets::folder_of(std::string_view ticket) const
{
    const auto match = std::ranges::find_if(issued_, [ticket](const issued_ticket& known) {
        return equals_in_constant_time(known.ticket, ticket);
    });
    return match == issued_.end() ? std::string() : match->folder;
}

} // namespace skein::web
