#include "postgres/wire/host_list.hpp"

#include <skein/asio.hpp>

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <memory>
#include <string_view>

#include SKEIN_ASIO_HEADER(io_context.hpp)
#include SKEIN_ASIO_HEADER(ip/tcp.hpp)

namespace skein::postgres {

namespace {

/// Empty if it is not set. The member `compiled` is libpq's default.
std::string setting_of(PGconn* connection, std::string_view keyword,
                       char* PQconninfoOption::* member = &PQconninfoOption::val)
{
    const std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> options(
        PQconninfo(connection), PQconninfoFree);
    const PQconninfoOption* option = options.get();
    while (option != nullptr && option->keyword != nullptr && option->keyword != keyword) {
        ++option;
    }
    return option != nullptr && option->*member != nullptr ? option->*member : "";
}

std::vector<std::string> split(const std::string& list)
{
    return absl::StrSplit(list, ',');
}

/// The last element stands for missing ones: a single port applies to all hosts.
const std::string& element(const std::vector<std::string>& list, std::size_t index)
{
    return list[std::min(index, list.size() - 1)];
}

bool is_current(const host& entry, const PGconn* connection)
{
    const std::string_view port = PQport(connection); // empty if it is the default
    return (entry.name.empty() ? entry.address : entry.name) == PQhost(connection) &&
           (entry.name.empty() || entry.address.empty() ||
            entry.address == PQhostaddr(connection)) &&
           (port.empty() || entry.port == port);
}

std::vector<std::string> addresses_of(const std::string& name)
{
    asio::io_context context;
    asio_error_code ignored;
    std::vector<std::string> addresses;
    for (const auto& found : asio::ip::tcp::resolver(context).resolve(
             name, "", asio::ip::resolver_base::flags(), ignored)) {
        addresses.push_back(found.endpoint().address().to_string());
    }
    return addresses;
}

} // namespace

host_list::host_list(PGconn* connection)
{
    const std::vector<std::string> names = split(setting_of(connection, "host"));
    const std::vector<std::string> addresses = split(setting_of(connection, "hostaddr"));
    const std::vector<std::string> ports = split(setting_of(connection, "port"));
    for (std::size_t index = 0; index != std::max(names.size(), addresses.size()); ++index) {
        // libpq would ignore a list of one empty port, and fall back on the whole list.
        const std::string& port = element(ports, index);
        hosts_.push_back(
            {element(names, index), element(addresses, index),
             port.empty() ? setting_of(connection, "port", &PQconninfoOption::compiled) : port});
    }
}

void host_list::split_current(const PGconn* connection)
{
    const auto current = std::ranges::find_if(
        hosts_, [&](const host& entry) { return is_current(entry, connection); });
    const std::string_view tried = PQhostaddr(connection); // empty for a Unix socket
    if (current == hosts_.end() || !current->address.empty() || tried.empty()) {
        return;
    }
    const std::vector<std::string> addresses = addresses_of(current->name);
    if (addresses.size() < 2 || std::ranges::count(addresses, tried) == 0) {
        return;
    }
    const host whole = std::move(*current);
    auto place = hosts_.erase(current);
    for (const std::string& address : addresses) {
        place = hosts_.insert(place, {whole.name, address, whole.port}) + 1;
    }
}

void host_list::remove_current(const PGconn* connection)
{
    const auto current = std::ranges::find_if(
        hosts_, [&](const host& entry) { return is_current(entry, connection); });
    if (current != hosts_.end()) {
        hosts_.erase(current);
    }
}

std::string host_list::join(std::string host::* member) const
{
    std::string list;
    for (const host& entry : hosts_) {
        list += (&entry == hosts_.data() ? "" : ",") + entry.*member;
    }
    return list;
}

std::optional<std::chrono::nanoseconds> connect_timeout_of(PGconn* connection)
{
    int seconds = 0;
    if (!absl::SimpleAtoi(setting_of(connection, "connect_timeout"), &seconds) || seconds <= 0) {
        return std::nullopt;
    }
    return std::chrono::seconds(seconds);
}

} // namespace skein::postgres
