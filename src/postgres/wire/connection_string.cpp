#include "postgres/wire/connection_string.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <cctype>
#include <ranges>
#include <string_view>

namespace skein::postgres {

namespace {

/// A password with a bare @ or / in it leaves an @ in what libpq takes for the host or the path.
bool has_stray_at_sign(std::string_view url)
{
    url.remove_prefix(url.find("://") + 3);
    url = url.substr(0, url.find('?', url.find('/')));
    const std::size_t last = url.rfind('@');
    return last != std::string_view::npos && url.find_first_of("@/") < last;
}

bool is_parsed_by_libpq(const std::string& text)
{
    PQconninfoOption* const options = PQconninfoParse(text.c_str(), nullptr);
    const bool is_parsed = options != nullptr;
    PQconninfoFree(options);
    return is_parsed;
}

/// Returns the name of a URL's first parameter that libpq does not know. It is empty if there is
/// none, and if it could be a part of a password.
std::string foreign_parameter(std::string_view url)
{
    const std::string_view query = url.substr(std::min(url.find('?'), url.size()));
    const auto is_of_name = [](unsigned char c) { return std::isalpha(c) != 0 || c == '_'; };
    if (query.empty() || query.contains('@')) {
        return {};
    }
    for (const auto piece : query.substr(1) | std::views::split('&')) {
        const std::string_view parameter(piece);
        const std::string_view name = parameter.substr(0, parameter.find('='));
        if (name.ends_with("password") || name == parameter ||
            !std::ranges::all_of(name, is_of_name)) {
            break;
        }
        if (!is_parsed_by_libpq("postgresql://?" + std::string(name) + "=true")) {
            return std::string(name);
        }
    }
    return {};
}

std::string advice_on_parameter(std::string_view name)
{
    if (name == "schema" || name == "currentSchema" || name == "search_path") {
        return "Remove it, and name the schema with --schema or postgres_options::schema";
    }
    return name == "pgbouncer" ? "Remove it; skein notices a pooler by itself" : "Remove it";
}

} // namespace

std::string checked_connection(std::string text)
{
    const bool is_url = text.starts_with("postgresql://") || text.starts_with("postgres://");
    const bool is_name = !text.contains('=') && !text.contains(':'); // of a database
    if (is_name || (is_parsed_by_libpq(text) && !(is_url && has_stray_at_sign(text)))) {
        return text;
    }
    if (const std::string name = is_url ? foreign_parameter(text) : ""; !name.empty()) {
        throw error(errc::invalid_argument,
                    "connection: the parameter \"" + name +
                        "\" is for another driver, and libpq does not know it. " +
                        advice_on_parameter(name));
    }
    throw error(
        errc::invalid_argument,
        "connection: malformed, and not shown, since it may contain a password. Use libpq's "
        "keywords, as in \"host=db password='a b'\", or a URL such as "
        "postgresql://user:password@db/app, with %40 for @ and %2F for / in a password");
}

void require_valid_settings(const PGconn* started)
{
    // libpq has no code for this failure. Its text is English unless the program sets a locale.
    const std::string_view text = PQerrorMessage(started);
    if (PQstatus(started) != CONNECTION_BAD || !text.starts_with("invalid ")) {
        return;
    }
    std::string complaint = "connection: " + std::string(text.substr(0, text.find('\n')));
    if (text.starts_with("invalid sslmode")) {
        complaint += ". Give disable, allow, prefer, require, verify-ca or verify-full. Of these, "
                     "require encrypts without verifying the server";
    }
    throw error(errc::invalid_argument, complaint);
}

} // namespace skein::postgres
