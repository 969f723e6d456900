#pragma once

#include <algorithm>
#include <array>
#include <cctype>
#include <string>
#include <string_view>
#include <utility>

namespace skein::text {

/// The scheme of a URL, such as "postgresql" or "jdbc:postgresql"; empty if it is no URL.
[[nodiscard]] inline std::string_view scheme_of(std::string_view name)
{
    name.remove_prefix(std::min(name.size(), name.find_first_not_of(" \t\r\n\"'")));
    const bool is_mistyped = name.starts_with("postgres:") || name.starts_with("postgresql:");
    const std::string_view scheme = name.substr(0, name.find(is_mistyped ? ":" : "://"));
    const auto is_of_scheme = [](unsigned char c) {
        return std::isalnum(c) != 0 || std::string_view("+-.:_").contains(static_cast<char>(c));
    };
    const bool is_url = scheme.size() < name.size() && scheme.size() > 1 &&
                        !scheme.starts_with('.') && std::ranges::all_of(scheme, is_of_scheme);
    return is_url ? scheme : std::string_view();
}

/// Whether it is a list of `keyword=value` with one of libpq's keywords in it. Other lists, such as
/// "year=2026/app.db", are paths. So is everything that begins with "./" or "/".
[[nodiscard]] inline bool is_keyword_list(std::string_view name)
{
    // These are matched as prefixes: "ssl" stands for sslmode, sslcert and so on.
    constexpr auto keywords = std::to_array<std::string_view>({"host",
                                                               "port",
                                                               "dbname",
                                                               "user",
                                                               "pass",
                                                               "require",
                                                               "channel_binding",
                                                               "connect_timeout",
                                                               "client_encoding",
                                                               "options",
                                                               "application_name",
                                                               "fallback_application_name",
                                                               "keepalives",
                                                               "tcp_user_timeout",
                                                               "replication",
                                                               "gss",
                                                               "ssl",
                                                               "krbsrvname",
                                                               "service",
                                                               "oauth_",
                                                               "scram_",
                                                               "target_session_attrs",
                                                               "load_balance_hosts",
                                                               "min_protocol_version",
                                                               "max_protocol_version",
                                                               "pwd"});
    std::string word;
    bool is_first = true;
    bool is_word_over = false;
    for (const char byte : name) {
        const auto c = static_cast<unsigned char>(byte);
        if (c == '=') {
            const auto begins_word = [&](std::string_view keyword) {
                return word.starts_with(keyword);
            };
            if (std::ranges::any_of(keywords, begins_word)) {
                return true;
            }
            word.clear();
            is_first = false;
        } else if (std::isalnum(c) != 0 || c == '_') {
            word = (std::exchange(is_word_over, false) ? "" : word) +
                   static_cast<char>(std::tolower(c));
        } else if (std::isspace(c) != 0 || c == ';' || (is_first && (c == '"' || c == '\''))) {
            is_word_over = true;
        } else if (is_first) {
            return false;
        } else {
            word = "/"; // a part of a value, which is no keyword
            is_word_over = false;
        }
    }
    return false;
}

/// Returns whether libpq would parse the name as a connection string.
[[nodiscard]] inline bool names_postgres(std::string_view name)
{
    return name.starts_with("postgresql://") || name.starts_with("postgres://") ||
           is_keyword_list(name);
}

/// Whether a URL or a password is somewhere in the name, as in "DATABASE_URL=postgres://db/app" or
/// "ann:secret@db/app". A name that plainly begins as a path has neither.
[[nodiscard]] inline bool contains_address(std::string_view name)
{
    const bool has_drive = name.find(":/") == 1 || name.find(":\\") == 1;
    if (name.find_first_of("./\\") == 0 || has_drive) {
        return false;
    }
    return name.contains("://") || name.find('@', name.find(':')) != std::string_view::npos;
}

/// Whether it is a name as SQLite or its drivers take it: "file:app.db" or "app.db?mode=ro".
[[nodiscard]] inline bool is_sqlite_uri(std::string_view name)
{
    const bool has_parameters = name.find('=', name.find('?')) != std::string_view::npos;
    return name.starts_with("file:") || name.starts_with("sqlite:") ||
           name.starts_with("sqlite3:") || (has_parameters && name.find_first_of("./\\") != 0);
}

/// Whether it is a name as JDBC, .NET or ODBC take it: "jdbc:sqlite:app.db" or "Data
/// Source=app.db".
[[nodiscard]] inline bool is_for_other_driver(std::string_view name)
{
    constexpr auto beginnings = std::to_array<std::string_view>(
        {"jdbc:", "data source=", "datasource=", "filename=", "database=", "server=", "driver="});
    const auto lower = [](unsigned char c) { return static_cast<char>(std::tolower(c)); };
    return std::ranges::any_of(beginnings, [&](std::string_view beginning) {
        return std::ranges::equal(name.substr(0, beginning.size()), beginning, {}, lower);
    });
}

/// Returns why it cannot be the path of a file; empty if it can. That text does not repeat the
/// name, which may have a password in it.
[[nodiscard]] inline std::string why_no_path(std::string_view name)
{
    if (names_postgres(name)) {
        return "this is a PostgreSQL connection string, not a file path. If it really names a "
               "file, begin with ./";
    }
    if (const std::string_view scheme = scheme_of(name); !scheme.empty() && scheme != "file") {
        return "it looks like a URL with the scheme " + std::string(scheme) +
               ". A PostgreSQL URL must begin with postgresql://";
    }
    if (!name.starts_with("file:") && contains_address(name)) {
        return "it seems to contain a URL or a password. A PostgreSQL URL must begin with "
               "postgresql://. If it really names a file, begin with ./";
    }
    if (is_for_other_driver(name)) {
        return "it looks like a connection string of JDBC, .NET or ODBC; expected a plain file "
               "path, or a URL that begins with postgresql://. If it really names a file, begin "
               "with ./";
    }
    if (is_sqlite_uri(name)) {
        return "it looks like a SQLite URI; expected a plain file path without parameters. If it "
               "really names a file, begin with ./";
    }
    return {};
}

} // namespace skein::text
