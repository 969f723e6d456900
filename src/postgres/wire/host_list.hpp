#pragma once

#include <libpq-fe.h>

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace skein::postgres {

/// One of the hosts that a connection string may name, as in "host=a,b port=5432,5433".
struct host {
    std::string name;
    std::string address; ///< its `hostaddr`
    std::string port;
};

/// The hosts that libpq tries one after the other.
///
/// libpq applies `connect_timeout` only in its blocking calls. In the others, a host that accepts a
/// connection and never answers keeps it from trying the rest, so `connection` removes that host.
class host_list {
public:
    host_list() = default;

    /// The hosts of a connection, from its string, the environment or a service file.
    explicit host_list(PGconn* connection);

    /// At least 1 for a connection.
    [[nodiscard]] std::size_t size() const noexcept { return hosts_.size(); }

    /// If the name that the connection is trying has several addresses, lists each as a host. It
    /// blocks for the lookup, as libpq has done.
    void split_current(const PGconn* connection);

    /// Leaves out the host that the connection is trying.
    void remove_current(const PGconn* connection);

    // Comma-separated lists, as libpq takes them.

    [[nodiscard]] std::string names() const { return join(&host::name); }
    [[nodiscard]] std::string addresses() const { return join(&host::address); }
    [[nodiscard]] std::string ports() const { return join(&host::port); }

private:
    [[nodiscard]] std::string join(std::string host::* member) const;

    std::vector<host> hosts_;
};

/// The `connect_timeout` of a connection, if it has one.
[[nodiscard]] std::optional<std::chrono::nanoseconds> connect_timeout_of(PGconn* connection);

} // namespace skein::postgres
