#pragma once

#include "web/assets.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace skein::support {

/// Reads the elements of a page, as dashboard.py does in other tests. Values of requests and of the
/// database are text in it: if one became an element or an attribute, this would find it.
class page_reader {
public:
    explicit page_reader(std::string_view page) : rest_(page) {}

    void read()
    {
        for (std::size_t begin = 0; (begin = rest_.find('<')) != std::string_view::npos;) {
            rest_.remove_prefix(begin + 1);
            read_tag();
        }
        require(open_.empty(), "an element is not closed");
    }

private:
    static bool is_in_a_name(char c)
    {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               c == '-';
    }

    void require(bool is_so, const std::string& otherwise) const
    {
        if (!is_so) {
            throw std::logic_error(otherwise + ", before: " + std::string(rest_.substr(0, 200)));
        }
    }

    std::string_view take_name()
    {
        const auto end = std::ranges::find_if_not(rest_, is_in_a_name);
        const std::string_view name =
            rest_.substr(0, static_cast<std::size_t>(end - rest_.begin()));
        rest_.remove_prefix(name.size());
        require(!name.empty(), "a name is missing");
        return name;
    }

    void read_tag()
    {
        constexpr std::array<std::string_view, 5> without_end{"doctype", "meta", "link", "input",
                                                              "path"};
        const bool is_end = rest_.starts_with('/');
        rest_.remove_prefix(is_end || rest_.starts_with('!') ? 1 : 0);
        const std::string_view name = take_name();
        require(
            name != "script" || is_end || rest_.starts_with(" src=\"live.js?") ||
                rest_.starts_with(std::string_view(web::assets::add_slash).substr(name.size() + 1)),
            "there is a script");
        while (!rest_.starts_with('>') && !rest_.starts_with("/>")) {
            require(rest_.starts_with(' '), "a tag does not end");
            rest_.remove_prefix(1);
            read_attribute();
        }
        if (is_end) {
            require(!open_.empty() && open_.back() == name, "a tag closes nothing");
            open_.pop_back();
        } else if (std::ranges::find(without_end, name) == without_end.end()) {
            open_.push_back(name);
        }
    }

    void read_attribute()
    {
        const std::string_view name = take_name();
        require(!name.starts_with("on") && name != "style", "there is a script or a style");
        if (rest_.starts_with("=\"")) {
            const std::size_t end = rest_.find('"', 2);
            require(end != std::string_view::npos, "a value does not end");
            rest_.remove_prefix(end + 1);
        }
    }

    std::string_view rest_;
    std::vector<std::string_view> open_;
};

/// Throws `std::logic_error` unless a page has only what the dashboard means to have in it.
inline void check_page(std::string_view page)
{
    page_reader(page).read();
}

} // namespace skein::support
