#pragma once

#include "text/percent_codes.hpp"

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::web {

/// The fields of a URL's query, or of a form that was sent. Names can be repeated.
class form {
public:
    form() = default;
    form(std::initializer_list<std::pair<std::string_view, std::string_view>> fields);

    /// Reads `name=value&name=value`. Accepts any bytes.
    ///
    /// Browsers change line breaks in the values of a form. If a name ends with `*`, its value is
    /// encoded once more, and so survives.
    [[nodiscard]] static form parse(std::string_view text);

    /// Returns the first value of a name; empty if there is none.
    [[nodiscard]] std::string_view operator[](std::string_view name) const noexcept;

    /// Returns the first value of a name, or nothing if it is missing or empty.
    [[nodiscard]] std::optional<std::string_view> find(std::string_view name) const noexcept;

    /// Returns the first value of a name as a number, or nothing if it is missing or empty.
    ///
    /// Throws: `errc::invalid_argument` for any other text. Ignoring it could widen a filter to all
    /// jobs.
    [[nodiscard]] std::optional<std::int64_t> number(std::string_view name) const;

    /// Return all values of a name, as they are or as numbers. `numbers` throws like `number`,
    /// and also for an empty value.
    [[nodiscard]] std::vector<std::string> values(std::string_view name) const;
    [[nodiscard]] std::vector<std::int64_t> numbers(std::string_view name) const;

    /// Throws `errc::invalid_argument` if a name is repeated. Only `list` may have several values,
    /// which must differ.
    void refuse_repeats(std::optional<std::string_view> list = {}) const;

    /// Returns all names with their values, in their order.
    [[nodiscard]] const std::vector<std::pair<std::string, std::string>>& fields() const noexcept
    {
        return fields_;
    }

    /// Returns a form in which this name has only this value; none if that is empty.
    [[nodiscard]] form with(std::string_view name, std::string_view value) const;

    /// Returns the text that `parse` reads.
    [[nodiscard]] std::string text() const;

private:
    std::vector<std::pair<std::string, std::string>> fields_;
};

/// Returns the address of a page, relative to any other: "queue?name=emails".
[[nodiscard]] std::string url(std::string_view page, const form& query);

/// The size of the largest form that is read.
inline constexpr std::size_t max_form_size = std::size_t{1024} * 1024;

/// An HTTP request, independent of RESTinio.
struct request {
    std::string method; ///< GET also for HEAD
    std::string page;   ///< the last part of the path: "queue"; empty for the overview
    std::string folder; ///< the part before that
    form query;
    form body; ///< of a form that was sent

    // Headers; empty if missing.
    std::string host;
    std::string origin;
    std::string cookies;
    std::string authorization;
    std::string fetch_site;     ///< Sec-Fetch-Site
    std::string user;           ///< see `dashboard_options::user_header`
    std::string sender;         ///< X-Forwarded-For, followed by the address of the peer
    bool came_over_tls = false; ///< according to the headers of a proxy
};

/// Returns the page that a path names: its last part, since a proxy may add a prefix.
[[nodiscard]] inline std::string page_in(std::string_view path)
{
    return text::percent_decoded(path.substr(path.rfind('/') + 1));
}

/// Returns the part of a path before its page, as it is written.
[[nodiscard]] inline std::string folder_in(std::string_view path)
{
    path = path.substr(0, path.rfind('/'));
    return std::string(path.substr(path.rfind('/') + 1));
}

/// An HTTP response.
struct reply {
    unsigned short status = 200;
    std::string type = "text/html; charset=utf-8";
    std::string body;
    std::vector<std::pair<std::string, std::string>> headers = {}; ///< besides the usual ones
};

/// Redirects the browser to another page.
[[nodiscard]] inline reply see_other(const std::string& address)
{
    return {303, "text/plain; charset=utf-8", "See " + address + '\n', {{"Location", address}}};
}

} // namespace skein::web
